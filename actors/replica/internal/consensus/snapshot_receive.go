package consensus

import (
	"bytes"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// snapshotReceiver writes the pieces of a snapshot into the next generation of the rows.
type snapshotReceiver struct {
	env      *shared.Env
	state    *apply.State
	host     *Host
	roster   *roster
	inbox    *inbox
	incoming *incoming
	// newest is the newest snapshot that any master started and that arrived here.
	newest attempt
}

// incoming is a snapshot whose pieces go into the next generation of the rows.
//
//	written <= next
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
	// bulk holds the newest pieces, which a restart loses; nil if there are none.
	bulk rows.Bulk
	// parked is set if no piece arrived for a while, or none since a restart. The snapshot then
	// waits for its master and does not count toward the limit of the node.
	parked bool
	asked  uint64 // tick in which the master was asked to resume
	// applied is the applied row of the snapshot, once all pieces are here. installed is set if raft accepted
	// the snapshot.
	applied   *messages.AppliedRow
	installed bool
	// dropped is set if the stream ended before raft got it.
	dropped bool
}

// receive handles a piece. Pieces are taken in order; one that arrives early is sent again
// later. With the last piece it returns raft's message.
func (sn *snapshotReceiver) receive(c *messages.SnapshotChunk) *pb.Message {
	if sn.incoming == nil || sn.incoming.attempt != attemptOf(c) {
		if !sn.beginIncoming(c) {
			sn.acknowledge(c, c.GetNumber(), true)
			return nil
		}
	}
	in := sn.incoming
	in.touched = sn.env.Tick
	if in.parked {
		in.parked = false
		sn.host.streams.receiving.Add(1)
	}
	if c.GetNumber() != in.next {
		sn.answerOutOfOrder(c, in)
		return nil
	}
	m, err := in.take(c, sn.env.ID)
	if err != nil {
		sn.env.Logger.Warn("rejected a piece of a snapshot; the sender will restart it",
			"from_replica", in.from, "index", in.index, "error", err)
		sn.dropIncoming()
		sn.acknowledge(c, c.GetNumber(), true)
		return nil
	}
	sn.stage(c, in)
	sn.env.At("replica.snapshotStaged")
	return m
}

// answerOutOfOrder answers a piece that is not the expected piece. For an earlier piece, the answer may have
// been lost. A later piece means that pieces are missing here: lost with a link, or with writes before a
// restart that had not reached the disk.
func (sn *snapshotReceiver) answerOutOfOrder(c *messages.SnapshotChunk, in *incoming) {
	switch {
	case c.GetNumber() < in.written:
		sn.acknowledge(c, in.written-1, false)
	case c.GetNumber() > in.next && in.asked != sn.env.Tick:
		in.asked = sn.env.Tick // one answer covers all pieces in flight
		sn.host.Network.SendTo(sn.roster.peers.node[in.from], &messages.SnapshotAck{
			Partition: sn.env.Group.First(), ToReplica: sn.env.ID, Index: in.index, Attempt: in.attempt.number,
			Number: in.next, Resume: true,
		})
	}
}

// beginIncoming starts a stream with its first piece; false refuses it.
func (sn *snapshotReceiver) beginIncoming(c *messages.SnapshotChunk) bool {
	// A delayed piece of an old master or attempt must not displace a newer stream.
	if c.GetNumber() != 0 || c.GetTerm() < sn.env.Term || !sn.newest.before(attemptOf(c)) {
		return false
	}
	sn.dropIncoming()
	if sn.host.streams.receiving.Load() >= sn.env.Cfg.Limits.SnapshotsReceived || sn.env.Fails("replica.refuseSnapshot") {
		sn.env.Reached("a snapshot was refused because others were arriving")
		return false
	}
	sn.host.streams.receiving.Add(1)
	if sn.newest != (attempt{}) {
		// Never mix in the remains of another stream. Before the first stream, removeLeftovers has cleared the
		// generation, and a needless deletion would keep the store from placing bulks in its last level.
		sn.host.Disk.Add(sn.clearStaging(), false, nil)
	}
	sn.newest = attemptOf(c)
	sn.incoming = &incoming{from: c.GetFromReplica(), index: c.GetIndex(), attempt: sn.newest, touched: sn.env.Tick}
	return true
}

// ticked parks an incoming snapshot that gets no pieces, and drops it when its
// master does not return.
func (sn *snapshotReceiver) ticked() {
	in := sn.incoming
	if in == nil {
		return
	}
	if in.touched == 0 { // since the restart
		in.touched = sn.env.Tick
	}
	idle := sn.env.Tick - in.touched
	// The slot is free for other groups, but the rows stay: the master may still resume.
	if !in.parked && idle > sn.env.Cfg.Limits.SnapshotStallTicks {
		in.parked = true
		sn.host.streams.receiving.Add(-1)
	}
	if idle > sn.env.Cfg.Limits.SnapshotAwayTicks {
		sn.dropIncoming()
	}
}

func attemptOf(c *messages.SnapshotChunk) attempt { return attempt{c.GetTerm(), c.GetAttempt()} }

