package consensus

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Advance carries out what raft requests until it has no more.
//
// Raft lets a candidate request votes before its own vote, its term and the end of its log
// are on disk. If it crashes then, it may stand again in the same term with a shorter log,
// and a late vote for its earlier candidacy would count. So votes are requested once all
// that is durable, which costs an election one sync.
func (mb *Member) Advance() {
	for mb.raft.HasReady() {
		rd := mb.raft.Ready()
		mb.roleChanged(rd.SoftState, rd.HardState)
		for _, s := range rd.ReadStates {
			// The reader and the master both ask for read indexes, and the length of the context tells whose this is.
			if mb.reader.Confirmed(s.RequestCtx, s.Index) || mb.raft.leading == nil {
				continue
			}
			mb.raft.leading.master.Confirmed(s.RequestCtx, s.Index)
		}
		var asked []*pb.Message
		for _, m := range rd.Messages {
			switch m.GetTo() {
			case raft.LocalAppendThread:
				m.Responses = append(m.Responses, asked...)
				asked = nil
				mb.append(m)
			case raft.LocalApplyThread:
				mb.apply(m.GetEntries())
				for _, resp := range m.GetResponses() {
					mb.step(resp)
				}
			default:
				if m.GetType() == pb.MsgVote {
					asked = append(asked, m)
					continue
				}
				mb.send(m)
			}
		}
		shared.Invariant(len(asked) == 0, "votes are requested in term %d, which is not written", mb.env.Term)
	}
}

// roleChanged handles a change of raft's role or term. A master serves one term, so a change ends it and drops
// all its speculation.
func (mb *Member) roleChanged(soft *raft.SoftState, hard *pb.HardState) {
	if soft == nil && hard == nil {
		return
	}
	if soft != nil {
		mb.raft.lead, mb.raft.role = soft.Lead, soft.RaftState
	}
	if hard != nil {
		mb.env.Term = hard.GetTerm()
	}
	for _, id := range sortedKeys(mb.sender.outgoing) {
		if mb.raft.role != raft.StateLeader || mb.sender.outgoing[id].message.GetTerm() != mb.env.Term {
			mb.sender.dropOutgoing(id) // raft dropped it too
		}
	}
	if mb.raft.role != raft.StateLeader {
		clear(mb.sender.trailing)
		mb.raft.unsettled = nil // their senders repeat them
	}
	// Raft may have lost and regained the leadership between two calls, so the role alone is not enough.
	if l := mb.raft.leading; l != nil && (mb.raft.role != raft.StateLeader || l.term != mb.env.Term) {
		mb.EndTerm()
	}
	if mb.raft.role == raft.StateLeader && mb.raft.leading == nil {
		mb.beginTerm()
	}
	if soft != nil {
		mb.raft.announce()
	}
}

// beginTerm starts the master of the current term.
func (mb *Member) beginTerm() {
	mb.env.At("replica.elected")
	l := &leadership{term: mb.env.Term, mode: shared.NewMode(mb.roster.reachesMajority)}
	l.mode.Set(shared.BlockLeaving, mb.transfers.leaving)
	l.master = mb.newMaster(l.mode)
	mb.raft.leading, mb.election.standAt = l, 0
}

// send sends a message to the replica it is for.
func (mb *Member) send(m *pb.Message) {
	node, known := mb.roster.peers.node[m.GetTo()]
	if !known {
		return
	}
	switch {
	case m.GetType() == pb.MsgSnap:
		if needsRows := mb.sender.start(m); needsRows {
			mb.Flush()
		}
		return
	case m.GetType() == pb.MsgApp && (mb.roster.skipsForSpace(m.GetTo()) || !mb.trimForLearner(m)):
		return
	case m.GetType() == pb.MsgApp && len(m.GetEntries()) == 0:
		// An empty append carries only the commit index, which heartbeats and the next
		// append carry too; a few are enough. But new groups wait for the commit of a split.
		if last, sent := mb.roster.peers.sentEmpty[m.GetTo()]; sent && mb.env.Tick-last < mb.commitTicks() &&
			!mb.roster.splitDue() {
			return
		}
		mb.roster.peers.sentEmpty[m.GetTo()] = mb.env.Tick
	case m.GetType() == pb.MsgApp:
		// Raft repeats a probe, with all its entries, for each answer to a heartbeat. After a stall, a slave sends hundreds at once.
		sent := sentEntries{tick: mb.env.Tick, term: m.GetTerm(), after: m.GetIndex(), count: len(m.GetEntries())}
		if mb.roster.peers.sentEntries[m.GetTo()] == sent {
			return
		}
		mb.roster.peers.sentEntries[m.GetTo()] = sent
	}
	mb.host.Network.Send(mb.env.Group, node, m)
}

