package tasks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

const (
	// lendAfter is how long a function waits for the cluster before its slot is lent. Shorter waits need
	// no other task to end.
	lendAfter = time.Second
	// stuckAfter is how long a function may run after its context has ended, before it is reported.
	stuckAfter = 3 * time.Second
	// stalledAfter is how long tasks may wait without progress before that is reported, as for timers and sends.
	stalledAfter = 30 * time.Second
)

// watchFunctions lends the slots of functions that wait for the cluster, takes back the slots of functions
// that continue, and reports the functions that ignore their context.
func (p *Pool) watchFunctions(now int64) {
	var changed []*run
	for r := range p.functions {
		if !r.attempt.Awaiting() {
			r.workedAt = now
		}
		if r.slotState(now) != r.slot.state() || r.becomesStuck(now) {
			changed = append(changed, r)
		}
	}
	slices.SortFunc(changed, compareRuns)
	for _, r := range changed {
		// A function never waits to get its slot back. New attempts wait until the node is below its limit.
		p.change(r.slot, r.slotState(now), r.slot.bytes)
		if r.becomesStuck(now) {
			r.stuck = true
			p.logStuck(r, now)
		}
	}
}

func (r *run) slotState(now int64) slotState {
	if now-r.workedAt >= int64(lendAfter) {
		return slotLent
	}
	return slotHeld
}

func (r *run) becomesStuck(now int64) bool {
	return !r.stuck && r.canceledAt != 0 && now-r.canceledAt >= int64(stuckAfter)
}

func (p *Pool) logStuck(r *run, now int64) {
	q, logger, row := r.slot.queue, p.node.Cfg.Logger, r.attempt.Row
	if logger == nil || (q.nextStuckAt != 0 && now < q.nextStuckAt) {
		return
	}
	q.nextStuckAt = now + int64(logInterval)
	logger.Warn("a task's function has not returned after its context ended, and keeps its slot; see 'ringmaster tasks --state stuck'",
		"actor", row.GetKind()+"/"+row.GetKey(), "task", row.GetName(), "attempt", r.id.GetNumber(), "cause", context.Cause(r.ctx))
}

// watchQueues reports the tasks that wait without progress, and clears the mark when they continue.
func (p *Pool) watchQueues(now int64) {
	for _, q := range p.backlog {
		if q.waiting.Len() == 0 || p.closed {
			q.waitingSince = 0
		} else if q.waitingSince == 0 {
			q.waitingSince = now
		}
		stalled := q.waitingSince != 0 && now-q.waitingSince >= int64(stalledAfter)
		if logger := p.node.Cfg.Logger; logger != nil && stalled && !q.stalled {
			logger.Warn("tasks are stalled: none has started or reported progress; see 'ringmaster tasks'",
				"kind", q.method.Kind, "task", q.method.Name, "for", stalledAfter, "reason", p.obstacle(q))
		}
		q.stalled = stalled
	}
}

// Stalled returns the tasks that wait without progress, sorted by kind and name.
func (p *Pool) Stalled() []call.TaskStall {
	p.mu.Lock()
	defer p.mu.Unlock()
	var list []call.TaskStall
	for _, q := range p.backlog {
		if q.stalled {
			list = append(list, call.TaskStall{Kind: q.method.Kind, Name: q.method.Name, Reason: p.obstacle(q)})
		}
	}
	slices.SortFunc(list, func(a, b call.TaskStall) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name)) })
	return list
}

// obstacle says why a queue gets no slot, and what its attempts do.
func (p *Pool) obstacle(q *poolQueue) string {
	limit := "the task's share of the memory for attempts (--memory) is in use"
	if !q.belowConcurrency() {
		limit = fmt.Sprintf("the task's Concurrency of %d is in use", q.method.Policy.Concurrency)
	} else if !p.hasPlace(q) {
		limit = fmt.Sprintf("the task's share of --tasks-max %d is in use", p.limit)
	}
	stuck := 0
	for r := range p.functions {
		if r.stuck && r.slot.queue == q && r.slot.Held() {
			stuck++
		}
	}
	var attempts []string
	for i, n := range []int{q.slots[slotHeld] - stuck, stuck, q.slots[slotLent], q.slots[slotReturned]} {
		if n > 0 {
			what := []string{"running", "stuck", "waiting for actors or workflows", "with an uncommitted result"}[i]
			attempts = append(attempts, fmt.Sprintf("%d %s", n, what))
		}
	}
	if len(attempts) == 0 {
		return fmt.Sprintf("other tasks use all of --tasks-max %d", p.limit)
	}
	return fmt.Sprintf("%s (attempts: %s)", limit, strings.Join(attempts, ", "))
}