// placeOf returns the partition and the relative key of a piece's row.
func placeOf(c *messages.SnapshotChunk, row *messages.Row) (partition uint64, key []byte) {
	key, _ = sentKey(row)
	if c.GetOthers() == 0 {
		return c.GetPartition(), key
	}
	return rows.CutPartition(key)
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
		key, _ := sentKey(row)
		if bytes.Compare(key, in.lastKey) <= 0 {
			return nil, fmt.Errorf("the rows of piece %d are out of order", c.GetNumber())
		}
		in.lastKey = key
	}
	in.next++
	in.rows += uint64(len(c.GetRows()))
	in.checksum = rows.RunningChecksum(in.checksum, c.GetChecksum())
	if !c.GetLast() {
		return nil, nil
	}
	if in.rows != c.GetTotalRows() || in.checksum != c.GetTotalChecksum() {
		return nil, fmt.Errorf("got %d rows with checksum %x, want %d with %x",
			in.rows, in.checksum, c.GetTotalRows(), c.GetTotalChecksum())
	}
	m := &pb.Message{}
	if err := proto.Unmarshal(c.GetRaftMessage(), m); err != nil {
		return nil, fmt.Errorf("decode raft's message: %w", err)
	}
	// Raft trusts this message, so it must describe exactly the rows that have arrived.
	if m.GetType() != pb.MsgSnap || m.GetFrom() != in.from || m.GetTo() != self ||
		m.GetSnapshot().GetMetadata().GetIndex() != in.index || c.GetApplied().GetIndex() != in.index ||
		len(c.GetApplied().GetOthers()) != int(c.GetOthers()) {
		return nil, fmt.Errorf("raft's message belongs to another snapshot: %s at %d, but the rows are at %d",
			m.GetType(), m.GetSnapshot().GetMetadata().GetIndex(), c.GetApplied().GetIndex())
	}
	in.applied = c.GetApplied()
	return m, nil
}

// completed ends a stream whose message raft has handled.
func (sn *snapshotReceiver) completed(in *incoming) {
	if in.dropped {
		return // raft had the entries, and one of them was a split
	}
	sn.incoming = nil
	sn.host.streams.receiving.Add(-1)
	if !in.installed {
		sn.env.Reached("a received snapshot was not needed")
		// Raft already has all of the snapshot's entries, or follows another master.
		sn.host.Disk.Add(sn.clearStaging(), false, nil)
	}
}

// dropIncoming ends a stream before raft gets it.
func (sn *snapshotReceiver) dropIncoming() {
	in := sn.incoming
	if in == nil {
		return
	}
	sn.env.Reached("a snapshot ended before it was complete")
	in.dropped = true
	in.discardBulk()
	sn.incoming = nil
	if !in.parked {
		sn.host.streams.receiving.Add(-1)
	}
	sn.host.Disk.Add(sn.clearStaging(), false, nil)
}

// acknowledge answers the sender of a piece.
func (sn *snapshotReceiver) acknowledge(c *messages.SnapshotChunk, number uint64, refused bool) {
	sn.host.Network.SendTo(sn.roster.peers.node[c.GetFromReplica()], &messages.SnapshotAck{
		Partition: sn.env.Group.First(), ToReplica: sn.env.ID, Index: c.GetIndex(), Attempt: c.GetAttempt(),
		Number: number, Refused: refused,
	})
}

// resumeIncoming continues a snapshot that a restart interrupted: its master may still have the stream. Other
// rows in the next generation are removed; no third generation can have rows.
func (sn *snapshotReceiver) resumeIncoming() error {
	row := &messages.IncomingRow{}
	key := rows.MetaKey(sn.env.Group.First(), rows.MetaIncoming)
	value, found, err := sn.env.Cfg.Store.Get(key)
	if err != nil {
		return fmt.Errorf("group %d: read the progress of a snapshot: %w", sn.env.Group, err)
	}
	if found {
		if err := proto.Unmarshal(value, row); err != nil {
			return rows.Corrupt("incoming row", key, err)
		}
		if row.GetGeneration() == sn.state.Staging() {
			sn.env.Reached("a replica started in the middle of a snapshot")
			sn.newest = attempt{row.GetTerm(), row.GetAttempt()}
			sn.incoming = &incoming{
				from: row.GetFromReplica(), index: row.GetIndex(), attempt: sn.newest, next: row.GetNext(),
				written: row.GetNext(), rows: row.GetRows(), checksum: row.GetChecksum(), parked: true,
			}
			return nil
		}
	}
	return sn.removeLeftovers(found)
}

// removeLeftovers removes the remains of a snapshot that was never installed.
func (sn *snapshotReceiver) removeLeftovers(left bool) error {
	from, to := sn.state.Span(sn.state.Staging())
	err := sn.env.Cfg.Store.Scan(from, to, func([]byte, []byte) error {
		left = true
		return rows.ErrStop
	})
	if _, damaged := rows.AsDamage(err); left || damaged {
		sn.host.Disk.Add(sn.clearStaging(), false, nil)
		return nil
	}
	if err != nil {
		return fmt.Errorf("group %d: look for rows of an unfinished snapshot: %w", sn.env.Group, err)
	}
	return nil
}

// stop frees what a stream holds on the node. Its rows stay, so that a restart can continue it.
func (sn *snapshotReceiver) stop() {
	sn.incoming.discardBulk()
	if sn.incoming != nil && !sn.incoming.parked {
		sn.host.streams.receiving.Add(-1)
	}
}
