package replica

import (
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// flush submits the rows of everything applied, unless such a write is pending.
func (r *Replica) flush() {
	if r.rows.Writing() || r.rows.Applied == r.rows.Base.GetIndex() || r.env.Stopped || r.env.Fails("replica.postponeRows") {
		return
	}
	// Raft returns entries to apply only once they are stable, and reads them from this
	// log. Committed entries are not replaced, and cutLog stops at the rows.
	index := r.rows.NextIndex()
	term, err := r.log.Term(index)
	shared.Invariant(err == nil, "term of the applied entry %d: %v", index, err)
	ops := r.rows.Build(term)
	if !r.env.Planted("conf-not-in-batch") {
		r.withConfiguration(r.rows.Base)
	}
	if r.rows.Splitting() {
		created, done := r.divide()
		ops = append(ops, created...)
		defer r.reportResized(done)
	}
	ops = append(ops, rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaApplied), r.rows.Base))
	if r.env.Planted("applied-before-rows") {
		r.host.add(ops[len(ops)-1:], true, nil)
		r.host.submit()
		ops = ops[:len(ops)-1]
	}
	r.env.At("replica.flush")
	r.host.add(ops, false, &appended{r: r, flushedTo: index})
}

// rowsWritten cuts the log once the store has the rows up to an entry.
func (r *Replica) rowsWritten(index uint64) {
	r.env.At("replica.rowsWritten")
	if !r.rows.Written(index) {
		return
	}
	r.setWritten(index, r.rows.Base.GetTerm(), confStateOf(r.rows.Base))
	if r.leading != nil {
		r.leading.master.RowsWritten(index)
	}
	r.env.Observe(EventFlush, index, "", "")
	r.cutLog()
}
