package ringaudit

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Placed describes what is still missing or moving; "" when every partition has all its
// replicas on existing nodes, nothing moves, and no node keeps a removed replica.
func (r *Audit) Placed() string {
	t := r.table
	if t == nil {
		return "there is no cluster yet"
	}
	for _, look := range []func(*messages.Table) string{r.membersOpen, r.movesOpen, r.leftovers} {
		if open := look(t); open != "" {
			return open
		}
	}
	return ""
}

// membersOpen looks for nodes that are joining or leaving.
func (r *Audit) membersOpen(t *messages.Table) string {
	for _, m := range t.GetMembers() {
		if MemberState(t, m.GetNodeId()) == messages.StandingState_STANDING_STATE_LEAVING {
			return fmt.Sprintf("%s (%s) is still leaving", m.GetName(), m.GetNodeId())
		}
	}
	for _, h := range r.machines() {
		if !h.Gone && ring.MemberByID(t, h.ID) == nil && !isFormer(t, h.ID) {
			return fmt.Sprintf("node %d (%s) is not a member yet", h.Index, h.ID)
		}
	}
	return ""
}

// Takes reports whether a member exists and may have replicas.
func (r *Audit) Takes(t *messages.Table, node string) bool {
	h := r.byID(node)
	if h == nil || h.Gone {
		return false
	}
	s := MemberState(t, node)
	return s != messages.StandingState_STANDING_STATE_LEAVING && s != messages.StandingState_STANDING_STATE_DEAD
}

// movesOpen looks for partitions with missing, misplaced or moving replicas.
func (r *Audit) movesOpen(t *messages.Table) string {
	eligible := 0
	for _, m := range t.GetMembers() {
		if r.Takes(t, m.GetNodeId()) && MemberState(t, m.GetNodeId()) != messages.StandingState_STANDING_STATE_QUARANTINED {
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
			return fmt.Sprintf("partition %d has %d replicas; with %d nodes that take replicas it should have %d",
				p, len(a.GetReplicas()), eligible, want)
		}
		for _, place := range a.GetReplicas() {
			if !r.Takes(t, place.GetNodeId()) {
				return fmt.Sprintf("partition %d counts on replica %d on %s, which is lost or leaving",
					p, place.GetReplicaId(), place.GetNodeId())
			}
			if h := r.byID(place.GetNodeId()); r.held[groupOnDisk{h.Store, p}] != place.GetReplicaId() {
				return fmt.Sprintf("partition %d counts on replica %d on node %d, which has replica %d",
					p, place.GetReplicaId(), h.Index, r.held[groupOnDisk{h.Store, p}])
			}
		}
	}
	return ""
}

// leftovers looks for replicas that the table no longer names.
func (r *Audit) leftovers(t *messages.Table) string {
	for _, h := range r.machines() {
		if h.Gone {
			continue
		}
		for p := range uint64(len(t.GetAssignments())) {
			id := r.held[groupOnDisk{h.Store, p}]
			if id != 0 && !slices.Contains(replicaIDs(t.GetAssignments()[p].GetReplicas()), id) {
				return fmt.Sprintf("node %d still has replica %d of group %d", h.Index, id, p)
			}
		}
	}
	return ""
}

// CompareConfigurations checks that the stored configuration of each replica matches the
// table, and that no rows of other replicas are left.
func (r *Audit) CompareConfigurations() {
	t := r.table
	if t == nil || !r.Moving {
		return
	}
	const guarantee = "a partition's configuration matches the table"
	for _, h := range r.machines() {
		if h.Gone || h.Rows == nil {
			continue
		}
		found, err := readReplicas(h.Rows)
		if err != nil {
			r.cfg.Journal.Violate("rows on disk are valid", "node %d: %v", h.Index, err)
			continue
		}
		for p := range uint64(len(t.GetAssignments())) {
			want := replicaIDs(t.GetAssignments()[p].GetReplicas())
			c := found[p]
			if c == nil || !c.exists {
				continue
			}
			got := slices.Sorted(slices.Values(c.applied.GetVoters()))
			if !slices.Equal(got, want) ||
				len(c.applied.GetVotersOutgoing())+len(c.applied.GetLearners())+len(c.applied.GetLearnersNext()) > 0 {
				r.cfg.Journal.Violate(guarantee,
					"node %d, partition %d: the table has %v, the rows have voters %v, outgoing %v, learners %v", h.Index, p, want,
					c.applied.GetVoters(), c.applied.GetVotersOutgoing(), c.applied.GetLearners())
			}
		}
		if n, first := strays(h.Rows, found); n > 0 {
			r.cfg.Journal.Violate("removed replicas leave no rows", "node %d: %d rows, the first %x", h.Index, n, first)
		}
	}
}

// strays counts the rows on a disk that no replica will ever read, and returns the first.
func strays(e Rows, held map[uint64]*replicaRows) (n int, first []byte) {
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
			if n == 0 {
				first = slices.Clone(key)
			}
			n++
		}
		return nil
	})
	return n, first
}
