package answers

import (
	"bytes"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

// Outcome is the answer to a question about a command's outcome.
type Outcome struct {
	Op        *consistency.Op
	Partition uint64
	Request   *messages.RequestID
	Outcome   *messages.OutcomeOf
}

// checkOutcomes compares reported outcomes with the committed log.
func (a *Audit) checkOutcomes() {
	for _, o := range a.outcomes {
		r := a.entries.Request(o.Partition, o.Request)
		ran := r != nil && !r.Message.GetFenced()
		var sound bool
		switch o.Outcome.GetState() {
		case messages.OutcomeState_OUTCOME_STATE_FENCED:
			sound = r != nil && !ran
		case messages.OutcomeState_OUTCOME_STATE_REJECTED:
			sound = ran && r.Message.GetRejection().GetCode() == o.Outcome.GetRejection().GetCode()
		case messages.OutcomeState_OUTCOME_STATE_COMMITTED:
			sound = ran && r.Message.GetRejection() == nil && (o.Outcome.GetReplyDropped() || bytes.Equal(r.Message.GetReply(), o.Outcome.GetReply()))
		default:
			sound = true // the outcome is reported as unknown
		}
		if !sound {
			a.journal.Violate("reported outcomes are correct", "%s, number %d: reported %v, committed %s",
				o.Op, o.Request.GetSequence(), o.Outcome, describeTurn(r))
		}
	}
}

func describeTurn(r *committed.Turn) string {
	if r == nil {
		return "nothing"
	}
	return r.Place()
}
