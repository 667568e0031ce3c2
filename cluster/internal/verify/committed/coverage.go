package committed

import (
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// cover counts a committed turn, the effect that it completes, and those that it starts.
func (l *Log) cover(r *Turn) {
	c, t, kind := l.Coverage, r.Message, r.Actor.Kind
	if l.behavior(kind) == nil || t.GetFenced() || protocol.IsRelationMethod(r.Method) {
		return
	}
	m := l.method(kind, r.Method)
	switch {
	case m == nil:
	case r.discarded():
		c.Method(m.String()).Discard()
	default:
		c.Method(m.String()).Answer(t.GetRejection())
	}
	for _, change := range t.GetTimers() {
		if timer := change.GetTimer(); timer != nil && !protocol.IsRuntimeTimer(change) {
			c.Expect(coverage.Timer(kind, timer.GetMethod()))
		}
	}
	switch {
	case r.HandlesRelation(), protocol.IsDeparture(r.request):
	case r.timer != nil && m != nil:
		c.Effects[coverage.Timer(kind, r.Method)]++
	case r.task != nil && t.GetCause().GetWork() != nil:
		c.Effects[coverage.Task(kind, r.task.GetName())]++
	case r.request != nil && r.Origin.Method != "" && t.GetLocal() == nil: // checkLocal counts the others
		c.Effects[coverage.Send(r.Origin.Actor.Kind, r.Origin.Method, r.request)]++
	}
}
