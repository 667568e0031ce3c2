package replica

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// outgoing is a snapshot on its way to a slave.
type outgoing struct {
	to      uint64
	reader  *pieceReader
	message *pb.Message
	applied *messages.AppliedRow
	attempt uint64
	// marks are where each piece starts that was read, and where the next one does: about
	// 60 bytes each, so that a slave whose store lost some can get them again.
	marks []mark
	acked uint64 // number of acknowledged pieces
	next  uint64 // number of the piece that is sent next
	// pieces is how many pieces there are; 0 while the last one was not read.
	pieces  uint64
	began   uint64 // tick
	touched uint64 // tick of the last progress
	sent    uint64 // tick of the last piece
	spent   int    // bytes sent within the tick sent
	bytes   uint64 // sent, for reports; repeated pieces count again
	// away: the link to the slave is broken. The stream waits for it, and others may run.
	away bool
}

// mark is a place between two pieces: the key of the next row, and number and checksum of
// the rows before it.
type mark struct {
	from     []byte
	rows     uint64
	checksum uint64
}

func (o *outgoing) index() uint64 { return o.message.GetSnapshot().GetMetadata().GetIndex() }

// read is the number of pieces that were read.
func (o *outgoing) read() uint64 { return uint64(len(o.marks)) - 1 }

// done says that the last piece was sent.
func (o *outgoing) done() bool { return o.pieces > 0 && o.next == o.pieces }

// rewind returns to the newest acknowledged piece.
func (o *outgoing) rewind() { o.next = o.acked }

// start begins to send what raft wants to send as one message. The index, term and
// configuration are those of the rows as they are read.
func (sn *snapshots) start(m *pb.Message) {
	r := sn.r
	if sn.outgoing[m.GetTo()] != nil {
		return // already in progress
	}
	if r.unreachable(m.GetTo()) || r.spares(m.GetTo()) || r.host.streams.sending >= r.env.Cfg.Limits.SnapshotsSent || r.env.Fails("replica.beginSnapshot") {
		r.env.Reached("a snapshot had to wait for its turn")
		// Raft asks again with the slave's next heartbeat.
		r.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
		return
	}
	view := r.env.Cfg.Store.Snapshot()
	applied, err := r.rows.AppliedIn(view)
	if err != nil {
		r.env.Logger.Error("cannot send a snapshot; raft will retry", "to_replica", m.GetTo(), "error", err)
		r.env.CloseView(view)
		r.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
		return
	}
	if !slices.Contains(members(confStateOf(applied)), m.GetTo()) {
		// An entry that is not in the rows yet added it, so it would not accept them.
		r.env.CloseView(view)
		r.flush()
		r.rn.ReportSnapshot(m.GetTo(), raft.SnapshotFailure)
		return
	}
	m.Snapshot = &pb.Snapshot{Metadata: &pb.SnapshotMetadata{
		Index: new(applied.GetIndex()), Term: new(applied.GetTerm()), ConfState: confStateOf(applied),
	}}
	from, _ := rows.SpaceSpan(rows.Space(applied.GetGeneration(), r.env.Group.First()))
	sn.attempts++
	o := &outgoing{
		to: m.GetTo(), reader: newPieceReader(r, view, applied), message: m, applied: applied, marks: []mark{{from: from}},
		began: r.env.Tick, touched: r.env.Tick, attempt: sn.attempts,
	}
	sn.outgoing[o.to] = o
	r.host.streams.sending++
	delete(sn.trailing, o.to)
	sn.sendPieces(o)
}

// dropOutgoing ends a snapshot in progress; false means there was none.
func (sn *snapshots) dropOutgoing(to uint64) bool {
	o := sn.outgoing[to]
	if o == nil {
		return false
	}
	delete(sn.outgoing, to)
	if !o.away {
		sn.r.host.streams.sending--
	}
	o.reader.close()
	return true
}

// failOutgoing ends a snapshot and reports that to raft, which then starts another one.
func (sn *snapshots) failOutgoing(to uint64) {
	r := sn.r
	delete(sn.trailing, to)
	if sn.dropOutgoing(to) {
		r.env.Reached("a snapshot was aborted")
		r.rn.ReportSnapshot(to, raft.SnapshotFailure)
		r.env.Wake()
	}
}

// suspendOutgoing pauses a snapshot whose link broke. It does not count toward the limit of
// the node.
func (sn *snapshots) suspendOutgoing(to uint64) {
	if o := sn.outgoing[to]; o != nil && !o.away {
		o.away = true
		sn.r.host.streams.sending--
	}
}

// resumeOutgoing continues a snapshot whose link is back. A restarted slave reports where
// its store ends; one without the snapshot refuses.
func (sn *snapshots) resumeOutgoing(to uint64) {
	r := sn.r
	o := sn.outgoing[to]
	if o == nil {
		return
	}
	if o.away {
		r.env.Reached("a snapshot went on over a new link")
		o.away = false
		r.host.streams.sending++
	}
	o.touched = r.env.Tick
	o.rewind()
	sn.sendPieces(o)
}

// piecesAtOnce limits the pieces sent in one go: encoding one takes up to a
// millisecond of the node's loop. An answer allows two more, so a window fills soon.
const piecesAtOnce = 2

