package workflow

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Signal is the token of a message to an open run, such as an approval. It is a command whose key is
// the run's ID: callers use Call, behaviors Send, and other workflows [Call] with its Command.
//
// A run keeps each signal until one step receives it. Signals are received in the order of their arrival: those with
// the same name, and those for which the function waits with [First].
type Signal[M proto.Message] struct {
	actors.Command[M, *runpb.Info]
}

// NewSignal returns the token of a signal. workflow is the workflow's name, and name is the name of the
// signal's command. [Accept] adds the signal to the workflow.
func NewSignal[M proto.Message](workflow, name string) Signal[M] {
	return Signal[M]{actors.NewCommand[M, *runpb.Info](workflow, name)}
}

// Receive waits for the next signal. It returns false if none arrives within the timeout; 0 means no
// timeout. For the time that is left until a deadline, use [Signal.ReceiveUntil].
func (s Signal[M]) Receive(r *Run, name string, timeout time.Duration) (msg M, ok bool) {
	msg, err := s.next(r, name, func(step *runpb.Step) {
		if c := &r.cursor; timeout != 0 {
			step.DueTime = c.dueAt(c.t.tx.Now().Add(timeout))
		}
	}).Get()
	return msg, err == nil
}

// ReceiveUntil is [Signal.Receive] with a deadline. If that has passed, it returns a signal that is queued, or
// else false at once.
func (s Signal[M]) ReceiveUntil(r *Run, name string, deadline time.Time) (msg M, ok bool) {
	msg, err := s.next(r, name, func(step *runpb.Step) { step.DueTime = r.cursor.dueAt(deadline) }).Get()
	return msg, err == nil
}

// Next starts a step that ends with the next signal, for [First] and [All]. The step takes a signal
// only while the function waits for the step, so after a lost race, the signal goes to a later step.
func (s Signal[M]) Next(r *Run, name string) *Future[M] { return s.next(r, name, func(*runpb.Step) {}) }

func (s Signal[M]) next(r *Run, name string, fill func(step *runpb.Step)) *Future[M] {
	c := &r.cursor
	return newFuture[M](r, c.step(target{name: name, typ: journal.Signal, method: s.Name()}, func(step *runpb.Step) {
		if d := c.t.def; s.Kind() != string(d.methods) || !slices.Contains(d.signals, s.Name()) {
			c.park(parkedInvalid, name, "workflow %s does not accept the signal %s. Pass workflow.Accept to workflow.Define", d.methods, s)
		}
		fill(step)
	}))
}

// Accept makes the workflow take a signal, as a command with the signal's name.
func Accept[M proto.Message](s Signal[M]) actors.Option {
	return setting{set: func(d *definition) { accept(d, s, nil) }}
}

// AcceptAndStart is [Accept] for a signal that starts its run if there is none. input returns the input of that
// run, or a rejection. The start and the signal are one turn, so neither happens without the other.
//
//	workflow.AcceptAndStart(AddItem, func(id string, _ *pb.Item) (*pb.Cart, error) { return &pb.Cart{Owner: id}, nil })
func AcceptAndStart[M, In proto.Message](s Signal[M], input func(id string, signal M) (In, error)) actors.Option {
	return setting{set: func(d *definition) {
		if input == nil || typeURL[In]() != d.inURL {
			d.fail("AcceptAndStart(%s) needs a function that returns the workflow's input", s.Name())
		}
		accept(d, s, func(id string, m M) (proto.Message, error) { return input(id, m) })
	}}
}

// accept adds a signal's command. input is nil unless the signal starts runs.
func accept[M proto.Message](d *definition, s Signal[M], input func(id string, signal M) (proto.Message, error)) {
	if slices.Contains(d.signals, s.Name()) {
		d.fail("signal %s is accepted twice", s.Name())
	}
	h := handlers{d}
	d.signals = append(d.signals, s.Name())
	d.options = append(d.options, actors.On(s.Command, reported(func(tx journal.Tx, m M) (*runpb.Info, error) {
		enqueue, err := storeSignal(tx, s.Name(), m)
		switch {
		case err != nil:
		case tx.State.GetInfo() == nil && input != nil:
			err = h.startWithSignal(tx, func() (proto.Message, error) { return input(tx.Actor().Key, m) }, enqueue)
		default:
			err = h.signal(tx, s.Name(), enqueue)
		}
		if err != nil {
			return nil, err
		}
		return h.reply(tx)
	})))
}

// storeSignal returns the function that puts a signal into its run's queue.
func storeSignal(tx journal.Tx, name string, m proto.Message) (enqueue func(t *turn), err error) {
	message, err := pack(m)
	if size, limit := len(message.GetValue()), limitsOf(atLevel4(tx)); size > limit.messageBytes {
		err = actors.Reject(CodeTooLarge, "%s", limit.tooLarge("the signal", size))
	}
	return func(t *turn) {
		journal.Enqueue(tx, &runpb.Signal{Name: name, Message: message, Time: t.now, Arrival: t.steps.arrival()})
	}, err
}

func (h handlers) startWithSignal(tx journal.Tx, input func() (proto.Message, error), enqueue func(t *turn)) error {
	in, err := input()
	var packed *anypb.Any
	if err == nil {
		packed, err = pack(in)
	}
	if err != nil {
		return err
	}
	return h.begin(tx, packed, nil, enqueue)
}

func (h handlers) signal(tx journal.Tx, name string, enqueue func(t *turn)) error {
	queuedMax := uint32(SignalsMax)
	if tx.From().Kind != "" {
		queuedMax = sentSignalsMax
	}
	switch s := tx.State; {
	case s.GetInfo() == nil:
		return noRun(tx.Actor())
	case s.GetInfo().GetEnded() || s.GetOutcome() != "":
		return actors.Reject(CodeEnded, "%s takes no signals any more: its status is %s", tx.Actor(), s.GetInfo().GetStatus())
	case s.GetReturned():
		return actors.Reject(CodeEnded, "%s takes no signals any more: its function has returned", tx.Actor())
	case pastDeadline(tx, 0):
		return actors.Reject(CodeEnded, "%s takes no signals any more: its deadline has passed", tx.Actor())
	case s.GetSignalsQueued() >= queuedMax && !awaitsSignal(s.GetInfo(), name):
		return actors.Reject(CodeTooManySignals, "%s has %d signals that no step has received; try again when it has caught up",
			tx.Actor(), s.GetSignalsQueued())
	}
	takeInput(h.definition, tx, enqueue)
	return nil
}

// awaitsSignal reports whether a step would receive the signal at once. A full queue must not refuse
// such a signal, or the run could never catch up.
func awaitsSignal(info *runpb.Info, name string) bool {
	return info.GetParked() == nil && slices.ContainsFunc(info.GetWaiting(), func(s *runpb.Step) bool {
		return s.GetType() == journal.Signal && s.GetMethod() == name
	})
}
