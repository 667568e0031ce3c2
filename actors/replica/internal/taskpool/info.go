package taskpool

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// Describe returns a task for a list. since is by the wall clock.
func Describe(partition uint64, row *messages.Work, id, state string, since int64) call.Task {
	s := row.GetState()
	return call.Task{
		ID: id, Actor: actors.ActorID{Kind: row.GetKind(), Key: row.GetKey()}, Name: row.GetName(), Label: row.GetLabel(),
		Partition: partition, State: state, Attempt: int(s.GetAttempt()), Failures: int(s.GetFailures()),
		LastError: s.GetLastError(), Since: time.Unix(0, since),
	}
}

// Each visits the attempts, in no order.
func (p *Pool) Each(visit func(call.Task)) {
	for _, r := range p.runs {
		state := call.TaskRunning
		if r.movedAt != 0 {
			state = call.TaskFinishing
		}
		visit(Describe(r.id.GetPartition(), r.attempt.Work, r.attempt.ID, state, r.since))
	}
}
