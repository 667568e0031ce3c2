package workers

import "sync"

// Tasks runs the tasks of behaviors on a limited number of goroutines. It is safe for concurrent use.
type Tasks struct {
	// Max is the number of tasks that run at a time.
	Max int

	mu      sync.Mutex
	running int
	waiting []func()
}

// Run queues f and returns immediately. Tasks start in the order of their calls.
func (t *Tasks) Run(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running == t.Max {
		t.waiting = append(t.waiting, f)
		return
	}
	t.running++
	go t.worker(f)
}

// worker runs tasks until the queue is empty.
func (t *Tasks) worker(f func()) {
	for f != nil {
		f()
		f = t.next()
	}
}

func (t *Tasks) next() func() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.waiting) == 0 {
		t.running--
		return nil
	}
	f := t.waiting[0]
	t.waiting[0] = nil
	t.waiting = t.waiting[1:]
	return f
}
