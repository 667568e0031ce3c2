// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_api "github.com/ringmaster/ringmaster/cluster/api"
	cluster_overview "github.com/ringmaster/ringmaster/cluster/overview"
	time "time"
)

func _(v *cluster_overview.Health) {
	var _ *cluster_api.Verdict = &v.Verdict
	var _ *string = &v.Headline
	var _ *int = &v.NodesUp
	var _ *int = &v.Nodes
	var _ *int = &v.WithMaster
	var _ *int = &v.FullyCopied
	var _ *int = &v.MovesRunning
	var _ *[]cluster_api.OpenState = &v.OpenStates
	var _ *[]cluster_api.Alert = &v.Alerts
	var _ **cluster_api.BackupStatus = &v.Backup
}
func _(v *cluster_overview.Partition) {
	var _ *uint64 = &v.ID
	var _ *string = &v.Master
	var _ *uint64 = &v.Term
	var _ *uint64 = &v.Group
	var _ *string = &v.State
	var _ *[]cluster_overview.Replica = &v.Replicas
	var _ *uint64 = &v.Bytes
	var _ *[]string = &v.Target
	var _ *string = &v.MoveReason
	var _ *time.Time = &v.MoveSince
	var _ *string = &v.Step
}
