package replica

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/consensus"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A group that permanently lost its majority does not serve, and must not: the remaining replicas may lack
// acknowledged writes. Only an operator can decide to continue without them. Then one replica becomes the only
// voter of its group, by one synced write while its actor is stopped: the configuration in the applied row
// names it alone, its term is above every other, and unapplied changes of the configuration in its log are
// void. Its own log stays, committed or not, because nothing else is left. The ring's table then adds replicas
// again, under new replica IDs. Until this replica gets a table of the epoch after the recovery, it ignores
// all tables: older tables still name the lost replicas.
//
// The other remaining replicas are in no configuration, and are removed when a master confirms that. The lost
// replicas never return: the table counts their nodes among the former members.

// CopyInStore reports the progress of a replica whose actor does not run.
func CopyInStore(s rows.Store, row *messages.ReplicaRow, node, failure string) (*messages.CopyReport, error) {
	p := row.GetPartition()
	meta, err := consensus.ReadMeta(s, protocol.GroupID(p))
	if err != nil {
		return nil, err
	}
	applied, truncated, hs := meta.Applied, meta.Truncated, meta.Hard
	c := &messages.CopyReport{
		Partition: p, ReplicaId: row.GetReplicaId(), NodeId: node, Role: "stopped", Term: hs.GetTerm(),
		Failure: failure, LastIndex: truncated.GetIndex(), LastTerm: truncated.GetTerm(), Commit: meta.Commit(),
		Applied: applied.GetIndex(), LastTime: applied.GetTime(), Learners: applied.GetLearners(),
		TableEpoch: applied.GetTableEpoch(), Others: uint32(len(applied.GetOthers())),
	}
	nodes := map[uint64]string{}
	for _, a := range slices.Concat(row.GetPeers(), applied.GetPeers()) {
		nodes[a.GetReplicaId()] = a.GetNodeId()
	}
	for _, id := range applied.GetVoters() {
		c.Voters = append(c.Voters, &messages.ReplicaAddress{ReplicaId: id, NodeId: nodes[id]})
	}
	for _, id := range applied.GetVotersOutgoing() {
		c.Outgoing = append(c.Outgoing, &messages.ReplicaAddress{ReplicaId: id, NodeId: nodes[id]})
	}
	err = consensus.EachEntry(s, protocol.GroupID(p), truncated.GetIndex()+1, func(e *pb.Entry) error {
		c.LastIndex = e.GetIndex()
		c.LastTerm = e.GetTerm()
		c.LastTime = max(c.LastTime, consensus.EffectsTime(e))
		return nil
	})
	return c, err
}

// Recover makes a replica whose actor has ended the only voter of its group. done is called on the
// loop, once: with the replica's new row when that is durable, or with the error. Recover must be
// called on the loop.
func (h *Host) Recover(row *messages.ReplicaRow, m *messages.RecoverCopy, done func(*messages.ReplicaRow, error)) {
	h.visit(h.loopOf(protocol.GroupOf(row)), func(l *loopHost) { l.recoverAlone(row, m, done) })
}

func (h *loopHost) recoverAlone(row *messages.ReplicaRow, m *messages.RecoverCopy, done func(*messages.ReplicaRow, error)) {
	p := row.GetPartition()
	shared.Invariant(h.present[protocol.GroupID(p)] == nil, "group %d: cannot recover a running replica", p)
	// Its actor's last writes come before this one.
	h.submit(&rows.Write{Sync: true, Done: func(error) {
		alone, w, err := h.recovery(row, m)
		if err != nil {
			done(nil, err)
			return
		}
		w.Done = func(error) { done(alone, nil) }
		h.node.At("replica.beforeRecover")
		h.submit(w)
		h.node.At("replica.afterRecover")
	}})
}

// lostAtomicMax exceeds the numbers that the transactions in a group's lost entries can have reserved. Other groups
// remember these numbers. From level 5 on, every master skips them; see package history.
const lostAtomicMax = 1 << 40

