package committed

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

type taskID struct{ partition, id uint64 }

// taskRecord is one task that a committed turn started.
type taskRecord struct {
	by   *Turn
	task *messages.Work
	done *Turn
}

// Event is one committed event.
type Event struct {
	By       *Turn
	Position *messages.EventPosition
	emitted  *messages.Emitted
}

// taskStarted records a task. Task IDs grow and are never reused.
func (l *Log) taskStarted(b *partitionLog, r *Turn, task *messages.Work) {
	if task.GetId() <= b.tasks {
		l.World.Violate("task IDs are unique", "%s: the id %d is not above %d", r.Place(), task.GetId(), b.tasks)
		return
	}
	b.tasks = task.GetId()
	l.tasks[taskID{r.Partition, task.GetId()}] = &taskRecord{by: r, task: task}
}

// taskDone checks that a task's result is handled once, by the actor that started the task.
func (l *Log) taskDone(r *Turn, d *messages.WorkDone) {
	record := l.tasks[taskID{r.Partition, d.GetId()}]
	switch {
	case record == nil:
		l.World.Violate("only started tasks have results", "%s handles the result of task %d", r.Place(), d.GetId())
	case record.done != nil:
		l.World.Violate("a task's result is handled once", "task %d of partition %d: %s, and before %s", d.GetId(), r.Partition, r.Place(), record.done.Place())
	case record.by.Actor != r.Actor:
		l.World.Violate("a task's result goes to its actor", "%s handles the result of a task of %s", r.Place(), record.by.Actor)
	default:
		record.done, r.task, r.Origin = r, record.task, record.by
		if l.World.MasterSince(r.Partition, record.by.At) {
			l.World.Reached(ProbeWorkLater)
		}
		l.result(r, record.task)
		l.internal(r)
	}
}

// openTasks describes a task without a result; "" if there is none.
func (l *Log) openTasks() string {
	ids := slices.SortedFunc(maps.Keys(l.tasks), func(a, b taskID) int {
		return cmp.Or(cmp.Compare(a.partition, b.partition), cmp.Compare(a.id, b.id))
	})
	for _, id := range ids {
		if record := l.tasks[id]; record.done == nil {
			return fmt.Sprintf("task %d of partition %d, %s for %s, did not end", id.id, id.partition, record.task.GetName(), record.by.Actor)
		}
	}
	return ""
}

// emitted records an event. Its position is the index of its entry and its number among the
// events of that entry.
func (l *Log) emitted(r *Turn, e *messages.Emitted) {
	all := l.events[r.Partition]
	number := uint32(0)
	if n := len(all); n > 0 && all[n-1].Position.GetIndex() == r.Index {
		number = all[n-1].Position.GetNumber() + 1
	}
	l.events[r.Partition] = append(all, &Event{By: r, Position: &messages.EventPosition{Index: r.Index, Number: number}, emitted: e})
}

func compareActors(a, b actors.ActorID) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Key, b.Key))
}

// Equal compares an event with the committed one.
func (e *Event) Equal(got *messages.Event) bool {
	row := got.GetEvent()
	return row.GetKind() == e.By.Actor.Kind && row.GetKey() == e.By.Actor.Key && row.GetType() == e.emitted.GetType() &&
		bytes.Equal(row.GetPayload(), e.emitted.GetPayload()) && row.GetTime() == e.By.time
}
