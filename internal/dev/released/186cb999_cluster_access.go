// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	time "time"
)

func _(v *cluster_access.AuditLog) {
	var _ func() error = v.Close
	var _ func() (total uint64, unreported uint64) = v.Dropped
	var _ func(since time.Time) []cluster_access.Entry = v.Newest
	var _ func(e cluster_access.Entry) = v.Record
	var _ func() error = v.Reopen
	var _ func() uint64 = v.Revision
}
