package replica

import (
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Actors stay in the store when a release removes their kind. Operators can list, inspect and
// delete them.

// unservedKinds returns the kinds that the group has actors of, and that this node's program
// lacks. The applied row also names kinds whose actors were all deleted. A deletion counts once
// its row is written.
func (r *Replica) unservedKinds() []string {
	var kinds []string
	for _, k := range r.rows.Base.GetKinds() {
		if r.env.Cfg.Behaviors[k.GetKind()] == nil && r.stores(k.GetKind()) {
			kinds = append(kinds, k.GetKind())
		}
	}
	r.rows.EachWaiting(func(e *messages.Entry, _ uint64) {
		for _, t := range e.GetTurns() {
			if t.GetVersion() > 0 && r.env.Cfg.Behaviors[t.GetKind()] == nil && !slices.Contains(kinds, t.GetKind()) {
				kinds = append(kinds, t.GetKind())
			}
		}
	})
	return kinds
}

// stores reports whether the store has an actor of a kind. A store that fails reports that itself.
func (r *Replica) stores(kind string) bool {
	return slices.ContainsFunc(r.rows.Partitions(), func(pt *apply.Partition) (found bool) {
		_ = pt.ScanActors(&messages.ListActors{Kind: kind}, func(string, []byte) error {
			found = true
			return rows.ErrStop
		})
		return found
	})
}

// standIn returns a behavior with which an actor of a kind that this node lacks can be deleted,
// or missing if there is no such actor. A deletion runs no handler, and an empty message accepts
// any state.
func (m *master) standIn(pt *apply.Partition, id actors.ActorID, missing *messages.Reply) (*actors.Behavior, *messages.Reply) {
	if a := m.active.Get(id); a != nil {
		return a.Behavior, nil
	}
	row, err := m.actorRow(pt, id)
	switch {
	case err != nil:
		return nil, actors.ToReply(rows.ReadError(err))
	case row.GetVersion() == 0:
		return nil, missing
	}
	unused := actors.NewQuery[*emptypb.Empty, *emptypb.Empty](id.Kind, "Unused")
	return actors.Define(id.Kind, actors.Version(max(row.GetBehaviorVersion(), 1)),
		actors.Read(unused, func(actors.View[*emptypb.Empty], *emptypb.Empty) (*emptypb.Empty, error) {
			return &emptypb.Empty{}, nil
		}),
	), nil
}
