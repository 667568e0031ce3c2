// Package failing lists the timers, sends and tasks of a group whose newest attempt failed, retries
// them with growing pauses, and lets an operator retry or discard them.
//
// The work itself stays in its rows until it succeeds or is discarded. The list is only in the
// master's memory: a new master tries all work at once, and so lists it again if it still fails.
package failing

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/backoff"
	"github.com/ringmaster/ringmaster/messages"
)

// List tracks the failing work of one master.
type List struct {
	env   *shared.Env
	state *apply.State
	// reply answers the request of an operator.
	reply func(*call.Request, *messages.Reply)
	// byID maps a partition's offset and an ID to a record.
	byID    map[uint32]map[string]*Record
	retries retries
	// operations wait for the results of their retries and discards.
	operations []*operation
	// warnings counts the work that has started to need an operator in the period that ends at the tick warnedUntil.
	warnings    int
	warnedUntil uint64
	// OnFailure, if set, learns of each failed attempt.
	OnFailure func(*Record)
}

// NewList returns an empty list.
func NewList(env *shared.Env, state *apply.State, reply func(*call.Request, *messages.Reply)) *List {
	return &List{env: env, state: state, reply: reply}
}

// Record tracks the failures of one timer, send or task. Discarding, EndPause and Reason accept nil,
// which means that no attempt has failed.
type Record struct {
	Work *messages.FailingWork
	// Failures counts the attempts that did not wait for another program.
	Failures int
	// RetryNow ends the pause before the next attempt.
	RetryNow func()
	// Behind has the later sends that wait for this send; nil for timers and tasks.
	Behind Queue
	// DiscardsBehind is set if an operator has discarded those too.
	DiscardsBehind bool

	offset uint32
	// firstTick and lastTick are those of the first and the newest failure.
	firstTick, lastTick uint64
	// discard makes the next attempt after a failure end the work without a handler.
	discard bool
	waiting []*operation
}

// Queue is work that waits behind failing work.
type Queue interface {
	Count() int
	// Discard makes the work that waits on disk end when it fails. It returns records for the rest, which the caller discards.
	Discard() []*Record
}

// Discarded is the rejection of work that an operator discarded.
const Discarded = "discarded by an operator"

// idFormat makes the ID of work from its partition and 48 bits of a digest.
const idFormat = "%d-%012x"

// firstPause and pauseMax limit the pause between attempts, in ticks: from 0.1 s to about seven minutes.
const firstPause, pauseMax = 2, 8192

// NewRecord returns the record of some work. number distinguishes it from other work of the same
// name.
func NewRecord(partition uint64, offset uint32, w *messages.FailingWork, number uint64) *Record {
	digest := xxhash.Sum64String(fmt.Sprintf("%d\x00%s\x00%s\x00%s\x00%d",
		w.GetType(), w.GetKind(), w.GetKey(), w.GetName(), number))
	w.Id = fmt.Sprintf(idFormat, partition, digest>>16)
	if len(w.GetPayload()) > ListedPayloadMax {
		w.Payload = nil
	}
	return &Record{Work: w, offset: offset}
}

// Discarding reports whether the next attempt ends the work without a handler.
func (r *Record) Discarding() bool { return r != nil && r.discard && r.Work.GetAttempts() > 0 }

// Discard makes the next attempt after a failure end the work without a handler.
func (r *Record) Discard() { r.discard = true }

// EndPause ends the pause before the next attempt.
func (r *Record) EndPause() {
	if r != nil && r.RetryNow != nil {
		r.RetryNow()
	}
}

// Reason is why the newest attempt failed.
func (r *Record) Reason() string {
	if r == nil {
		return ""
	}
	return r.Work.GetReason()
}

// pause is the number of ticks before the next attempt. It doubles with each failure, but hardly exceeds the time for which
// the work has failed: operators and topics cause attempts that don't wait for it.
func (r *Record) pause() uint64 {
	if r.discard {
		return 1
	}
	pause := backoff.Delay[uint64](firstPause, pauseMax, r.Work.GetAttempts()-1)
	pause = min(pause, r.Lasted()+firstPause)
	if r.Work.GetHold() != 0 {
		return min(pause, heldPauseMax)
	}
	return pause
}

// Lasted is the number of ticks between the first and the newest failure.
func (r *Record) Lasted() uint64 { return r.lastTick - r.firstTick }

// Ends reports whether a reply is the committed end of a timer or task.
func Ends(reply *messages.Reply) bool {
	return reply.GetCode() == messages.Code_CODE_OK || reply.GetCode() == messages.Code_CODE_REJECTED
}

// Fails reports whether a reply blames the work or the program, not a busy or missing master.
func Fails(reply *messages.Reply) bool {
	switch reply.GetCode() {
	case messages.Code_CODE_FAILED, messages.Code_CODE_INVALID, messages.Code_CODE_NOT_FOUND, messages.Code_CODE_CONFLICT:
		return true
	}
	return reply.GetNeedsProgram()
}

