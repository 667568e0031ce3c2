package consensus

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A group splits when the ring's table starts new groups among its partitions.
//
// The new groups could be built like any new replica, from a snapshot and the log after it. But that would
// copy every row, although the rows are already on the right nodes, and the old and the new group would need a
// protocol to agree on the moment at which a partition changes hands. Letting each node split when it sees the
// new table would not work either: nodes see the table at different log indexes, so the replicas of a new
// group would start from different states.
//
// So the split is an entry in the old group's log. All replicas divide the same state at the same index. Row
// keys name the partition and not the group, so no row is copied. The new replicas have the nodes and IDs of
// the old replicas.
//
//  1. The master takes no more requests and finishes the pending requests.
//  2. It drops all speculation and proposes the split entry. No turn runs until the entry is applied, so later
//     entries have no effects on the moved partitions. If the master fails, its successor compares the table
//     with the applied state, and repeats the split if necessary.
//  3. Each replica stops serving the moved partitions when it applies the entry. One write then stores the
//     rows up to the entry and creates the new replicas, whose logs continue after it. The write needs no
//     sync: a crash before it is durable applies the entry again, and any vote or acknowledgement of a new
//     replica needs a later, synced write.
//  4. The node starts the new replicas. Those on the old master's node stand for election, in a term above the
//     old group's terms; see SplitTerms.
//
// A slave may skip the entry by a snapshot. It then deletes the moved partitions, and its node creates empty
// replicas for them. But a slave that has the entry in its log must not skip it: the slave may belong to the
// only majority that has the data of the new groups. See applySplits.

// Resized reports to the node that a replica has fewer partitions in the store now.
type Resized struct {
	Row *messages.ReplicaRow
	// Created are the replicas that have the other partitions; none after a snapshot.
	Created []*messages.ReplicaRow
	// Master is set if the replica was the master.
	Master bool
}

// SplitTerms separates the terms of a new group from the terms of the old group: its first term is the next
// multiple. Routes compare terms, so the old group must never overtake the new group, even on a replica that
// has missed the split.
const SplitTerms = 1_000_000

// AdvanceSplit takes the master's next step.
func (mb *Member) AdvanceSplit() {
	l := mb.raft.leading
	switch {
	case l == nil:
		return
	case !mb.roster.splitDue() || !l.mode.Allows(shared.ActivitySplit) || mb.state.Applied < l.changeAt || mb.env.Tick < l.splitAt:
		l.mode.Set(shared.BlockDraining, false)
		return
	case !l.mode.Is(shared.BlockDraining):
		l.mode.Set(shared.BlockDraining, true)
		l.drainUntil = mb.env.Tick + mb.env.Cfg.Limits.TransferTicks
		mb.env.Observe(shared.EventSplit, mb.raft.log.Last, "", "drain")
	}
	if mb.env.Tick+mb.env.Cfg.Limits.TransferTicks >= l.drainUntil+drainTicks {
		l.master.ReturnTurns()
	}
	undrained := mb.env.Planted("split-undrained")
	if l.master.Pending() > 0 && mb.env.Tick < l.drainUntil && !undrained {
		return
	}
	mb.Advance()
	if mb.raft.leading != l { // log.Last is exact only when raft has nothing pending
		return
	}
	var starts []uint64
	for _, pt := range mb.state.Partitions()[1:] {
		if !ring.AssignmentOf(mb.roster.placement.table, pt.Number).GetShared() {
			starts = append(starts, pt.Number)
		}
	}
	l.mode.Set(shared.BlockDraining, false)
	if index, ok := l.master.ProposeSplit(starts); ok {
		l.changeAt = index
		mb.env.Observe(shared.EventSplit, index, "", "propose")
	} else {
		l.splitAt = mb.env.Tick + 1
	}
}

// splitApplied stops serving the partitions that a split moves.
func (mb *Member) splitApplied(s *apply.Split) {
	mb.roster.withConfiguration(s.Members)
	mb.receiver.dropIncoming()
	mb.keepOnly(int(mb.env.Group.Offset(s.Starts[0])))
	mb.env.Observe(shared.EventSplit, s.Index, "", "apply")
	mb.env.Wake()
}

// divide removes the moved partitions from the applied row of the oldest split. It returns the
// operations that create their replicas.
func (mb *Member) divide() (ops []rows.Op, done *Resized) {
	term := (mb.env.Term/SplitTerms + 1) * SplitTerms
	if mb.env.Planted("split-term-reset") {
		term = 0
	}
	done = &Resized{Master: mb.raft.role == raft.StateLeader}
	for _, g := range mb.state.Divide() {
		if mb.env.Planted("split-late-clock") {
			g.Applied.Time = mb.reader.Now()
		}
		row := mb.replicaRow(g.ID, g.Applied)
		ops = append(ops, Creation(row, term, g.Applied)...)
		done.Created = append(done.Created, row)
	}
	done.Row = mb.replicaRow(mb.env.Group, mb.state.Base)
	own := []rows.Op{rows.PutMessage(rows.MetaKey(mb.env.Group.First(), rows.MetaReplica), done.Row)}
	if mb.env.Planted("split-torn") {
		mb.host.Disk.Add(ops, false, nil)
		mb.host.Disk.Submit()
		return own, done
	}
	return append(own, ops...), done
}

// replicaRow describes a replica with this one's ID.
func (mb *Member) replicaRow(g protocol.GroupID, a *messages.AppliedRow) *messages.ReplicaRow {
	return &messages.ReplicaRow{
		Partition: g.First(), ReplicaId: mb.env.ID, Peers: a.GetPeers(), Others: uint32(len(a.GetOthers())),
	}
}

// reportResized informs the node once the current write is done, even if the replica has
// ended by then.
func (mb *Member) reportResized(m *Resized) {
	mb.host.Disk.Add(nil, false, pass.Then(func() {
		if len(m.Created) > 0 {
			mb.env.Observe(shared.EventSplit, mb.state.Applied, "", "write")
		}
		mb.env.ToParent(m)
	}))
}

// applySplits reports whether a snapshot has to wait, because it would skip a split that is in this replica's
// log. The snapshot proves that the entry is committed, so applySplits gives raft a heartbeat with that commit
// index, in the sender's name.
func (mb *Member) applySplits(c *messages.SnapshotChunk) bool {
	if mb.state.Count() > 1 {
		mb.Advance() // the log has all entries only when raft has nothing pending
	}
	for _, s := range slices.Concat(c.GetSplits(), c.GetApplied().GetSplits()) {
		if s.GetIndex() <= mb.state.Applied {
			continue
		}
		if term, err := mb.raft.log.Term(s.GetIndex()); err != nil || term != s.GetTerm() || mb.env.Planted("split-skipped") {
			continue
		}
		mb.env.Reached("a snapshot waited for a split")
		mb.step(&pb.Message{
			Type: pb.MsgHeartbeat.Enum(), From: new(c.GetFromReplica()), To: new(mb.env.ID), Term: new(c.GetTerm()),
			Commit: new(s.GetIndex()),
		})
		return true
	}
	return mb.state.Splitting()
}

// keepOnly stops serving all but the first partitions.
func (mb *Member) keepOnly(count int) {
	moved := mb.state.Partitions()[count:]
	mb.state.KeepOnly(count)
	mb.reader.Shrunk()
	if mb.raft.leading != nil {
		mb.env.ObserveEach(count, count+len(moved), shared.EventSlave, mb.state.Applied, "")
	}
	mb.env.ToParent(&call.MasterChanged{Partition: moved[0].Number, Others: len(moved) - 1, Term: mb.env.Term})
}
