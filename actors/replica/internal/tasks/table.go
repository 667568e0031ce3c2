package tasks

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// The released names of these types say Work for a task. This package uses these aliases instead.
type (
	taskRow    = messages.Work
	taskMethod = actors.WorkMethod
)

// Config connects a table to its master.
type Config struct {
	Env     *shared.Env
	State   *apply.State
	Clock   *apply.Clock
	Failing *failing.List
	Pool    *Pool
	Permits *Permits
	// Behavior returns the behavior of an actor, or why this node's program can't serve it.
	Behavior func(*apply.Partition, actors.ActorID) (*actors.Behavior, *messages.Reply)
}

// Table tracks the open tasks of a group. It is part of its master's speculation.
//
// Between calls, these invariants hold, beside those of its two parts. Tests and simulations check them on each tick.
//
//   - The number of open tasks is that of the queued tasks, plus that of the other tasks in memory.
//   - A running task is in polled, and its row names a node.
//   - A task in lingering is stopped.
type Table struct {
	Config
	term uint64
	// lastID maps a partition to the ID of its newest task.
	lastID map[uint64]uint64
	// loads are the partitions whose stored tasks are not all read. scanning is set while a page is read in the background.
	loads    []*load
	scanning bool

	open    *openTasks
	waiting *waitingTasks

	// ready are the tasks that may be able to take a step. It may repeat a task, or have one that has ended.
	ready []*task
	// lingering are the stopped tasks that wait for a function on this node.
	lingering []*task
	// polled lists the tasks that are running, or were running at the last round of polls.
	polled []*task
	// polledAt is the time of the newest round of polls, by the steady clock.
	polledAt int64
	closed   bool
}

// taskID identifies a task in a cluster.
type taskID struct{ partition, id uint64 }

// taskLabel identifies a task by the label that its turn gave it.
type taskLabel struct {
	actor       actors.ActorID
	task, label string
}

// task is an open task in memory.
type task struct {
	pt *apply.Partition
	// row is the task's row after its committed steps. It is replaced, never changed.
	row *taskRow
	uid string
	// index is the newest log entry that has changed the row; 0 if the row was read from the store.
	index uint64
	// since is when the task began to wait, by the wall clock.
	since int64

	// busy is set while the turn that creates the task, or one of its steps, is not committed or waits
	// to be repeated. ended is set once a turn is recorded that ends or cancels the task.
	busy, ended bool
	// stopped is set once a turn is recorded that stops the task; the row shows the commit. lingersSince is when
	// the task's end began to wait for a function, by the steady clock.
	stopped      bool
	lingersSince int64
	// queued is set while the task is in its line, unwritten while it is in waitingTasks.unwritten, and counted
	// while openTasks.unqueued counts it.
	queued, unwritten, counted bool
	// blockedBytes is the task's share of Pool.BlockedBytes.
	blockedBytes int
	// start is the task's share of waitingTasks.quota, until its start is committed.
	start shared.Slot
	// slot is for the next attempt.
	slot *Slot
	// running is set while the attempt in the row counts as alive. heardAt is the time of the attempt's newest
	// status, by the steady clock.
	running bool
	heardAt int64
	// polled is set while the task is in Table.polled.
	polled bool
	// event is the attempt's event that is not committed yet, and rejection is set if it is a report
	// whose command has failed.
	event     *messages.AttemptEvent
	rejection *messages.Rejection
	// failure is set while a step keeps failing. discarded is set if the pending step discards the task for an
	// operator.
	failure   *failing.Record
	discarded bool
}

func (t *task) id() taskID { return taskID{t.pt.Number, t.row.GetId()} }

func (t *task) actor() actors.ActorID {
	return actors.ActorID{Kind: t.row.GetKind(), Key: t.row.GetKey()}
}

func (t *task) state() *messages.TaskState { return t.row.GetState() }

func (t *task) label() taskLabel { return taskLabel{t.actor(), t.row.GetName(), t.row.GetLabel()} }

// waitsUnqueued reports whether a task waits for an attempt outside of its line.
func (t *task) waitsUnqueued() bool { return !t.running && !t.ended && !t.queued }

func compareTasks(a, b *task) int {
	return cmp.Or(cmp.Compare(a.pt.Number, b.pt.Number), cmp.Compare(a.row.GetId(), b.row.GetId()))
}

// New returns an empty table. A master calls Load, Replay and Start before it runs turns.
func New(cfg Config) *Table {
	tb := &Table{Config: cfg, term: cfg.Env.Term, lastID: map[uint64]uint64{}}
	tb.open = newOpenTasks(&tb.Config)
	tb.waiting = newWaitingTasks(tb.open, tb.wake)
	return tb
}

// Close drops the table. Attempts continue, for the next master.
func (tb *Table) Close() {
	if tb.closed {
		return
	}
	tb.closed = true
	tb.waiting.close()
	var holders []*task
	for _, t := range tb.open.inMemory {
		tb.setBlocked(t, 0)
		if t.slot != nil {
			holders = append(holders, t)
		}
	}
	slices.SortFunc(holders, compareTasks)
	for _, t := range holders {
		tb.Pool.Release(t.slot)
	}
	for _, t := range tb.polled {
		if t.running && t.state().GetNode() == tb.Env.Cfg.NodeID {
			tb.Pool.Detach(tb.pollOf(t))
		}
	}
}

// end marks a task that takes no further step. Its label is free again.
func (tb *Table) end(t *task) {
	t.ended = true
	tb.open.freeLabel(t)
	tb.waiting.dequeue(t)
	tb.open.recount(t)
}

