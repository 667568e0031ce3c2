package consensus

import (
	"sync"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A snapshot brings a slave up to date that needs entries which the master's log no longer has.
//
// Raft treats a snapshot as one message that replaces the whole state at once. But a group's rows may be
// larger than memory, so they must travel in pieces. Writing the pieces over the slave's rows would not work:
// after a crash or a failed stream, the slave would hold a mixture of two states that matches no log index.
// Deleting the old rows first would be no better, because the slave has acknowledged entries, and the group
// may need its copy. Collecting the pieces in a file would write every row twice, and the copy into the store
// would still need to be atomic.
//
// So every row key includes a generation (see package rows), and the applied row names the generation that is
// live. The slave keeps its state in that generation, and stages the snapshot in the next:
//
//  1. The master takes an unchanging view of its store. It sends the group's rows in numbered pieces, a few at
//     a time, within its node's rate. Neither side holds the snapshot in memory.
//  2. The slave writes each piece into the next generation, and then acknowledges it. Most pieces of a large
//     snapshot go through a rows.Bulk, so that they do not delay other writes.
//  3. The last piece carries raft's message, and the count and checksum of all rows.
//  4. If raft accepts the message, one synced write switches the generation in the applied row, and deletes
//     the old generation and the log. That write has the same few operations for any number of rows.
//
// A crash before step 4 leaves the old state complete. A crash after it leaves the new state complete, because
// the store applies writes in order. At its next start, the replica resumes or deletes what it finds in the
// next generation.
//
// The slave takes pieces only in order, so the master repeats a lost piece with all later pieces. A stream
// survives broken links and restarts of the slave: the slave writes its progress after the rows, and reports
// after a restart where its store ends. A stream does not survive its master's term, because another master's
// rows belong to another index and are cut into different pieces. A stream that makes no progress or is
// refused fails, and raft starts a new stream.
//
// Pieces travel on a separate lane (see cluster/transport), so that heartbeats never wait behind them.
// Acknowledgements have only a few bytes, and use the ordinary lane.

// streams counts a node's snapshots in progress, except those whose other end is unreachable. It also holds
// the node's budget of bytes for this tick.
type streams struct {
	// Two loops may pass a limit at the same moment, and exceed it by one.
	sending, receiving shared.Total

	mu sync.Mutex
	// left is how many bytes may still be sent in the tick refilled. It is negative after a piece
	// exceeded the budget.
	left     int
	refilled uint64
}

// refill adds the bytes of a tick once, and reports whether any are left. debtMax limits the excess
// that counts against the next ticks.
func (s *streams) refill(tick uint64, bytes, debtMax int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.refilled < tick {
		s.refilled = tick
		s.left = min(max(s.left, -debtMax)+bytes, bytes)
	}
	return s.left > 0
}

func (s *streams) spend(bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.left -= bytes
}

// attempt orders the snapshots to a replica: a term has one master, and that master numbers its attempts. So a
// late piece is never mistaken for a piece of a new attempt.
type attempt struct{ term, number uint64 }

func (a attempt) before(b attempt) bool {
	return a.term < b.term || (a.term == b.term && a.number < b.number)
}

// receivePiece handles a piece of a snapshot. With the last one it passes raft the message that installs the
// snapshot. The pieces need not be durable yet: the write that installs them follows their writes.
func (mb *Member) receivePiece(c *messages.SnapshotChunk) {
	if c.GetToReplica() != mb.env.ID || mb.NodeOf(c.GetFromReplica()) == "" || mb.env.Stopped {
		return
	}
	if mb.applySplits(c) || int(c.GetOthers()) >= mb.state.Count() {
		mb.receiver.acknowledge(c, c.GetNumber(), true) // the master tries again, with newer rows
		return
	}
	if m := mb.receiver.receive(c); m != nil {
		in := mb.receiver.incoming
		mb.step(m)
		mb.Advance()
		mb.receiver.completed(in)
	}
}

// install makes the next generation of the rows live and drops the old generation and the log, in one write.
func (mb *Member) install(ops []rows.Op, s *pb.Snapshot) []rows.Op {
	in := mb.receiver.incoming
	meta := s.GetMetadata()
	shared.Invariant(in != nil && in.applied != nil && in.index == meta.GetIndex(),
		"raft installs a snapshot at %d that was not received", meta.GetIndex())
	rowsFrom, rowsTo := mb.state.Span(mb.state.Base.GetGeneration())
	first := mb.env.Group.First()
	logFrom, logTo := rows.LogSpan(first)
	base := WithConfState(proto.CloneOf(in.applied), meta.GetConfState())
	base.Generation = mb.state.Staging()
	ops = append(ops,
		rows.Op{Kind: rows.DeleteRange, Key: rowsFrom, Value: rowsTo},
		rows.Op{Kind: rows.DeleteRange, Key: logFrom, Value: logTo},
		rows.Op{Kind: rows.Delete, Key: rows.MetaKey(first, rows.MetaIncoming)},
		rows.PutMessage(rows.MetaKey(first, rows.MetaApplied), base),
		rows.PutMessage(rows.MetaKey(first, rows.MetaTruncated), &messages.TruncatedRow{Index: meta.GetIndex(), Term: meta.GetTerm()}))
	if count := rows.Count(base); count < mb.state.Count() {
		mb.env.Reached("a snapshot skipped a split")
		row := mb.replicaRow(mb.env.Group, base)
		ops = append(ops, rows.PutMessage(rows.MetaKey(first, rows.MetaReplica), row))
		mb.keepOnly(count)
		mb.reportResized(&Resized{Row: row})
	}
	mb.raft.log.Install(s)
	mb.state.Reset(base)
	mb.roster.configureFrom(base, meta.GetConfState())
	mb.roster.conf.changes = nil
	mb.forgetFormerMembers()
	in.installed = true
	mb.env.Observe(shared.EventSnapshot, meta.GetIndex(), "", "")
	mb.env.At("replica.snapshotInstall")
	return ops
}
