package tasks

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

// recordStop makes a turn stop the task with a label, if there is one. The task starts no attempt from now on.
func (tb *Table) recordStop(pt *apply.Partition, turn *messages.Turn, label taskLabel) {
	tb.finishLoad(pt)
	t := tb.open.labeled[label]
	if t == nil {
		var unread uint64
		t, unread = tb.waiting.findQueued(pt, label)
		if t == nil && unread != 0 { // the row is damaged, so the hash decides
			tb.open.stoppedUnread[taskID{pt.Number, unread}] = true
			turn.StoppedTasks = append(turn.StoppedTasks, unread)
		}
	}
	if t != nil {
		t.stopped = true
		turn.StoppedTasks = append(turn.StoppedTasks, t.row.GetId())
		tb.waiting.dequeue(t)
	}
}

// findQueued returns the queued task with a label. Otherwise it returns the ID of a task that may have the label,
// but whose row is damaged, or 0.
func (wt *waitingTasks) findQueued(pt *apply.Partition, label taskLabel) (found *task, unread uint64) {
	l := wt.byName[taskName{label.actor.Kind, label.task}]
	hash := hashOf(label.actor.Key, label.label)
	if l == nil {
		return nil, 0
	}
	for e := range l.between(hash, hash) {
		if uint32(e.offset) != pt.Offset {
			continue
		}
		switch t := wt.queuedTask(e); {
		case t == nil:
			unread = e.id
		case t.label() == label:
			return t, 0
		default:
			wt.evict(t)
		}
	}
	return nil, unread
}

// stopCommitted continues after the commit of a turn that stops a task. index is the index of the turn's entry.
func (tb *Table) stopCommitted(id taskID, index uint64) {
	t := tb.open.inMemory[id]
	if t == nil {
		return
	}
	t.row = attempt.Stopped(t.row)
	t.index, t.stopped = index, true
	switch {
	case t.running:
		tb.poll(t)
	case t.failure != nil: // the task may wait for another program
		t.failure.EndPause()
	}
	tb.wake(t)
}

// stoppedStep returns the step that ends a stopped task without a result, or nil if the task waits for something.
func (tb *Table) stoppedStep(t *task) *Step {
	if _, refusal := tb.Behavior(t.pt, t.actor()); refusal != nil {
		tb.repeat(t, refusal)
		return nil
	}
	tb.Pool.Release(t.slot)
	t.slot = nil
	if tb.awaitsReturn(t) {
		return nil
	}
	if t.event == nil {
		t.event = &messages.AttemptEvent{End: true, Failure: attempt.Failure(attempt.ErrStopped)}
	}
	command, payload := t.endCommand()
	return tb.endStep(t, command, payload, "no command takes the task's failure")
}

// awaitsReturn reports whether the end of a stopped task has to wait for a function on this node. The next tick
// then wakes the task.
func (tb *Table) awaitsReturn(t *task) bool {
	if !tb.Pool.Lingers(t.id()) {
		return false
	}
	now := tb.Env.Cfg.Steady()
	if t.lingersSince == 0 {
		t.lingersSince = now
	}
	if now-t.lingersSince >= int64(lingerMax) {
		return false
	}
	if !slices.Contains(tb.lingering, t) {
		tb.lingering = append(tb.lingering, t)
	}
	return true
}

func (tb *Table) wakeLingering() {
	for _, t := range tb.lingering {
		tb.wake(t)
	}
	tb.lingering = nil
}
