package warnings

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// actorCopy shows what an actor would do after the end of a run.
type actorCopy struct {
	id        actors.ActorID
	stored    *consistency.ActorState
	behaviors map[string]*actors.Behavior
	// activation lives across turns, because it caches the journal of a run.
	activation *actors.Activation
}

func (c *checker) copyOf(id actors.ActorID, stored *consistency.ActorState) *actorCopy {
	return &actorCopy{id: id, stored: stored.Clone(), behaviors: c.behaviors}
}

// run runs a command and applies its effects. It returns nil if the command fails.
func (a *actorCopy) run(method string, in actors.Input) (turn *messages.Turn) {
	defer func() { _ = recover() }()
	b := a.behaviors[a.id.Kind]
	if a.activation == nil {
		activation, err := b.Activate(a.id,
			actors.Stored{State: a.stored.State, Version: a.stored.Version, Timers: a.stored.Timers}, a.stored)
		if err != nil {
			return nil
		}
		activation.Among(a.behaviors, true)
		a.activation = activation
	}
	in.Method, _ = b.Method(method)
	e, err := a.activation.Command(in)
	if err != nil {
		return nil
	}
	turn = &messages.Turn{
		Buckets: e.Buckets, Sends: e.Sends, Timers: e.Timers, Events: e.Events,
		Works: e.Works, CanceledTasks: make([]uint64, len(e.Canceled)), StoppedTasks: make([]uint64, len(e.Stopped)),
	}
	if e.Deleted {
		turn.State = &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
	} else if e.Changed {
		turn.State = &messages.StateChange{Change: &messages.StateChange_Whole{Whole: e.State}}
	}
	a.stored.Apply(turn)
	return turn
}
