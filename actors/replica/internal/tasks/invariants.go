package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
)

// check returns an error if an invariant of the table is broken. It takes a pass over the tasks in memory, so
// only tests and simulations call it.
func (tb *Table) check() error {
	if tb.closed {
		return nil
	}
	count := 0
	for _, l := range tb.waiting.lines {
		count += l.len
	}
	for id, t := range tb.open.inMemory {
		if t.running && (!t.polled || t.state().GetNode() == "") {
			return fmt.Errorf("task %v runs without polls or without a node", id)
		}
		if !t.queued {
			count++
		}
	}
	if count != tb.open.count {
		return fmt.Errorf("%d tasks are queued or in memory, but %d are open", count, tb.open.count)
	}
	for _, t := range tb.lingering {
		if !t.stopped {
			return fmt.Errorf("task %v lingers, and is not stopped", t.id())
		}
	}
	polled := func(t *task) bool { return t.polled }
	return cmp.Or(tb.open.check(), tb.waiting.check(), tb.open.checkList("polled", tb.polled, polled))
}

func (ot *openTasks) check() error {
	for label, t := range ot.labeled {
		if ot.inMemory[t.id()] != t || t.ended || t.label() != label {
			return fmt.Errorf("task %v must not have the label %v", t.id(), label)
		}
	}
	unqueued := maps.Clone(ot.unqueued)
	for id, t := range ot.inMemory {
		if id != t.id() || t.counted != t.waitsUnqueued() || (ot.stoppedUnread[id] && !t.stopped) {
			return fmt.Errorf("task %v has a wrong ID or flag: %+v", id, *t)
		}
		if t.counted {
			unqueued[nameOf(t.row)]--
		}
	}
	for name, excess := range unqueued {
		if excess != 0 {
			return fmt.Errorf("the count of unqueued tasks of %v is off by %d", name, excess)
		}
	}
	count := 0
	for _, n := range ot.countIn {
		count += n
	}
	if count != ot.count {
		return fmt.Errorf("the partitions have %d open tasks, and the group %d", count, ot.count)
	}
	return nil
}

// checkList checks that a list has each task once, only tasks with a flag, and all such tasks in memory.
func (ot *openTasks) checkList(name string, list []*task, flag func(*task) bool) error {
	listed := make(map[*task]bool, len(list))
	for _, t := range list {
		if listed[t] || !flag(t) {
			return fmt.Errorf("task %v is in %s twice, or without its flag", t.id(), name)
		}
		listed[t] = true
	}
	for id, t := range ot.inMemory {
		if flag(t) && !listed[t] {
			return fmt.Errorf("task %v is missing in %s", id, name)
		}
	}
	return nil
}

// check leaves out the rows of the tasks that are not in memory; readQueued checks each one that it needs.
func (wt *waitingTasks) check() error {
	if len(wt.lines) != len(wt.byName) {
		return errors.New("lines and byName differ")
	}
	for _, l := range wt.lines {
		if wt.byName[l.taskName] != l || l.waitingLen() > l.len || (l.limited == nil && l.byKey.len+len(l.granted) > 0) {
			return fmt.Errorf("the line of %v is not in byName, or has keys or permits that it must not have", l.taskName)
		}
	}
	for id, t := range wt.open.inMemory {
		l := wt.byName[nameOf(t.row)]
		if inLine := l != nil && l.lookUp(entryOf(t.pt, t.row, t.since)) != nil; inLine != t.queued {
			return fmt.Errorf("task %v: queued is %v, and its line says %v", id, t.queued, inLine)
		}
		if t.queued && (t.running || t.ended || t.slot != nil) {
			return fmt.Errorf("task %v is queued, and runs, has ended or holds a slot", id)
		}
	}
	return wt.open.checkList("unwritten", wt.unwritten, func(t *task) bool { return t.unwritten })
}
