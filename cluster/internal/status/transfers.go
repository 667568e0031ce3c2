package status

import (
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// transferWait limits how long a status waits for new masters. A transfer takes one
	// election without a timeout, usually milliseconds. Probes wait for a second or more.
	transferWait = 500 * time.Millisecond
	// transferPoll is how often a request checks whether a transfer has ended.
	transferPoll = 20 * time.Millisecond
)

// afterTransfers reads a status outside of mastership transfers, if they end soon. Calls wait
// for a transfer and then succeed, so it must not show as an outage or fail a readiness probe.
// route returns the same pointer while no master changes.
func afterTransfers(
	ctx context.Context, route func() *messages.Route, read func(context.Context) (*apitypes.Status, error),
) (*apitypes.Status, error) {
	for deadline := time.Now().Add(transferWait); ; {
		before := route()
		status, err := read(ctx)
		if err != nil || !transferring(status) {
			return status, err
		}
		for changed := false; !changed; changed = route() != before {
			if !time.Now().Before(deadline) || sched.Sleep(ctx, transferPoll) != nil {
				return status, nil
			}
		}
	}
}

// transferring reports whether a partition has no master although the node reaches all its
// replicas. Without that, a failure is the likely cause, and a status reports it immediately.
func transferring(s *apitypes.Status) bool {
	absent := func(name string) bool {
		return !slices.ContainsFunc(s.Members, func(m apitypes.MemberStatus) bool { return m.Name == name && (m.Self || m.Linked) })
	}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Master == "" && len(p.Replicas) > 1 && !slices.ContainsFunc(p.Replicas, absent) {
			return true
		}
	}
	return false
}
