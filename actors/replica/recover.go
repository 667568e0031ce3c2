package replica

import (
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/group"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// A partition that permanently lost its majority does not serve, and must not: the
// remaining replicas may lack acknowledged writes. Only an operator can decide to continue
// without them. Then one replica becomes the only voter of its group, by one synced write
// while its actor is stopped: the configuration in the applied row names it alone, its term
// is above every other, and unapplied changes of the configuration in its log are void. Its
// own log stays, committed or not, because nothing else is left. The ring's table then adds
// replicas again, under new replica ids. Until this replica gets a table of the epoch after
// the recovery, it follows none: older tables still name the lost replicas.
//
// The other remaining replicas are in no configuration, and are removed when a master
// confirms that. The lost ones never return: the table counts their nodes among the former
// members.

// AskCopy requests what recovery needs to know about a replica; Reply is called on the
// loop.
type AskCopy struct {
	Reply func(*messages.CopyReport)
}

// timeSearch limits the newest entries that are searched for the time of the last one with
// effects.
const timeSearch = 256

// copyReport reports the progress of this replica.
func (r *Replica) copyReport() *messages.CopyReport {
	c := &messages.CopyReport{
		Partition: r.env.Group.First(), ReplicaId: r.env.ID, NodeId: r.env.Cfg.NodeID, Role: r.roleName(), Term: r.env.Term,
		LastIndex: r.lastIndex, Commit: r.rn.BasicStatus().GetCommit(), Applied: r.rows.Applied, Master: r.lead,
		LastTime: r.rows.Base.GetTime(), Learners: r.conf.state.GetLearners(), TableEpoch: r.conf.epoch, Others: uint32(len(r.rows.Base.GetOthers())),
	}
	if term, err := r.log.Term(r.lastIndex); err == nil {
		c.LastTerm = term
	}
	for _, id := range r.conf.state.GetVoters() {
		c.Voters = append(c.Voters, &messages.ReplicaAddress{ReplicaId: id, NodeId: r.peers.node[id]})
	}
	for _, id := range r.conf.state.GetVotersOutgoing() {
		c.Outgoing = append(c.Outgoing, &messages.ReplicaAddress{ReplicaId: id, NodeId: r.peers.node[id]})
	}
	first, err := r.log.FirstIndex()
	if err != nil || r.lastIndex < first {
		return c
	}
	from := max(first, r.lastIndex-min(r.lastIndex, timeSearch))
	entries, err := r.log.Entries(from, r.lastIndex+1, 1<<62)
	if err != nil {
		return c
	}
	for _, e := range entries {
		if e.GetType() != pb.EntryNormal || len(e.GetData()) == 0 {
			continue
		}
		if effects, err := rows.DecodeEffects(e.GetData()); err == nil {
			c.LastTime = max(c.LastTime, effects.GetTime())
		}
	}
	return c
}

// CopyInStore reports the progress of a replica whose actor does not run.
func CopyInStore(s rows.Store, row *messages.ReplicaRow, node, failure string) (*messages.CopyReport, error) {
	p := row.GetPartition()
	applied, truncated, hs := &messages.AppliedRow{}, &messages.TruncatedRow{}, &pb.HardState{}
	if err := readAll(s, p, applied, truncated, hs); err != nil {
		return nil, err
	}
	c := &messages.CopyReport{
		Partition: p, ReplicaId: row.GetReplicaId(), NodeId: node, Role: "stopped", Term: hs.GetTerm(), Failure: failure,
		LastIndex: truncated.GetIndex(), LastTerm: truncated.GetTerm(), Commit: max(hs.GetCommit(), applied.GetIndex()), Applied: applied.GetIndex(),
		LastTime: applied.GetTime(), Learners: applied.GetLearners(), TableEpoch: applied.GetTableEpoch(), Others: uint32(len(applied.GetOthers())),
	}
	nodes := map[uint64]string{}
	for _, a := range append(append([]*messages.ReplicaAddress(nil), row.GetPeers()...), applied.GetPeers()...) {
		nodes[a.GetReplicaId()] = a.GetNodeId()
	}
	for _, id := range applied.GetVoters() {
		c.Voters = append(c.Voters, &messages.ReplicaAddress{ReplicaId: id, NodeId: nodes[id]})
	}
	for _, id := range applied.GetVotersOutgoing() {
		c.Outgoing = append(c.Outgoing, &messages.ReplicaAddress{ReplicaId: id, NodeId: nodes[id]})
	}
	err := eachEntry(s, p, truncated.GetIndex()+1, func(e *pb.Entry) error {
		c.LastIndex, c.LastTerm = e.GetIndex(), e.GetTerm()
		if e.GetType() == pb.EntryNormal && len(e.GetData()) > 0 {
			if effects, err := rows.DecodeEffects(e.GetData()); err == nil {
				c.LastTime = max(c.LastTime, effects.GetTime())
			}
		}
		return nil
	})
	return c, err
}

// readAll reads a replica's own rows.
func readAll(s rows.Store, partition uint64, applied *messages.AppliedRow, truncated *messages.TruncatedRow, hs *pb.HardState) error {
	if err := rows.ReadMeta(s, partition, rows.MetaApplied, applied); err != nil {
		return err
	}
	if err := rows.ReadMeta(s, partition, rows.MetaTruncated, truncated); err != nil {
		return err
	}
	return rows.ReadMeta(s, partition, rows.MetaHardState, hs)
}

// eachEntry visits the log of a partition in the store.
func eachEntry(s rows.Store, partition, from uint64, visit func(*pb.Entry) error) error {
	_, end := rows.LogSpan(partition)
	err := s.Scan(rows.LogKey(partition, from), end, func(key, value []byte) error {
		e, err := decodeEntry(rows.LogIndex(key), value)
		if err != nil {
			return rows.Corrupt("log entry", key, err)
		}
		return visit(e)
	})
	if err != nil {
		return fmt.Errorf("partition %d: read the log: %w", partition, err)
	}
	return nil
}

// Recover makes a replica whose actor has ended the only voter of its partition. done is
// called on the loop, once: with the replica's new row when that is durable, or with the
// error. On the loop only.
func (h *Host) Recover(row *messages.ReplicaRow, m *messages.RecoverCopy, done func(*messages.ReplicaRow, error)) {
	p := row.GetPartition()
	shared.Invariant(h.present[group.ID(p)] == nil, "partition %d: cannot recover a running replica", p)
	// Its actor's last writes come before this one.
	h.Submit(&rows.Write{Sync: true, Done: func(error) {
		alone, w, err := h.recovery(row, m)
		if err != nil {
			done(nil, err)
			return
		}
		w.Done = func(error) { done(alone, nil) }
		h.node.At("replica.beforeRecover")
		h.Submit(w)
		h.node.At("replica.afterRecover")
	}})
}

// recovery is the write that makes a replica the only voter.
func (h *Host) recovery(row *messages.ReplicaRow, m *messages.RecoverCopy) (*messages.ReplicaRow, *rows.Write, error) {
	p, id := row.GetPartition(), row.GetReplicaId()
	applied, truncated, hs := &messages.AppliedRow{}, &messages.TruncatedRow{}, &pb.HardState{}
	if err := readAll(h.node.Cfg.Store, p, applied, truncated, hs); err != nil {
		return nil, nil, err
	}
	w := &rows.Write{Sync: true}
	lastIndex, lastTerm := truncated.GetIndex(), truncated.GetTerm()
	err := eachEntry(h.node.Cfg.Store, p, truncated.GetIndex()+1, func(e *pb.Entry) error {
		lastIndex, lastTerm = e.GetIndex(), e.GetTerm()
		if e.GetType() != pb.EntryNormal && e.GetIndex() > applied.GetIndex() {
			void := &pb.Entry{Index: new(e.GetIndex()), Term: new(e.GetTerm()), Type: pb.EntryNormal.Enum()}
			w.Ops = append(w.Ops, rows.Op{Kind: rows.Put, Key: rows.LogKey(p, e.GetIndex()), Value: encodeEntry(void)})
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, nil, err
	case lastIndex != m.GetLastIndex() || lastTerm != m.GetLastTerm():
		return nil, nil, fmt.Errorf("partition %d: the replica ends with entry %d of term %d, but the plan expects %d of term %d; create a new plan", p, lastIndex, lastTerm, m.GetLastIndex(), m.GetLastTerm())
	case applied.GetIndex() == 0:
		return nil, nil, fmt.Errorf("partition %d: the replica on this node never received data", p)
	}
	self := []*messages.ReplicaAddress{{ReplicaId: id, NodeId: h.node.Cfg.NodeID}}
	alone := &messages.ReplicaRow{Partition: p, ReplicaId: id, Peers: self}
	withConfState(applied, &pb.ConfState{Voters: []uint64{id}})
	applied.Peers, applied.TableEpoch = self, max(applied.GetTableEpoch(), m.GetEpoch())
	from, to := rows.GroupSpan(rows.NextGeneration(applied.GetGeneration()), p, rows.Count(applied))
	term := max(hs.GetTerm()+1, m.GetTerm())
	if kept := int(m.GetOthers()) + 1; m.Others != nil && kept < rows.Count(applied) {
		from, to := rows.GroupSpan(applied.GetGeneration(), p+uint64(kept), rows.Count(applied)-kept)
		w.Ops, applied.Others = append(w.Ops, rows.Op{Kind: rows.DeleteRange, Key: from, Value: to}), applied.GetOthers()[:kept-1]
	}
	if alone.Others = uint32(len(applied.GetOthers())); alone.GetOthers() > 0 && h.node.Cfg.Table != nil {
		// Nodes may remember terms of groups whose split this replica has missed.
		term += splitTerms * uint64(max(0, rows.Count(applied)-len(ring.Group(h.node.Cfg.Table(), p))))
	}
	delete(h.ended, group.ID(p))
	w.Ops = append(w.Ops,
		rows.PutMessage(rows.MetaKey(p, rows.MetaReplica), alone),
		rows.PutMessage(rows.MetaKey(p, rows.MetaHardState), hardState(term, 0, max(hs.GetCommit(), applied.GetIndex()))),
		rows.PutMessage(rows.MetaKey(p, rows.MetaApplied), applied),
		// An incoming snapshot is not continued.
		rows.Op{Kind: rows.Delete, Key: rows.MetaKey(p, rows.MetaIncoming)},
		rows.Op{Kind: rows.DeleteRange, Key: from, Value: to},
	)
	return alone, w, nil
}
