package sim

import (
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

// Wants implements turns.Workers. Handlers take no virtual time, so the measurements don't
// matter.
func (w *workers) Wants(bool) bool { return w.h.w.rng.workers.IntN(5) == 0 }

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
		most = 400 * time.Millisecond // the turn waits for a worker, or its handler waits
	}
	w.queued++
	w.l.after(w.h, between(r, 0, most), func() {
		w.queued--
		j.Run()
		w.l.after(w.h, between(r, 0, most), func() {
			w.h.w.probe(probeWorkerTurn)
			j.Done()
		})
	})
	return true
}
