package tasks

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// sampleTable has a running task, a queued one, one that is about to be queued, and one that is only in the store.
type sampleTable struct {
	*Table
	running, queued, unqueued *task
	line                      *line
}

func newSampleTable() sampleTable {
	open := newOpenTasks(nil)
	pt := &apply.Partition{}
	add := func(t *task, id uint64, label string) *task {
		t.pt, t.row = pt, &taskRow{Id: id, Kind: "order", Name: "Charge", Label: label}
		open.remember(t)
		open.countOpen(pt, 1)
		open.recount(t)
		return t
	}
	s := sampleTable{
		running: add(&task{running: true, polled: true}, 1, "a"), queued: add(&task{queued: true, unwritten: true}, 2, "b"),
		unqueued: add(&task{}, 3, "c"), line: &line{taskName: taskName{"order", "Charge"}},
	}
	s.running.row.State = &messages.TaskState{Node: "n1"}
	s.line.add(entryOf(pt, s.queued.row, 0))
	s.line.add(entry{id: 4})
	open.countOpen(pt, 1)
	s.Table = &Table{open: open, polled: []*task{s.running}, waiting: &waitingTasks{
		open: open, lines: []*line{s.line}, byName: map[taskName]*line{s.line.taskName: s.line}, unwritten: []*task{s.queued},
	}}
	return s
}

func TestBrokenInvariantsAreFound(t *testing.T) {
	if err := newSampleTable().check(); err != nil {
		t.Fatal(err)
	}
	for want, damage := range map[string]func(sampleTable){
		"runs without polls":      func(s sampleTable) { s.running.polled = false },
		"missing in polled":       func(s sampleTable) { s.polled = nil },
		"but 4 are open":          func(s sampleTable) { s.line.remove(entry{id: 4}) },
		"is not stopped":          func(s sampleTable) { s.lingering = []*task{s.unqueued} },
		"must not have the label": func(s sampleTable) { s.running.ended = true },
		"wrong ID or flag":        func(s sampleTable) { s.open.stoppedUnread[s.queued.id()] = true },
		"is off by -1":            func(s sampleTable) { clear(s.open.unqueued) },
		"the partitions have 5":   func(s sampleTable) { s.open.countIn[1]++ },
		"byName differ":           func(s sampleTable) { clear(s.waiting.byName) },
		"keys or permits":         func(s sampleTable) { s.line.granted = []*Slot{{}} },
		"its line says false":     func(s sampleTable) { s.line.blocks[0].entries[1].id = 5 },
		"holds a slot":            func(s sampleTable) { s.queued.slot = &Slot{} },
		"in unwritten twice":      func(s sampleTable) { s.waiting.unwritten = []*task{s.queued, s.queued} },
	} {
		s := newSampleTable()
		damage(s)
		if err := s.check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
