package sim

import (
	"cmp"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
)

// workers runs some turns of a simulated node outside its loop. The seed decides which, when
// their handlers run, and when the results return. It implements turns.Workers.
type workers struct {
	h *host
	l *life
	// queued counts the jobs that have not run yet.
	queued int
}

// Wants implements turns.Workers. It ignores the node's measurements, because only workers can
// spend virtual time.
func (w *workers) Wants(bool) bool { return w.h.w.rng.workers.IntN(5) == 0 || len(w.h.w.turnTimes) > 0 }

// Backlog implements turns.Workers.
func (w *workers) Backlog() int { return w.queued }

// Start implements turns.Workers.
func (w *workers) Start(j *turns.Job) bool {
	r := w.h.w.rng.workers
	slow := w.h.w.cfg.Faults.Swarm // handlers that wait are a fault, too
	if slow && r.IntN(1000) == 0 {
		w.h.w.probe(probeWorkersFull)
		return false
	}
	most := 2 * time.Millisecond
	if slow && r.IntN(50) == 0 {
		most = w.h.w.delayMax(j.Kind) // the turn waits for a worker, or its handler waits
	}
	w.queued++
	w.l.after(w.h, between(r, 0, most), func() {
		w.queued--
		w.run(j, func() {
			w.l.after(w.h, between(r, 0, most), func() {
				w.h.w.probe(probeWorkerTurn)
				j.Done()
			})
		})
	})
	return true
}

// run runs the handlers of a job, and then calls done. A slow job is a process that waits after
// each handler, so its node continues between the turns of a batch.
func (w *workers) run(j *turns.Job, done func()) {
	world := w.h.w
	if world.turnTimes[j.Kind] == 0 {
		j.Run()
		done()
		return
	}
	world.spawn(func(p *process) {
		if w.h.boot != w.l.boot {
			return
		}
		var spend func(d time.Duration)
		spend = func(d time.Duration) {
			world.spend = nil
			w.l.after(w.h, d, p.resume)
			p.await(-1)
			world.spend = spend
		}
		world.spend = spend
		j.Run()
		world.spend = nil
		done()
	})
}

// SlowHandlers makes each command of a kind take between half of d and d, on a worker, until the
// first phase ends. With 0, commands take no virtual time, which is the default. A turn that exceeds
// its time limit is a violation.
func (w *World) SlowHandlers(kind string, d time.Duration) {
	if w.turnTimes[kind] = d; d <= 0 {
		delete(w.turnTimes, kind)
	}
}

// spendTurnTime lets the virtual time of a slow handler pass, if a worker runs it.
func (w *World) spendTurnTime(kind string) {
	if d := w.turnTimes[kind]; d > 0 && w.spend != nil {
		w.probe(probeSlowTurn)
		w.spend(between(w.rng.workers, d/2, d))
	}
}

// delayMax is the longest time for which a fault delays a turn of a kind. Two such delays stay well
// below the kind's time limit.
func (w *World) delayMax(kind string) time.Duration {
	const defaultTurnTicks = 200
	ticks := cmp.Or(w.cfg.Limits.TurnTicks, defaultTurnTicks)
	if b := w.behavior(kind); b != nil {
		ticks = turns.LimitTicks(b, w.cfg.Tick, ticks)
	}
	return min(400*time.Millisecond, time.Duration(ticks)*w.cfg.Tick/4)
}

// injectSlowHandlers slows down the commands of one kind on all nodes, so that their requests queue.
func injectSlowHandlers(f *injection) (string, func()) {
	behaviors := f.w.cfg.Behaviors
	if len(behaviors) == 0 {
		return "", nil
	}
	kind := behaviors[f.rng.IntN(len(behaviors))].Kind()
	if f.w.turnTimes[kind] > 0 {
		return "", nil
	}
	most := f.w.delayMax(kind)
	d := between(f.rng, most/40, most)
	f.w.SlowHandlers(kind, d)
	return fmt.Sprintf("commands of %s take up to %v", kind, d.Round(time.Millisecond)), func() { f.w.SlowHandlers(kind, 0) }
}
