package replica

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// ready carries out what raft requests until it has no more.
//
// Raft lets a candidate request votes before its own vote, its term and the end of its log
// are on disk. If it crashes then, it may stand again in the same term with a shorter log,
// and a late vote for its earlier candidacy would count. So votes are requested once all
// that is durable, which costs an election one sync.
func (r *Replica) ready() {
	for r.rn.HasReady() {
		rd := r.rn.Ready()
		r.roleChanged(rd.SoftState, rd.HardState)
		for _, s := range rd.ReadStates {
			if r.reader.Confirmed(s.RequestCtx, s.Index) || r.leading == nil {
				continue
			}
			r.leading.master.Confirmed(s.RequestCtx, s.Index)
		}
		var asked []*pb.Message
		for _, m := range rd.Messages {
			switch m.GetTo() {
			case raft.LocalAppendThread:
				m.Responses = append(m.Responses, asked...)
				asked = nil
				r.append(m)
			case raft.LocalApplyThread:
				r.apply(m.GetEntries())
				for _, resp := range m.GetResponses() {
					r.step(resp)
				}
			default:
				if m.GetType() == pb.MsgVote {
					asked = append(asked, m)
					continue
				}
				r.send(m)
			}
		}
		shared.Invariant(len(asked) == 0, "votes are requested in term %d, which is not written", r.env.Term)
	}
}

// roleChanged follows raft's role and term. A master serves one term: when that changes,
// all its speculation is dropped.
func (r *Replica) roleChanged(soft *raft.SoftState, hard *pb.HardState) {
	if soft == nil && hard == nil {
		return
	}
	if soft != nil {
		r.lead, r.role = soft.Lead, soft.RaftState
	}
	if hard != nil {
		r.env.Term = hard.GetTerm()
	}
	for _, id := range sortedKeys(r.snapshots.outgoing) {
		if r.role != raft.StateLeader || r.snapshots.outgoing[id].message.GetTerm() != r.env.Term {
			r.snapshots.dropOutgoing(id) // raft dropped it too
		}
	}
	if r.role != raft.StateLeader {
		clear(r.snapshots.trailing)
		r.unsettled = nil // their senders repeat them
	}
	if m := r.leading; m != nil && (r.role != raft.StateLeader || m.term != r.env.Term) {
		r.endTerm()
	}
	if r.role == raft.StateLeader && r.leading == nil {
		r.beginTerm()
	}
	if soft != nil {
		r.announce()
	}
}

// announce reports the master to the node. A new master is announced once it can serve.
func (r *Replica) announce() {
	m := &call.MasterChanged{Partition: r.env.Group.First(), Others: r.rows.Count() - 1, Term: r.env.Term}
	if r.role == raft.StateLeader {
		if r.leading != nil && !r.leading.mode.Is(mode.Loading) {
			m.Node = r.env.Cfg.NodeID
		}
	} else if r.lead != 0 {
		m.Node = r.peers.node[r.lead]
	}
	r.env.ToParent(m)
}

// send sends a message to the replica it is for.
func (r *Replica) send(m *pb.Message) {
	node, known := r.peers.node[m.GetTo()]
	if !known {
		return
	}
	switch {
	case m.GetType() == pb.MsgSnap:
		r.snapshots.start(m)
		return
	case m.GetType() == pb.MsgApp && (r.spares(m.GetTo()) || !r.mayKnow(m)):
		return
	case m.GetType() == pb.MsgApp && len(m.GetEntries()) == 0:
		// An empty append carries only the commit index, which heartbeats and the next
		// append carry too; a few are enough. But new groups wait for the commit of a split.
		if last, sent := r.peers.sentEmpty[m.GetTo()]; sent && r.env.Tick-last < r.commitTicks() && !r.splitDue() {
			return
		}
		r.peers.sentEmpty[m.GetTo()] = r.env.Tick
	}
	r.host.send(r.env.Group.First(), node, m)
}

// append writes entries, votes and snapshots, and records what to deliver when they are
// durable.
func (r *Replica) append(m *pb.Message) {
	done := &appended{r: r, responses: m.GetResponses()}
	var ops []rows.Op
	sync := false
	if s := m.GetSnapshot(); s != nil && !raft.IsEmptySnap(s) {
		ops, sync = r.snapshots.install(ops, s), true
		r.loadedAt = r.host.submitted + 1
		r.reader.RowsReplaced()
	}
	if m.Term != nil && (m.GetTerm() != r.log.term || m.GetVote() != r.log.vote) {
		r.log.term, r.log.vote = m.GetTerm(), m.GetVote()
		ops = append(ops, rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaHardState), hardState(m.GetTerm(), m.GetVote(), m.GetCommit())))
		sync = sync || !r.env.Planted("vote-unsynced")
	}
	if entries := m.GetEntries(); len(entries) > 0 {
		ops, sync = r.appendEntries(ops, entries), true
		done.entries = r.lastIndex
	}
	if m.Term != nil {
		ops = r.committedChange(ops, m.GetCommit())
	}
	r.env.At("replica.append")
	if r.env.Planted("send-before-persist") {
		for _, resp := range done.responses {
			if resp.GetTo() != r.env.ID {
				r.send(resp)
			}
		}
		done.responses = localOnly(done.responses, r.env.ID)
	}
	if len(ops) == 0 && len(done.responses) == 0 {
		return // a new commit index alone need not be written
	}
	r.host.add(ops, sync, done)
}

