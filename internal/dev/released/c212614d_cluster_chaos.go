// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_chaos "github.com/ringmaster/ringmaster/cluster/chaos"
)

func _(v *cluster_chaos.ProcessConfig) {
	var _ *string = &v.Program
	var _ *[]string = &v.Prefix
	var _ *string = &v.Dir
	var _ *int = &v.Nodes
	var _ *int = &v.Partitions
	var _ *int = &v.Replicas
	var _ *[]string = &v.Flags
	var _ *func(node int) []string = &v.FlagsOf
	var _ *bool = &v.Record
	var _ *bool = &v.ForwardTasks
	var _ **cluster_chaos.Namespaces = &v.Namespaces
}
