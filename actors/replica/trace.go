package replica

import (
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// hopsMax ends a trace after so many sends, timers and tasks, one caused by the other. Actors
// that keep sending would otherwise be traced forever.
const hopsMax = 64

// waitAfter names what a reply waits for after its handler.
func waitAfter(t *turn, done *turns.Turn) string {
	if t.Query() || done.Err != nil {
		return "confirm master"
	}
	return "commit"
}

// traceEffects makes a turn the caller of its sends, timers and tasks. It returns how many
// bytes that adds.
func (m *master) traceEffects(t *turn, e *messages.Turn) int {
	if len(e.GetSends())+len(e.GetTimers())+len(e.GetWorks()) == 0 || !m.r.env.WritesLevel2() {
		return 0
	}
	trace := t.req.Span.Context()
	if trace.Hops++; trace.GetHops() > hopsMax {
		return 0
	}
	n := len(e.GetSends()) + len(e.GetWorks())
	for _, s := range e.GetSends() {
		s.Trace = trace
	}
	for _, w := range e.GetWorks() {
		w.Trace = trace
	}
	for _, c := range e.GetTimers() {
		// Of a periodic timer, only the first firing belongs to the trace.
		if c.GetTimer() != nil && c.GetName() != t.Fired.GetName() {
			c.Trace = trace
			n++
		}
	}
	return n * proto.Size(trace)
}
