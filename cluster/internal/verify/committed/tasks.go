package committed

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages"
)

type taskID struct{ partition, id uint64 }

// taskRecord is one task that a committed turn started.
type taskRecord struct {
	by *Turn
	// task is the row after the steps so far.
	task *messages.Work
	// done is the turn that ended the task, or canceled it.
	done     *Turn
	canceled bool
	// results are those that its function returned, by attempt. A step that was retried may add those
	// of its earlier tasks.
	results map[uint32][][]byte
	// earlier counts those tasks.
	earlier int
}

// Event is one committed event.
type Event struct {
	By       *Turn
	Position *messages.EventPosition
	// Erased is set once a later turn has erased its actor. Readers may or may not get it then.
	Erased  bool
	emitted *messages.Emitted
}

// taskStarted records a task. Task IDs grow and are never reused.
func (l *Log) taskStarted(b *partitionLog, r *Turn, task *messages.Work) {
	if task.GetId() <= b.tasks {
		l.World.Violate("task IDs are unique", "%s: the id %d is not above %d", r.Place(), task.GetId(), b.tasks)
		return
	}
	b.tasks = task.GetId()
	if task.GetStopped() && task.GetState() != nil {
		l.World.Violate(guaranteeStopped, "%s stops its new task %d, and starts an attempt", r.Place(), task.GetId())
	}
	l.addTask(r, task)
}

// addTask records a new or restored task.
func (l *Log) addTask(r *Turn, task *messages.Work) {
	record := &taskRecord{by: r, task: task, results: map[uint32][][]byte{}}
	l.tasks[taskID{r.Partition, task.GetId()}] = record
	if uid := task.GetUid(); uid != "" {
		other := l.tasksByUID[uid]
		if other != nil && other.done != nil && other.by.Actor == r.Actor && runlist.IsWorkflow(l.behavior(r.Actor.Kind)) {
			record.earlier = other.earlier + 1 // a step keeps its ID when it is retried
		} else if other != nil {
			l.World.Violate("task IDs are unique", "%s: a task of %s has the ID %s, too", r.Place(), other.by.Place(), uid)
		}
		l.tasksByUID[uid] = record
	}
	if task.GetLabel() != "" {
		l.setLabel(r.Actor, task, task.GetId())
	}
}

// labels are the IDs of an actor's open tasks that have labels. Turns share the map, so it never changes.
type labels map[actors.CanceledTask]uint64

// setLabel records the ID of the task that has a label; 0: none has.
func (l *Log) setLabel(actor actors.ActorID, task *messages.Work, id uint64) {
	next := labels{}
	label := actors.CanceledTask{Name: task.GetName(), Label: task.GetLabel()}
	maps.Copy(next, l.labels[actor])
	next[label] = id
	if id == 0 {
		delete(next, label)
	}
	l.labels[actor] = next
}

