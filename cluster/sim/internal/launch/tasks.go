package launch

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// contextPoll is how often a waiting task looks at its context. A context can't wake a coroutine
// without a goroutine, which the seed would not control.
const contextPoll = 100 * time.Millisecond

// TaskHandover is how long an attempt may continue after its mastership has moved, as on a real node.
const TaskHandover = 5 * time.Minute

// tasksMax is the number of attempts that a node runs at a time, as on a real node.
const tasksMax = 256

// taskHandover is short for a third of the seeds with random faults, so that attempts run past it.
func (s *Launcher) taskHandover() time.Duration {
	if s.Swarm && virtual.Stream(s.Seed, "task handover").IntN(3) == 0 {
		return 2 * time.Second
	}
	return TaskHandover
}

// Tasks runs the attempts of tasks in one life of a node. Each is a process that continues only in
// events of that life, so it stands still during a pause and never returns after a crash.
type Tasks struct {
	fleet *machine.Fleet
	h     *machine.Host
	l     *machine.Life
}

// run runs an attempt after a delay, which is usually short, unless the node stops first.
func (t *Tasks) run(f func()) {
	r := t.fleet.Random.Tasks
	wait := virtual.Between(r, time.Millisecond, 300*time.Millisecond)
	if r.IntN(10) == 0 {
		wait = virtual.Between(r, time.Second, 8*time.Second)
	}
	t.h.After(t.l, wait, func() {
		t.fleet.Journal.Probe(ProbeTask)
		t.fleet.Scheduler.NewProcess(func(*virtual.Process) { f() }).Resume()
	})
}

// Sleep suspends the calling task for a time, or until the context ends.
func (t *Tasks) Sleep(ctx context.Context, d time.Duration) error {
	for ; d > 0 && ctx.Err() == nil; d -= contextPoll {
		t.Yield(min(d, contextPoll))
	}
	return ctx.Err()
}

// Yield suspends the calling task for a time, and until its node runs.
func (t *Tasks) Yield(d time.Duration) {
	p := t.fleet.Scheduler.Current()
	t.h.After(t.l, d, p.Resume)
	p.Await(-1)
}

// wait is node.Config.TaskWait.
func (t *Tasks) wait(ctx context.Context, start func(wake func())) error {
	p := t.fleet.Scheduler.Current()
	woken, waiting := false, true
	resume := func() {
		if waiting {
			waiting = false
			p.Resume()
		}
	}
	start(func() {
		woken = true
		t.h.After(t.l, 0, resume)
	})
	var poll func()
	poll = func() {
		if ctx.Err() != nil {
			resume()
		} else if waiting {
			t.h.After(t.l, contextPoll, poll)
		}
	}
	t.h.After(t.l, contextPoll, poll)
	p.Await(-1)
	if woken {
		return nil
	}
	return ctx.Err()
}
