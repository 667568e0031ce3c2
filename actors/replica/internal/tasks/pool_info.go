package tasks

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

// Describe returns a task for a list. since is by the wall clock.
func Describe(partition uint64, row *taskRow, id, state string, since int64) call.Task {
	s := row.GetState()
	return call.Task{
		ID: id, Actor: actors.ActorID{Kind: row.GetKind(), Key: row.GetKey()}, Name: row.GetName(), Label: row.GetLabel(),
		Partition: partition, State: state, Attempt: int(s.GetAttempt()), Failures: int(s.GetFailures()),
		LastError: s.GetLastError(), Since: time.Unix(0, since), Stopping: row.GetStopped(),
	}
}

// RowBytes is the size of the parts of a task's row that can be large.
func RowBytes(row *taskRow) int {
	return len(row.GetPayload()) + len(row.GetIfFailed().GetPayload()) + len(row.GetState().GetCheckpoint())
}

// each visits the attempts, and the stuck functions of dropped attempts, in no particular order.
func (p *Pool) each(visit func(*run)) {
	for _, r := range p.runs {
		visit(r)
	}
	for r := range p.functions {
		if r.stuck && p.runs[keyOf(r.id)] != r {
			visit(r)
		}
	}
}

// Each visits the attempts, in no particular order.
func (p *Pool) Each(visit func(call.Task)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.each(func(r *run) {
		t := Describe(r.id.GetPartition(), r.attempt.Row, r.attempt.ID, r.state(), r.since)
		t.Stopping = r.stopping
		if t.State == call.TaskRetrying {
			t.LastError = r.refusal
			t.Since = time.Unix(0, r.refusedSince)
		}
		visit(t)
	})
}

// noteRefusal records that the master could not commit the end of an attempt, and will try again.
func (p *Pool) noteRefusal(id *messages.AttemptID, why *messages.Rejection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.runs[keyOf(id)]
	if r == nil {
		return // it ran on a former master
	}
	if r.refusal == nil {
		r.refusedSince = p.node.Cfg.Clock()
	}
	r.refusal = why
}

// Count adds the attempts to counts.
func (p *Pool) Count(counts call.TaskCounts) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.each(func(r *run) {
		counts[call.TaskClass{Kind: r.attempt.Row.GetKind(), Name: r.attempt.Row.GetName(), State: r.state()}]++
	})
}

func (r *run) state() string {
	switch {
	case r.stuck:
		return call.TaskStuck
	case r.movedAt != 0:
		return call.TaskFinishing
	case r.refusal != nil:
		return call.TaskRetrying
	}
	return call.TaskRunning
}
