package tasks

import (
	"errors"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

const (
	// keyedDue marks the entry of a task that is also in its line's byKey. It is later than every retry, and the
	// bits below it hold the hash of the key.
	keyedDue = 3 << keyBits
	keyBits  = 61
	// keyBatchMax limits the tasks for which a line runs the key function at a time.
	keyBatchMax = 128
)

var errKeyGoexit = errors.New("the key function ended its goroutine")

// keyHash returns the hash of a key, which is never 0.
func keyHash(key string) uint64 { return xxhash.Sum64String(key)>>(64-keyBits) | 1 }

// waits reports whether the task of an entry is past the time of its retry, if it has one.
func (e *entry) waits() bool { return e.due == 0 || e.due >= keyedDue }

// waitingLen is the number of the line's entries that wait.
func (l *line) waitingLen() int { return l.ready + l.byKey.len }

// remove removes the entries of a task, like queue.remove.
func (l *line) remove(e entry) {
	if removed := l.queue.remove(e); removed.due >= keyedDue {
		e.hash = uint64(removed.due - keyedDue)
		l.byKey.remove(e)
	}
}

// keyBatch holds tasks whose keys are computed outside the loop, because the key function is user code. Keys are
// not stored, so they always come from the running program, also for tasks that are older than their limit.
type keyBatch struct {
	line    *line
	quota   shared.Slot
	entries []entry
	tasks   []*task
	// keys are the results so far, and err is the last failure.
	keys []string
	err  error
}

// findKeys starts the key function for some ready tasks of a line.
func (wt *waitingTasks) findKeys(l *line) {
	if !l.hasKeys() || l.keying || !wt.hasReady(l) || wt.Env.Paused(protocol.PauseTasks) {
		return
	}
	quota, ok := wt.keyQuota.TakeMany(min(l.ready, keyBatchMax))
	if !ok {
		return
	}
	b, bytes := &keyBatch{line: l, quota: quota}, 0
	for _, e := range l.someReady(keyBatchMax) {
		if bytes >= startBytes {
			break
		}
		bytes += int(e.kib) << 10
		t := wt.queuedTask(e)
		if t == nil {
			wt.awaitRepair(&l.queue, e)
		} else if _, refusal := wt.admit(t); refusal != nil {
			wt.dequeue(t)
			wt.wake(t)
		} else {
			b.entries = append(b.entries, e)
			b.tasks = append(b.tasks, &task{row: t.row, uid: t.uid})
			wt.evict(t)
		}
	}
	l.keying = true
	if work := wt.Env.Cfg.Work; work != nil {
		work(b.run)
	} else {
		b.run()
	}
}

// run calls the key function, outside the loop.
func (b *keyBatch) run() {
	env := b.line.waiting.Env
	defer env.Post(b)
	for _, t := range b.tasks {
		b.addKey(env.Cfg.Crashes, t)
	}
}

func (b *keyBatch) addKey(guard *crashes.Guard, t *task) {
	key, err := "", errKeyGoexit
	defer func() {
		b.keys = append(b.keys, key)
		if err != nil {
			b.err = err
		}
	}()
	defer guard.Begin(crashes.Task(t.row, t.uid)).Leave(false)
	key, err = b.line.limited.method.Limits.Key(t.row.GetPayload())
}

// Deliver implements master.Result.
func (b *keyBatch) Deliver() {
	l, wt := b.line, b.line.waiting
	if wt.closed {
		return
	}
	l.keying = false
	wt.keyQuota.Release(b.quota)
	for i, key := range b.keys {
		if e := b.entries[i]; l.isReady(e) { // otherwise it was canceled
			l.remove(e)
			keyed := e
			keyed.hash = keyHash(key)
			e.due = keyedDue + int64(keyHash(key))
			l.add(e)
			l.byKey.add(keyed)
		}
	}
	if now := wt.Env.Cfg.Steady(); b.err != nil && now >= l.limited.nextKeyErrorAt {
		l.limited.nextKeyErrorAt = now + int64(logInterval)
		wt.Env.Logger.Error("a task has no key for its limit, and uses the empty key", "kind", l.kind, "task", l.name, "error", b.err)
	}
	wt.Permits.askSoon()
	wt.Env.Wake()
}