func (tb *Table) remove(t *task) {
	tb.end(t)
	tb.open.forget(t)
	tb.open.countOpen(t.pt, -1)
	delete(tb.open.stoppedUnread, t.id())
}

// cancel makes a turn end a task.
func (tb *Table) cancel(turn *messages.Turn, t *task) {
	tb.end(t)
	turn.CanceledTasks = append(turn.CanceledTasks, t.row.GetId())
}

// Record completes a turn that is about to join the open entry: it ends the tasks with the canceled labels,
// stops those with the stopped labels, and numbers the new tasks.
func (tb *Table) Record(pt *apply.Partition, turn *messages.Turn, canceled []actors.CanceledTask, stopped []library.StoppedTask) {
	id := actors.ActorID{Kind: turn.GetKind(), Key: turn.GetKey()}
	if t := tb.open.inMemory[taskID{pt.Number, turn.GetCause().GetWork().GetId()}]; t != nil {
		tb.end(t)
	}
	for _, c := range canceled {
		tb.finishLoad(pt)
		label := taskLabel{id, c.Name, c.Label}
		if t := tb.open.labeled[label]; t != nil {
			tb.cancel(turn, t)
		} else if l := tb.waiting.byName[taskName{id.Kind, c.Name}]; l != nil && l.len > 0 {
			hash := hashOf(id.Key, c.Label)
			tb.cancelQueued(pt, turn, l, hash, hash, func(t *task) bool { return t.label() == label })
		}
	}
	for _, s := range stopped {
		tb.recordStop(pt, turn, taskLabel{id, s.Name, s.Label})
	}
	for _, row := range turn.GetWorks() {
		tb.create(pt, id, row)
	}
}

// CancelAll ends all open tasks of a turn's actor. Call it after Record.
func (tb *Table) CancelAll(pt *apply.Partition, turn *messages.Turn) {
	tb.finishLoad(pt)
	id := actors.ActorID{Kind: turn.GetKind(), Key: turn.GetKey()}
	for _, t := range tb.open.inMemory {
		if !t.ended && !t.queued && t.actor() == id {
			tb.cancel(turn, t)
		}
	}
	hash := hashOf(id.Key, "")
	for _, l := range tb.waiting.lines {
		if l.kind == id.Kind {
			tb.cancelQueued(pt, turn, l, hash&^labelBits, hash|labelBits, func(t *task) bool { return t.actor() == id })
		}
	}
	slices.Sort(turn.CanceledTasks)
}

// Has reports whether an actor has an open task. For a queued task, the hash of the actor's key decides.
func (tb *Table) Has(pt *apply.Partition, id actors.ActorID) bool {
	tb.finishLoad(pt)
	hash := hashOf(id.Key, "")
	for _, l := range tb.waiting.lines {
		for e := range l.between(hash&^labelBits, hash|labelBits) {
			if l.kind == id.Kind && uint32(e.offset) == pt.Offset {
				return true
			}
		}
	}
	for _, t := range tb.open.inMemory {
		if !t.ended && t.actor() == id {
			return true
		}
	}
	return false
}

// create adds the task of a recorded turn, with its first start if a slot is free.
func (tb *Table) create(pt *apply.Partition, id actors.ActorID, row *taskRow) {
	tb.lastID[pt.Number]++
	row.Id = tb.lastID[pt.Number]
	if tb.Env.Writes(feature.TaskAttempts) && row.GetUid() == "" { // a workflow's task has the ID of its step
		row.Uid = protocol.NewTaskID(tb.Env.Table().GetClusterId(), pt.Number, row.GetId(), tb.Clock.Now())
	}
	t := tb.open.add(pt, apply.TaskOf(id, row))
	t.busy = true
	if t.stopped {
		return
	}
	if method, _ := tb.admit(t); method == nil || tb.Env.Paused(protocol.PauseTasks) || !tb.waiting.reserve(t, method) {
		return
	}
	t.row.State = &messages.TaskState{Attempt: 1, Node: tb.Env.Cfg.NodeID}
	if attempt.Logged(row) {
		row.State = t.state()
	}
}

// Committed applies the task effects of a committed turn. index is the index of the turn's entry.
func (tb *Table) Committed(pt *apply.Partition, turn *messages.Turn, index uint64) {
	if t := tb.open.inMemory[taskID{pt.Number, attempt.TaskOf(turn.GetCause())}]; t != nil {
		t.index = index
		tb.stepCommitted(t, turn.GetCause(), turn.GetRejection())
	}
	for _, id := range turn.GetStoppedTasks() {
		tb.stopCommitted(taskID{pt.Number, id}, index)
	}
	for _, id := range turn.GetCanceledTasks() {
		t := tb.open.inMemory[taskID{pt.Number, id}]
		tb.Env.ReachedIf(t.running && t.state().GetNode() != tb.Env.Cfg.NodeID, "a task was canceled while it ran on another node")
		tb.Failing.Ended(t.failure, false)
		tb.release(t)
	}
	for _, row := range turn.GetWorks() {
		t := tb.open.inMemory[taskID{pt.Number, row.GetId()}]
		t.busy, t.index = false, index
		if t.state().GetNode() != "" {
			tb.launch(t)
		} else {
			tb.wake(t)
		}
	}
}

// release removes a task whose end is committed.
func (tb *Table) release(t *task) {
	tb.stop(t)
	tb.Pool.Release(t.slot)
	tb.remove(t)
}

// Ended reports whether a recorded turn has ended or canceled a task. No turn about it may run then.
func (tb *Table) Ended(pt *apply.Partition, id uint64) bool {
	t := tb.open.inMemory[taskID{pt.Number, id}]
	return t == nil || t.ended
}