func (r *Replica) appendEntries(ops []rows.Op, entries []*pb.Entry) []rows.Op {
	last := entries[len(entries)-1].GetIndex()
	if last < r.lastIndex {
		r.env.Reached("entries of a dead term were removed")
		// Entries of an earlier term remain after the new ones. Remove them, or a restart
		// would load them.
		ops = append(ops, rows.Op{Kind: rows.DeleteRange, Key: rows.LogKey(r.env.Group.First(), last+1), Value: rows.LogKey(r.env.Group.First(), r.lastIndex+1)})
	}
	for _, e := range entries {
		ops = append(ops, rows.Op{Kind: rows.Put, Key: rows.LogKey(r.env.Group.First(), e.GetIndex()), Value: encodeEntry(e)})
	}
	r.log.append(entries)
	r.conf.noteChanges(entries)
	r.lastIndex = last
	r.env.Observe(EventAppend, last, "", "")
	return ops
}

// apply applies committed entries. Their rows are written later; see rowWriter.
func (r *Replica) apply(entries []*pb.Entry) {
	for _, e := range entries {
		shared.Invariant(e.GetIndex() == r.rows.Applied+1, "entry %d applied after %d", e.GetIndex(), r.rows.Applied)
		r.rows.Applied, r.appliedTerm = e.GetIndex(), e.GetTerm()
		r.observeApplied(e)
		switch e.GetType() {
		case pb.EntryNormal:
			if len(e.GetData()) > 0 {
				var decoded *messages.Entry
				if r.leading != nil {
					decoded = r.leading.master.Proposed(e.GetIndex(), e.GetTerm())
				}
				restores, split := r.rows.Add(e.GetTerm(), e.GetData(), decoded)
				if restores {
					r.reader.RowsRestored()
				}
				if split != nil {
					r.splitApplied(split)
				}
			}
		case pb.EntryConfChange, pb.EntryConfChangeV2:
			r.applyConfChange(e)
		}
	}
	r.env.At("replica.applied")
	if r.appliedTerm == r.env.Term {
		r.settled()
	}
	if m := r.leading; m != nil && len(entries) > 0 {
		m.master.Committed(r.rows.Applied, entries[len(entries)-1].GetTerm())
	}
	r.reader.Applied()
}

func (r *Replica) observeApplied(e *pb.Entry) {
	if r.env.Cfg.Applied == nil {
		return
	}
	var data []byte
	if e.GetType() == pb.EntryNormal {
		data = e.GetData()
	}
	var separate []*messages.Entry
	if len(data) > 0 && r.rows.Count() > 1 {
		effects, err := rows.DecodeEffects(data)
		shared.Invariant(err == nil, "entry %d cannot be read: %v", e.GetIndex(), err)
		separate = rows.SeparateEffects(effects, r.env.Group.First(), r.rows.Count())
	}
	for _, pt := range r.rows.Partitions() {
		if separate != nil {
			data = rows.PutMessage(nil, separate[pt.Offset]).Value
		}
		r.env.Cfg.Applied(pt.Number, e.GetIndex(), e.GetTerm(), data)
	}
}

func localOnly(ms []*pb.Message, self uint64) []*pb.Message {
	var local []*pb.Message
	for _, m := range ms {
		if m.GetTo() == self {
			local = append(local, m)
		}
	}
	return local
}

// onceSettled calls ask when raft can tell what is committed. A leader can once an entry of
// its own term is committed. Raft waits for that, except with a single voter: after a
// restart that voter would report the commit index on its disk, which may be old.
func (r *Replica) onceSettled(ask func()) {
	if st := r.rn.BasicStatus(); st.RaftState == raft.StateLeader && r.appliedTerm != st.HardState.GetTerm() {
		r.env.Reached("a new master was asked what is committed before it knew")
		r.unsettled = append(r.unsettled, ask)
		return
	}
	ask()
}

// settled runs the questions that waited.
func (r *Replica) settled() {
	waiting := r.unsettled
	r.unsettled = nil
	for _, ask := range waiting {
		ask()
	}
}
