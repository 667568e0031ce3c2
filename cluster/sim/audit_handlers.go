package sim

import (
	"runtime"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/rules"
)

// executed checks and records a run of a handler on a node.
func (w *World) executed(x *actors.Execution) {
	w.committed.Executed(x)
	m := x.Input.Method
	if _, crashed := x.Panic.(runtime.Error); crashed && w.explorer != nil {
		w.committed.Mistake("handlers have no runtime errors", x.Actor, m.Name, w.now, "%s{%s} of %s panics at %s: %v",
			m.Name, consistency.MessageText(m.Request, x.Input.Payload), x.Actor, rules.PanicSite(), x.Panic)
	}
	if rules.ChangedByQuery(x) {
		w.committed.Mistake("queries change nothing", x.Actor, m.Name, w.now, "%s of %s changes the state; make it a command, or change a copy", m.Name, x.Actor)
	}
	if !m.Query {
		w.spendTurnTime(x.Actor.Kind)
	}
}
