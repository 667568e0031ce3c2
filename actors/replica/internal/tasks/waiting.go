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

// waitingTasks holds the queued tasks of a table: those that wait for a slot, a permit, their retry or the end of
// a pause. Its invariants:
//
//   - Each queued task has one entry, in the line of its name. A task in memory has an entry only while it is queued.
//   - A queued task is not running, has not ended, and holds no slot.
//   - Only a queued task whose row the store has may be missing from memory.
//   - unwritten lists exactly the tasks with that flag, each once.
//   - lines and byName have the same lines. Only a line with limits has permits, or entries in byKey.
type waitingTasks struct {
	*Config
	open *openTasks
	// wake makes the table look at a task that has left its line.
	wake   func(*task)
	lines  []*line
	byName map[taskName]*line
	// nextLine makes the lines take turns when not all can start a task.
	nextLine int
	// unwritten lists the queued tasks that stay in memory until their rows are written. A task that has left its line
	// stays in the list until the next write.
	unwritten []*task
	// quota limits the queued tasks that start at a time, and keyQuota those whose keys are computed.
	quota, keyQuota *shared.Quota
	closed          bool
}

func newWaitingTasks(open *openTasks, wake func(*task)) *waitingTasks {
	return &waitingTasks{
		Config: open.Config, open: open, wake: wake, byName: map[taskName]*line{},
		quota: open.Env.NewQuota(), keyQuota: open.Env.NewQuota(),
	}
}

// close returns the slots, permits and memory of the lines.
func (wt *waitingTasks) close() {
	wt.closed = true
	// Waiting slots are released first. Otherwise they would be granted as the held slots are released.
	for _, l := range wt.lines {
		if !l.slot.Held() {
			wt.Pool.Release(l.slot)
		}
	}
	for _, l := range wt.lines {
		wt.Pool.Release(l.slot)
		wt.leaveLimits(l)
		wt.setLineBytes(l, 0)
	}
}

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

