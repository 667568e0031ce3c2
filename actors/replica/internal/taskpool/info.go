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
		visit(Describe(r.id.GetPartition(), r.attempt.Work, r.attempt.ID, r.state(), r.since))
	}
}

// Count adds the attempts to counts.
func (p *Pool) Count(counts call.TaskCounts) {
	for _, r := range p.runs {
		counts[call.TaskClass{Kind: r.attempt.Work.GetKind(), Name: r.attempt.Work.GetName(), State: r.state()}]++
	}
}

func (r *run) state() string {
	if r.movedAt != 0 {
		return call.TaskFinishing
	}
	return call.TaskRunning
}
