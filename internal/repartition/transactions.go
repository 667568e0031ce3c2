package repartition

import (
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
	if !c.survey.decisions.Committed(prepared) {
		return nil
	}
	prepared.Committed, prepared.Request = true, nil
	turn := prepared.GetTurn()
	if turn.GetCause() != nil { // the rest of the cause says where the reply goes
		turn.Request = nil
	}
	if d := turn.GetCause().GetDelivery(); d != nil {
		d.Source, d.Sequence, d.After, d.LowWater = 0, 0, 0, 0
	}
	value, err := encode(prepared)
	if err != nil {
		return err
	}
	return c.move(&messages.Row{Key: row.GetKey(), Value: value}, p)
}
