package turns

import (
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// recording is a turn that readers or the log may want as a sample.
type recording struct {
	library.Recording

	audience turnwatch.Audience
	forLog   bool
}

// recordings saves an allocation for each turn while a reader waits for failures.
var recordings = sync.Pool{New: func() any { return &recording{} }}

// recordingOf returns nil if nobody wants a turn.
func (r *Runner) recordingOf(t *Turn, seed uint64) *recording {
	if t.Method == nil || t.Fired.GetGiveUp() {
		return nil
	}
	var audience turnwatch.Audience
	if t.watched != nil {
		audience = r.watch.Audience(t.watched, seed)
	}
	forLog := r.Behavior.Hints().KeepsInputs && !t.Method.Query && protocol.IsHandler(t.Method.Name) &&
		r.host.Level != nil && feature.Releases.At(r.host.Level())
	if !audience.Open && !forLog {
		return nil
	}
	rec := recordings.Get().(*recording)
	rec.Chosen = audience.Chosen || forLog
	rec.BytesLeft = turnwatch.SampleBytesMax
	rec.audience = audience
	rec.forLog = forLog
	return rec
}

// release ends the use of a recording, which may be nil.
func (rec *recording) release() {
	if rec != nil {
		*rec = recording{}
		recordings.Put(rec)
	}
}

// deliver passes on the sample of a turn that has ended.
func (rec *recording) deliver(t *Turn) {
	if t.Effects.Stale {
		return
	}
	if p := t.Panic; p != nil {
		text := actors.ErrorText(fmt.Sprint(p.Value), actors.ErrorTextBytesMax)
		rec.Sample.Result = &messages.TurnResult{Failure: fmt.Sprintf("%s %s: %s", t.Name(), errtext.Panicked, text)}
	}
	var encoded []byte
	if rec.BytesLeft >= 0 && proto.Size(rec.Sample) <= turnwatch.SampleBytesMax {
		if data, err := (proto.MarshalOptions{Deterministic: true}).Marshal(rec.Sample); err == nil {
			encoded = data
		}
	}
	rec.audience.Deliver(t.watched, t.outcome(), encoded)
	e := &t.Effects
	if rec.forLog && e.Rejection == nil && !e.Erased && len(encoded) <= turnwatch.KeptBytesMax {
		e.Sample = encoded
	}
}

// count counts a turn, unless it runs again with the answers to its asks, or no handler ran.
func (t *Turn) count() {
	if !t.Effects.Stale && !t.Fired.GetGiveUp() && (t.Err == nil || protocol.Unanswered(t.Err) == nil) {
		t.watched.Count(t.cause(), t.outcome(), t.Took)
	}
}

// CountTimeout counts the running turn of a batch that its replica has given up.
func (c *Config) CountTimeout(b *Batch, limit time.Duration) {
	t := &b.Turns[b.Current()]
	c.Watch.Of(t.Method).Count(t.cause(), turnwatch.TimedOut, limit)
}

func (r *Request) cause() turnwatch.Cause {
	switch {
	case r.Delivery != nil, r.Atomic != nil:
		return turnwatch.Send
	case r.Fired != nil:
		return turnwatch.Timer
	case r.Task != nil:
		return turnwatch.Task
	}
	return turnwatch.Call
}

func (t *Turn) outcome() turnwatch.Outcome {
	switch {
	case t.Panic != nil:
		return turnwatch.Panicked
	case t.parked:
		return turnwatch.Failed
	case t.Err == nil && t.Effects.Rejection == nil:
		return turnwatch.OK
	case t.Err == nil:
		return turnwatch.Rejected
	case actors.CodeOf(t.Err) == actors.CodeFailed:
		return turnwatch.Failed
	}
	return turnwatch.Refused
}
