package tasks

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Any turn may cancel a task by its label, and only a line can find that task without reading all rows. So the
// entries can't wait on disk, and full lines slow down the turns that start tasks instead.

// entryBytes is the memory of an entry, with its share of a block.
const entryBytes = 36

// waitingBytesOf returns the memory of the node's lines of one name.
func (p *Pool) waitingBytesOf(name taskName) *shared.Total {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waitingBytes[name] == nil {
		p.waitingBytes[name] = &shared.Total{}
	}
	return p.waitingBytes[name]
}

// weighLines updates the table's part of the node's memory for waiting tasks.
func (wt *waitingTasks) weighLines() {
	if wt.closed {
		return
	}
	for _, l := range wt.lines {
		wt.setLineBytes(l, entryBytes*(l.len+l.byKey.len))
	}
}

func (wt *waitingTasks) setLineBytes(l *line, bytes int) {
	wt.Env.WaitingTasks.Add(bytes - l.bytes)
	l.nameBytes.Add(bytes - l.bytes)
	l.bytes = bytes
}

// RefuseNew returns the reply that refuses a turn because its new tasks have no memory to wait in, or nil. cause is
// that of the turn.
//
// The lines drain only while the results of tasks are taken. So a result may always replace its task with another,
// and the turns of tasks may use the reserve of all names. A name without waiting tasks is never refused.
func (tb *Table) RefuseNew(kind string, started []*messages.Work, cause *messages.Cause) *messages.Reply {
	total := tb.Env.WaitingTasks.Load()
	limit := tb.Env.Cfg.Limits.WaitingTaskBytes
	ends := cause.GetWork() != nil
	switch {
	case protocol.WithinFairShare(total, total, limit), ends && len(started) == 1:
		return nil
	case (ends || cause.GetReport() != nil) && total < limit:
		return nil
	}
	for _, row := range started {
		own := tb.Pool.waitingBytesOf(taskName{kind, row.GetName()}).Load()
		if own == 0 || protocol.WithinFairShare(own, total, limit) {
			continue
		}
		tb.Env.Reached("a turn was refused because too many tasks waited")
		return &messages.Reply{
			Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs,
			Message: fmt.Sprintf("the node of the actor's master has no memory for more waiting tasks of %s.%s (--memory); "+
				"nothing was changed; retry later, or see 'ringmaster tasks'", kind, row.GetName()),
		}
	}
	return nil
}
