package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/master"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
)

// leadership is what a replica keeps while it leads its group, for one term.
type leadership struct {
	term   uint64
	master *master.Master
	mode   *mode.Mode
	moves  groupMoves
	// drainUntil is the tick that ends mode.Draining.
	drainUntil uint64
	// handOnTries counts the slaves that were asked to take over for their program.
	handOnTries int
	following   following
}

// beginTerm starts the master of the current term.
func (r *Replica) beginTerm() {
	r.env.At("replica.elected")
	l := &leadership{term: r.env.Term, mode: mode.New(r.majority)}
	l.moves.r, l.moves.of = r, l
	l.mode.Set(mode.Leaving, r.transfers.leaving)
	l.master = master.New(r.env, r.rows, replicaLog{r}, l.mode, r.reader, r.host.masters)
	r.leading, r.election.standAt = l, 0
}

// endTerm ends the master, if there is one.
func (r *Replica) endTerm() {
	if l := r.leading; l != nil {
		r.leading, r.transfers.current = nil, nil
		l.master.End()
	}
}

// commitTicks is the interval of appends that carry only the commit index. They are rare while
// turns wait for a round, which will carry it.
func (r *Replica) commitTicks() uint64 {
	if r.leading != nil && r.leading.master.Gathering() {
		return uint64(r.env.Cfg.Limits.ElectionTicks)
	}
	return 1
}
