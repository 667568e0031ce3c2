package workflow

import (
	"crypto/sha256"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/workflow/internal/journal"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// traceOfStart returns the span of the turn that starts a run, for the run's state. It is nil if
// the request is not traced.
func traceOfStart(tx journal.Tx) []byte {
	span := actors.ForLibrary(tx).Tracing().Span()
	if span == nil {
		return nil
	}
	data, _ := proto.Marshal(span) // it encodes, as it does in every traced send
	return data
}

// traceOf returns the parent of a run's steps, or nil if they are not traced. A round is one hop,
// however many steps it has.
func traceOf(state *runpb.Run) *messages.TraceContext {
	if len(state.GetTrace()) == 0 {
		return nil
	}
	parent := &messages.TraceContext{}
	round := state.GetInfo().GetRound()
	if proto.Unmarshal(state.GetTrace(), parent) != nil || uint64(parent.GetHops())+round > library.HopsMax {
		return nil
	}
	parent.Hops += uint32(round)
	return parent
}

// spanID derives the ID of a step's span, so that every node knows it before the span is recorded.
func spanID(s *runpb.Step) [8]byte {
	sum := sha256.Sum256([]byte(s.GetId()))
	return [8]byte(sum[:8])
}

// traceEffect puts the task or send that the turn has just requested beneath the span of its step.
func traceEffect(tx journal.Tx, s *runpb.Step) {
	span := traceOf(tx.State)
	if span == nil {
		return
	}
	id := spanID(s)
	span.SpanId = id[:]
	if s.GetType() == journal.Task {
		actors.ForLibrary(tx).Tracing().TraceTask(span)
	} else {
		actors.ForLibrary(tx).Tracing().TraceSend(span)
	}
}

// traceNotification puts the send that the turn has just requested into the run's trace. The turn
// that ends a run may belong to another trace, or to none.
func traceNotification(tx journal.Tx) {
	if parent := traceOf(tx.State); parent != nil {
		actors.ForLibrary(tx).Tracing().TraceSend(parent)
	}
}

// traceEnd records the span of a step that has ended. The span contains none of the step's messages, and no
// error text. The tracer drops attributes named "key" unless keys are enabled.
func traceEnd(tx journal.Tx, s *runpb.Step) {
	parent := traceOf(tx.State)
	if parent == nil {
		return
	}
	span := library.FinishedSpan{
		Parent: parent, ID: spanID(s), Name: "step " + s.GetName(), Start: s.GetStartTime().AsTime(), End: s.GetEndTime().AsTime(),
		Attributes: []any{
			"workflow", tx.Actor().Kind, "key", tx.Actor().Key, "round", tx.State.GetInfo().GetRound(),
			"step.type", s.GetType(), "step.status", s.GetStatus(),
		},
	}
	target := s.GetKind() + s.GetMethod()
	if s.GetType() == journal.Call {
		target = s.GetKind() + "." + s.GetMethod()
	}
	for _, a := range [][2]string{
		{"step.target", target},
		{"step.compensates", s.GetCompensates()},
		{"step.winner", s.GetWinner()},
		{"step.code", s.GetFailure().GetCode()},
	} {
		if a[1] != "" {
			span.Attributes = append(span.Attributes, a[0], a[1])
		}
	}
	if s.GetAttempts() > 0 {
		span.Attributes = append(span.Attributes, "step.attempts", int(s.GetAttempts()))
	}
	if journal.External(s) { // the timeout of a signal is an ordinary result
		span.Failure = s.GetFailure().GetCode()
	}
	actors.ForLibrary(tx).Tracing().RecordSpan(span)
}
