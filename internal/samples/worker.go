package samples

import "time"

// worker runs functions that may never return. It reuses its goroutine, because growing a new stack takes as long as a turn.
type worker struct {
	jobs chan func()
	done chan struct{}
}

func startWorker() *worker {
	w := &worker{jobs: make(chan func()), done: make(chan struct{}, 1)}
	go func() {
		for job := range w.jobs {
			job()
			w.done <- struct{}{}
		}
	}()
	return w
}

// run reports whether the job has returned in time. If not, the worker takes no further jobs.
func (w *worker) run(limit time.Duration, job func()) bool {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	w.jobs <- job
	select {
	case <-w.done:
		return true
	case <-timer.C:
		return false
	}
}

func (w *worker) stop() { close(w.jobs) }
