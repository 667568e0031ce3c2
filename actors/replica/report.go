package replica

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// report returns the replica's own view. totals omits the details of partitions and kinds.
func (r *Replica) report(totals bool) *messages.ReplicaReport {
	rep := r.member.Report(!totals)
	if !totals {
		rep.UnservedKinds = r.unservedKinds()
		rep.Transactions = r.env.Transactions.Report()
	}
	if m := r.master(); m != nil {
		m.Report(rep)
		if !totals {
			rep.Contended = m.Contended()
		}
	}
	return rep
}

// Actors stay in the store when a release removes their kind. Operators can list, inspect and
// delete them.

// unservedKinds returns the kinds that the group has actors of, and that this node's program
// lacks. The applied row also names kinds whose actors were all deleted. A deletion counts once
// its row is written.
func (r *Replica) unservedKinds() []string {
	var kinds []string
	unserved := func(kind string) bool { return r.env.Cfg.Behaviors[kind] == nil }
	for _, k := range r.state.Base.GetKinds() {
		if unserved(k.GetKind()) && r.stores(k.GetKind()) {
			kinds = append(kinds, k.GetKind())
		}
	}
	for _, kind := range r.state.UnwrittenKinds(unserved) {
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// stores reports whether the store has an actor of a kind. It ignores errors, which the store
// reports by itself.
func (r *Replica) stores(kind string) bool {
	return slices.ContainsFunc(r.state.Partitions(), func(pt *apply.Partition) (found bool) {
		_ = pt.ScanActors(kind, "", func(string, []byte, error) error {
			found = true
			return rows.ErrStop
		})
		return found
	})
}
