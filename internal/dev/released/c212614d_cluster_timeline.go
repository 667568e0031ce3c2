// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	context "context"
	cluster_timeline "github.com/ringmaster/ringmaster/cluster/timeline"
)

func _(v *cluster_timeline.Reader) {
	var _ *func() *cluster_timeline.Report = &v.Own
	var _ = &v.Masterships
	var _ *func() map[string]string = &v.Others
	var _ *func(ctx context.Context, address string, path string, into any) error = &v.Get
	var _ = v.Events
}
