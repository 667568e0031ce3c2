package consensus

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/pass"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// pieceReader reads the rows of an outgoing snapshot. It reads ahead in the background, because
// the rows are rarely cached, and the loop must not wait for the disk.
type pieceReader struct {
	env  *shared.Env
	disk *pass.Disk
	view rows.Snapshot
	// read reads the piece that starts at a key. It may run on any goroutine.
	read func(from []byte) pieceRows
	// ahead holds the pieces that were read ahead. ahead[i] has the number first+i.
	ahead []pieceRows
	first uint64
	// busy is set while the background uses the view, and closed once the view is no longer needed.
	busy, closed bool
}

// pieceRows is the result of rows.ReadPiece, with its checksum.
type pieceRows struct {
	rows     []*messages.Row
	size     int
	next     []byte
	checksum uint64
	err      error
}

// piecesRead tells a replica that its snapshots can continue.
type piecesRead struct{}

// piecesAhead is how many pieces are read ahead: half of the default Limits.SnapshotWindow.
const piecesAhead = 4

func newPieceReader(env *shared.Env, disk *pass.Disk, view rows.Snapshot, applied *messages.AppliedRow) *pieceReader {
	read := rows.ReadPiece
	layout := &messages.SnapshotChunk{Others: uint32(len(applied.GetOthers()))}
	if layout.GetOthers() > 0 {
		read = rows.ReadGroupPiece
	}
	_, end := rows.GroupSpan(applied.GetGeneration(), env.Group.First(), rows.Count(applied))
	limit := env.Cfg.Limits.SnapshotChunkBytes
	defect := env.Planted("snapshot-without-sessions")
	lost := lostKeys(env)
	return &pieceReader{env: env, disk: disk, view: view, read: func(from []byte) (p pieceRows) {
		source := &withLostRows{Snapshot: view, keys: lost}
		p.rows, p.size, p.next, p.err = read(source, from, end, limit)
		source.mark(p.rows)
		if defect {
			p.rows = slices.DeleteFunc(p.rows, func(row *messages.Row) bool {
				_, key := placeOf(layout, row)
				return rows.IsSession(key)
			})
		}
		p.checksum = rows.Checksum(p.rows)
		return p
	}}
}

// take returns the piece with a number, which starts at a key. It returns false if the piece is not read yet;
// the replica gets piecesRead later.
func (pr *pieceReader) take(number uint64, from []byte) (pieceRows, bool) {
	if len(pr.ahead) == 0 || pr.first != number {
		if pr.busy {
			return pieceRows{}, false
		}
		pr.ahead = []pieceRows{pr.read(from)}
		pr.first = number
	}
	piece, last := pr.ahead[0], pr.ahead[len(pr.ahead)-1]
	pr.ahead, pr.first = pr.ahead[1:], number+1
	// The slave may refuse the first piece.
	if number > 0 && !pr.busy && last.next != nil && pr.env.Cfg.Background != nil {
		pr.readAhead(last.next, piecesAhead-len(pr.ahead))
	}
	return piece, true
}

func (pr *pieceReader) readAhead(from []byte, count int) {
	var pieces []pieceRows
	pr.busy = true
	pr.disk.Background(func() {
		for from != nil && len(pieces) < count {
			piece := pr.read(from)
			pieces = append(pieces, piece)
			from = piece.next
		}
	}, func() {
		pr.busy = false
		if pr.closed {
			pr.close()
			return
		}
		pr.ahead = append(pr.ahead, pieces...)
		pr.env.Post(&piecesRead{})
	})
}

// close releases the view, as soon as the background is done with it.
func (pr *pieceReader) close() {
	pr.closed = true
	if !pr.busy {
		pr.env.CloseView(pr.view)
	}
}
