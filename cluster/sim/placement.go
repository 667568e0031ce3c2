package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// placedTime limits how long a healed cluster may take to restore all replicas: it declares
// lost nodes dead after a while, then rebuilds their replicas, a few at a time.
const placedTime = 3 * time.Minute

// Placed describes what is still missing or moving; "" when every partition has all its
// replicas on existing nodes, nothing moves, and no node keeps a removed replica.
func (w *World) Placed() string {
	t := w.ring.table
	if t == nil {
		return "there is no cluster yet"
	}
	for _, look := range []func(*messages.Table) string{w.membersOpen, w.movesOpen, w.leftovers} {
		if open := look(t); open != "" {
			return open
		}
	}
	return ""
}

// membersOpen looks for nodes that are joining or leaving.
func (w *World) membersOpen(t *messages.Table) string {
	for _, m := range t.GetMembers() {
		if memberState(t, m.GetNodeId()) == messages.StandingState_STANDING_STATE_LEAVING {
			return fmt.Sprintf("%s (%s) is still leaving", m.GetName(), m.GetNodeId())
		}
	}
	for _, h := range w.hosts {
		if !h.gone && ring.MemberByID(t, h.id) == nil && !isFormer(t, h.id) {
			return fmt.Sprintf("node %d (%s) is not a member yet", h.index, h.id)
		}
	}
	return ""
}

// takes reports whether a member exists and may have replicas.
func (w *World) takes(t *messages.Table, node string) bool {
	h := w.byID(node)
	if h == nil || h.gone {
		return false
	}
	s := memberState(t, node)
	return s != messages.StandingState_STANDING_STATE_LEAVING && s != messages.StandingState_STANDING_STATE_DEAD
}

// movesOpen looks for partitions with missing, misplaced or moving replicas.
func (w *World) movesOpen(t *messages.Table) string {
	eligible := 0
	for _, m := range t.GetMembers() {
		if w.takes(t, m.GetNodeId()) && memberState(t, m.GetNodeId()) != messages.StandingState_STANDING_STATE_QUARANTINED {
			eligible++
		}
	}
	want := min(int(t.GetReplicationFactor()), eligible)
	for _, a := range t.GetAssignments() {
		p := a.GetPartition()
		if a.GetSplitting() {
			return fmt.Sprintf("the group of partition %d is splitting", p)
		}
		if len(a.GetTarget()) > 0 {
			return fmt.Sprintf("partition %d is moving from %v to %v", p, a.GetReplicas(), a.GetTarget())
		}
		if len(a.GetReplicas()) != want {
			return fmt.Sprintf("partition %d has %d replicas; with %d nodes that take replicas it should have %d", p, len(a.GetReplicas()), eligible, want)
		}
		for _, r := range a.GetReplicas() {
			if !w.takes(t, r.GetNodeId()) {
				return fmt.Sprintf("partition %d counts on replica %d on %s, which is lost or leaving", p, r.GetReplicaId(), r.GetNodeId())
			}
			if h := w.byID(r.GetNodeId()); w.ring.held[groupOnDisk{h.store, p}] != r.GetReplicaId() {
				return fmt.Sprintf("partition %d counts on replica %d on node %d, which has replica %d", p, r.GetReplicaId(), h.index, w.ring.held[groupOnDisk{h.store, p}])
			}
		}
	}
	return ""
}

// leftovers looks for replicas that the table no longer names.
func (w *World) leftovers(t *messages.Table) string {
	for _, h := range w.hosts {
		if h.gone {
			continue
		}
		for p := range uint64(len(t.GetAssignments())) {
			id := w.ring.held[groupOnDisk{h.store, p}]
			if id != 0 && !slices.Contains(replicaIDs(t.GetAssignments()[p].GetReplicas()), id) {
				return fmt.Sprintf("node %d still has replica %d of group %d", h.index, id, p)
			}
		}
	}
	return ""
}

// AwaitPlaced waits until Placed returns "". It returns how long that took, and whether it
// happened in time.
func (w *World) AwaitPlaced(limit time.Duration) (took time.Duration, placed bool) {
	began := w.now
	for w.now-began < int64(limit) {
		if w.Placed() == "" {
			return time.Duration(w.now - began), true
		}
		w.Sleep(100 * time.Millisecond)
	}
	return limit, false
}

// awaitPlacement checks that a healed cluster finishes all moves.
func (w *World) awaitPlacement() {
	if !w.moving {
		return
	}
	if _, placed := w.AwaitPlaced(placedTime); !placed {
		w.violate("every partition has all replicas after healing", "after %v: %s", placedTime, w.Placed())
	}
}

// compareConfigurations checks that the stored configuration of each replica matches the
// table, and that no rows of other replicas are left.
func (w *World) compareConfigurations() {
	t := w.ring.table
	if t == nil || !w.moving {
		return
	}
	const guarantee = "a partition's configuration matches the table"
	for _, h := range w.hosts {
		if h.gone || h.disk.engine == nil {
			continue
		}
		found, err := readReplicas(h.disk.engine)
		if err != nil {
			w.violate("rows on disk are valid", "node %d: %v", h.index, err)
			continue
		}
		for p := range uint64(len(t.GetAssignments())) {
			want := replicaIDs(t.GetAssignments()[p].GetReplicas())
			c := found[p]
			if c == nil || !c.exists {
				continue
			}
			got := slices.Sorted(slices.Values(c.applied.GetVoters()))
			if !slices.Equal(got, want) || len(c.applied.GetVotersOutgoing())+len(c.applied.GetLearners())+len(c.applied.GetLearnersNext()) > 0 {
				w.violate(guarantee, "node %d, partition %d: the table has %v, the rows have voters %v, outgoing %v, learners %v", h.index, p, want,
					c.applied.GetVoters(), c.applied.GetVotersOutgoing(), c.applied.GetLearners())
			}
		}
		if n, first := strays(h.disk.engine, found); n > 0 {
			w.violate("removed replicas leave no rows", "node %d: %d rows, the first %x", h.index, n, first)
		}
	}
}

// strays counts the rows on a disk that no replica will ever read, and returns the first.
func strays(e Engine, held map[uint64]*replicaRows) (n int, first []byte) {
	stray := func(key []byte) {
		if n == 0 {
			first = slices.Clone(key)
		}
		n++
	}
	_ = e.Scan([]byte{prefixReplica}, []byte{prefixRows + 1}, func(key, _ []byte) error {
		if len(key) < prefixSize {
			return nil
		}
		space := numberAt(key)
		c := held[space&(1<<partitionBits-1)]
		there := c != nil && c.exists
		if there && key[0] == prefixRows && c.incoming != nil && space>>partitionBits == uint64(uint16(c.incoming.GetGeneration())) {
			return nil // the snapshot waits for the rest of it, for a while
		}
		switch {
		case key[0] == prefixReplica && len(key) == prefixSize+1 && key[prefixSize] == rowTombstone:
		case !there, key[0] == prefixRows && space>>partitionBits != uint64(uint16(c.applied.GetGeneration())):
			stray(key)
		}
		return nil
	})
	return n, first
}
