package turnview

import (
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// State follows an actor's state through its turns. Large states are logged as differences, so the zero value stays
// unknown until a turn has the whole state.
type State struct {
	Data          []byte
	Exists, Known bool
}

// After returns the state after a turn.
func (s State) After(t *messages.Turn) State {
	if t.GetState() == nil || (t.GetState().GetDelta() != nil && !s.Known) {
		return s
	}
	row, err := RowAfter(&messages.ActorRow{State: s.Data}, t)
	if err != nil {
		return State{Exists: true}
	}
	return State{Data: row.GetState(), Exists: row != nil, Known: true}
}

// RowAfter returns an actor's row after a turn. A row is nil while the actor does not exist. Every reader of turns
// outside the engine uses this function, except the checkers, which must not share its mistakes.
func RowAfter(before *messages.ActorRow, t *messages.Turn) (after *messages.ActorRow, err error) {
	change := t.GetState()
	switch {
	case change == nil:
		return before, nil
	case change.GetDeleted():
		return nil, nil
	}
	after = &messages.ActorRow{State: change.GetWhole(), BehaviorVersion: t.GetBehaviorVersion(), Version: t.GetVersion()}
	if delta := change.GetDelta(); delta != nil {
		after.State, err = rows.ApplyDelta(before.GetState(), delta)
	}
	return after, err
}