// Failed records a failed attempt, and returns the number of ticks before the next one.
func (l *List) Failed(r *Record, reply *messages.Reply) (pause uint64) {
	w := r.Work
	w.Attempts++
	if w.GetAttempts() == 1 {
		if l.byID == nil {
			l.byID = map[uint32]map[string]*Record{}
		}
		if l.byID[r.offset] == nil {
			l.byID[r.offset] = map[string]*Record{}
		}
		l.byID[r.offset][w.GetId()] = r
		w.Since = l.env.Cfg.Clock()
		r.firstTick = l.env.Tick
	}
	r.lastTick = l.env.Tick
	w.Reason = actors.ErrorText(cmp.Or(reply.GetMessage(), "failed"), turns.ReasonBytes)
	w.NeedsProgram = reply.GetNeedsProgram()
	w.Hold = reply.GetHold()
	if !w.GetNeedsProgram() {
		r.Failures++
		if r.Failures == l.env.Cfg.Limits.SendFailures {
			l.warn(w)
		}
	}
	if l.OnFailure != nil {
		l.OnFailure(r)
	}
	if !r.discard {
		l.report(r, func(result *messages.FailingList) { result.Failed++ })
	}
	return r.pause()
}

// A list logs at most warningsMax pieces of work in warningTicks: a minute. One bug can make a whole backlog fail.
const warningsMax, warningTicks = 100, 1200

func (l *List) warn(w *messages.FailingWork) {
	if l.env.Tick >= l.warnedUntil {
		l.warnings, l.warnedUntil = 0, l.env.Tick+warningTicks
	}
	l.warnings++
	switch {
	case l.warnings <= warningsMax:
		l.env.Logger.Warn("a timer, send or task keeps failing; see 'ringmaster failing'",
			"id", w.GetId(), "actor", w.GetKind()+"/"+w.GetKey(), "method", w.GetMethod(), "reason", w.GetReason())
	case l.warnings == warningsMax+1:
		l.env.Logger.Warn("more timers, sends or tasks keep failing; not logging them for up to a minute, see 'ringmaster failing'")
	}
}

// RetryLater handles an attempt of a timer or task that changed nothing, and schedules the next
// one. r may be nil unless the attempt failed.
func (l *List) RetryLater(r *Record, reply *messages.Reply, attempt func()) {
	pause := PauseOf(l.env, reply, 1)
	if Fails(reply) {
		pause = l.Failed(r, reply)
	}
	next := l.retries.add(l.env.Tick, pause, attempt)
	if r == nil {
		return
	}
	r.RetryNow = func() {
		if next.run != nil {
			next.run = nil
			next = l.retries.add(l.env.Tick, 1, attempt)
		}
	}
}

// After calls f at the first call of Retry after some ticks.
func (l *List) After(ticks uint64, f func()) { l.retries.add(l.env.Tick, ticks, f) }

// Ended records that the work of a record has succeeded or was discarded.
func (l *List) Ended(r *Record, wasDiscarded bool) {
	if r == nil {
		return
	}
	w := r.Work
	delete(l.byID[r.offset], w.GetId())
	l.env.Cfg.Crashes.Ended(w.GetHold())
	if wasDiscarded {
		l.env.Logger.Warn("an operator discarded a timer, send or task",
			"id", w.GetId(), "actor", w.GetKind()+"/"+w.GetKey(), "method", w.GetMethod())
		l.report(r, func(result *messages.FailingList) { result.Discarded++ })
	} else {
		l.report(r, func(result *messages.FailingList) { result.Succeeded++ })
	}
}

// Has reports whether the work of a record still fails.
func (l *List) Has(r *Record) bool { return l.byID[r.offset][r.Work.GetId()] == r }

// Forget unlists work that returns to its row without having ended. r may be nil.
func (l *List) Forget(r *Record) {
	if r != nil {
		delete(l.byID[r.offset], r.Work.GetId())
	}
}

// EndTimerPauses ends the pauses of an actor's failing timers, so that removed timers leave the list.
func (l *List) EndTimerPauses(offset uint32, id actors.ActorID) {
	var ids []string
	for name, r := range l.byID[offset] {
		if w := r.Work; w.GetType() == messages.WorkType_WORK_TYPE_TIMER && w.GetKind() == id.Kind && w.GetKey() == id.Key {
			ids = append(ids, name)
		}
	}
	slices.Sort(ids)
	for _, name := range ids {
		l.byID[offset][name].EndPause()
	}
}

// PauseOf returns how many ticks to wait after a refusal: what the reply asks for, but no fewer
// than least.
func PauseOf(env *shared.Env, reply *messages.Reply, least uint64) uint64 {
	return max(least, uint64(reply.GetRetryAfterMs())/uint64(env.Cfg.Limits.Tick/time.Millisecond))
}

// Retry makes the attempts that are due.
func (l *List) Retry() { l.retries.run(l.env.Tick) }

// Idle reports whether no attempt is planned and no operator waits.
func (l *List) Idle() bool { return l.retries.Empty() && len(l.operations) == 0 }

// Reported yields the work that needs an operator: it has failed Limits.SendFailures times, or
// waits for another program.
func (l *List) Reported(yield func(*messages.FailingWork) bool) {
	for _, ofPartition := range l.byID {
		for _, r := range ofPartition {
			if (r.Failures >= l.env.Cfg.Limits.SendFailures || r.Work.GetNeedsProgram()) && !yield(r.Work) {
				return
			}
		}
	}
}
