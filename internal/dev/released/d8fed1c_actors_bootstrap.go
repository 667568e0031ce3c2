// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_bootstrap "github.com/ringmaster/ringmaster/actors/bootstrap"
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
	messages "github.com/ringmaster/ringmaster/messages"
	log_slog "log/slog"
	time "time"
)

func _(v *actors_bootstrap.Config) {
	var _ **messages.Member = &v.Self
	var _ *actors_bootstrap.Ports = &v.Ports
	var _ *uint32 = &v.Expect
	var _ *uint32 = &v.Partitions
	var _ *uint32 = &v.Replication
	var _ *bool = &v.SharedLogs
	var _ *time.Duration = &v.Settle
	var _ *time.Duration = &v.Retry
	var _ *actors_fault.Points = &v.Faults
	var _ *func(actors_bootstrap.Event) = &v.Observe
	var _ **log_slog.Logger = &v.Logger
}