// sendPieces sends as many pieces as the window and the node's rate allow. The first one
// goes alone: a slave that cannot take a snapshot now refuses it.
func (sn *snapshots) sendPieces(o *outgoing) {
	r := sn.r
	window := uint64(r.env.Cfg.Limits.SnapshotWindow)
	if o.acked == 0 {
		window = 1
	}
	if o.sent != r.env.Tick {
		o.spent = 0
	}
	for range piecesAtOnce {
		if o.away || o.done() || r.spares(o.to) || o.next >= o.acked+window || !sn.maySpend(o) {
			return
		}
		read, ready := o.reader.take(o.next, o.marks[o.next].from)
		if !ready {
			return
		}
		piece, err := sn.piece(o, read)
		if err != nil {
			r.env.Logger.Error("cannot read the rows for a snapshot; raft will retry", "to_replica", o.to, "error", err)
			sn.failOutgoing(o.to)
			return
		}
		o.next++
		o.sent = r.env.Tick
		o.spent += read.size
		o.bytes += uint64(read.size)
		r.host.streams.left -= read.size
		r.env.At("replica.snapshotPiece")
		r.host.sendTo(r.peers.node[o.to], piece)
	}
}

// sendAll continues all outgoing snapshots.
func (sn *snapshots) sendAll() {
	for _, id := range sortedKeys(sn.outgoing) {
		sn.sendPieces(sn.outgoing[id])
	}
}

// maySpend reports whether a snapshot may send one more piece in this tick: the node has
// some of its rate left, and the snapshot some of its share. A piece may exceed both; the
// excess counts for the next ticks.
func (sn *snapshots) maySpend(o *outgoing) bool {
	r := sn.r
	s, limits := &r.host.streams, r.env.Cfg.Limits
	perTick := max(1, int(float64(limits.SnapshotRate)*limits.Tick.Seconds()))
	if s.refilled < r.env.Tick {
		s.refilled = r.env.Tick
		s.left = min(s.left+perTick, perTick)
	}
	return s.left > 0 && o.spent <= perTick/max(1, s.sending)
}

// piece returns the message for the next piece. A piece that is read again is the same: the
// view does not change.
func (sn *snapshots) piece(o *outgoing, read pieceRows) (c *messages.SnapshotChunk, err error) {
	r := sn.r
	if read.err != nil {
		return nil, read.err
	}
	c = &messages.SnapshotChunk{
		Partition: r.env.Group.First(), FromReplica: r.env.ID, ToReplica: o.to, Term: o.message.GetTerm(),
		Index: o.index(), Attempt: o.attempt, Number: o.next, Others: uint32(len(o.applied.GetOthers())),
		Rows: read.rows, Checksum: read.checksum,
	}
	if o.next == 0 {
		c.Splits = o.applied.GetSplits()
	}
	at := o.marks[o.next]
	after := mark{from: read.next, rows: at.rows + uint64(len(c.Rows)), checksum: rows.RunningChecksum(at.checksum, c.Checksum)}
	if o.next == o.read() {
		o.marks = append(o.marks, after)
	}
	if read.next == nil {
		o.pieces = o.next + 1
		c.Last, c.Applied, c.TotalRows, c.TotalChecksum = true, o.applied, after.rows, after.checksum
		if c.RaftMessage, err = proto.Marshal(o.message); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// acknowledged handles an answer of the receiver and sends more pieces.
func (sn *snapshots) acknowledged(a *messages.SnapshotAck) {
	r := sn.r
	o := sn.outgoing[a.GetToReplica()]
	if o == nil || o.attempt != a.GetAttempt() || o.index() != a.GetIndex() {
		return
	}
	switch {
	case a.GetRefused():
		sn.failOutgoing(o.to)
		return
	case a.GetResume():
		if a.GetNumber() > o.read() {
			return // about pieces that were never read
		}
		r.env.Reached("a snapshot went on after pieces were lost")
		r.env.Logger.Info("resuming a snapshot", "to_replica", o.to, "node", r.peers.node[o.to], "piece", a.GetNumber(), "acknowledged", o.acked)
		o.acked, o.next = a.GetNumber(), a.GetNumber()
	case a.GetNumber() < o.acked || a.GetNumber() >= o.read():
		return // a repeated answer
	default:
		o.acked, o.touched = a.GetNumber()+1, r.env.Tick
		o.next = max(o.next, o.acked)
	}
	if o.pieces > 0 && o.acked == o.pieces {
		r.env.Logger.Info("snapshot sent", "to_replica", o.to, "node", r.peers.node[o.to], "index", o.index(), "pieces", o.pieces,
			"rows", o.marks[o.pieces].rows, "took", time.Duration(r.env.Tick-o.began)*r.env.Cfg.Limits.Tick)
		r.env.At("replica.snapshotSent")
		r.rn.ReportSnapshot(o.to, raft.SnapshotFinish)
		sn.dropOutgoing(o.to)
		sn.trailing[o.to] = &trailing{match: o.index(), until: r.lastIndex, touched: r.env.Tick}
		r.env.Wake()
		return
	}
	sn.sendPieces(o)
}

// trailing is a slave that got a snapshot and now catches up with what was written in the
// meantime. The log is kept for it: otherwise a busy partition would cut it off, and it
// would need snapshot after snapshot.
type trailing struct {
	match   uint64 // what it has
	until   uint64 // it has caught up when it has this
	touched uint64 // tick of the last progress
}

// trailed checks the progress of a trailing slave.
func (sn *snapshots) trailed(id uint64) {
	r := sn.r
	t := sn.trailing[id]
	match := r.rn.Status().Progress[id].Match
	if match > t.match {
		t.match, t.touched = match, r.env.Tick
	}
	if t.match >= t.until || r.env.Tick-t.touched > r.env.Cfg.Limits.SnapshotStallTicks {
		delete(sn.trailing, id)
	}
}

// need reports whether a slave that is getting a snapshot, or just got one, needs an entry.
func (sn *snapshots) need(index uint64) bool {
	for _, o := range sn.outgoing {
		if o.index() < index {
			return true
		}
	}
	for _, t := range sn.trailing {
		if t.match < index {
			return true
		}
	}
	return false
}
