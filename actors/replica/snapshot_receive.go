package replica

import (
	"bytes"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// incoming is a snapshot whose pieces go into the next generation of the rows.
type incoming struct {
	from     uint64
	index    uint64
	attempt  attempt
	next     uint64 // number of the piece that is expected
	written  uint64 // number of pieces that may be acknowledged
	rows     uint64
	checksum uint64
	touched  uint64 // tick of the last piece
	// lastKey is the key of the newest row, as sent.
	lastKey []byte
	// bulk has the newest pieces, which a restart loses; nil: there are none.
	bulk rows.Bulk
	// parked: no piece arrived for a while, or none since a restart. It waits for its
	// master and does not count toward the limit of the node.
	parked bool
	asked  uint64 // tick in which the master was asked to resume
	// applied is the applied row of the snapshot, once all pieces are here; installed: raft
	// accepted it.
	applied   *messages.AppliedRow
	installed bool
	// dropped: the stream ended before raft got it.
	dropped bool
}

// receive handles a piece. Pieces are taken in order; one that arrives early is sent again
// later.
func (sn *snapshots) receive(c *messages.SnapshotChunk) {
	r := sn.r
	if c.GetToReplica() != r.env.ID || r.peers.node[c.GetFromReplica()] == "" || r.env.Stopped {
		return
	}
	if sn.applySplits(c) || int(c.GetOthers()) >= r.rows.Count() {
		sn.acknowledge(c, c.GetNumber(), true) // the master tries again, with newer rows
		return
	}
	if sn.incoming == nil || sn.incoming.attempt != attemptOf(c) {
		if !sn.beginIncoming(c) {
			sn.acknowledge(c, c.GetNumber(), true)
			return
		}
	}
	in := sn.incoming
	in.touched = r.env.Tick
	if in.parked {
		in.parked = false
		r.host.streams.receiving++
	}
	if c.GetNumber() != in.next {
		sn.otherChunk(c, in)
		return
	}
	m, err := in.take(c, r.env.ID)
	if err != nil {
		r.env.Logger.Warn("rejected a piece of a snapshot; the sender will restart it", "from_replica", in.from, "index", in.index, "error", err)
		sn.dropIncoming()
		sn.acknowledge(c, c.GetNumber(), true)
		return
	}
	sn.stage(c, in)
	r.env.At("replica.snapshotStaged")
	if m != nil {
		sn.complete(m)
	}
}

// otherChunk answers a piece that is not the next one. For an earlier piece, the answer may
// have been lost. A later piece means that some are missing here: lost with a link, or with
// writes before a restart that had not reached the disk.
func (sn *snapshots) otherChunk(c *messages.SnapshotChunk, in *incoming) {
	r := sn.r
	switch {
	case c.GetNumber() < in.written:
		sn.acknowledge(c, in.written-1, false)
	case c.GetNumber() > in.next && in.asked != r.env.Tick:
		in.asked = r.env.Tick // one answer covers all pieces in flight
		r.host.sendTo(r.peers.node[in.from], &messages.SnapshotAck{
			Partition: r.env.Group.First(), ToReplica: r.env.ID, Index: in.index, Attempt: in.attempt.number, Number: in.next, Resume: true,
		})
	}
}

// beginIncoming starts a stream with its first piece; false refuses it.
func (sn *snapshots) beginIncoming(c *messages.SnapshotChunk) bool {
	r := sn.r
	if c.GetNumber() != 0 || c.GetTerm() < r.env.Term || !sn.newest.before(attemptOf(c)) {
		return false
	}
	sn.dropIncoming()
	if r.host.streams.receiving >= r.env.Cfg.Limits.SnapshotsReceived || r.env.Fails("replica.refuseSnapshot") {
		r.env.Reached("a snapshot was refused because others came")
		return false
	}
	r.host.streams.receiving++
	if sn.newest != (attempt{}) {
		// Never mix in the remains of another stream. Before the first one, sweep has removed
		// them; a needless deletion would keep the store from placing bulks in its last level.
		r.host.add(sn.clearStaging(), false, nil)
	}
	sn.newest = attemptOf(c)
	sn.incoming = &incoming{from: c.GetFromReplica(), index: c.GetIndex(), attempt: sn.newest, touched: r.env.Tick}
	return true
}

// incomingTicked parks an incoming snapshot that gets no pieces, and drops it when its
// master does not return.
func (sn *snapshots) incomingTicked() {
	r := sn.r
	in := sn.incoming
	if in == nil {
		return
	}
	if in.touched == 0 { // since the restart
		in.touched = r.env.Tick
	}
	idle := r.env.Tick - in.touched
	if !in.parked && idle > r.env.Cfg.Limits.SnapshotStallTicks {
		in.parked = true
		r.host.streams.receiving--
	}
	if idle > r.env.Cfg.Limits.SnapshotAwayTicks {
		sn.dropIncoming()
	}
}

func attemptOf(c *messages.SnapshotChunk) attempt { return attempt{c.GetTerm(), c.GetAttempt()} }

// placeOf returns the partition and the relative key of a piece's row.
func placeOf(c *messages.SnapshotChunk, row *messages.Row) (partition uint64, key []byte) {
	if c.GetOthers() == 0 {
		return c.GetPartition(), row.GetKey()
	}
	return rows.CutPartition(row.GetKey())
}

// take verifies the next piece. For the last one it returns raft's message.
func (in *incoming) take(c *messages.SnapshotChunk, self uint64) (*pb.Message, error) {
	if got := rows.Checksum(c.GetRows()); got != c.GetChecksum() {
		return nil, fmt.Errorf("piece %d has checksum %x, but its rows have %x", c.GetNumber(), c.GetChecksum(), got)
	}
	for _, row := range c.GetRows() {
		if p, _ := placeOf(c, row); p < c.GetPartition() || p > c.GetPartition()+uint64(c.GetOthers()) {
			return nil, fmt.Errorf("piece %d has a row of partition %d, which is in another group", c.GetNumber(), p)
		}
		if bytes.Compare(row.GetKey(), in.lastKey) <= 0 {
			return nil, fmt.Errorf("the rows of piece %d are out of order", c.GetNumber())
		}
		in.lastKey = row.GetKey()
	}
	in.next++
	in.rows += uint64(len(c.GetRows()))
	in.checksum = rows.RunningChecksum(in.checksum, c.GetChecksum())
	if !c.GetLast() {
		return nil, nil
	}
	if in.rows != c.GetTotalRows() || in.checksum != c.GetTotalChecksum() {
		return nil, fmt.Errorf("got %d rows with checksum %x, want %d with %x", in.rows, in.checksum, c.GetTotalRows(), c.GetTotalChecksum())
	}
	m := &pb.Message{}
	if err := proto.Unmarshal(c.GetRaftMessage(), m); err != nil {
		return nil, fmt.Errorf("decode raft's message: %w", err)
	}
	if m.GetType() != pb.MsgSnap || m.GetFrom() != in.from || m.GetTo() != self ||
		m.GetSnapshot().GetMetadata().GetIndex() != in.index || c.GetApplied().GetIndex() != in.index || len(c.GetApplied().GetOthers()) != int(c.GetOthers()) {
		return nil, fmt.Errorf("raft's message belongs to another snapshot: %s at %d, but the rows are at %d",
			m.GetType(), m.GetSnapshot().GetMetadata().GetIndex(), c.GetApplied().GetIndex())
	}
	in.applied = c.GetApplied()
	return m, nil
}

// complete passes raft the message that installs the snapshot. The pieces need not be
// durable yet: the write that installs them follows theirs.
func (sn *snapshots) complete(m *pb.Message) {
	r := sn.r
	in := sn.incoming
	r.step(m)
	r.ready()
	if in.dropped {
		return // raft had the entries, and one of them was a split
	}
	sn.incoming = nil
	r.host.streams.receiving--
	if !in.installed {
		r.env.Reached("a snapshot came in vain")
		// Raft has all of it already, or follows another master.
		r.host.add(sn.clearStaging(), false, nil)
	}
}

// dropIncoming ends a stream before raft gets it.
func (sn *snapshots) dropIncoming() {
	r := sn.r
	in := sn.incoming
	if in == nil {
		return
	}
	r.env.Reached("a snapshot ended before all of it had come")
	in.dropped = true
	in.discardBulk()
	sn.incoming = nil
	if !in.parked {
		r.host.streams.receiving--
	}
	r.host.add(sn.clearStaging(), false, nil)
}

// acknowledge answers the sender of a piece.
func (sn *snapshots) acknowledge(c *messages.SnapshotChunk, number uint64, refused bool) {
	r := sn.r
	r.host.sendTo(r.peers.node[c.GetFromReplica()], &messages.SnapshotAck{
		Partition: r.env.Group.First(), ToReplica: r.env.ID, Index: c.GetIndex(), Attempt: c.GetAttempt(), Number: number, Refused: refused,
	})
}

// install makes the next generation of the rows live and drops the old one and the log, in
// one write.
func (sn *snapshots) install(ops []rows.Op, s *pb.Snapshot) []rows.Op {
	r := sn.r
	in := sn.incoming
	meta := s.GetMetadata()
	shared.Invariant(in != nil && in.applied != nil && in.index == meta.GetIndex(), "raft installs a snapshot at %d that was not received", meta.GetIndex())
	rowsFrom, rowsTo := r.rows.Span(r.rows.Base.GetGeneration())
	logFrom, logTo := rows.LogSpan(r.env.Group.First())
	base := withConfState(proto.CloneOf(in.applied), meta.GetConfState())
	base.Generation = r.rows.Staging()
	ops = append(ops,
		rows.Op{Kind: rows.DeleteRange, Key: rowsFrom, Value: rowsTo},
		rows.Op{Kind: rows.DeleteRange, Key: logFrom, Value: logTo},
		rows.Op{Kind: rows.Delete, Key: rows.MetaKey(r.env.Group.First(), rows.MetaIncoming)},
		rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaApplied), base),
		rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaTruncated), &messages.TruncatedRow{Index: meta.GetIndex(), Term: meta.GetTerm()}))
	if count := rows.Count(base); count < r.rows.Count() {
		r.env.Reached("a snapshot skipped a split")
		row := r.replicaRow(r.env.Group, base)
		ops = append(ops, rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaReplica), row))
		r.keepOnly(count)
		r.reportResized(&Resized{Row: row})
	}
	err := r.log.ApplySnapshot(s)
	shared.Invariant(err == nil, "snapshot at %d: %v", meta.GetIndex(), err)
	r.log.measure()
	r.log.kept, r.log.floor = nil, entryID{meta.GetIndex(), meta.GetTerm()}
	r.lastIndex = meta.GetIndex()
	r.rows.Reset(base)
	r.configureFrom(base, meta.GetConfState())
	r.setWritten(meta.GetIndex(), meta.GetTerm(), meta.GetConfState())
	r.conf.changes = nil
	r.configured()
	in.installed = true
	r.env.Observe(EventSnapshot, meta.GetIndex(), "", "")
	r.env.At("replica.snapshotInstall")
	return ops
}

