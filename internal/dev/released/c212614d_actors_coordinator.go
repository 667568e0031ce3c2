// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	actors_coordinator "github.com/ringmaster/ringmaster/actors/coordinator"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	time "time"
)

func _(v *actors_coordinator.Config) {
	var _ *uint64 = &v.Partition
	var _ *string = &v.Self
	var _ *[16]byte = &v.ClientID
	var _ *actors_coordinator.Limits = &v.Limits
	var _ *func(node string) string = &v.Names
	var _ *func(partition uint64) []string = &v.Missing
	var _ *func(partition uint64) uint64 = &v.GroupOf
	var _ *func(node string) time.Duration = &v.RoundTrip
	var _ **bool = &v.Idle
	var _ = &v.Tick
	var _ **actors_coordinator.Windows = &v.Windows
	var _ *actors_fault.Points = &v.Faults
	var _ *func(actors_coordinator.Event) = &v.Observe
	var _ *actors.Tracer = &v.Tracer
}
func _(v *actors_coordinator.Windows) {
}
