package tasks

import (
	"math"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// taskBytes estimates the memory of a task beside its row's payloads.
	taskBytes = 1 << 10
	// unwrittenMax is how many queued tasks of a node stay in memory before their rows are written early.
	unwrittenMax = 8192
	// startBytes limits the rows that one call of Advance reads.
	startBytes = 2 << 20
	// blockedShare divides Limits.TaskBytes into the extra memory for tasks that wait for another program.
	blockedShare = 4
	// blockedPause is how long such a task stays queued if that memory is full.
	blockedPause = time.Minute
	// damagedPause is how long a task whose row is damaged waits for the repair before it is read again.
	damagedPause = 2 * time.Second
)

// taskName is a task of a behavior.
type taskName struct{ kind, name string }

// line holds the queued tasks of one name.
type line struct {
	taskName
	queue
	limitedLine
	// slot is for its oldest ready task. A line has only one place in the pool's queue, so groups take turns.
	slot *Slot
	// bytes is its part of the node's memory for waiting tasks, and of nameBytes.
	bytes     int
	nameBytes *shared.Total
}

func nameOf(row *taskRow) taskName { return taskName{row.GetKind(), row.GetName()} }

func (tb *Table) lineOf(row *taskRow) *line {
	l := tb.byName[nameOf(row)]
	if l == nil {
		l = &line{taskName: nameOf(row), nameBytes: tb.Pool.waitingBytesOf(nameOf(row))}
		tb.byName[l.taskName], tb.lines = l, append(tb.lines, l)
		tb.joinLimits(l)
	}
	return l
}

// labelBits are the bits of entry.hash that depend on the label.
const labelBits = math.MaxUint32

func hashOf(key, label string) uint64 {
	return xxhash.Sum64String(key)&^labelBits | xxhash.Sum64String(label)&labelBits
}

// entryOf returns the entry of a task that began to wait at a time of the wall clock.
func entryOf(pt *apply.Partition, row *taskRow, since int64) entry {
	return entry{
		hash: hashOf(row.GetKey(), row.GetLabel()), id: row.GetId(), offset: uint16(pt.Offset), due: row.GetState().GetRetryAt(),
		since: uint32(since / int64(time.Second)), kib: uint16(min(RowBytes(row)>>10, math.MaxUint16)),
	}
}

// enqueue makes a task wait in its line, at least until a time of the group's clock. It holds no slot meanwhile.
func (tb *Table) enqueue(t *task, due int64) {
	tb.Pool.Release(t.slot)
	t.slot, t.queued = nil, true
	tb.recount(t)
	e := entryOf(t.pt, t.row, t.since)
	e.due = due
	l := tb.lineOf(t.row)
	l.add(e)
	if l.limited != nil {
		tb.Permits.askSoon()
	}
	if tb.evict(t) || t.unwritten {
		return
	}
	t.unwritten, tb.unwritten = true, append(tb.unwritten, t)
	if len(tb.unwritten) > unwrittenMax/max(tb.Env.Groups.Load(), 1) {
		tb.State.WriteSoon()
	}
}

// dequeue takes a task out of its line, if the task is queued.
func (tb *Table) dequeue(t *task) {
	if t.queued {
		tb.lineOf(t.row).remove(entryOf(t.pt, t.row, t.since))
		t.queued = false
		tb.recount(t)
	}
}

// evict drops a queued task from memory, if the store has everything about it.
func (tb *Table) evict(t *task) bool {
	if t.index > tb.State.Stored || t.failure != nil || !attempt.Logged(t.row) && t.state() != nil {
		return false
	}
	tb.forget(t)
	return true
}

// Written drops the queued tasks from memory whose rows the store has now.
func (tb *Table) Written() {
	tb.unwritten = slices.DeleteFunc(tb.unwritten, func(t *task) bool {
		t.unwritten = t.queued && tb.open[t.id()] == t && !tb.evict(t) && t.index > tb.State.Stored
		return !t.unwritten
	})
}

// queuedTask returns the task of an entry, and reads it into memory if necessary. It returns nil while
// the row is damaged.
func (tb *Table) queuedTask(e entry) *task {
	pt := tb.partitions[e.offset]
	if t := tb.open[taskID{pt.Number, e.id}]; t != nil {
		return t
	}
	tb.Env.Reached("a waiting task was read from the store")
	row := tb.readQueued(e)
	if row == nil {
		return nil
	}
	t := tb.newTask(pt, row)
	t.queued, t.since = true, int64(e.since)*int64(time.Second)
	tb.remember(t)
	return t
}

// startQueued lets the oldest ready tasks of the lines take their next steps, as far as they get slots and
// the node has time for background work. Quota that a task takes without a step expires after some ticks.
func (tb *Table) startQueued(take func(*Step)) {
	for bytes, more := 0, true; more; {
		more = false
		for range tb.lines {
			l := tb.lines[tb.nextLine%len(tb.lines)]
			if bytes >= startBytes {
				return
			}
			if !tb.mayStart(l) {
				tb.nextLine++
				continue
			}
			start, ok := tb.quota.Take()
			if !ok {
				return
			}
			tb.nextLine++
			bytes, more = bytes+tb.startOldest(l, start, take), true
		}
	}
}

