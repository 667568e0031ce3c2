package consensus

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// inbox is what waits for the replica's next wake-up.
type inbox struct {
	env      *shared.Env
	messages []*pb.Message
	written  []*write
}

// write is one replica's part of a write to the store, with the steps that wait for it.
type write struct {
	inbox *inbox
	// responses are raft's messages that may leave only once the write is durable.
	responses []*pb.Message
	// entries is the newest log entry in the write. rows is the entry up to which it writes rows. Each is 0 if
	// there is none.
	entries, rows uint64
	// staged is the piece of a snapshot in the write; nil if there is none.
	staged *stagedPiece
}

// Written implements pass.Waiter.
func (w *write) Written() {
	if in := w.inbox; !in.env.Stopped {
		in.written = append(in.written, w)
		in.env.Wake()
	}
}

// Learn records the node of a replica that has sent a message.
func (mb *Member) Learn(replica uint64, node string) { mb.roster.peers.learn(replica, node) }

// Deliver queues a message of raft from another node.
func (mb *Member) Deliver(from string, m *pb.Message) {
	if mb.removal.muted {
		return
	}
	// A message for another replica on this node, past or future, still shows where the
	// group is. This replica may have to ask there whether it can be removed.
	mb.Learn(m.GetFrom(), from)
	if m.GetTo() != mb.env.ID || mb.NodeOf(m.GetFrom()) == "" {
		return // an unknown sender cannot be answered
	}
	mb.inbox.messages = append(mb.inbox.messages, m)
	mb.env.Wake()
}

// Work gives raft the queued messages and finished writes, and carries out what follows.
func (mb *Member) Work() {
	in := &mb.inbox
	arrived, written := in.messages, in.written
	in.messages, in.written = nil, nil
	for _, m := range arrived {
		mb.step(m)
	}
	for _, w := range written {
		mb.finish(w)
	}
	in.messages = recycle(arrived, in.messages)
	in.written = recycle(written, in.written)
	mb.Advance()
}

// recycledMax limits the length of a recycled queue, so that a burst does not keep its memory.
const recycledMax = 64

// recycle returns the emptied queue of handled items, unless others were queued meanwhile.
func recycle[T any](handled, queued []T) []T {
	if len(queued) > 0 || cap(handled) > recycledMax {
		return queued
	}
	clear(handled)
	return handled[:0]
}

// finish runs the steps that waited for a write.
func (mb *Member) finish(w *write) {
	if w.entries > 0 {
		mb.env.Observe(shared.EventDurable, w.entries, "", "")
	}
	if w.rows > 0 {
		mb.rowsWritten(w.rows)
	}
	if w.staged != nil {
		mb.receiver.pieceWritten(w.staged)
	}
	for _, m := range w.responses {
		if m.GetTo() == mb.env.ID {
			mb.step(m)
		} else {
			mb.send(m)
		}
	}
}

// step passes a message from another replica or from the store to raft.
func (mb *Member) step(m *pb.Message) {
	if m.GetType() == pb.MsgTimeoutNow && mb.roster.nodes.stopping[mb.env.Cfg.NodeID] {
		return // too late to take over
	}
	switch m.GetType() {
	case pb.MsgApp, pb.MsgHeartbeat, pb.MsgSnap:
		mb.election.heardAt, mb.election.heardTime = mb.env.Tick, mb.host.Network.HeardAt
	case pb.MsgAppResp, pb.MsgHeartbeatResp, pb.MsgVoteResp:
		mb.roster.peers.repliedAt[m.GetFrom()] = mb.env.Tick
	}
	if m.GetType() == pb.MsgHeartbeat && mb.lostEntries(m) {
		return
	}
	if m.GetType() == pb.MsgApp || m.GetType() == pb.MsgSnap {
		mb.raft.checkHistory(m)
	}
	if m.GetType() == pb.MsgApp && len(m.GetEntries()) > 0 && mb.state.Backlogged() {
		return // the master repeats it
	}
	if m.GetType() == pb.MsgReadIndex {
		mb.raft.onceSettled(func() { mb.raft.step(m) })
		return
	}
	mb.raft.step(m)
}

// lostEntries reports whether a master assumes that this replica has entries that are missing here. A
// heartbeat's commit index covers only what this replica confirmed. A replica that lost such entries must not
// confirm or vote again.
func (mb *Member) lostEntries(m *pb.Message) bool {
	return m.GetCommit() > mb.raft.log.Last && mb.env.Cfg.Forgot != nil &&
		mb.env.Cfg.Forgot(mb.env.Group.First(), mb.roster.peers.node[m.GetFrom()], mb.raft.log.Last, m.GetCommit())
}
