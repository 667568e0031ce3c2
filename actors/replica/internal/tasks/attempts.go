package tasks

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// pollInterval is the time between two polls of an attempt.
	pollInterval = 500 * time.Millisecond
	// silenceMax is how long a linked node may leave polls unanswered before its attempts start again.
	// It is long, because such a node is probably only busy.
	silenceMax = 5 * time.Second
	// unlinkedMax replaces silenceMax while the link to the node is down. It lets a link connect again.
	unlinkedMax = 2 * time.Second
)

// launch runs the attempt whose start is committed, unless a later turn has canceled or stopped the task.
func (tb *Table) launch(t *task) {
	if t.ended {
		return
	}
	if t.stopped {
		tb.wake(t)
		return
	}
	row, slot := t.row, t.slot
	t.slot = nil
	tb.track(t)
	span := tb.Env.StartSpan(t.pt.Number, row.GetTrace(), actors.SpanConsumer, "task "+row.GetKind()+"."+row.GetName(), "key", row.GetKey())
	if number := t.state().GetAttempt(); span != nil && number > 1 {
		span.Set("attempt", int(number))
	}
	tb.Pool.Start(tb.Env.Inbox, tb.pollOf(t), row, t.uid, slot, span)
}

// track counts the attempt in a task's row as alive, for as long as its node answers.
func (tb *Table) track(t *task) {
	t.heardAt = tb.Env.Cfg.Steady()
	t.running = true
	tb.open.recount(t)
	if len(tb.polled) == 0 {
		tb.polledAt = t.heardAt
	}
	if !t.polled {
		t.polled = true
		tb.polled = append(tb.polled, t)
	}
}

// untrack marks a task as having no attempt.
func (tb *Table) untrack(t *task) {
	t.since = tb.Env.Cfg.Clock()
	t.running = false
	tb.open.recount(t)
}

// pollOf returns a poll for the attempt in a task's row.
func (tb *Table) pollOf(t *task) *messages.AttemptPoll {
	return &messages.AttemptPoll{
		Attempt: &messages.AttemptID{Partition: t.pt.Number, Task: t.row.GetId(), Number: t.state().GetAttempt()},
		NodeId:  tb.Env.Cfg.NodeID, Group: tb.Env.Group.First(), Term: tb.term,
		Received:  max(t.event.GetSequence(), t.state().GetReports()),
		Committed: t.state().GetReports(), Rejection: t.state().GetReportRejection(), Stopping: t.row.GetStopped(),
	}
}

func (tb *Table) poll(t *task) { tb.send(t.state().GetNode(), tb.pollOf(t)) }

// stop ends the attempt in a task's row, after the commit of the step that ends or replaces it. If the message
// is lost, the attempt ends because no master polls it.
func (tb *Table) stop(t *task) {
	if t.state().GetNode() == "" {
		return
	}
	m := tb.pollOf(t)
	m.Stop = true
	tb.send(t.state().GetNode(), m)
	tb.untrack(t)
}

func (tb *Table) send(node string, m *messages.AttemptPoll) {
	// A message opens the closed link to a removed node again. It must not make the transport look
	// for the node of a restored task, which belongs to another cluster.
	removed := func(f *messages.FormerMember) bool { return f.GetNodeId() == node }
	switch {
	case node == tb.Env.Cfg.NodeID:
		tb.Pool.Poll(m)
	case tb.linked(node) || slices.ContainsFunc(tb.Env.Table().GetFormer(), removed):
		tb.Env.Cfg.System.Root.Send(actor.NewPID(node, shared.InboxName), m)
	}
}

func (tb *Table) linked(node string) bool {
	cfg := &tb.Env.Cfg
	return node == cfg.NodeID || cfg.Linked == nil || cfg.Linked(node)
}

// Status takes the status of an attempt. It ignores attempts that were replaced, and events that it has
// already received.
func (tb *Table) Status(m *messages.AttemptStatus) {
	id := m.GetAttempt()
	e := m.GetEvent()
	t := tb.open.inMemory[taskID{id.GetPartition(), id.GetTask()}]
	if t == nil || !t.running || t.state().GetAttempt() != id.GetNumber() || t.state().GetNode() != m.GetNodeId() {
		return
	}
	t.heardAt = tb.Env.Cfg.Steady()
	remote := m.GetNodeId() != tb.Env.Cfg.NodeID
	next := e.GetSequence() == t.state().GetReports()+1
	if e != nil && remote && tb.Env.Planted("task-report-twice") {
		next = true
	}
	switch {
	case m.GetGone():
		tb.interrupted(t)
	case t.event == nil && next:
		// One event at a time goes through the log, so reports take effect once and in order.
		tb.Env.ReachedIf(remote && e.GetEnd(), "a task's result came from another node")
		tb.Env.ReachedIf(remote && !e.GetEnd(), "a task's report came from another node")
		t.event = e
		tb.wake(t)
	}
}

// interrupted gives up an attempt. An event that has arrived still takes effect.
func (tb *Table) interrupted(t *task) {
	tb.Env.Reached("an attempt was interrupted")
	tb.untrack(t)
	tb.wake(t)
}

// Tick continues to load tasks, polls the attempts, and gives up the attempts whose nodes are silent.
func (tb *Table) Tick() {
	if tb.Env.Cfg.Faults != nil {
		err := tb.check()
		shared.Invariant(err == nil, "tasks: %v", err)
	}
	tb.continueLoad()
	tb.waiting.weighLines()
	tb.wakeLingering()
	if len(tb.polled) == 0 {
		return
	}
	now := tb.Env.Cfg.Steady()
	if now-tb.polledAt < int64(pollInterval) {
		return
	}
	// Answers may wait behind this tick if the loop was blocked, so the blocked time does not count as silence.
	blocked := max(now-tb.polledAt-int64(2*pollInterval), 0)
	tb.polledAt = now
	tb.polled = slices.DeleteFunc(tb.polled, func(t *task) bool {
		t.polled = t.running
		return !t.polled
	})
	for _, t := range tb.polled {
		// An attempt on this node needs no polls once its last event has arrived. No limit bounds the number
		// of such attempts: their slots are free, and their commands may be slow or keep failing.
		if t.event.GetEnd() && t.state().GetNode() == tb.Env.Cfg.NodeID {
			continue
		}
		t.heardAt = min(t.heardAt+blocked, now)
		limit := silenceMax
		if !tb.linked(t.state().GetNode()) {
			limit = unlinkedMax
		}
		if now-t.heardAt >= int64(limit) {
			tb.interrupted(t)
		} else {
			tb.poll(t)
		}
	}
}
