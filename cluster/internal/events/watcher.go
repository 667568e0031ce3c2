// Package events finds changes of masters and replicas, and queues them for a program's listener. A [History]
// stores them.
//
// A [Watcher] sees only the states that it is shown, so it misses a state that lasts less than a tick.
// A [Queue] keeps the order of events and never blocks the node: it drops events instead, and
// reports how many.
package events

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// An Observer receives the changes that a Watcher finds. Nodes appear by name.
type Observer interface {
	MasterChanged(partition uint64, master, previous string)
	PartitionUnavailable(partition uint64, previous string)
	PartitionAvailable(partition uint64, master string, unavailable time.Duration)
	MoveFinished(partition uint64, from, to []string)
}

// A Watcher finds changes by comparing routes and tables. It is not safe for concurrent use.
type Watcher struct {
	observer Observer
	route    *messages.Route
	table    *messages.Table
	// masters holds the node ID of the last known master of each partition.
	masters []string
	// lost maps each partition without a master to the time at which it lost its master.
	lost map[uint64]time.Time
}

// NewWatcher returns a watcher that knows no masters yet.
func NewWatcher(o Observer) *Watcher { return &Watcher{observer: o, lost: map[uint64]time.Time{}} }

// Check reports the changes since its previous call.
func (w *Watcher) Check(route *messages.Route, table *messages.Table, now time.Time) {
	if table != w.table {
		w.checkMoves(table)
	}
	if route != w.route {
		w.checkMasters(route.GetMasters(), table, now)
	}
	w.route, w.table = route, table
}

func (w *Watcher) checkMasters(masters []string, table *messages.Table, now time.Time) {
	w.masters = append(w.masters, make([]string, max(0, len(masters)-len(w.masters)))...)
	for i, master := range masters {
		p, previous := uint64(i), w.masters[i]
		since, lost := w.lost[p]
		if master == "" {
			if previous != "" && !lost {
				w.lost[p] = now
				w.observer.PartitionUnavailable(p, masterName(table, previous))
			}
			continue
		}
		if master != previous {
			w.masters[i] = master
			w.observer.MasterChanged(p, masterName(table, master), masterName(table, previous))
		}
		if lost {
			delete(w.lost, p)
			w.observer.PartitionAvailable(p, masterName(table, master), now.Sub(since))
		}
	}
}

// checkMoves finds the partitions whose replicas are now where they were moving to. A move
// that was canceled leaves them where they were.
func (w *Watcher) checkMoves(table *messages.Table) {
	names := func(t *messages.Table, replicas []*messages.ReplicaAddress) (list []string) {
		for _, r := range replicas {
			list = append(list, ring.NameOf(t, r.GetNodeId()))
		}
		slices.Sort(list)
		return list
	}
	for _, before := range w.table.GetAssignments() {
		now := ring.AssignmentOf(table, before.GetPartition())
		if len(before.GetTarget()) == 0 || len(now.GetTarget()) > 0 {
			continue
		}
		if to := names(table, now.GetReplicas()); slices.Equal(to, names(table, before.GetTarget())) {
			w.observer.MoveFinished(before.GetPartition(), names(w.table, before.GetReplicas()), to)
		}
	}
}

// masterName returns the name of a master, or "" for a partition without one.
func masterName(table *messages.Table, id string) string {
	if id == "" {
		return ""
	}
	return ring.NameOf(table, id)
}
