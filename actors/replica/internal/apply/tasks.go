package apply

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/messages"
)

// taskRow is a pending write of a task's row.
type taskRow struct {
	// row is nil if the task has ended.
	row *messages.Work
	// created is set if the store has no row of the task.
	created bool
}

// taskEffects adds what a turn does to the rows of tasks.
func (c *changes) taskEffects(actor actors.ActorID, t *messages.Turn) {
	if id := attempt.TaskOf(t.GetCause()); t.GetCause().GetWork() != nil {
		c.changeTask(id, nil)
	} else if row := c.task(id); row != nil {
		c.changeTask(id, attempt.After(row, t.GetCause(), t.GetRejection()))
	}
	for _, id := range t.GetStoppedTasks() {
		if row := c.task(id); row != nil {
			c.changeTask(id, attempt.Stopped(row))
		}
	}
	for _, id := range t.GetCanceledTasks() {
		c.changeTask(id, nil)
	}
	for _, task := range t.GetWorks() {
		c.next.LastWork = max(c.next.GetLastWork(), task.GetId())
		c.tasks[task.GetId()] = taskRow{row: copyTask(c.group.spareTask(), actor, task), created: true}
	}
}

// changeTask replaces the row of a task. Most tasks end before their rows are written, and leave
// nothing to delete.
func (c *changes) changeTask(id uint64, row *messages.Work) {
	if was := c.tasks[id]; was.created && row == nil {
		c.group.spareTasks = append(c.group.spareTasks, was.row)
		delete(c.tasks, id)
	} else {
		c.tasks[id] = taskRow{row, was.created}
	}
}

// spareTask returns memory for the row of a task.
func (g *groupTotals) spareTask() *messages.Work {
	last := len(g.spareTasks) - 1
	if last < 0 {
		return &messages.Work{}
	}
	row := g.spareTasks[last]
	g.spareTasks = g.spareTasks[:last]
	return row
}

// task returns the row of a task after the turns so far, or nil. No task has the ID 0.
func (c *changes) task(id uint64) *messages.Work {
	if t, changed := c.tasks[id]; changed || id == 0 {
		return t.row
	}
	row := &messages.Work{}
	value, found, err := c.env.Cfg.Store.Get(rows.WorkKey(c.space, id))
	if rows.IsDamage(err) {
		// The change depends on the damaged row, so only a repair can supply the result.
		c.ops.add(rows.Op{Kind: rows.Lose, Key: rows.WorkKey(c.space, id)})
		return nil
	}
	if err == nil {
		err = proto.Unmarshal(value, row)
	}
	if err != nil {
		panic(fmt.Errorf("partition %d: read task %d: %w", c.pt.Number, id, err))
	}
	if !found {
		return nil
	}
	return row
}

// finishTasks turns the changed tasks into operations.
func (c *changes) finishTasks() {
	for id, t := range c.tasks {
		if key := rows.WorkKey(c.space, id); t.row == nil {
			c.ops.remove(key)
		} else {
			c.ops.add(rows.PutMessage(key, t.row))
		}
	}
}

// TaskOf is a task with its actor, as it is stored.
func TaskOf(of actors.ActorID, task *messages.Work) *messages.Work {
	return copyTask(&messages.Work{}, of, task)
}

// copyTask is TaskOf, in the memory of row.
func copyTask(row *messages.Work, of actors.ActorID, task *messages.Work) *messages.Work {
	*row = messages.Work{
		Id: task.GetId(), Name: task.GetName(), Payload: task.GetPayload(), Done: task.GetDone(), IfFailed: task.GetIfFailed(),
		Kind: of.Kind, Key: of.Key, Trace: task.GetTrace(),
		Label: task.GetLabel(), OnProgress: task.GetOnProgress(), Uid: task.GetUid(), State: task.GetState(),
		Stopped: task.GetStopped(), AwaitReturn: task.GetAwaitReturn(),
	}
	return row
}
