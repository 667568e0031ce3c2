package tasks

import (
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

// admit returns the function of an attempt that is about to start, like Table.method. It also refuses tasks
// that crash nodes.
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
