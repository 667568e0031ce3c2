package runner

import (
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// workersPatience limits how long a test waits for an event.
const workersPatience = 20 * time.Second

func awaitWorker[T any](t testing.TB, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(workersPatience):
		t.Fatalf("%s: nothing happened within %v", what, workersPatience)
		panic("not reached")
	}
}

// start starts a job and returns a channel that is closed when it is done.
func (p *Workers) start(t *testing.T, method string, run func()) <-chan struct{} {
	t.Helper()
	done := make(chan struct{})
	if !p.Start(&turns.Job{Lane: turns.Lane{Method: method}, Run: run, Done: func() { close(done) }}) {
		t.Fatal("the job was rejected")
	}
	return done
}

// Handlers that wait for each other all run, however few processors there are.
func TestWaitingHandlersRunTogether(t *testing.T) {
	w := NewWorkers(1024, false)
	w.slots, w.idle = 1, func() bool { return true }
	var all sync.WaitGroup
	all.Add(300)
	var done []<-chan struct{}
	for range 300 {
		done = append(done, w.start(t, "a", func() { all.Done(); all.Wait() }))
	}
	for _, d := range done {
		awaitWorker(t, "a waiting handler", d)
	}
}

// Each yield may cost a worker a busy loop's whole time slice, so short jobs share one.
func TestWorkerYieldsAfterAnAmountOfWork(t *testing.T) {
	const jobs = 40
	for took, want := range map[time.Duration]int64{yieldAfter / 10: jobs / 10, yieldAfter: jobs} {
		synctest.Test(t, func(t *testing.T) {
			var yields atomic.Int64
			w := NewWorkers(1024, false)
			w.slots, w.idle, w.yield = 1, func() bool { return false }, func() { yields.Add(1) }
			for range jobs {
				w.start(t, "a", func() { _ = sched.Sleep(t.Context(), took) }) // in virtual time
			}
			_ = sched.Sleep(t.Context(), time.Second) // until the pool's watcher has ended, too
			if got := yields.Load(); got != want {
				t.Errorf("%d jobs of %v: the worker yielded %d times, want %d", jobs, took, got, want)
			}
		})
	}
}

// While the processors are busy, no more handlers run than there are processors.
func TestBusyProcessorsRunNoMoreHandlers(t *testing.T) {
	w := NewWorkers(1024, false)
	w.slots, w.idle = 2, func() bool { return false }
	var mu sync.Mutex
	running, most := 0, 0
	count := func(change int) {
		mu.Lock()
		defer mu.Unlock()
		running += change
		most = max(most, running)
	}
	var done []<-chan struct{}
	for range 100 {
		done = append(done, w.start(t, "a", func() { count(1); count(-1) }))
	}
	for _, d := range done {
		awaitWorker(t, "a handler", d)
	}
	if most > 2 {
		t.Errorf("%d handlers ran at a time on 2 processors", most)
	}
}

// A method with many slow handlers does not delay another method by more than one of them.
func TestMethodsTakeTurns(t *testing.T) {
	w := NewWorkers(1024, false)
	w.slots, w.idle = 1, func() bool { return false }
	gate := make(chan struct{})
	var mu sync.Mutex
	var order []string
	run := func(name string) func() {
		return func() {
			mu.Lock()
			defer mu.Unlock()
			order = append(order, name)
		}
	}
	first := w.start(t, "a", func() { <-gate })
	done := []<-chan struct{}{first}
	for i := range 10 {
		done = append(done, w.start(t, "a", run(fmt.Sprint("a", i))))
	}
	done = append(done, w.start(t, "b", run("b")))
	close(gate)
	for _, d := range done {
		awaitWorker(t, "a handler", d)
	}
	if at := slices.Index(order, "b"); at > 1 {
		t.Errorf("method b ran after %d handlers of method a: %v", at, order)
	}
}

func TestWorkersRejectTooManyHandlers(t *testing.T) {
	w := NewWorkers(1024, false)
	w.slots, w.runningMax, w.queueMax = 1, 1, 2
	gate := make(chan struct{})
	done := []<-chan struct{}{w.start(t, "a", func() { <-gate }), w.start(t, "a", func() {}), w.start(t, "a", func() {})}
	if w.Start(&turns.Job{Lane: turns.Lane{Method: "a"}}) {
		t.Error("a job was accepted over the limit")
	}
	close(gate)
	for _, d := range done {
		awaitWorker(t, "a handler", d)
	}
}

// Goroutines that compute keep the processors busy, however little CPU time they get.
func TestComputingHandlersLeaveNoProcessorIdle(t *testing.T) {
	var stop atomic.Bool
	var computing sync.WaitGroup
	for range 4 * runtime.GOMAXPROCS(0) {
		computing.Go(func() {
			for !stop.Load() {
				runtime.Gosched()
			}
		})
	}
	// The runtime's counts are approximate.
	idle := 0
	for range 100 {
		if processorIdle() {
			idle++
		}
	}
	stop.Store(true)
	computing.Wait()
	if idle > 50 {
		t.Errorf("a processor counted as idle in %d of 100 samples", idle)
	}
}

func TestSeveralBlockedMethodsLeaveWorkers(t *testing.T) {
	w := NewWorkers(64, false)
	w.slots = 64
	gate := make(chan struct{})
	var done []<-chan struct{}
	for _, method := range []string{"a", "b", "c"} {
		for range 64 {
			done = append(done, w.start(t, method, func() { <-gate }))
		}
	}
	awaitWorker(t, "a handler of another method", w.start(t, "d", func() {}))
	close(gate)
	for _, d := range done {
		awaitWorker(t, "a handler", d)
	}
}
