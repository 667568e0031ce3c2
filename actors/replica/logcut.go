package replica

import (
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// logSharesMax limits how many partitions of a group add their Limits.LogBytesMax to its log.
const logSharesMax = 16

// cutLog removes old entries whose rows are written from memory, and from the store unless a
// lagging member or an audit needs them.
func (r *Replica) cutLog() {
	limits := &r.env.Cfg.Limits
	if r.log.bytes <= limits.LogBytes {
		return
	}
	cut := r.log.cutFor(limits.LogBytes/2, r.log.meta.GetIndex())
	if cut == 0 {
		return
	}
	// A shared log stays longer, so that the history of an actor reaches about as far back.
	keep := max(r.rows.ForAll(limits.KeptLogBytes), (r.rows.Count()-1)*limits.LogBytes/8)
	if r.memberLacks(cut) {
		keep = max(keep, min(r.rows.Count(), logSharesMax)*limits.LogBytesMax)
	}
	// Any replica may be the master when a learner needs the entries after its snapshot.
	if r.snapshots.need(cut) || len(r.conf.state.GetLearners()) > 0 {
		keep = max(keep, limits.SnapshotLogBytes)
	}
	first, _ := r.log.FirstIndex()
	before := r.log.bytes
	r.log.cut(cut)
	from, gone := r.log.keep(keep, first, cut, before-r.log.bytes)
	ops := []rows.Op{rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaTruncated), &messages.TruncatedRow{Index: cut, Term: r.termOf(cut), Kept: r.log.kept})}
	if gone >= from {
		r.env.ReachedIf(r.role == raft.StateLeader && r.memberLacks(gone), "a log was cut that a slave still needed")
		r.log.floor = entryID{gone, r.termOf(gone)}
		ops = append(ops, rows.Op{Kind: rows.DeleteRange, Key: rows.LogKey(r.env.Group.First(), from), Value: rows.LogKey(r.env.Group.First(), gone+1)})
	}
	r.host.add(ops, false, nil)
	r.env.At("replica.logCut")
}

// termOf returns the term of an entry that the log has.
func (r *Replica) termOf(index uint64) uint64 {
	term, err := storedLog{r.log, r}.Term(index)
	shared.Invariant(err == nil, "term of entry %d: %v", index, err)
	return term
}

// memberLacks reports whether another replica may lack an entry. A slave knows only which
// nodes are unreachable; it may be the master when they return.
func (r *Replica) memberLacks(index uint64) bool {
	if r.role != raft.StateLeader {
		return slices.ContainsFunc(r.conf.voters(), r.unreachable)
	}
	for id, p := range r.rn.Status().Progress {
		if id != r.env.ID && p.Match < index {
			return true
		}
	}
	return false
}
