package committed

import (
	"bytes"
	"cmp"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
)

// Replies and rejections count when they commit. This file counts the outcomes that leave no turn in the log.

// Failure is a run of a handler that panicked or returned an error.
type Failure struct {
	At    int64
	Actor actors.ActorID
	Input actors.Input
	Text  string
}

// Failures returns the failed runs of handlers, the oldest first. A Stream soon forgets them.
func (l *Log) Failures() []*Failure { return l.failures }

// Failed counts a run that had no effects.
func (l *Log) Failed(actor actors.ActorID, in actors.Input, f *record.Failure) {
	l.noteOutcome(actor, in).failed = l.World.Now()
	counts := l.Coverage.Method(in.Method.String())
	switch {
	case f.Panicked:
		counts.Panic(f.Text)
	case f.Code == actors.CodeFailed, f.Code == actors.CodeInvalid:
		counts.Fail(f.Text)
	default:
		counts.Refuse(f.Code)
		return
	}
	counts.ErrorActor = cmp.Or(counts.ErrorActor, actor.String())
	in.Payload = bytes.Clone(in.Payload)
	in.Span = nil
	l.failures = append(l.failures, &Failure{l.World.Now(), actor, in, f.Text})
}

// CheckFailure reports a failure that is a bug of the program.
func (l *Log) CheckFailure(actor actors.ActorID, m *actors.Method, payload []byte, f *record.Failure) {
	switch f.Guarantee {
	case "":
	case record.NoRuntimeErrors:
		l.Mistake(f.Guarantee, actor, m.Name, l.World.Now(), "%s{%s} of %s %s",
			m.Name, consistency.MessageText(m.Request, payload), actor, f.Mistake)
	default:
		l.Mistake(f.Guarantee, actor, m.Name, l.World.Now(), "%s", f.Mistake)
	}
}

// sameRuns identifies the runs of one request of a client.
type sameRuns struct {
	executionKey
	payload uint64
}

// newestRuns has the times of the newest run that returned, and of the newest that failed.
type newestRuns struct{ succeeded, failed int64 }

func (l *Log) noteOutcome(actor actors.ActorID, in actors.Input) *newestRuns {
	key := sameRuns{executionKey{actor, in.Method.Name}, xxhash.Sum64(in.Payload)}
	if l.newestRuns[key] == nil {
		l.newestRuns[key] = &newestRuns{}
	}
	return l.newestRuns[key]
}

// CallFailed takes the error of a client's call. It counts the call if the handler has returned and the turn still failed: the
// master has refused its effects, or a later actor of its transaction has failed. [Log.Failed] has counted the runs that failed.
// The result is for [Log.CheckFailure].
func (l *Log) CallFailed(op *consistency.Op, code actors.Code, text string) *record.Failure {
	runs := l.newestRuns[sameRuns{executionKey{op.Actor, op.Method.Name}, xxhash.Sum64(op.Payload)}]
	returned := runs != nil && runs.succeeded >= op.CallTime && runs.failed < op.CallTime
	f := &record.Failure{Code: code, Text: text}
	if !returned || (code != actors.CodeFailed && code != actors.CodeInvalid) {
		return f
	}
	l.Coverage.Method(op.Method.String()).Refuse(code)
	if code == actors.CodeInvalid {
		f.Guarantee, f.Mistake = record.EffectsAreValid, text+record.InvalidAdvice
	}
	return f
}
