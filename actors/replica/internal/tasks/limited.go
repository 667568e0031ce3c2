package tasks

import (
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// keysMax limits the keys of one line in a request to the limiter.
const keysMax = 64

// limitedLine is the part of a line that only tasks with limits use.
type limitedLine struct {
	waiting *waitingTasks
	// limited is nil if the task has no limit.
	limited *limitedTask
	// granted are the slots with permits that the next call of Advance gives to tasks.
	granted []*Slot
	// byKey has a second entry for each ready task whose key is known. Its hash is that of the key.
	byKey queue
	// cursor is the key after which the next request continues, so that keys take turns.
	cursor uint64
	// keying is set while the key function runs for some of the line's tasks.
	keying bool
}

// joinLimits lets a new line ask for permits, if its task has limits.
func (wt *waitingTasks) joinLimits(l *line) {
	l.waiting = wt
	l.limited = wt.Permits.of(wt.function(l.taskName))
	if lt := l.limited; lt != nil {
		lt.lines = append(lt.lines, l)
	}
}

// leaveLimits returns the permits of a closed table's line.
func (wt *waitingTasks) leaveLimits(l *line) {
	if lt := l.limited; lt != nil {
		lt.lines = slices.DeleteFunc(lt.lines, func(other *line) bool { return other == l })
	}
	for _, slot := range l.granted {
		wt.Pool.Release(slot)
	}
}

func (l *line) hasKeys() bool { return l.limited.method.Limits.Key != nil }

// wants returns the keys for which the line needs permits now.
func (l *line) wants() (list []want) {
	wt := l.waiting
	switch {
	case len(l.granted) > 0 || wt.Env.Paused(protocol.PauseTasks):
		return nil
	case !l.hasKeys() && wt.hasReady(l):
		return []want{{line: l, count: min(l.ready, roomMax)}}
	}
	l.byKey.advance(wt.Clock.Now())
	for _, keys := range [][2]uint64{{l.cursor + 1, math.MaxUint64}, {0, l.cursor}} {
		for w := l.firstWant(keys[0], keys[1]); w.count > 0 && len(list) < keysMax; w = l.firstWant(w.key+1, keys[1]) {
			list = append(list, w)
			l.cursor = w.key
		}
	}
	return list
}

// firstWant returns the lowest key in [first, last] with which tasks wait. Its count is 0 if there is none.
func (l *line) firstWant(first, last uint64) want {
	w := want{line: l}
	for e := range l.byKey.between(first, last) {
		if w.count == roomMax || (w.count > 0 && e.hash != w.key) {
			break
		}
		if e.due == 0 {
			w.key, w.count = e.hash, w.count+1
		}
	}
	return w
}

// grant takes a slot with a permit. The other lines and keys come first in the next request.
func (l *line) grant(slot *Slot) {
	lt := l.limited
	lt.lines = append(slices.DeleteFunc(lt.lines, func(other *line) bool { return other == l }), l)
	l.granted = append(l.granted, slot)
	l.cursor = slot.permit.key
	l.waiting.Env.Wake()
}

// startLimited starts the tasks that have got permits, and finds the keys of new tasks.
func (wt *waitingTasks) startLimited(step func(*task)) {
	for _, l := range wt.lines {
		if l.limited == nil {
			continue
		}
		granted := l.granted
		l.granted = nil
		for _, slot := range granted {
			t := wt.taskFor(l, slot.permit)
			if t == nil {
				wt.Pool.Release(slot)
				continue
			}
			wt.dequeue(t)
			t.slot = slot
			l.limited.rowBytes = RowBytes(t.row)
			step(t)
		}
		wt.findKeys(l)
	}
}

// taskFor returns the oldest task of a line that can use a permit, or nil.
func (wt *waitingTasks) taskFor(l *line, pm *permit) *task {
	if wt.Env.Cfg.Steady() >= pm.expiresAt {
		return nil
	}
	var e entry
	q, found := &l.queue, l.ready > 0
	if l.hasKeys() {
		q = &l.byKey
		e, found = q.oldestOf(pm.key)
	} else if found {
		e = q.oldest()
	}
	if !found {
		return nil
	}
	t := wt.queuedTask(e)
	if t == nil {
		wt.awaitRepair(q, e)
	}
	return t
}

// waitingClass returns the class of the line's ready tasks.
func (l *line) waitingClass() call.TaskClass {
	class := l.class(call.TaskWaiting)
	if lt := l.limited; lt != nil {
		class.Limited = (lt.slot == nil || lt.slot.Held()) && !l.waiting.Env.Paused(protocol.PauseTasks)
	}
	return class
}
