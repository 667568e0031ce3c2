package actors

import (
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// ForLibrary is for the engine: it gives package workflow access to a turn.
func ForLibrary(tx Turn) library.Turn { return libraryTurn{inTurn(tx, "ForLibrary")} }

// Hints is for the engine: it returns what package workflow has promised about the behavior.
func (b *Behavior) Hints() *library.Hints { return &b.hints }

// CacheBytes is for the engine: it estimates the memory of derived values, and of what a library keeps with the activation.
func (a *Activation) CacheBytes() int {
	if cache, ok := a.cache.(library.Sized); ok {
		return cache.MemoryBytes() + a.derivedBytes()
	}
	return a.derivedBytes()
}

// SetHost is for the engine: it connects an activation to its node or test.
func (a *Activation) SetHost(h *library.Host) { a.host = h }

// level returns the feature level that the turn may use, which is never 0.
func (a *Activation) level() uint32 {
	level := uint32(math.MaxUint32)
	if a.host != nil && a.host.Level != nil {
		level = max(a.host.Level(), 1)
	}
	if a.levelMax != 0 {
		level = min(level, a.levelMax)
	}
	return level
}

func (a *Activation) allows(f feature.Feature) bool { return f.At(a.level()) }

// require fails the turn unless the cluster's level has a feature. what names it, in the plural.
func (t *turn) require(f feature.Feature, what string) {
	if !t.activation.allows(f) {
		t.refuse(failed(nil, "%s %s", what, protocol.NeedFinalizedUpgrade))
	}
}

// libraryTurn implements [library.Turn].
type libraryTurn struct{ t *turn }

func (l libraryTurn) Try(f func()) (err error) {
	defer func() {
		if t := l.t; t.failed() && t.effects.refused == nil && t.read.err == nil && recover() != nil {
			err = t.effects.err
		}
	}()
	f()
	return nil
}

func (l libraryTurn) Failed() bool { return l.t.failed() }

func (l libraryTurn) Revert(state proto.Message) {
	l.t.effects = nil
	if err := decodePartial(l.t.activation.last, state); err != nil {
		l.t.fail("the state does not decode any more: %s", plainText(err))
	}
}

func (l libraryTurn) Cache() *any { return &l.t.activation.cache }

func (l libraryTurn) Yield() {
	if h := l.t.activation.host; h != nil && h.Yields {
		l.t.refuse(&Error{Code: CodeUnavailable, Message: protocol.ErrYielded.Error(), Err: protocol.ErrYielded})
	}
}

func (l libraryTurn) Allows(f feature.Feature) bool { return l.t.activation.allows(f) }

func (l libraryTurn) ActivationBytes() int {
	if h := l.t.activation.host; h != nil && h.ActivationBytes > 0 {
		return h.ActivationBytes
	}
	return math.MaxInt
}

// requireStoppedTasks refuses the turn for now: a library has learned of the level from another node, so this one soon will.
func (l libraryTurn) requireStoppedTasks(method string) {
	if !l.Allows(feature.StoppedTasks) {
		l.t.refuse(&Error{
			Code: CodeOverloaded, RetryAfter: 100 * time.Millisecond,
			Message: fmt.Sprintf("%s needs feature level %d; retry in a moment", method, feature.StoppedTasks.Level()),
		})
	}
}

func (l libraryTurn) Warn(message string, args ...any) {
	a := l.t.activation
	if a.host == nil {
		return
	}
	kind, limiter := a.id.Kind, a.host.Warnings
	logger := a.turnLogger()
	a.report(func() {
		suppressed, ok := limiter.Allow(kind, message)
		if !ok {
			return
		}
		if suppressed > 0 {
			args = append(slices.Clip(args), library.SuppressedKey, suppressed)
		}
		logger.Warn(message, args...) //nolint:sloglint // callers pass constants
	})
}

// reportIncident counts and logs an incident. The message must be a constant.
func (t *turn) reportIncident(incident protocol.Incident, message string, args ...any) {
	if h := t.activation.host; h != nil && h.CountIncident != nil {
		count, kind := h.CountIncident, t.actor.Kind
		t.activation.report(func() { count(kind, incident) })
	}
	libraryTurn{t}.Warn(message, args...)
}

// report runs a function once the turn has taken effect. The activation must have a host.
func (a *Activation) report(f func()) {
	if a.host.DefersReports {
		a.host.Request.Reports = append(a.host.Request.Reports, f)
	} else {
		f()
	}
}

func (l libraryTurn) CountAsFailed() {
	if h := l.t.activation.host; h != nil {
		h.Request.CountsAsFailed = true
	}
}

func (l libraryTurn) SenderHandlesRejection() bool {
	h := l.t.activation.host
	return h != nil && h.Request.SenderHandlesRejection
}

func (l libraryTurn) Send(s *messages.Send) { l.t.addSend(s) }

func (l libraryTurn) SendNumber() uint64 {
	if h := l.t.activation.host; h != nil {
		return h.Request.SendNumber
	}
	return 0
}

func (l libraryTurn) RequireTaskOptions() { l.t.requireTaskUpgrade() }

func (l libraryTurn) SetTaskID(id string) {
	tasks := l.t.effects.tasks
	tasks[len(tasks)-1].Uid = id
}

func (l libraryTurn) AwaitReturn() {
	l.requireStoppedTasks("AwaitReturn")
	tasks := l.t.effects.tasks
	tasks[len(tasks)-1].AwaitReturn = true
}

func (l libraryTurn) StopTask(name, label string) {
	l.requireStoppedTasks("StopTask")
	if label == "" {
		l.t.fail("StopTask of %s needs a label", name)
	}
	p := l.t.addEffect(len(name) + len(label))
	stop := library.StoppedTask{Name: name, Label: label}
	for _, row := range p.tasks {
		if row.GetName() == name && row.GetLabel() == label {
			row.Stopped = true
		}
	}
	if !slices.Contains(p.canceled, CanceledTask(stop)) && !slices.Contains(p.stopped, stop) {
		p.stopped = append(p.stopped, stop)
	}
}

func (l libraryTurn) RequireOwnCommand(kind, name string) {
	if own := l.t.actor.Kind; kind != own {
		l.t.fail("the answer goes to the sender, a %s, and %s.%s is a command of another kind", own, kind, name)
	}
	if err := l.t.checkMethod(method{kind, name, false}); err != nil {
		l.t.fail("%w", err)
	}
}

func (l libraryTurn) CheckSend(kind, key, name string) error {
	return l.t.checkSend(method{kind, name, false}, key, &sendSpec{})
}

func (l libraryTurn) Tracing() library.Tracing { return libraryTracing(l) }

// libraryTracing implements [library.Tracing].
type libraryTracing struct{ t *turn }

func (l libraryTracing) Span() *messages.TraceContext {
	if span := l.t.activation.span; span != nil {
		return span.Context()
	}
	return nil
}

func (l libraryTracing) TraceSend(parent *messages.TraceContext) {
	sends := l.t.effects.sends
	sends[len(sends)-1].Trace = parent
}

func (l libraryTracing) TraceTask(parent *messages.TraceContext) {
	tasks := l.t.effects.tasks
	tasks[len(tasks)-1].Trace = parent
}

func (l libraryTracing) UntraceTimers() {
	if l.t.activation.span != nil {
		l.spans().UntracedTimers = true
	}
}

func (l libraryTracing) RecordSpan(s library.FinishedSpan) {
	e := l.spans()
	e.Finished = append(e.Finished, s)
}

func (l libraryTracing) spans() *library.Spans {
	p := l.t.pending()
	if p.spans == nil {
		p.spans = &library.Spans{}
	}
	return p.spans
}

func (l libraryTurn) Reached(state string) {
	if f := l.t.activation.behavior.faults; f != nil {
		f.Reached(state)
	}
}

func (l libraryTurn) Planted(defect string) bool {
	f := l.t.activation.behavior.faults
	return f != nil && f.Planted(defect)
}

// SetFaults is for the engine: it connects a copy from [Behavior.Observed] to the planted defects and the probes of a
// simulation.
func (b *Behavior) SetFaults(f library.Faults) { b.faults = f }
