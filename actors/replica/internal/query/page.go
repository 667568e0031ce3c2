package query

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// pageStates adds states to the actors of one partition's answer.
type pageStates struct {
	// behavior is nil if no states were requested.
	behavior *actors.Behavior
	// room is the bytes that are left.
	room uint64
}

func newPageStates(page *messages.ReadPage, b *actors.Behavior) pageStates {
	if !page.GetStates() {
		return pageStates{}
	}
	return pageStates{b, uint64(min(page.GetStateBytes(), actors.TurnBytesMax))}
}

// fits reports whether an actor gets its state.
func (s *pageStates) fits(a *messages.ListedActor) bool {
	return s.behavior != nil && a.GetStateBytes() <= s.room
}

// add gives an actor the state of its row. No Upgrade function runs: the state must be the one
// that the index has seen, and user code could block the loop.
func (s *pageStates) add(a *messages.ListedActor, row *messages.ActorRow) {
	s.room -= a.GetStateBytes()
	a.State = row.GetState()
	a.Outdated = max(row.GetBehaviorVersion(), 1) < s.behavior.Version()
}

// listPage lists actors by key, with the options of a page.
func listPage(env *shared.Env, pt *apply.Partition, page *messages.ReadPage) (*messages.ActorList, error) {
	kind := page.GetList().GetKind()
	list, err := listForClient(env, pt, page.GetList(), page.GetDescending())
	if err != nil || !page.GetStates() || len(list.GetActors()) == 0 {
		return list, err
	}
	b, err := behaviorOf(env, pt, kind)
	if err != nil {
		return nil, err
	}
	states := newPageStates(page, b)
	for _, a := range list.GetActors() {
		if !states.fits(a) {
			continue
		}
		row, err := pt.Actor(actors.ActorID{Kind: kind, Key: a.GetKey()})
		if err != nil {
			return nil, err
		}
		states.add(a, row)
	}
	return list, nil
}

// behaviorOf returns this program's behavior of a kind.
func behaviorOf(env *shared.Env, pt *apply.Partition, kind string) (*actors.Behavior, error) {
	if b := env.Cfg.Behaviors[kind]; b != nil {
		return b, nil
	}
	return nil, &actors.Error{Code: actors.CodeNotFound, Message: fmt.Sprintf(
		"no behavior of kind %q on the node that serves partition %d; run the same program on every node", kind, pt.Number)}
}
