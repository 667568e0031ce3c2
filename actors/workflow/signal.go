package workflow

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Signal is the token of a message to an open run, such as an approval. It is a command whose key is
// the run's ID: callers use Call, behaviors Send, and other workflows [Call] with its Command.
//
// A run keeps each signal until one step receives it. Signals with the same name are received in the
// order of their arrival.
type Signal[M proto.Message] struct {
	actors.Command[M, *runpb.Info]
}

// NewSignal returns the token of a signal. workflow is the workflow's name, and name is the name of the
// signal's command. [Accept] adds the signal to the workflow.
func NewSignal[M proto.Message](workflow, name string) Signal[M] {
	return Signal[M]{actors.NewCommand[M, *runpb.Info](workflow, name)}
}

// Receive waits for the next signal. It returns false if none arrives within the timeout; 0 means no
// timeout.
func (s Signal[M]) Receive(r *Run, name string, timeout time.Duration) (msg M, ok bool) {
	msg, err := s.next(r, name, timeout).Get()
	return msg, err == nil
}

// Next starts a step that ends with the next signal, for [First] and [All]. The step takes a signal
// only while the function waits for the step, so after a lost race, the signal goes to a later step.
func (s Signal[M]) Next(r *Run, name string) *Future[M] { return s.next(r, name, 0) }

func (s Signal[M]) next(r *Run, name string, timeout time.Duration) *Future[M] {
	c := &r.cursor
	return newFuture[M](r, c.step(target{name: name, typ: journal.Signal, method: s.Name()}, func(step *runpb.Step) {
		if d := c.t.def; s.Kind() != string(d.methods) || !slices.Contains(d.signals, s.Name()) {
			c.park(parkedInvalid, name, "workflow %s does not accept the signal %s. Pass workflow.Accept to workflow.Define", d.methods, s)
		}
		if timeout != 0 {
			step.DueTime = stamp(c.t.tx.Now().Add(max(timeout, 0)))
		}
	}))
}
