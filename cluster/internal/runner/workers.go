package runner

import (
	"maps"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Workers runs slow handlers outside the node's loop. It implements turns.Workers, and is safe for
// concurrent use.
//
// Workers have one slot per processor, so handlers that compute leave time for the loop. A handler
// that waits, for a lock or a lookup, needs no processor. While a processor is idle, handlers lose
// their slots after a short time and further handlers start. Jobs of one lane start in order, and lanes
// take turns, so a method with many slow handlers does not delay the others.
type Workers struct {
	off bool
	// slots limits the handlers that compute at a time.
	slots int
	// runningMax limits the handlers that run or wait for something, and
	// queueMax the batches of one lane that wait for a worker.
	runningMax, queueMax int
	// idle reports whether a processor has nothing to run.
	idle    func() bool
	yielder sched.Yielder
	// yield is yielder.Yield, except in tests.
	yield func()

	mu    sync.Mutex
	lanes map[turns.Lane]*workerLane
	// order is the lanes with queued jobs, next to run first.
	order []*workerLane
	// running counts the handlers that have started and not ended; holders has those with
	// a slot, and since when.
	running  int
	holders  map[*turns.Job]time.Time
	watching bool
	// waited and started measure the time that jobs wait for a worker.
	waited  time.Duration
	started uint64
	// recentWait is the mean of that time over about recentJobs jobs.
	recentWait time.Duration
}

type workerLane struct {
	queue   []queuedJob
	running int
}

type queuedJob struct {
	job   *turns.Job
	since time.Time
}

const (
	// workersQueued is how many batches of a lane may wait for a worker. Further ones are rejected,
	// so that callers see an overload and the queue does not grow without limit.
	workersQueued = 8192
	// slotTime is how long queued handlers wait for a running one that does not compute. Only about as many slow handlers run as
	// there are processors. If a processor stays idle for this time, a handler must be waiting for something, and another one
	// starts.
	slotTime = 2 * time.Millisecond
	// busyCheckTime replaces slotTime between checks while all processors are busy. Each check then
	// interrupts a handler, and is unlikely to find a free processor.
	busyCheckTime = 4 * slotTime
	// yieldAfter is how long a worker runs jobs before the node's loop and connections go first. A busy loop keeps the processor
	// for 10 ms, so a worker that yielded after each short job would run only a hundred in a second.
	yieldAfter = time.Millisecond
	// recentJobs is about how many jobs the reported wait is averaged over: enough to smooth out
	// single slow handlers. It affects only the status.
	recentJobs = 64
)

// NewWorkers returns a pool with one slot per processor, in which up to most handlers run or wait for something.
// Some of them are left to other methods if the handlers of a few methods all block. With off, it wants no handlers,
// so that all run on the loop.
func NewWorkers(most int, off bool) *Workers {
	p := &Workers{
		off: off, slots: runtime.GOMAXPROCS(0), runningMax: most, queueMax: workersQueued,
		idle: processorIdle, lanes: map[turns.Lane]*workerLane{}, holders: map[*turns.Job]time.Time{},
	}
	p.yield = p.yielder.Yield
	return p
}

// Wants implements turns.Workers. Under the race detector all turns run on workers, so that
// it finds data which two actors share.
func (p *Workers) Wants(slow bool) bool { return !p.off && (slow || raceDetector) }

// Start implements turns.Workers.
func (p *Workers) Start(j *turns.Job) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lanes[j.Lane]
	if l == nil {
		l = &workerLane{}
		p.lanes[j.Lane] = l
	}
	if len(l.queue) >= p.queueMax {
		return false
	}
	if len(l.queue) == 0 {
		p.order = append(p.order, l)
	}
	l.queue = append(l.queue, queuedJob{j, time.Now()})
	p.startLocked(0)
	return true
}

