package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/sleep"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// handoverWait limits how long a status waits for new masters. A handover takes one
	// election without a timeout, usually milliseconds. Probes wait for a second or more.
	handoverWait = 500 * time.Millisecond
	// handoverPoll is how often a request checks whether a handover has ended.
	handoverPoll = 20 * time.Millisecond
)

// afterHandovers reads a status outside of mastership handovers, if they end soon. Calls wait
// for a handover and then succeed, so it must not show as an outage or fail a readiness probe.
// route returns the same pointer while no master changes.
func afterHandovers(ctx context.Context, route func() *messages.Route, read func(context.Context) (*api.Status, error)) (*api.Status, error) {
	for deadline := time.Now().Add(handoverWait); ; {
		before := route()
		status, err := read(ctx)
		if err != nil || !handingOver(status) {
			return status, err
		}
		for changed := false; !changed; changed = route() != before {
			if !time.Now().Before(deadline) || sleep.For(ctx, handoverPoll) != nil {
				return status, nil
			}
		}
	}
}

// handingOver reports whether a partition has no master although the node reaches all its
// replicas. Without that, a failure is the likely cause, and a status reports it immediately.
func handingOver(s *api.Status) bool {
	absent := func(name string) bool {
		return !slices.ContainsFunc(s.Members, func(m api.MemberStatus) bool { return m.Name == name && (m.Self || m.Linked) })
	}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Master == "" && len(p.Replicas) > 1 && !slices.ContainsFunc(p.Replicas, absent) {
			return true
		}
	}
	return false
}
