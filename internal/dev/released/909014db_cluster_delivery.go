// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_delivery "github.com/ringmaster/ringmaster/cluster/delivery"
	time "time"
)

func _(v *cluster_delivery.Status) {
	var _ *cluster_delivery.Definition = &v.Definition
	var _ *string = &v.State
	var _ *uint64 = &v.Delivered
	var _ *uint64 = &v.Queued
	var _ *uint64 = &v.Failing
	var _ *uint64 = &v.Skipped
	var _ *uint64 = &v.Copying
	var _ *uint64 = &v.BacklogBytes
	var _ *uint64 = &v.Gaps
	var _ *time.Time = &v.LastGap
	var _ *string = &v.LastGapCause
	var _ *time.Time = &v.OldestPending
	var _ *string = &v.Error
	var _ *[]uint64 = &v.Unavailable
	var _ *[]cluster_delivery.Undelivered = &v.Events
}
