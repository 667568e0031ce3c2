package turns

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/marshal"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Runner runs the batches of one actor. It is used by one goroutine at a time.
type Runner struct {
	Behavior *actors.Behavior
	ID       actors.ActorID
	// Behaviors are the kinds of this node. Elsewhere reports whether another node serves a
	// kind. A handler can send to these only.
	Behaviors map[string]*actors.Behavior
	Elsewhere func(kind string) bool
	// Replies returns why a handler cannot use actors.ReplyTo now; nil: it can.
	Replies func() *actors.Error
	// TaskOptions is Replies for actors.Labeled, actors.OnProgress and Task.Cancel.
	TaskOptions func() *actors.Error
	Costs       *Costs

	crashes *crashes.Guard
	host    library.Host
	watch   *turnwatch.Node
	live    *actors.Activation
	// yielded is set if the last turn has more to prepare, which is slow; see library.Turn.
	yielded bool
	// cacheBytes is [actors.Activation.CacheBytes] after the last turn.
	cacheBytes int
	// buckets are the buckets of the activation in live.
	buckets putBuckets
}

// Run executes the turns of a batch in order and leaves the results in it. It stops at a
// panic: the actor then has to be activated again, for the remaining turns too. It also stops after a turn
// with atomic sends, whose effects may be discarded.
func (r *Runner) Run(b *Batch) {
	b.begun.Store(true)
	began := r.Costs.now()
	if b.Start == nil {
		r.live.Taken()
	} else if b.Start.Unreadable {
		r.runWithoutState(b, nil)
		return
	} else if err := r.activate(b.Start); err != nil {
		r.runWithoutState(b, err)
		return
	}
	if b.Start != nil {
		began = r.Costs.activated(r.ID.Kind, b.Start, began)
	}
	// Sends between two actors take effect in order, so a failed send blocks the later sends.
	var failed map[actors.ActorID]bool
	// The sender looked up the commands of timers before the batch. If a turn replaces a timer and keeps its
	// due time, the sender has to look again.
	var changed []string
	for i := range b.Turns {
		t := &b.Turns[i]
		if (i > 0 && b.yield.Load()) || (t.Fired != nil && slices.Contains(changed, t.Fired.GetName())) {
			return
		}
		if r.Costs.Late(t.Limit, t.Method, began, 0) { // it has waited for a worker, or for the earlier turns
			b.CacheBytes = r.live.CacheBytes()
			return
		}
		b.current.Store(int32(i))
		if t.Delivery != nil && failed[t.From()] {
			t.Ran = true
			t.Err = actors.FromReply(TooEarly(t.Delivery.GetAfter()))
			continue
		}
		cost := r.Costs.of(t.Method)
		if b.lacksMemory(cost) {
			b.CacheBytes = r.live.CacheBytes()
			return
		}
		t.watched = r.watch.Of(t.Method)
		rec := r.turn(b, t, uint64(i))
		if r.yielded {
			t.Ran, t.Err = false, nil
			b.CacheBytes = r.live.CacheBytes()
			return
		}
		ended := r.Costs.ran(cost, began)
		if !b.keepResult(t, cost) {
			t.Ran, t.Effects = false, actors.Effects{}
			r.live, b.NotActivated = nil, true // it has seen the effects
			rec.release()
			return
		}
		began, t.Took = ended, time.Duration(ended-began)
		if b.instance == nil || !b.instance.stopped.Load() { // otherwise it has timed out, or its master is gone
			t.count()
		}
		if rec != nil && rec.Sample != nil {
			rec.deliver(t)
			began = r.Costs.now()
		}
		rec.release()
		if t.Panic != nil {
			r.live = nil
			return
		}
		r.cacheBytes = r.live.CacheBytes()
		b.CacheBytes = r.cacheBytes
		if len(t.Effects.Atomic) > 0 || (t.Err != nil && t.holdsOthers()) {
			return
		}
		for _, c := range t.Effects.Timers {
			if c.GetTimer() != nil && c.GetTimer().GetDue() == c.GetWasDue() {
				changed = append(changed, c.GetName())
			}
		}
		if t.Err != nil && t.Delivery != nil {
			if failed == nil {
				failed = map[actors.ActorID]bool{}
			}
			failed[t.From()] = true
		}
	}
}

// holdsOthers reports whether a turn waits for answers, and later turns may have to stay behind it.
func (t *Turn) holdsOthers() bool {
	return ((t.Delivery != nil || t.Fired != nil) && protocol.Unanswered(t.Err) != nil) || protocol.ContendedAsks(t.Err)
}

// runWithoutState handles a batch whose actor can't be activated. Its turns fail with why, up to the first
// turn that needs no state, or may be a supervisor's reset. That turn runs without the state, and ends the batch.
func (r *Runner) runWithoutState(b *Batch, why error) {
	b.NotActivated = true
	sendFailed := false
	for i := range b.Turns {
		t := &b.Turns[i]
		if stored, runs := b.Start.withoutState(t, why); runs {
			if t.Delivery != nil && sendFailed {
				return // that send may be of the same actor
			}
			why = r.activate(&Start{Stored: stored, Buckets: b.Start.Buckets})
		}
		sendFailed = sendFailed || t.Delivery != nil
		if why != nil {
			t.Ran, t.Err = true, why
			t.watched = r.watch.Of(t.Method)
			t.count()
			continue
		}
		b.current.Store(int32(i))
		r.turn(b, t, uint64(i))
		t.watched = r.watch.Of(t.Method)
		t.count()
		r.live = nil
		return
	}
}

