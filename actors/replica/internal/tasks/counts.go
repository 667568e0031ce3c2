package tasks

import (
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// Len is the number of open tasks.
func (tb *Table) Len() int { return tb.open.count }

// Idle reports whether the table has no task, and none to load.
func (tb *Table) Idle() bool { return tb.open.count+len(tb.loads) == 0 }

// CountByPartition adds the open tasks to the figures of the partitions, which are by offset.
func (tb *Table) CountByPartition(figures []*messages.PartitionFigures) {
	for offset, f := range figures {
		f.WorksOpen += uint64(tb.open.countIn[uint32(offset)])
	}
}

// CountWaiting adds the tasks without an attempt to counts. The pools count the tasks with an attempt.
func (tb *Table) CountWaiting(counts call.TaskCounts) {
	add := func(class call.TaskClass, n int) {
		if n > 0 {
			counts[class] += n
		}
	}
	for name, n := range tb.open.unqueued {
		add(name.class(call.TaskWaiting), n)
	}
	for _, l := range tb.waiting.lines {
		tb.waiting.hasReady(l)
		add(l.waitingClass(), l.waitingLen())
		add(l.class(call.TaskRetrying), l.len-l.waitingLen())
	}
}

func (n taskName) class(state string) call.TaskClass {
	return call.TaskClass{Kind: n.kind, Name: n.name, State: state}
}
