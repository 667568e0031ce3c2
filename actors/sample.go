package actors

import (
	"cmp"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// KeepInputs logs each accepted command with all that its handler has read. After a bad release, 'actor undo
// --if-different' can then run those turns with the fixed program, and undo only the wrong ones.
//
// The log and its archive grow by the request, the caller's claims, the answers to asks, the bucket entries that were read,
// the effects, and the state before and after. A turn with more than 64 KiB of these is logged without them.
func KeepInputs() Option { return option(func(b *Behavior) { b.hints.KeepsInputs = true }) }

// Record is for the engine: it runs a command or a query. If the turn is chosen, fails or panics, it becomes the recording's
// sample, whose result is empty after a panic.
func (a *Activation) Record(in Input, r *library.Recording) (effects Effects, err error) {
	if a.store() != nil {
		r.Source, a.recording = (*earlierTurns)(a), r
	}
	a.subscription = knownSubscription{}
	cached := a.cache != nil
	if r.Chosen {
		r.Sample = a.sampleOf(&in, cached)
	}
	returned := false
	defer func() {
		a.recording = nil
		if r.Sample == nil && (!returned || CodeOf(err) == CodeFailed) {
			r.Sample = a.sampleOf(&in, cached) // a failed turn has changed none of its inputs
		}
		if err != nil && CodeOf(err) != CodeFailed { // the engine has ended the turn
			r.Sample = nil
		}
		if r.Sample != nil {
			a.addReads(r, cached)
			r.Sample.Result = resultOf(&effects, err)
		}
	}()
	effects, err = a.commandOrQuery(in)
	returned = true
	return effects, err
}

func (a *Activation) commandOrQuery(in Input) (Effects, error) {
	if in.Method.Query {
		return a.Query(in)
	}
	return a.Command(in)
}

// sampleOf returns a request with the actor as it is now, but without the reads of the handler.
func (a *Activation) sampleOf(in *Input, cached bool) *messages.TurnSample {
	s := &messages.TurnSample{
		Kind: a.id.Kind, Key: a.id.Key, Method: in.Method.Name, BehaviorVersion: a.behavior.version, Level: a.level(),
		Query: in.Method.Query, Internal: in.Method.Internal,
		Exists: a.exists, State: a.last, Buckets: &messages.SampledBuckets{Complete: a.store() == nil},
		Payload: in.Payload, Time: in.Now.UnixNano(), Seed: in.Seed, CorrelationId: in.CorrelationID, Atomic: in.Atomic,
		Caller: in.Caller, Claims: in.Claims, Fired: in.Fired, Failure: in.Failure, AskWaits: uint32(in.Answers.Waits),
	}
	if a.host != nil {
		s.ActivationBytes = int64(a.host.ActivationBytes)
	}
	if in.From.Kind != "" {
		s.From = &messages.ActorName{Kind: in.From.Kind, Key: in.From.Key}
	}
	if t := in.Task; t != nil {
		s.Task = &messages.SampledTask{Id: t.ID, Name: t.Name, Label: t.Label, Attempt: int64(t.Attempt)}
	}
	if in.Span != nil {
		s.Trace = in.Span.Context()
	}
	for _, q := range in.Answers.Asks {
		if q.Kind != protocol.TopicKind {
			s.Asks = append(s.Asks, &messages.SampledAsk{Kind: q.Kind, Key: q.Key, Method: q.Method, Payload: q.Payload, Reply: q.Reply})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a.timers)) {
		s.Timers = append(s.Timers, &messages.TimerChange{Name: name, Timer: a.timers[name]})
	}
	if cached || s.GetBuckets().GetComplete() {
		s.Buckets.Entries = sortedWrites(a.recent)
	}
	return s
}

// addReads adds the stored entries that the handler has read, or that a library may have taken from its cache.
func (a *Activation) addReads(r *library.Recording, cached bool) {
	known := r.Sample.GetBuckets()
	if cached && !known.GetComplete() {
		r.Source = a.buckets // the recent writes now include this turn's, and the sample has the earlier ones
		for _, bucket := range a.behavior.hints.CachedBuckets {
			_ = r.Scan(bucket, nil, nil, false, func(_, _ []byte) bool { return r.BytesLeft >= 0 }) // the rest stays unknown
		}
	}
	known.Entries = slices.Concat(r.Entries, known.GetEntries())
	known.Ranges = r.Ranges
}

func resultOf(e *Effects, err error) *messages.TurnResult {
	if err != nil {
		return &messages.TurnResult{Failure: cmp.Or(ToReply(err).GetMessage(), "an error")}
	}
	r := &messages.TurnResult{
		Rejection: e.Rejection, Reply: e.Reply, Deleted: e.Deleted, Erased: e.Erased, Buckets: e.Buckets,
		Sends: e.Sends, AtomicSends: e.Atomic, Timers: e.Timers, Events: e.Events, Broadcasts: e.Broadcasts, Tasks: e.Works,
	}
	if e.Changed {
		r.State = append([]byte{}, e.State...)
	}
	for _, t := range e.Canceled {
		r.CanceledTasks = append(r.CanceledTasks, &messages.TaskLabel{Name: t.Name, Label: t.Label})
	}
	for _, t := range e.Stopped {
		r.StoppedTasks = append(r.StoppedTasks, &messages.TaskLabel{Name: t.Name, Label: t.Label})
	}
	return r
}