// withoutState returns what a turn runs on after its actor's activation has failed, or false if it can't run.
func (s *Start) withoutState(t *Turn, why error) (actors.Stored, bool) {
	if !t.NeedsState() {
		return actors.Stored{Timers: s.Stored.Timers, Withheld: true}, true
	}
	mayReset := (t.Delivery != nil || t.Atomic != nil) && errors.Is(why, protocol.ErrUnreadableState)
	return actors.Stored{Timers: s.Stored.Timers, State: s.Stored.State, Unreadable: why}, mayReset
}

func (r *Runner) activate(s *Start) error {
	if r.guarded() {
		run, err := r.begin(&crashes.Work{Type: messages.WorkType_WORK_TYPE_ACTIVATION, Method: "activation", Input: s.Stored.State})
		if err != nil {
			return err
		}
		defer run.End()
	}
	live, err := r.Behavior.ActivateWith(marshal.Encode, r.ID, s.Stored, r.buckets.wrap(s.Buckets))
	if err != nil {
		return err
	}
	live.Among(r.Behaviors, true)
	live.Elsewhere(r.Elsewhere)
	live.Replies(r.Replies)
	live.TaskOptions(r.TaskOptions)
	live.SetHost(&r.host)
	r.live = live
	return nil
}

// Passivate runs the behavior's hook for an actor that leaves memory.
func (r *Runner) Passivate() {
	if r.live == nil {
		return
	}
	if r.guarded() {
		run, err := r.begin(&crashes.Work{Type: messages.WorkType_WORK_TYPE_ACTIVATION, Method: "OnPassivate"})
		if err != nil {
			return
		}
		defer run.End()
	}
	r.live.Passivate()
}

// turn runs a turn, and returns its recording, if any.
func (r *Runner) turn(b *Batch, t *Turn, number uint64) (rec *recording) {
	t.Ran, r.yielded = true, false
	defer func() {
		if p := recover(); p != nil {
			t.Panic = &Panic{Value: p, Stack: debug.Stack()}
		}
	}()
	r.buckets.masks = t.puts()
	if t.Method == nil && t.Fired == nil {
		t.Err = r.live.Deletable()
		if t.DespiteDamage && actors.CodeOf(t.Err) == actors.CodeUnavailable {
			t.Err = nil
		}
		if t.Err == nil && t.Erase {
			t.Effects = r.live.Erase()
		} else if t.Err == nil {
			t.Effects = r.live.Delete()
		}
		return nil
	}
	if r.guarded() && !t.Fired.GetGiveUp() {
		var run crashes.Run
		run, t.Err = r.begin(t.work())
		if t.Err != nil {
			return nil
		}
		defer func() { run.Leave(!r.yielded && protocol.Unanswered(t.Err) == nil) }()
	}
	in := actors.Input{
		Method: t.Method, Payload: t.Payload, Now: b.Now, Seed: b.Seed + number,
		From: cmp.Or(t.From(), t.Asker), CorrelationID: t.Delivery.GetCorrelationId(), Fired: t.Fired,
	}
	if a := t.Atomic; a != nil {
		in.Atomic = a
		in.From = actors.ActorID{Kind: a.GetFromKind(), Key: a.GetFromKey()}
		in.CorrelationID = a.GetCorrelationId()
	}
	in.Caller, in.Claims = t.Caller, t.Claims
	in.Task = t.Task
	in.Failure = cmp.Or(t.Failure, t.Delivery.GetRejection())
	r.host.Request = library.Request{Trace: t.Trace, SenderHandlesRejection: t.Delivery.GetIfRejected() != nil || t.Atomic != nil}
	r.host.Request.HasTasks = t.HasTasks
	r.host.Request.Overtakes = t.Atomic.GetOvertakes()
	r.host.Request.SendNumber = t.Delivery.GetSequence()
	if e := t.Earlier; e != nil {
		in.Answers, in.Seed = e.Answers, e.Seed
	}
	if t.Span != nil {
		in.Span = t.Span.Phase("handler")
		defer in.Span.End()
	}
	if !b.NotActivated { // a sample needs the state
		rec = r.recordingOf(t, in.Seed)
	}
	switch {
	case rec != nil:
		t.Effects, t.Err = r.live.Record(in, &rec.Recording)
	case t.Method != nil && t.Method.Query:
		t.Effects, t.Err = r.live.Query(in)
	default:
		t.Effects, t.Err = r.live.Command(in)
	}
	r.yielded = t.Err != nil && errors.Is(t.Err, protocol.ErrYielded)
	t.Reports = r.host.Request.Reports
	t.parked = t.Err == nil && r.host.Request.CountsAsFailed
	return rec
}

// TooEarly rejects a send that overtook an earlier send between the same actors.
func TooEarly(after uint64) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_TOO_EARLY, Message: fmt.Sprintf("send %d of this stream comes first", after)}
}
