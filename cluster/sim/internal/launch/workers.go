package launch

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// workers runs some turns of a simulated node outside its loop. The seed decides which, when
// their handlers run, and when the results return. It implements turns.Workers.
type workers struct {
	times *TurnTimes
	h     *machine.Host
	l     *machine.Life
	// queued counts the jobs that have not run yet.
	queued int
}

// Wants implements turns.Workers. It ignores the node's measurements, because only workers can
// spend virtual time.
func (w *workers) Wants(bool) bool {
	return w.times.env.Random.Workers.IntN(5) == 0 || len(w.times.times) > 0
}

// Backlog implements turns.Workers.
func (w *workers) Backlog() int { return w.queued }

// Start implements turns.Workers.
func (w *workers) Start(j *turns.Job) bool {
	r := w.times.env.Random.Workers
	slow := w.times.swarm // handlers that wait are a fault, too
	if slow && r.IntN(1000) == 0 {
		w.times.env.Journal.Probe(probeWorkersFull)
		return false
	}
	most := 2 * time.Millisecond
	if slow && r.IntN(50) == 0 {
		most = w.times.DelayMax(j.Lane.Kind) // the turn waits for a worker, or its handler waits
	}
	w.queued++
	w.h.After(w.l, virtual.Between(r, 0, most), func() {
		w.queued--
		w.run(j, func() {
			w.h.After(w.l, virtual.Between(r, 0, most), func() {
				w.times.env.Journal.Probe(probeWorkerTurn)
				j.Done()
			})
		})
	})
	return true
}

// run runs the handlers of a job, and then calls done. A slow job is a process that waits after
// each handler, so its node continues between the turns of a batch.
func (w *workers) run(j *turns.Job, done func()) {
	if w.times.times[j.Lane.Kind] == 0 {
		j.Run()
		done()
		return
	}
	w.times.env.Scheduler.Spawn(func(p *virtual.Process) {
		if w.h.Boot != w.l.Boot {
			return
		}
		var spend func(d time.Duration)
		spend = func(d time.Duration) {
			w.times.spend = nil
			w.h.After(w.l, d, p.Resume)
			p.Await(-1)
			w.times.spend = spend
		}
		w.times.spend = spend
		j.Run()
		w.times.spend = nil
		done()
	})
}
