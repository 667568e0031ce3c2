// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_audit "github.com/ringmaster/ringmaster/cluster/audit"
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	messages "github.com/ringmaster/ringmaster/messages"
)

func _(v *cluster_audit.Node) {
	var _ *string = &v.Name
	var _ *actors_replica_rows.Store = &v.Store
	var _ **messages.Identity = &v.ID
}
func _(v *cluster_audit.Report) {
	var _ *string = &v.Cluster
	var _ *[]string = &v.Nodes
	var _ *int = &v.Partitions
	var _ *int = &v.Copies
	var _ *int = &v.Rows
	var _ *int = &v.Entries
	var _ *int = &v.Turns
	var _ *int = &v.Receipts
	var _ *int = &v.ByEntry
	var _ *int = &v.BySession
	var _ *int = &v.ByVersion
	var _ *int = &v.Covered
	var _ *[]string = &v.Violations
	var _ *[]string = &v.Open
	var _ *[]string = &v.Notes
	var _ **cluster_coverage.Report = &v.Coverage
	var _ *[]string = &v.Missing
	var _ func() bool = v.Sound
}
