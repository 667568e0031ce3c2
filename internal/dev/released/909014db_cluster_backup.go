// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_backup "github.com/ringmaster/ringmaster/cluster/backup"
)

func _(v *cluster_backup.Report) {
	var _ *int = &v.Partitions
	var _ *uint64 = &v.Rows
	var _ *uint64 = &v.Actors
	var _ *uint64 = &v.Sessions
	var _ *uint64 = &v.Streams
	var _ *uint64 = &v.Entries
	var _ *uint64 = &v.Timers
	var _ *uint64 = &v.Works
	var _ *uint64 = &v.Events
	var _ *uint64 = &v.Sends
	var _ *uint64 = &v.Arrived
	var _ *uint64 = &v.Prepared
	var _ *[]uint64 = &v.Lost
	var _ *[]string = &v.Skipped
	var _ *[]string = &v.OneSided
	var _ *[]string = &v.Problems
}
