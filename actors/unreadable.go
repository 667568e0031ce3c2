package actors

import (
	"errors"
	"maps"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// A supervisor resets its child with a command that calls Tx.Delete. That must also work if the child fails because its state
// can't be upgraded or decoded, although the handler then has no state to run on.
//
// An empty state would not do: a command that closes only empty accounts would close this one. So the handler runs on three
// stand-ins, and takes effect only if it deletes the actor in the same way each time.

// unreadableState is a stored state, and why it can't be activated.
type unreadableState struct {
	encoded []byte
	why     error
}

// unreadable marks the error of a state that can't be activated.
func unreadable(err error) error {
	return failed(errors.Join(err, protocol.ErrUnreadableState), "%s", textOf(err))
}

// runReset runs a handler of an actor with an unreadable state. It fails unless the turn is a supervisor's reset.
func (a *Activation) runReset(in Input) (Effects, error) {
	if in.Method.Query || !a.knownAsFailingTo(in.From) {
		return Effects{}, a.unreadable.why
	}
	stored := a.behavior.state.New()
	_ = decodePartial(a.unreadable.encoded, stored.Interface()) // any part of it is a useful stand-in
	full := library.FullMessage(a.behavior.state)
	var after Activation
	var effects Effects
	// The nil state comes last, because it makes a handler panic that reads a field.
	for i, state := range []protoreflect.Message{stored, full, a.behavior.state.Zero()} {
		after = *a
		got := after.runOnStandIn(state.Interface(), in)
		if !got.Deleted || (i > 0 && !proto.Equal(resultOf(&got, nil), resultOf(&effects, nil))) {
			return Effects{}, a.unreadable.why
		}
		effects = got
	}
	*a = after
	return effects, nil
}

// knownAsFailingTo reports whether an actor is a watcher that has been sent the notice Failing.
func (a *Activation) knownAsFailingTo(from ActorID) bool {
	if from.Kind == "" || a.timers[protocol.FailingTimer] == nil {
		return false
	}
	_, found, _ := a.buckets.Get(protocol.WatchersBucket, []byte(from.String())) // the send is retried
	return found
}

// runOnStandIn runs a handler in a shallow copy of an activation. An error or a panic gives no effects.
func (a *Activation) runOnStandIn(state proto.Message, in Input) Effects {
	defer func() { _ = recover() }()
	a.state, a.unreadable = state, nil
	a.timers = maps.Clone(a.timers)
	a.recent = maps.Clone(a.recent)
	a.recentSorted = nil
	effects, _ := a.run(in)
	return effects
}
