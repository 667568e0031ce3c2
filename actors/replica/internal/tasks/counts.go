package tasks

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/taskpool"
	"github.com/ringmaster/ringmaster/messages"
)

// recount updates the counts after a change of running, ended or retrying.
func (tb *Table) recount(t *task) {
	state := call.TaskWaiting
	if t.running || t.ended {
		state = ""
	} else if t.retrying {
		state = call.TaskRetrying
	}
	if state == t.counted {
		return
	}
	if t.counted != "" {
		tb.waiting[t.class()]--
	}
	if t.counted = state; state != "" {
		tb.waiting[t.class()]++
	}
}

func (t *task) class() call.TaskClass {
	return call.TaskClass{Kind: t.row.GetKind(), Name: t.row.GetName(), State: t.counted}
}

// Len is the number of open tasks.
func (tb *Table) Len() int { return len(tb.open) }

// CountByPartition adds the open tasks to the figures of the partitions, which are by offset.
func (tb *Table) CountByPartition(figures []*messages.PartitionFigures) {
	for offset, f := range figures {
		f.WorksOpen += tb.openIn[uint32(offset)]
	}
}

// CountWaiting adds the tasks that EachWaiting would visit to counts.
func (tb *Table) CountWaiting(counts call.TaskCounts) {
	for class, n := range tb.waiting {
		if n > 0 {
			counts[class] += n
		}
	}
}

// EachWaiting visits the tasks without an attempt, in no order. The pools have the others.
func (tb *Table) EachWaiting(visit func(call.Task)) {
	for _, t := range tb.open {
		if t.counted == "" {
			continue
		}
		info := taskpool.Describe(t.pt.Number, t.row, t.uid, t.counted, t.since)
		if t.retrying {
			info.RetryAt = time.Unix(0, t.state().GetRetryAt())
		}
		visit(info)
	}
}
