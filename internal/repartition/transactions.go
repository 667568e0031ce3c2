package repartition

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// The sessions with the decisions of transactions name old groups, so they can't move. The conversion therefore ends
// all transactions. One that is not committed has had no effect, and its request may run again. The prepared turns of
// a committed one stay, because only a master can number their sends and tasks, and update indexes.

// sendID identifies a send between two old partitions.
type sendID struct{ from, to, number uint64 }

// committedCauses returns the sends that have started a committed transaction, and whose receivers have not
// recorded that yet.
func (s *Survey) committedCauses() map[sendID]bool {
	causes := map[sendID]bool{}
	for _, t := range s.decisions.CommittedTurns() {
		if d := t.GetCause().GetDelivery(); d != nil {
			causes[sendID{d.GetSource(), ring.Partition(t.GetKind(), t.GetKey(), uint32(len(s.sources)-1)), d.GetSequence()}] = true
		}
	}
	return causes
}

// prepared keeps the turn of a committed transaction, without the numbers of old streams and sessions.
func (c *conversion) prepared(row *messages.Row, p *rows.Parsed) error {
	prepared, _ := p.Value.(*messages.PreparedTurn)
	if !c.survey.decisions.Settle(prepared) {
		return nil
	}
	prepared.Request = nil
	turn := prepared.GetTurn()
	if turn.GetCause() != nil { // the rest of the cause says where the reply goes
		turn.Request = nil
	}
	if d := turn.GetCause().GetDelivery(); d != nil {
		d.Source, d.Sequence = 0, 0
		d.After, d.LowWater = 0, 0
	}
	if done := turn.GetCause().GetWork(); done != nil {
		t, err := c.targetOf(p.Kind, p.Key)
		if err != nil {
			return err
		}
		done.Id = c.taskNumber(t, p, done.GetId())
	}
	value, err := encode(prepared)
	if err != nil {
		return err
	}
	return c.move(&messages.Row{Key: row.GetKey(), Value: value}, p)
}

// lockedTask identifies a task by its old number.
type lockedTask struct {
	actor  actors.ActorID
	number uint64
}

// taskNumber returns the new number of a task of a row's actor. The prepared turn with the task's result gets the same one.
func (c *conversion) taskNumber(t *target, p *rows.Parsed, old uint64) uint64 {
	task := lockedTask{actors.ActorID{Kind: p.Kind, Key: p.Key}, old}
	if number, known := c.lockedTasks[task]; known {
		return number
	}
	t.applied.LastWork++
	if c.survey.decisions.Locks(task.actor) {
		c.lockedTasks[task] = t.applied.GetLastWork()
	}
	return t.applied.GetLastWork()
}
