package tasks

import (
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

// admit is method for an attempt that is about to start. It also refuses tasks that crash nodes.
func (tb *Table) admit(t *task) (*taskMethod, *messages.Reply) {
	method, refusal := tb.method(t)
	guard := tb.Env.Cfg.Crashes
	if refusal != nil || !guard.Concerns(t.row.GetKind()) {
		return method, refusal
	}
	if refusal := guard.Admit(crashes.Task(t.row, t.uid)); refusal != nil {
		refusal.NeedsProgram = refusal.GetHold() != 0
		return nil, refusal
	}
	return method, nil
}
