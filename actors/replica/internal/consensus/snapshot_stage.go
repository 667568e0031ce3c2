package consensus

import (
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// stagedPiece is a piece in a pending write.
type stagedPiece struct {
	of     *incoming
	number uint64
}

// plainShare divides Limits.SnapshotBulkPieces into the number of pieces that a snapshot starts with
// as ordinary writes, so that a small snapshot needs no table file.
const plainShare = 8

// stage writes a piece into the next generation. The progress of the stream is written after
// the rows that it covers.
func (sn *snapshotReceiver) stage(c *messages.SnapshotChunk, in *incoming) {
	h := sn.host
	ops := make([]rows.Op, 0, len(c.GetRows())+1)
	for _, row := range c.GetRows() {
		p, key := placeOf(c, row)
		key = h.Buffers.Arena.Key(rows.Space(sn.state.Staging(), p), key)
		if _, lost := sentKey(row); lost {
			h.Disk.Add([]rows.Op{{Kind: rows.Lose, Key: key}}, false, nil) // a bulk takes only puts
		} else {
			ops = append(ops, rows.Op{Kind: rows.Put, Key: key, Value: row.GetValue()})
		}
	}
	done := &write{inbox: sn.inbox, staged: &stagedPiece{of: in, number: c.GetNumber()}}
	if most := uint64(sn.env.Cfg.Limits.SnapshotBulkPieces); c.GetNumber() > most/plainShare {
		if in.bulk == nil {
			in.bulk = rows.NewBulk(sn.env.Cfg.Store)
		}
		if in.next%most != 0 && !c.GetLast() {
			in.bulk.Add(ops, h.Disk.Notify(done))
			return
		}
		sn.env.Reached("a snapshot was written in bulk")
		in.bulk.Add(ops, h.Disk.Notify())
		h.Disk.SubmitBulk(in.bulk)
		in.bulk, ops = nil, nil
	}
	if !c.GetLast() { // the last piece is installed or dropped at once
		ops = append(ops, rows.PutMessage(rows.MetaKey(sn.env.Group.First(), rows.MetaIncoming), &messages.IncomingRow{
			FromReplica: in.from, Term: in.attempt.term, Index: in.index, Attempt: in.attempt.number,
			Next: in.next, Rows: in.rows, Checksum: in.checksum, Generation: sn.state.Staging(),
		}))
	}
	h.Disk.Add(ops, false, done)
}

// discardBulk drops the pieces that were not submitted to the store.
func (in *incoming) discardBulk() {
	if in != nil && in.bulk != nil {
		in.bulk.Discard()
		in.bulk = nil
	}
}

// clearStaging removes all rows of the next generation, and the progress of their stream.
func (sn *snapshotReceiver) clearStaging() []rows.Op {
	from, to := sn.state.Span(sn.state.Staging())
	if sn.env.Planted("snapshot-mixed") {
		to = from
	}
	return []rows.Op{
		{Kind: rows.DeleteRange, Key: from, Value: to},
		{Kind: rows.Delete, Key: rows.MetaKey(sn.env.Group.First(), rows.MetaIncoming)},
	}
}

// pieceWritten acknowledges a piece that the store or a bulk has taken. The last piece is acknowledged with
// the installation.
func (sn *snapshotReceiver) pieceWritten(p *stagedPiece) {
	in := p.of
	in.written = max(in.written, p.number+1)
	if !in.dropped {
		sn.host.Network.SendTo(sn.roster.peers.node[in.from], &messages.SnapshotAck{
			Partition: sn.env.Group.First(), ToReplica: sn.env.ID, Index: in.index, Attempt: in.attempt.number, Number: p.number,
		})
	}
}
