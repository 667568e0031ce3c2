package consensus

import (
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A snapshot brings a slave that lags too far behind the log up to date. Neither side holds
// it in memory.
//
// The master reads the rows of the group from an unchanging view of its store and sends them in
// pieces: a few at a time, within its node's rate. The slave writes each piece into the next
// generation of rows (see package rows) and acknowledges it once it is written. Most pieces of a
// large snapshot go through a rows.Bulk, so that they do not delay other writes. The last piece
// carries raft's message. If raft accepts it, one synced write makes the new generation live and
// drops the old one together with the log. A crash before that leaves the old state complete, and
// rows in the next generation that the next start removes.
//
// A lost piece is sent again with all pieces after it: they are taken in order. A stream
// survives broken links and restarts of the slave: its progress is written after its rows,
// and a restarted slave reports where its store ends. It does not survive its master's
// term: another master's rows are of another index and cut into different pieces. A stream
// that makes no progress or is refused fails, and raft starts another one.
//
// Pieces travel on a separate lane (see cluster/transport), so that heartbeats never wait
// behind them; their answers, a few bytes each, go with everything else.

// streams counts a node's snapshots in progress, without those whose other end is away, and
// what may still be sent in this tick.
type streams struct {
	sending, receiving int
	// left is how many bytes may still be sent in the tick refilled. It is negative after a piece
	// exceeded the budget.
	left     int
	refilled uint64
}

// attempt orders the snapshots to a replica: a term has one master, and that master numbers its
// attempts. So a late piece is never mistaken for a new one.
type attempt struct{ term, number uint64 }

func (a attempt) before(b attempt) bool {
	return a.term < b.term || a.term == b.term && a.number < b.number
}

// receivePiece handles a piece of a snapshot. With the last one it passes raft the message that
// installs the snapshot. The pieces need not be durable yet: the write that installs them follows theirs.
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

// install makes the next generation of the rows live and drops the old one and the log, in
// one write.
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
