package apply

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/attempt"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// taskEffects adds what a turn does to the rows of tasks.
func (c *changes) taskEffects(actor actors.ActorID, t *messages.Turn) {
	if id := attempt.TaskOf(t.GetCause()); t.GetCause().GetWork() != nil {
		c.tasks[id] = nil
	} else if row := c.task(id); row != nil {
		c.tasks[id] = attempt.After(row, t.GetCause(), t.GetRejection())
	}
	for _, id := range t.GetCanceledTasks() {
		c.tasks[id] = nil
	}
	for _, w := range t.GetWorks() {
		c.next.LastWork = max(c.next.GetLastWork(), w.GetId())
		c.tasks[w.GetId()] = TaskOf(actor, w)
	}
}

// task returns the row of a task after the turns so far, or nil. No task has the ID 0.
func (c *changes) task(id uint64) *messages.Work {
	if row, changed := c.tasks[id]; changed || id == 0 {
		return row
	}
	row := &messages.Work{}
	value, found, err := c.env.Cfg.Store.Get(rows.WorkKey(c.space, id))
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
	for id, row := range c.tasks {
		if key := rows.WorkKey(c.space, id); row == nil {
			c.op(rows.Op{Kind: rows.Delete, Key: key})
		} else {
			c.op(rows.PutMessage(key, row))
		}
	}
}

// TaskOf is a task with its actor, as it is stored.
func TaskOf(of actors.ActorID, w *messages.Work) *messages.Work {
	return &messages.Work{
		Id: w.GetId(), Name: w.GetName(), Payload: w.GetPayload(), Done: w.GetDone(), IfFailed: w.GetIfFailed(),
		Kind: of.Kind, Key: of.Key, Trace: w.GetTrace(),
		Label: w.GetLabel(), OnProgress: w.GetOnProgress(), Uid: w.GetUid(), State: w.GetState(),
	}
}