// startLocked starts queued jobs while there are free slots, and up to extra more without
// one.
func (p *Workers) startLocked(extra int) {
	for {
		if len(p.holders) >= p.slots {
			extra--
		}
		l, j := p.takeLocked(extra >= 0)
		if j == nil {
			break
		}
		sched.Go(func() { p.run(l, j) })
	}
	if len(p.order) > 0 && !p.watching {
		p.watching = true
		go p.watch()
	}
}

// takeLocked takes the next job that may start; nil if there is none.
func (p *Workers) takeLocked(withoutSlot bool) (*workerLane, *turns.Job) {
	for skipped := 0; skipped < len(p.order) && p.running < p.runningMax && (len(p.holders) < p.slots || withoutSlot); {
		l := p.order[0]
		p.order = p.order[1:]
		if !protocol.WithinFairShare(l.running, p.running, p.runningMax) {
			p.order = append(p.order, l)
			skipped++
			continue
		}
		next := l.queue[0]
		l.queue[0] = queuedJob{}
		l.queue = l.queue[1:]
		if len(l.queue) > 0 {
			p.order = append(p.order, l)
		}
		now := time.Now()
		p.started++
		p.waited += now.Sub(next.since)
		p.recentWait += (now.Sub(next.since) - p.recentWait) / time.Duration(min(p.started, recentJobs))
		p.running++
		l.running++
		if len(p.holders) < p.slots {
			p.holders[next.job] = now
		}
		return l, next.job
	}
	return nil, nil
}

// run runs a job, then further ones: a new goroutine would have to grow its stack again.
func (p *Workers) run(l *workerLane, j *turns.Job) {
	for since := time.Now(); j != nil; {
		j.Run()
		j.Done()
		if time.Since(since) >= yieldAfter {
			p.yield()
			since = time.Now()
		}
		p.mu.Lock()
		p.running--
		l.running--
		delete(p.holders, j)
		l, j = p.takeLocked(false)
		p.mu.Unlock()
	}
}

// Status returns the number of running and queued handlers.
func (p *Workers) Status() apitypes.WorkersStatus {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := apitypes.WorkersStatus{Busy: p.running}
	for _, l := range p.order {
		s.Waiting += len(l.queue)
	}
	if s.Waiting > 0 {
		s.WaitMillis = p.recentWait.Seconds() * 1000
	}
	return s
}

// Backlog implements turns.Workers.
func (p *Workers) Backlog() int { return p.Status().Waiting }

// Waits returns how many batches workers have started, and how long these waited in total.
func (p *Workers) Waits() (started uint64, waited time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.started, p.waited
}

// watch starts more handlers while some are queued and a processor is idle, which means that the
// running ones wait for something. Like TCP's slow start, it doubles the number of extra starts at
// each such check and halves it otherwise: ten checks reach 1,024 if all handlers wait, and
// few start in excess if they compute.
func (p *Workers) watch() {
	ticker := time.NewTicker(slotTime)
	defer ticker.Stop()
	for extra := 1; ; {
		now := <-ticker.C
		free := p.idle() && !p.yielder.Parked()

		p.mu.Lock()
		if len(p.order) == 0 {
			p.watching = false
			p.mu.Unlock()
			return
		}
		if free {
			maps.DeleteFunc(p.holders, func(_ *turns.Job, since time.Time) bool { return now.Sub(since) >= slotTime })
			p.startLocked(extra)
			extra = min(2*extra, p.runningMax)
			ticker.Reset(slotTime)
		} else {
			extra = max(extra/2, 1)
			ticker.Reset(busyCheckTime)
		}
		p.mu.Unlock()
	}
}

// processorIdle reports whether the other goroutines leave a processor idle. CPU time can't
// tell: a process that shares its machine gets less of it, although its handlers compute.
func processorIdle() bool {
	if sched.VirtualNetwork() != nil {
		return true // virtual time passes only while all handlers wait, and other tests must not count
	}
	s := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"},
		{Name: "/sched/goroutines/runnable:goroutines"},
		{Name: "/sched/gomaxprocs:threads"},
	}
	metrics.Read(s)
	return s[0].Value.Uint64()+s[1].Value.Uint64() <= s[2].Value.Uint64()
}
