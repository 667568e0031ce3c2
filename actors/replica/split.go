package replica

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// A group splits when the ring's table starts new groups among its partitions. No row is
// copied, and the new replicas have the nodes and IDs of the old ones.
//
//  1. The master takes no more requests and finishes the pending ones.
//  2. It drops all speculation and proposes the split entry. No turn runs until the entry
//     is applied, so later entries have no effects on the moved partitions. If the master
//     fails, the next one compares the table with what it has applied.
//  3. Each replica stops serving the moved partitions when it applies the entry. One write
//     then stores the rows up to the entry and creates the new replicas, whose logs continue
//     after it. The write needs no sync: every promise of a new replica comes later.
//  4. The node starts the new replicas. Those on the old master's node stand for election.
//
// A slave may skip the entry by a snapshot. It then deletes the moved partitions, and its node
// creates empty replicas for them. A slave that has the entry in its log must not skip it: it may
// belong to the only majority that has the data of the new groups. See applySplits.

// Resized reports to the node that a replica has fewer partitions in the store now.
type Resized struct {
	Row *messages.ReplicaRow
	// Created are the replicas that have the other partitions; none after a snapshot.
	Created []*messages.ReplicaRow
	// Master: the replica was the master.
	Master bool
}

// Campaign makes a new replica stand for election until its group has a master.
type Campaign struct{}

// splitTerms is what the first term of a new group is a multiple of. Routes compare terms,
// so the old group must never overtake the new one.
const splitTerms = 1_000_000

// splitDue reports whether the table has fewer partitions in this group than its log.
func (r *Replica) splitDue() bool {
	return r.placement.assignment != nil && r.placement.partitions < r.rows.Count()
}

// advanceSplit takes the master's next step.
func (r *Replica) advanceSplit() {
	m := r.leading
	switch {
	case m == nil:
		return
	case !r.splitDue() || !m.mode.Allows(mode.Split) || r.rows.Applied < m.moves.changeAt:
		m.mode.Set(mode.Draining, false)
		return
	case !m.mode.Is(mode.Draining):
		m.mode.Set(mode.Draining, true)
		m.drainUntil = r.env.Tick + r.env.Cfg.Limits.TransferTicks
		r.env.Observe(EventSplit, r.lastIndex, "", "drain")
	}
	if r.env.Tick+r.env.Cfg.Limits.TransferTicks >= m.drainUntil+drainTicks {
		m.master.ReturnTurns()
	}
	undrained := r.env.Planted("split-undrained")
	if m.master.Pending() > 0 && r.env.Tick < m.drainUntil && !undrained {
		return
	}
	if r.ready(); r.leading != m { // lastIndex is exact only when raft has nothing pending
		return
	}
	var starts []uint64
	for _, pt := range r.rows.Partitions()[1:] {
		if !ring.AssignmentOf(r.placement.table, pt.Number).GetShared() {
			starts = append(starts, pt.Number)
		}
	}
	m.mode.Set(mode.Draining, false)
	if index, ok := m.master.ProposeSplit(starts); ok {
		m.moves.changeAt = index
		r.env.Observe(EventSplit, index, "", "propose")
	}
}

// splitApplied stops serving the partitions that a split moves.
func (r *Replica) splitApplied(s *apply.Split) {
	r.withConfiguration(s.Members)
	r.snapshots.dropIncoming()
	r.keepOnly(int(r.env.Group.Offset(s.Starts[0])))
	r.env.Observe(EventSplit, s.Index, "", "apply")
	r.env.Wake()
}

// divide removes the moved partitions from the applied row of the oldest split. It returns the
// operations that create their replicas.
func (r *Replica) divide() (ops []rows.Op, done *Resized) {
	term := (r.env.Term/splitTerms + 1) * splitTerms
	if r.env.Planted("split-term-reset") {
		term = 0
	}
	done = &Resized{Master: r.role == raft.StateLeader}
	for _, g := range r.rows.Divide() {
		if r.env.Planted("split-late-clock") {
			g.Applied.Time = r.reader.Now()
		}
		row := r.replicaRow(g.ID, g.Applied)
		ops, done.Created = append(ops, creation(row, term, g.Applied)...), append(done.Created, row)
	}
	done.Row = r.replicaRow(r.env.Group, r.rows.Base)
	own := []rows.Op{rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaReplica), done.Row)}
	if r.env.Planted("split-torn") {
		r.host.add(ops, false, nil)
		r.host.submit()
		return own, done
	}
	return append(own, ops...), done
}

// replicaRow describes a replica with this one's ID.
func (r *Replica) replicaRow(g group.ID, a *messages.AppliedRow) *messages.ReplicaRow {
	return &messages.ReplicaRow{Partition: g.First(), ReplicaId: r.env.ID, Peers: a.GetPeers(), Others: uint32(len(a.GetOthers()))}
}

// reportResized informs the node once the current write is done, even if the replica has
// ended by then.
func (r *Replica) reportResized(m *Resized) {
	r.host.add(nil, false, &appended{then: func() {
		if len(m.Created) > 0 {
			r.env.Observe(EventSplit, r.rows.Applied, "", "write")
		}
		r.env.ToParent(m)
	}})
}

// applySplits reports whether a snapshot has to wait, because it would skip a split that is in
// this replica's log. The snapshot proves that the entry is committed, so raft gets that news
// as if from the sender.
func (sn *snapshots) applySplits(c *messages.SnapshotChunk) bool {
	r := sn.r
	if r.rows.Count() > 1 {
		r.ready() // the log has all entries only when raft has nothing pending
	}
	for _, s := range slices.Concat(c.GetSplits(), c.GetApplied().GetSplits()) {
		if term, err := r.log.Term(s.GetIndex()); s.GetIndex() <= r.rows.Applied || err != nil || term != s.GetTerm() ||
			r.env.Planted("split-skipped") {
			continue
		}
		r.env.Reached("a snapshot waited for a split")
		r.step(&pb.Message{Type: pb.MsgHeartbeat.Enum(), From: new(c.GetFromReplica()), To: new(r.env.ID), Term: new(c.GetTerm()), Commit: new(s.GetIndex())})
		return true
	}
	return r.rows.Splitting()
}

// keepOnly stops serving all but the first partitions.
func (r *Replica) keepOnly(count int) {
	moved := r.rows.Partitions()[count:]
	r.rows.KeepOnly(count)
	r.reader.Shrunk()
	if r.leading != nil {
		r.env.ObserveEach(count, count+len(moved), EventSlave, r.rows.Applied, "")
	}
	r.env.ToParent(&call.MasterChanged{Partition: moved[0].Number, Others: len(moved) - 1, Term: r.env.Term})
}
