package committed

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// An ask is a query like a client's. Its call is the run of the handler that lacked the answer, and its return the next run.

const askIsCurrent = "an ask sees a current state"

// ProbeAsked is reached for each answer that is checked.
const ProbeAsked = "the answer to an ask was checked"

// askingTurn identifies a turn by the seed that all runs of its handler have.
type askingTurn struct {
	actor actors.ActorID
	seed  uint64
}

// askWait is a run that has ended without some answers.
type askWait struct {
	position, at int64
	// answers counts those that it had.
	answers int
}

// noteAsks records the new answers of a run, and whether it waits for more. position is in the order of all events.
func (l *Log) noteAsks(x *actors.Execution, position func() int64) {
	asks, turn := x.Input.Answers.Asks, askingTurn{x.Actor, x.Input.Seed}
	if wait, waited := l.askWaits[turn]; waited && wait.answers < len(asks) {
		delete(l.askWaits, turn)
		for _, q := range asks[wait.answers:] {
			m := l.method(q.Kind, q.Method)
			code := q.Reply.GetCode()
			if m == nil || q.Reserves() || (code != actors.CodeOK && code != actors.CodeRejected) {
				continue
			}
			l.answeredAsks = append(l.answeredAsks, &consistency.Op{
				Client: internalClient, Actor: actors.ActorID{Kind: q.Kind, Key: q.Key}, Method: m, Payload: q.Payload,
				Call: wait.position, CallTime: wait.at, Return: position(), ReturnTime: l.World.Now(),
				Outcome: consistency.Acked, Reply: q.Reply.GetPayload(), Rejection: q.Reply.GetRejection(),
			})
		}
	}
	if protocol.Unanswered(x.Err) != nil {
		l.markUnsearchable(x.Actor.Kind)
		l.askWaits[turn] = askWait{position(), l.World.Now(), len(asks)}
	}
}

// Asks checks the answers that handlers have got since the last call, and returns the correct ones.
func (a *Answers) Asks() (correct []*consistency.Op) {
	for _, op := range a.log.answeredAsks {
		if path, from, _ := a.during(op); !isForgotten(path, from) && a.query(op, askIsCurrent) {
			a.log.World.Reached(ProbeAsked)
			correct = append(correct, op)
		}
	}
	a.log.answeredAsks = nil
	return correct
}
