package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// stagedPiece is a piece in a pending write.
type stagedPiece struct {
	of     *incoming
	number uint64
}

// stage writes a piece into the next generation. The progress of the stream is written after
// the rows that it covers.
func (sn *snapshots) stage(c *messages.SnapshotChunk, in *incoming) {
	r, h := sn.r, sn.r.host
	ops := make([]rows.Op, 0, len(c.GetRows())+1)
	for _, row := range c.GetRows() {
		p, key := placeOf(c, row)
		ops = append(ops, rows.Op{Kind: rows.Put, Key: h.buffers.Arena.Key(rows.Space(r.rows.Staging(), p), key), Value: row.GetValue()})
	}
	done := &appended{r: r, staged: &stagedPiece{of: in, number: c.GetNumber()}}
	if most := uint64(h.node.Cfg.Limits.SnapshotBulkPieces); c.GetNumber() > most/8 {
		if in.bulk == nil {
			in.bulk = rows.NewBulk(h.node.Cfg.Store)
		}
		if in.next%most != 0 && !c.GetLast() {
			in.bulk.Add(ops, h.notify(&passDone{dones: []*appended{done}}))
			return
		}
		r.env.Reached("a snapshot was written in bulk")
		in.bulk.Add(ops, h.notify(&passDone{}))
		h.submitBulk(in.bulk)
		in.bulk, ops = nil, nil
	}
	if !c.GetLast() { // the last piece is installed or dropped at once
		ops = append(ops, rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaIncoming), &messages.IncomingRow{
			FromReplica: in.from, Term: in.attempt.term, Index: in.index, Attempt: in.attempt.number,
			Next: in.next, Rows: in.rows, Checksum: in.checksum, Generation: r.rows.Staging(),
		}))
	}
	h.add(ops, false, done)
}

// discardBulk drops the pieces that were not submitted to the store.
func (in *incoming) discardBulk() {
	if in != nil && in.bulk != nil {
		in.bulk.Discard()
		in.bulk = nil
	}
}

// clearStaging removes all rows of the next generation, and the progress of their stream.
func (sn *snapshots) clearStaging() []rows.Op {
	r := sn.r
	from, to := r.rows.Span(r.rows.Staging())
	if r.env.Planted("snapshot-mixed") {
		to = from
	}
	return []rows.Op{
		{Kind: rows.DeleteRange, Key: from, Value: to},
		{Kind: rows.Delete, Key: rows.MetaKey(r.env.Group.First(), rows.MetaIncoming)},
	}
}

// pieceWritten acknowledges a piece that the store or a bulk has taken. The last one is
// acknowledged with the installation.
func (sn *snapshots) pieceWritten(p *stagedPiece) {
	r := sn.r
	in := p.of
	in.written = max(in.written, p.number+1)
	if !in.dropped {
		r.host.sendTo(r.peers.node[in.from], &messages.SnapshotAck{
			Partition: r.env.Group.First(), ToReplica: r.env.ID, Index: in.index, Attempt: in.attempt.number, Number: p.number,
		})
	}
}
