package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// stateReads reads the stored states of inactive actors in the background. On the loop, hundreds
// of reads from a cold disk would delay heartbeats until the master is replaced.
//
// A result can't be outdated: a read starts only if the store has the actor's newest state, and
// the actor runs no turn until it ends.
type stateReads struct {
	waiting []*stateRead
	// running counts the batches in the background, and pieces the reads for filters.
	running, pieces int
}

// stateRead is the read of one actor's row.
type stateRead struct {
	act *activation
	id  actors.ActorID
	key []byte
	// row and err belong to the background until the loop sets done.
	row  *messages.ActorRow
	err  error
	done bool
}

// statesRead returns a batch of reads to its replica.
type statesRead struct {
	runner *runner
	reads  []*stateRead
	// read counts the reads that the background has finished.
	read int
}

const (
	// statesPerBatch states share the cost of a goroutine and of a pass of the loop.
	statesPerBatch = 64
	// stateBatchBytes ends a batch early; its other reads wait for the next one.
	stateBatchBytes = 512 << 10
	// stateBatchesMax and filterPiecesMax limit the threads that wait for the disk, per group.
	stateBatchesMax, filterPiecesMax = 8, 4
)

// awaitsState reports whether an inactive actor has to wait for its state, and requests it.
// A lone request reads on the loop, which is faster.
func (rn *runner) awaitsState(a *activation) bool {
	if a.stored != nil {
		return !a.stored.done
	}
	// The store's row of an unwritten actor is outdated, and the newest state is in memory anyway.
	if rn.env.Cfg.Background == nil || rn.ledger.pending <= 1 || rn.active.unwritten.get(a.ID) != nil {
		return false
	}
	if !a.queueSubjectTo(guard.StateLoading) {
		return false
	}
	key := rows.ActorKey(a.pt.Space, a.ID)
	// A new actor has nothing to wait for, unless memory is short.
	if a.pt.LacksActor(key) && rn.hasRoom() {
		return false
	}
	a.stored = &stateRead{act: a, id: a.ID, key: key}
	rn.stateReads.waiting = append(rn.stateReads.waiting, a.stored)
	rn.env.Wake()
	return true
}

// takeState returns the state to activate an actor from.
func (rn *runner) takeState(a *activation) (*messages.ActorRow, error) {
	if read := a.stored; read != nil {
		a.stored = nil
		return read.row, read.err
	}
	return rn.active.actorRow(a.pt, a.ID)
}

// loadFilter does a new actor's share of loading the filter that spares later ones their read.
func (rn *runner) loadFilter(pt *apply.Partition) {
	cfg, replica := &rn.env.Cfg, rn.env.PID
	if cfg.Background == nil || rn.stateReads.pieces == filterPiecesMax {
		return
	}
	if piece := rn.reads.state.MissedActor(pt); piece != nil {
		rn.stateReads.pieces++
		cfg.Background(func() {
			piece.Read(cfg.Store)
			cfg.System.Root.Send(replica, &pieceRead{rn, piece})
		})
	}
}

// pieceRead returns a piece of a filter to its replica.
type pieceRead struct {
	runner *runner
	piece  *apply.FilterPiece
}

// Deliver also applies after a reset, which keeps the filters.
func (p *pieceRead) Deliver() {
	p.runner.stateReads.pieces--
	p.piece.Deliver()
}

// readStates starts the waiting reads.
func (rn *runner) readStates() {
	s, cfg, replica := &rn.stateReads, &rn.env.Cfg, rn.env.PID
	for ; len(s.waiting) > 0 && s.running < stateBatchesMax; s.running++ {
		if !rn.mayActivate() {
			rn.env.Reached("an activation waited for memory")
			return
		}
		n := min(len(s.waiting), statesPerBatch)
		batch := &statesRead{runner: rn, reads: slices.Clone(s.waiting[:n])}
		s.waiting = slices.Delete(s.waiting, 0, n)
		cfg.Background(func() {
			for bytes := 0; batch.read < n && bytes < stateBatchBytes; batch.read++ {
				read := batch.reads[batch.read]
				read.row, read.err = apply.ReadActorRow(cfg.Store, read.key, read.id)
				bytes += len(read.row.GetState())
			}
			cfg.System.Root.Send(replica, batch)
		})
	}
}

// Deliver runs the turns that waited for the batch.
func (batch *statesRead) Deliver() {
	rn := batch.runner
	if rn.closed {
		rn.env.Reached("states were read after their mastership")
		return
	}
	rn.stateReads.running--
	rn.stateReads.waiting = slices.Insert(rn.stateReads.waiting, 0, batch.reads[batch.read:]...)
	for _, read := range batch.reads[:batch.read] {
		read.done = true
		rn.startOrIdle(read.act)
	}
	rn.readStates()
}