// recovery is the write that makes a replica the only voter.
func (h *loopHost) recovery(row *messages.ReplicaRow, m *messages.RecoverCopy) (*messages.ReplicaRow, *rows.Write, error) {
	p := row.GetPartition()
	id := row.GetReplicaId()
	meta, err := consensus.ReadMeta(h.node.Cfg.Store, protocol.GroupID(p))
	if err != nil {
		return nil, nil, err
	}
	applied, truncated, hs := meta.Applied, meta.Truncated, meta.Hard
	w := &rows.Write{Sync: true}
	lastIndex := truncated.GetIndex()
	lastTerm := truncated.GetTerm()
	err = consensus.EachEntry(h.node.Cfg.Store, protocol.GroupID(p), truncated.GetIndex()+1, func(e *pb.Entry) error {
		lastIndex = e.GetIndex()
		lastTerm = e.GetTerm()
		if e.GetType() != pb.EntryNormal && e.GetIndex() > applied.GetIndex() {
			void := &pb.Entry{Index: new(e.GetIndex()), Term: new(e.GetTerm()), Type: pb.EntryNormal.Enum()}
			w.Ops = append(w.Ops, consensus.PutEntry(protocol.GroupID(p), void))
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, nil, err
	case lastIndex != m.GetLastIndex() || lastTerm != m.GetLastTerm():
		return nil, nil,
			fmt.Errorf("group %d: the replica ends with entry %d of term %d, but the plan expects %d of term %d; create a new plan",
				p, lastIndex, lastTerm, m.GetLastIndex(), m.GetLastTerm())
	case applied.GetIndex() == 0:
		return nil, nil, fmt.Errorf("group %d: the replica on this node never received data", p)
	}
	self := []*messages.ReplicaAddress{{ReplicaId: id, NodeId: h.node.Cfg.NodeID}}
	alone := &messages.ReplicaRow{Partition: p, ReplicaId: id, Peers: self}
	consensus.WithConfState(applied, &pb.ConfState{Voters: []uint64{id}})
	applied.Peers = self
	applied.TableEpoch = max(applied.GetTableEpoch(), m.GetEpoch())
	if h.node.Writes(feature.RecoveryMarks) {
		applied.RecoveredIndex = lastIndex
		if !h.node.Writes(feature.Histories) {
			applied.LastAtomic += lostAtomicMax
		}
	}
	from, to := rows.GroupSpan(rows.NextGeneration(applied.GetGeneration()), p, rows.Count(applied))
	term := max(hs.GetTerm()+1, m.GetTerm())
	if kept := int(m.GetOthers()) + 1; m.Others != nil && kept < rows.Count(applied) {
		from, to := rows.GroupSpan(applied.GetGeneration(), p+uint64(kept), rows.Count(applied)-kept)
		w.Ops = append(w.Ops, rows.Op{Kind: rows.DeleteRange, Key: from, Value: to})
		applied.Others = applied.GetOthers()[:kept-1]
	}
	alone.Others = uint32(len(applied.GetOthers()))
	if alone.GetOthers() > 0 && h.node.Cfg.Table != nil {
		// Nodes may remember terms of groups whose split this replica has missed.
		term += consensus.SplitTerms * uint64(max(0, rows.Count(applied)-len(ring.Group(h.node.Cfg.Table(), p))))
	}
	delete(h.ended, protocol.GroupID(p))
	w.Ops = append(w.Ops,
		rows.PutMessage(rows.MetaKey(p, rows.MetaReplica), alone),
		consensus.PutHardState(protocol.GroupID(p), term, 0, meta.Commit()),
		rows.PutMessage(rows.MetaKey(p, rows.MetaApplied), applied),
		// An incoming snapshot is not continued.
		rows.Op{Kind: rows.Delete, Key: rows.MetaKey(p, rows.MetaIncoming)},
		rows.Op{Kind: rows.DeleteRange, Key: from, Value: to},
	)
	return alone, w, nil
}