// startOldest lets the oldest ready task of a line take its next step. It returns the memory that this took.
func (tb *Table) startOldest(l *line, start shared.Slot, take func(*Step)) (bytes int) {
	e := l.oldest()
	if t := tb.queuedTask(e); t != nil {
		tb.dequeue(t)
		t.start, t.slot, l.slot = start, l.slot, nil
		tb.takeStep(t, take)
	} else {
		tb.awaitRepair(&l.queue, e)
	}
	return taskBytes + int(e.kib)<<10
}

// awaitRepair postpones a ready entry whose row is damaged.
func (tb *Table) awaitRepair(q *queue, e entry) {
	q.remove(e)
	e.due = tb.Clock.Now() + int64(damagedPause)
	q.add(e)
}

// mayStart reports whether the oldest ready task of a line can take a step: it has a slot, or needs none to
// become failing work. Tasks with limits start in startLimited.
func (tb *Table) mayStart(l *line) bool {
	if l.limited != nil || !tb.hasReady(l) || tb.Env.Paused(protocol.PauseTasks) {
		tb.Pool.Release(l.slot)
		l.slot = nil
		return false
	}
	method := tb.function(l.taskName)
	if method == nil {
		return tb.mayBlock()
	}
	if l.slot == nil {
		l.slot = tb.Pool.Reserve(method, int(l.oldest().kib)<<10, tb.Env.WakeFromAnyLoop)
		tb.Env.ReachedIf(!l.slot.Held(), "a task waited for a slot")
	}
	return l.slot.Held()
}

// hasReady reports whether a task of a line waits for nothing but a slot. l may be nil.
func (tb *Table) hasReady(l *line) bool {
	if l == nil || l.len == 0 {
		return false
	}
	l.advance(tb.Clock.Now())
	return l.ready > 0
}

// function returns the function of a task in this node's program, or nil.
func (tb *Table) function(n taskName) *taskMethod {
	if b := tb.Env.Cfg.Behaviors[n.kind]; b != nil {
		method, _ := b.Work(n.name)
		return method
	}
	return nil
}

// reserve reports whether a task holds a slot. It gets none before the tasks in its line. A task with limits
// gets one only in its line, with a permit.
func (tb *Table) reserve(t *task, method *taskMethod) bool {
	if t.slot == nil && method.Limits == nil && !tb.hasReady(tb.byName[nameOf(t.row)]) {
		t.slot = tb.Pool.Reserve(method, RowBytes(t.row), nil)
	}
	return t.slot.Held()
}

func (tb *Table) mayBlock() bool {
	return tb.Pool.BlockedBytes.Load() < tb.Env.Cfg.Limits.TaskBytes/blockedShare
}

// block makes a task wait for another program: as failing work, or in its line if the node has no memory for
// more blocked tasks.
func (tb *Table) block(t *task, refusal *messages.Reply) {
	if t.failure == nil && !tb.mayBlock() {
		tb.enqueue(t, tb.Clock.Now()+int64(blockedPause))
		return
	}
	tb.setBlocked(t, taskBytes+RowBytes(t.row))
	tb.repeat(t, refusal)
}

func (tb *Table) setBlocked(t *task, bytes int) {
	tb.Pool.BlockedBytes.Add(bytes - t.blockedBytes)
	t.blockedBytes = bytes
}

// Unlisted counts the queued tasks of each kind that this node's program lacks. They are not failing work yet.
func (tb *Table) Unlisted(visit func(kind string, count int)) {
	for _, l := range tb.lines {
		if tb.function(l.taskName) == nil && tb.hasReady(l) && !tb.Env.Paused(protocol.PauseTasks) {
			visit(l.kind, l.ready)
		}
	}
}

// cancelQueued cancels the tasks of a line whose hashes are in [first, last], and that match.
func (tb *Table) cancelQueued(pt *apply.Partition, turn *messages.Turn, l *line, first, last uint64, match func(*task) bool) {
	for _, e := range slices.Collect(l.between(first, last)) {
		if uint32(e.offset) != pt.Offset {
			continue
		}
		t := tb.queuedTask(e)
		if t == nil { // the row is damaged, so the hash decides
			l.remove(e)
			t = tb.newTask(pt, &taskRow{Id: e.id, Kind: l.kind, Key: turn.GetKey(), Name: l.name})
			tb.remember(t)
		} else if !match(t) {
			tb.evict(t)
			continue
		}
		tb.Env.Reached("a waiting task was canceled")
		tb.cancel(turn, t)
		// An erasure may cancel more tasks than fit into memory.
		t.row = &taskRow{
			Id: t.row.GetId(), Kind: t.row.GetKind(), Key: t.row.GetKey(), Name: t.row.GetName(),
			State: &messages.TaskState{Attempt: t.state().GetAttempt(), Node: t.state().GetNode()},
		}
	}
}