// resumeIncoming continues a snapshot that a restart interrupted: its master may still have
// it. Other rows in the next generation are removed; no third generation can have rows.
func (sn *snapshots) resumeIncoming() error {
	r := sn.r
	row, key := &messages.IncomingRow{}, rows.MetaKey(r.env.Group.First(), rows.MetaIncoming)
	value, found, err := r.env.Cfg.Store.Get(key)
	if err != nil {
		return fmt.Errorf("group %d: read the progress of a snapshot: %w", r.env.Group, err)
	}
	if found {
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("incoming row", key, err)
		}
		if row.GetGeneration() == r.rows.Staging() {
			r.env.Reached("a replica started in the middle of a snapshot")
			sn.newest = attempt{row.GetTerm(), row.GetAttempt()}
			sn.incoming = &incoming{
				from: row.GetFromReplica(), index: row.GetIndex(), attempt: sn.newest, next: row.GetNext(), written: row.GetNext(),
				rows: row.GetRows(), checksum: row.GetChecksum(), parked: true,
			}
			return nil
		}
	}
	return sn.sweep(found)
}

// sweep removes the remains of a snapshot that was never installed.
func (sn *snapshots) sweep(left bool) error {
	r := sn.r
	from, to := r.rows.Span(r.rows.Staging())
	err := r.env.Cfg.Store.Scan(from, to, func([]byte, []byte) error {
		left = true
		return rows.ErrStop
	})
	if left {
		r.host.add(sn.clearStaging(), false, nil)
		return nil
	}
	if err != nil {
		return fmt.Errorf("group %d: look for rows of an unfinished snapshot: %w", r.env.Group, err)
	}
	return nil
}