func (wt *waitingTasks) lineOf(row *taskRow) *line {
	l := wt.byName[nameOf(row)]
	if l == nil {
		l = &line{taskName: nameOf(row), nameBytes: wt.Pool.waitingBytesOf(nameOf(row))}
		wt.byName[l.taskName] = l
		wt.lines = append(wt.lines, l)
		wt.joinLimits(l)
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
func (wt *waitingTasks) enqueue(t *task, due int64) {
	wt.Pool.Release(t.slot)
	t.slot, t.queued = nil, true
	wt.open.recount(t)
	e := entryOf(t.pt, t.row, t.since)
	e.due = due
	l := wt.lineOf(t.row)
	l.add(e)
	if l.limited != nil {
		wt.Permits.askSoon()
	}
	if wt.evict(t) || t.unwritten {
		return
	}
	t.unwritten = true
	wt.unwritten = append(wt.unwritten, t)
	if len(wt.unwritten) > unwrittenMax/max(wt.Env.Groups.Load(), 1) {
		wt.State.WriteSoon()
	}
}

// dequeue takes a task out of its line, if the task is queued.
func (wt *waitingTasks) dequeue(t *task) {
	if t.queued {
		wt.lineOf(t.row).remove(entryOf(t.pt, t.row, t.since))
		t.queued = false
		wt.open.recount(t)
	}
}

// evict drops a queued task from memory, if the store has everything about it.
func (wt *waitingTasks) evict(t *task) bool {
	if t.index > wt.State.Stored || t.failure != nil || (!attempt.Logged(t.row) && t.state() != nil) {
		return false
	}
	wt.open.forget(t)
	return true
}

// Written drops the queued tasks from memory whose rows the store has now.
func (tb *Table) Written() { tb.waiting.evictWritten() }

func (wt *waitingTasks) evictWritten() {
	wt.unwritten = slices.DeleteFunc(wt.unwritten, func(t *task) bool {
		t.unwritten = t.queued && wt.open.inMemory[t.id()] == t && !wt.evict(t) && t.index > wt.State.Stored
		return !t.unwritten
	})
}

// queuedTask returns the task of an entry, and reads it into memory if necessary. It returns nil while
// the row is damaged.
func (wt *waitingTasks) queuedTask(e entry) *task {
	pt := wt.open.partitions[e.offset]
	if t := wt.open.inMemory[taskID{pt.Number, e.id}]; t != nil {
		return t
	}
	wt.Env.Reached("a waiting task was read from the store")
	row := wt.open.readQueued(e)
	if row == nil {
		return nil
	}
	t := wt.open.newTask(pt, row)
	t.queued, t.since = true, int64(e.since)*int64(time.Second)
	wt.open.remember(t)
	return t
}

// startQueued lets the oldest ready tasks of the lines take their next steps, as far as they get slots and
// the node has time for background work. Quota that a task takes without a step expires after some ticks.
func (wt *waitingTasks) startQueued(step func(*task)) {
	for bytes, more := 0, true; more; {
		more = false
		for range wt.lines {
			l := wt.lines[wt.nextLine%len(wt.lines)]
			if bytes >= startBytes {
				return
			}
			if !wt.mayStart(l) {
				wt.nextLine++
				continue
			}
			start, ok := wt.quota.Take()
			if !ok {
				return
			}
			wt.nextLine++
			bytes += wt.startOldest(l, start, step)
			more = true
		}
	}
}

// startOldest lets the oldest ready task of a line take its next step. It returns the memory that this took.
func (wt *waitingTasks) startOldest(l *line, start shared.Slot, step func(*task)) (bytes int) {
	e := l.oldest()
	if t := wt.queuedTask(e); t != nil {
		wt.dequeue(t)
		t.start, t.slot, l.slot = start, l.slot, nil
		step(t)
	} else {
		wt.awaitRepair(&l.queue, e)
	}
	return taskBytes + int(e.kib)<<10
}

// awaitRepair postpones a ready entry whose row is damaged.
func (wt *waitingTasks) awaitRepair(q *queue, e entry) {
	q.remove(e)
	e.due = wt.Clock.Now() + int64(damagedPause)
	q.add(e)
}

// mayStart reports whether the oldest ready task of a line can take a step: it has a slot, or needs none to
// become failing work. Tasks with limits start in startLimited.
func (wt *waitingTasks) mayStart(l *line) bool {
	if l.limited != nil || !wt.hasReady(l) || wt.Env.Paused(protocol.PauseTasks) {
		wt.Pool.Release(l.slot)
		l.slot = nil
		return false
	}
	method := wt.function(l.taskName)
	if method == nil {
		return wt.mayBlock()
	}
	if l.slot == nil {
		l.slot = wt.Pool.Reserve(method, int(l.oldest().kib)<<10, wt.Env.WakeFromAnyLoop)
		wt.Env.ReachedIf(!l.slot.Held(), "a task waited for a slot")
	}
	return l.slot.Held()
}

// hasReady reports whether a task of a line waits for nothing but a slot. l may be nil.
func (wt *waitingTasks) hasReady(l *line) bool {
	if l == nil || l.len == 0 {
		return false
	}
	l.advance(wt.Clock.Now())
	return l.ready > 0
}

// function returns the function of a task in this node's program, or nil.
func (cfg *Config) function(n taskName) *taskMethod {
	if b := cfg.Env.Cfg.Behaviors[n.kind]; b != nil {
		method, _ := b.Work(n.name)
		return method
	}
	return nil
}

// reserve reports whether a task holds a slot. It gets none before the tasks in its line. A task with limits
// gets one only in its line, with a permit.
func (wt *waitingTasks) reserve(t *task, method *taskMethod) bool {
	if t.slot == nil && method.Limits == nil && !wt.hasReady(wt.byName[nameOf(t.row)]) {
		t.slot = wt.Pool.Reserve(method, RowBytes(t.row), nil)
	}
	return t.slot.Held()
}

func (cfg *Config) mayBlock() bool {
	return cfg.Pool.BlockedBytes.Load() < cfg.Env.Cfg.Limits.TaskBytes/blockedShare
}

// block makes a task wait for another program: as failing work, or in its line if the node has no memory for
// more blocked tasks.
func (tb *Table) block(t *task, refusal *messages.Reply) {
	if t.failure == nil && !tb.mayBlock() {
		tb.waiting.enqueue(t, tb.Clock.Now()+int64(blockedPause))
		return
	}
	tb.setBlocked(t, taskBytes+RowBytes(t.row))
	tb.repeat(t, refusal)
}

func (cfg *Config) setBlocked(t *task, bytes int) {
	cfg.Pool.BlockedBytes.Add(bytes - t.blockedBytes)
	t.blockedBytes = bytes
}

// Unlisted counts the queued tasks of each kind that this node's program lacks. They are not failing work yet.
func (tb *Table) Unlisted(visit func(kind string, count int)) {
	wt := tb.waiting
	for _, l := range wt.lines {
		if wt.function(l.taskName) == nil && wt.hasReady(l) && !wt.Env.Paused(protocol.PauseTasks) {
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
		t := tb.waiting.queuedTask(e)
		if t == nil { // the row is damaged, so the hash decides
			l.remove(e)
			t = tb.open.newTask(pt, &taskRow{Id: e.id, Kind: l.kind, Key: turn.GetKey(), Name: l.name})
			tb.open.remember(t)
		} else if !match(t) {
			tb.waiting.evict(t)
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
