package operator

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// mergeLocked returns the locked actors of some nodes, the oldest first; nil if there are none. It needs no ring
// owner, which is often lost together with the partitions that the actors wait for.
func mergeLocked(views map[string]*apitypes.Status) *apitypes.LockedActors {
	all := &apitypes.LockedActors{}
	for _, v := range views {
		if l := v.Locked; l != nil {
			all.Count += l.Count
			all.Oldest = append(all.Oldest, l.Oldest...)
		}
	}
	if all.Count == 0 {
		return nil
	}
	slices.SortStableFunc(all.Oldest, func(a, b apitypes.LockedActor) int {
		return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Actor, b.Actor))
	})
	return all
}

// countLocked adds the locked actors of nodes that did not answer, as far as the ring owner knows them.
func (c *ClusterStatus) countLocked() {
	if c.health == nil || c.health.Backlog == nil || c.health.Backlog.LockedActors == 0 {
		return
	}
	c.Locked = cmp.Or(c.Locked, &apitypes.LockedActors{})
	c.Locked.Count = max(c.Locked.Count, c.health.Backlog.LockedActors)
}

// lockedAlerts reports locked actors. Like all alerts, it has no keys of actors. lost are the partitions without any
// replica.
func (c *ClusterStatus) lockedAlerts(lost []uint64) []apitypes.Alert {
	if c.Locked == nil {
		return nil
	}
	// An actor may wait for another locked actor, so only the partitions that don't serve are causes.
	causes := map[uint64]bool{}
	for _, l := range c.Locked.Oldest {
		if p := l.Partition; p < uint64(len(c.Partitions)) && (c.Partitions[p].Master == "" || c.Partitions[p].Blocked != "") {
			causes[p] = true
		}
	}
	awaited := slices.Sorted(maps.Keys(causes))
	cause := ""
	if len(awaited) > 0 {
		cause = " that wait for " + ring.Ranges(awaited)
	}
	fix := "look for slow handlers and overload; 'ringmaster actor inspect' shows what an actor waits for"
	switch {
	case len(c.Locked.Oldest) == 0:
		fix = "run 'ringmaster status' with all nodes in --addr for their names; " +
			"if it shows none, the locks are brief, so look for overload"
	case slices.ContainsFunc(awaited, func(p uint64) bool { return slices.Contains(lost, p) }):
		fix = "they unlock once the lost partitions start empty; see 'ringmaster recover plan'"
	case slices.ContainsFunc(awaited, func(p uint64) bool { return c.Partitions[p].State == StateNoMajority }):
		fix = "they unlock once the missing nodes return; if those are gone for good, see 'ringmaster recover plan'"
	case len(awaited) > 0:
		fix = "they unlock by themselves once those partitions serve again"
	}
	return []apitypes.Alert{{
		Name: "locked_actors", FailsCalls: true, Fix: fix,
		Message: fmt.Sprintf("transactions%s have locked %s, whose calls fail", cause, english.Count(c.Locked.Count, "actor")),
	}}
}

// askLocked returns the locked actors of the nodes that answer. A plan is valid without them.
func (o *Operator) askLocked(ctx context.Context, addresses map[string]string) *apitypes.LockedActors {
	views := map[string]*apitypes.Status{}
	var mu sync.Mutex
	var wait sync.WaitGroup
	for id, address := range addresses {
		wait.Go(func() {
			if status, err := get[apitypes.Status](ctx, o, address, "/v1/status"); err == nil {
				mu.Lock()
				defer mu.Unlock()
				views[id] = status
			}
		})
	}
	wait.Wait()
	return mergeLocked(views)
}
