package driver

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

// worker is one client of a workload.
type worker struct {
	d    *Driver
	load scenario.Workload

	// The driver's mutex guards the rest. transient is the error of the last step, if faults may
	// have caused it, and called are the actors of that step.
	transient error
	called    []actors.ActorID
	// since is when that step ended. late counts the failed steps in a row that began after the recovery.
	since time.Time
	late  int
}

func (w *worker) name() string { return fmt.Sprintf("workload %q", w.load.Name) }

// work repeats the step until the workloads stop.
func (w *worker) work(c *client) {
	for d := w.d; c.Running(); {
		recovered := d.recovered.Load()
		err := c.call(w.load.Step)
		if err != nil && !scenario.Transient(err) {
			d.fail(w.name(), err, c.called)
			return
		}
		w.record(err, c.called, recovered)
		pause := time.Duration(c.rand.ExpFloat64() * float64(d.cfg.Thinking))
		if err != nil {
			pause = max(pause, retryPause)
		}
		c.pause(pause)
	}
}

func (w *worker) record(err error, called []actors.ActorID, recovered bool) {
	d := w.d
	d.mu.Lock()
	defer d.mu.Unlock()
	w.transient = err
	w.since = time.Now()
	if err == nil {
		d.counts.Steps[d.cfg.Scenario.Name+"/"+w.load.Name]++
		w.late = 0
		return
	}
	w.called = slices.Clone(called)
	if recovered {
		w.late++
	}
}

// Recovering records that the faults are over. It reports whether a client has yet to show that its
// steps succeed again. A step that has run for longer than limit needs no such proof.
func (d *Driver) Recovering(limit time.Duration) bool {
	d.recovered.Store(true)
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.workers, func(w *worker) bool { return w.transient != nil && time.Since(w.since) < limit })
}

// lateFailuresMin is how many steps in a row must fail after the recovery to fail a workload.
const lateFailuresMin = 3

// Stop lets no more steps begin. A workload fails if its errors have outlasted the faults.
func (d *Driver) Stop() {
	d.stopped.Store(true)
	d.mu.Lock()
	var failing []worker
	for _, w := range d.workers {
		if w.late >= lateFailuresMin {
			failing = append(failing, *w)
		}
	}
	d.mu.Unlock()
	for _, w := range failing {
		d.fail(w.name(), stillFails(w.transient), w.called)
	}
}