// commitTicks is the interval of appends that carry only the commit index. Each costs almost as
// much as an entry. So they are rare while the next entry will soon carry the index: turns wait for
// a round, or the group takes part in most rounds.
func (mb *Member) commitTicks() uint64 {
	if l := mb.raft.leading; l != nil && (l.master.Gathering() || l.proposals.frequent(mb.env.Tick)) {
		return uint64(mb.env.Cfg.Limits.ElectionTicks)
	}
	return 1
}

// append writes entries, votes and snapshots, and records what to deliver when they are
// durable.
func (mb *Member) append(m *pb.Message) {
	done := &write{inbox: &mb.inbox, responses: m.GetResponses()}
	var ops []rows.Op
	sync := false
	if s := m.GetSnapshot(); s != nil && !raft.IsEmptySnap(s) {
		ops = mb.install(ops, s)
		sync = true
		mb.loadedAt = mb.host.Disk.Next()
		mb.reader.RowsReplaced()
	}
	if m.Term != nil && mb.raft.log.Vote(m.GetTerm(), m.GetVote()) {
		ops = append(ops, mb.raft.log.HardState(m.GetCommit()))
		sync = sync || !mb.env.Planted("vote-unsynced")
	}
	if entries := m.GetEntries(); len(entries) > 0 {
		mb.raft.checkCopied(entries[len(entries)-1])
		ops = mb.raft.log.Append(ops, entries)
		sync = true
		mb.roster.conf.noteChanges(entries)
		mb.env.Observe(shared.EventAppend, mb.raft.log.Last, "", "")
		done.entries = mb.raft.log.Last
	}
	if m.Term != nil {
		ops = mb.persistCommittedChange(ops, m.GetCommit())
	}
	mb.env.At("replica.append")
	if mb.env.Planted("send-before-persist") {
		for _, resp := range done.responses {
			if resp.GetTo() != mb.env.ID {
				mb.send(resp)
			}
		}
		done.responses = localOnly(done.responses, mb.env.ID)
	}
	if len(ops) == 0 && len(done.responses) == 0 {
		return // a new commit index alone need not be written
	}
	mb.host.Disk.Add(ops, sync, done)
}

// apply applies committed entries. Their rows are written later; see Flush.
func (mb *Member) apply(entries []*pb.Entry) {
	for _, e := range entries {
		shared.Invariant(e.GetIndex() == mb.state.Applied+1, "entry %d applied after %d", e.GetIndex(), mb.state.Applied)
		mb.state.Applied = e.GetIndex()
		mb.raft.appliedTerm = e.GetTerm()
		mb.observeApplied(e)
		switch e.GetType() {
		case pb.EntryNormal:
			// A new leader's first entry and a witness have no effects.
			if len(e.GetData()) > 0 {
				var decoded *messages.Entry
				if mb.raft.leading != nil {
					decoded = mb.raft.leading.master.Proposed(e.GetIndex(), e.GetTerm())
				}
				restores, split := mb.state.Add(e.GetTerm(), e.GetData(), decoded)
				if restores {
					mb.reader.RowsRestored()
				}
				if split != nil {
					mb.splitApplied(split)
				}
			}
		case pb.EntryConfChange, pb.EntryConfChangeV2:
			mb.applyConfChange(e)
		}
	}
	mb.env.At("replica.applied")
	if mb.raft.appliedTerm == mb.env.Term {
		mb.raft.settled()
	}
	if l := mb.raft.leading; l != nil && len(entries) > 0 {
		l.master.Committed(mb.state.Applied, entries[len(entries)-1].GetTerm())
	}
	mb.reader.Applied()
}

func (mb *Member) observeApplied(e *pb.Entry) {
	if mb.env.Cfg.Applied == nil {
		return
	}
	var data []byte
	if e.GetType() == pb.EntryNormal {
		data = e.GetData()
	}
	var separate []*messages.Entry
	if len(data) > 0 && mb.state.Count() > 1 {
		effects, err := rows.DecodeEffects(data)
		shared.Invariant(err == nil, "entry %d cannot be read: %v", e.GetIndex(), err)
		separate = rows.SeparateEffects(effects, mb.env.Group.First(), mb.state.Count())
	}
	for _, pt := range mb.state.Partitions() {
		if separate != nil {
			data = rows.PutMessage(nil, separate[pt.Offset]).Value
		}
		mb.env.Cfg.Applied(pt.Number, e.GetIndex(), e.GetTerm(), data)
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