// canceledIDs returns the open tasks among those that a handler canceled.
func (ls labels) canceledIDs(canceled []actors.CanceledTask) (ids []uint64) {
	for _, c := range canceled {
		if id := ls[c]; id != 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// stoppedIDs returns the open tasks among those that a handler stopped.
func (ls labels) stoppedIDs(e *actors.Effects) (ids []uint64) {
	for _, s := range e.Stopped {
		if id := ls[actors.CanceledTask(s)]; id != 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// Returned records the result of an attempt. It ignores tasks from before level 3, whose
// attempts the log does not have.
func (l *Log) Returned(task actors.TaskInfo, result []byte) {
	if record := l.tasksByUID[task.ID]; record != nil {
		record.results[uint32(task.Attempt)] = append(record.results[uint32(task.Attempt)], result)
	}
}

// EarlierTasks returns how often a step of a workflow was retried with the task of this public ID.
func (l *Log) EarlierTasks(uid string) int {
	if record := l.tasksByUID[uid]; record != nil {
		return record.earlier
	}
	return 0
}

// resultOf returns the result that a turn takes, if it is one of those that its attempt returned.
func (l *Log) resultOf(r *Turn, returned [][]byte) (result []byte, ok bool) {
	if len(returned) == 1 {
		return returned[0], true
	}
	for _, x := range slices.Backward(l.executed(r.Actor, r.Method, 0, r.At)) {
		if r.aboutTask(x.input) {
			return x.input.Payload, slices.ContainsFunc(returned, func(b []byte) bool { return bytes.Equal(b, x.input.Payload) })
		}
	}
	return nil, false
}

// ProgressCommand returns the command that takes the reports of the task with this public ID, or nil.
func (l *Log) ProgressCommand(uid string) *actors.Method {
	if record := l.tasksByUID[uid]; record != nil {
		return l.method(record.by.Actor.Kind, record.task.GetOnProgress())
	}
	return nil
}

// openTask returns the task that a turn is about. It must be an open one of the turn's actor.
func (l *Log) openTask(r *Turn, id uint64) *taskRecord {
	record := l.tasks[taskID{r.Partition, id}]
	switch {
	case record == nil:
		l.World.Violate("only started tasks have results", "%s is about task %d", r.Place(), id)
	case record.canceled:
		l.World.Violate("nothing of a canceled task takes effect",
			"task %d of partition %d: %s, after %s", id, r.Partition, r.Place(), record.done.Place())
	case record.done != nil:
		l.World.Violate("a task's result is handled once", "task %d of partition %d: %s, and before %s",
			id, r.Partition, r.Place(), record.done.Place())
	case record.by.Actor != r.Actor:
		l.World.Violate("a task's result goes to its actor", "%s is about a task of %s", r.Place(), record.by.Actor)
	default:
		return record
	}
	return nil
}

// taskStep returns the open task that caused a turn, or nil.
func (l *Log) taskStep(r *Turn, id uint64) *taskRecord {
	record := l.openTask(r, id)
	if record != nil {
		r.task, r.Origin = record.task, record.by
	}
	return record
}

func (l *Log) endTask(r *Turn, record *taskRecord) {
	record.done = r
	if record.task.GetLabel() != "" {
		l.setLabel(r.Actor, record.task, 0)
	}
}

// taskCanceled records that a turn canceled a task. The replay checks that its handler asked for it.
func (l *Log) taskCanceled(r *Turn, id uint64) {
	if record := l.openTask(r, id); record != nil {
		record.canceled = true
		l.endTask(r, record)
	}
}

// taskStopped records that a turn stopped a task. The replay checks that its handler asked for it.
func (l *Log) taskStopped(r *Turn, id uint64) {
	if record := l.openTask(r, id); record != nil {
		record.task = proto.CloneOf(record.task) // earlier turns share the row
		record.task.Stopped = true
	}
}

// taskDone checks that a task's result is handled once, by the actor that started the task.
func (l *Log) taskDone(r *Turn, d *messages.WorkDone) {
	record := l.taskStep(r, d.GetId())
	if record == nil {
		return
	}
	l.endTask(r, record)
	if task := record.task; task.GetUid() != "" && r.Method != "" {
		command := task.GetDone()
		if d.GetError() != nil {
			command = task.GetIfFailed().GetMethod()
		}
		canceled := task.GetStopped() && d.GetError().GetCode() == "canceled" // needs no attempt
		if s := task.GetState(); (s.GetNode() == "" && !canceled) || d.GetAttempt() != s.GetAttempt() || r.Method != command {
			l.World.Violate("a task ends with the outcome of its last attempt", "%s takes {%v}; the task is at {%v}", r.Place(), d, s)
		}
		r.payload, r.known = l.resultOf(r, record.results[d.GetAttempt()])
		if !r.known && d.GetError() == nil && !r.ranBeforeBackup() {
			l.World.Violate("a task ends with the outcome of its last attempt",
				"%s takes a result that attempt %d did not return", r.Place(), d.GetAttempt())
		}
	}
	if f := record.task.GetIfFailed(); d.GetError() != nil || (f != nil && r.Method == f.GetMethod() && r.Method != record.task.GetDone()) {
		r.payload = f.GetPayload()
		r.known = true
	}
	if l.World.MasterSince(r.Partition, record.by.At) {
		l.World.Reached(ProbeTaskLater)
	}
	l.internal(r)
}

// retries visits the times at which open tasks are to be retried, in no order.
func (l *Log) retries(visit func(at int64)) {
	for _, record := range l.tasks {
		if at := record.task.GetState().GetRetryAt(); at != 0 && record.done == nil && !record.task.GetStopped() {
			visit(at)
		}
	}
}

// openTasks describes a task without a result; "" if there is none. Like a timer, a retry counts once it
// is due.
func (l *Log) openTasks() string {
	var ids []taskID
	for id, record := range l.tasks {
		due := record.task.GetStopped() || record.task.GetState().GetRetryAt() <= l.World.LatestClock()
		if record.done == nil && due && !l.stranded(record.work()) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return ""
	}
	id := slices.MinFunc(ids, func(a, b taskID) int { return cmp.Or(cmp.Compare(a.partition, b.partition), cmp.Compare(a.id, b.id)) })
	return fmt.Sprintf("task %d of partition %d, %s for %s, did not end",
		id.id, id.partition, l.tasks[id].task.GetName(), l.tasks[id].by.Actor)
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

// erased checks that an erasure leaves no task, and marks the events that it removes.
func (l *Log) erased(r *Turn) {
	for _, e := range l.events[r.Partition] {
		e.Erased = e.Erased || e.By.Actor == r.Actor
	}
	open := 0
	for _, record := range l.tasks {
		if record.done == nil && record.by.Actor == r.Actor {
			open++
		}
	}
	if open > 0 {
		l.World.Violate("an erasure cancels all tasks", "%s leaves %d", r.Place(), open)
	}
}

// Equal compares an event with the committed one.
func (e *Event) Equal(got *messages.Event) bool {
	row := got.GetEvent()
	return row.GetKind() == e.By.Actor.Kind && row.GetKey() == e.By.Actor.Key && row.GetType() == e.emitted.GetType() &&
		bytes.Equal(row.GetPayload(), e.emitted.GetPayload()) && row.GetTime() == e.By.time
}

// ComparePositions orders the positions of two events of a partition.
func ComparePositions(a, b *messages.EventPosition) int {
	return slices.Compare([]uint64{a.GetIndex(), uint64(a.GetNumber())}, []uint64{b.GetIndex(), uint64(b.GetNumber())})
}
