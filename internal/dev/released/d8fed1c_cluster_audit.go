// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_replica_rows "github.com/ringmaster/ringmaster/actors/replica/rows"
	cluster_audit "github.com/ringmaster/ringmaster/cluster/audit"
	cluster_coverage "github.com/ringmaster/ringmaster/cluster/coverage"
	messages "github.com/ringmaster/ringmaster/messages"
	io "io"
)

func _(v *cluster_audit.Config) {
	var _ *[]cluster_audit.Node = &v.Nodes
	var _ *[]*cluster_audit.Receipt = &v.Receipts
	var _ *int64 = &v.SessionTTL
}
func _(v *cluster_audit.Node) {
	var _ *string = &v.Name
	var _ *actors_replica_rows.Store = &v.Store
	var _ **messages.Identity = &v.ID
}

var _ func(from io.Reader, numberOfKey func(kind string, key string, idempotencyKey string) []byte) ([]*cluster_audit.Receipt, error) = cluster_audit.ReadReceipts

func _(v *cluster_audit.Receipt) {
	var _ *actors.Receipt = &v.Receipt
	var _ *string = &v.IdempotencyKey
	var _ func() string = v.String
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

var _ func(cfg cluster_audit.Config) (*cluster_audit.Report, error) = cluster_audit.Run
