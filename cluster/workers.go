package cluster

import (
	"maps"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/netyield"
)

// workers runs slow handlers outside the node's loop. It implements turns.Workers.
//
// At most slots handlers run at a time, so that handlers which compute leave time for the
// loop. A handler that waits (for a lock, a lookup) needs no processor: while one is
// idle, handlers that have held a slot for a while lose it, and others
// start. Kinds take turns, so one kind with slow handlers does not delay the others.
type workers struct {
	off   bool
	slots int
	// most limits the handlers that run or wait for something, mostPerKind those of one
	// kind, queueMost the batches of one kind that wait for a worker.
	most, mostPerKind, queueMost int
	// idle reports whether a processor has nothing to run.
	idle    func() bool
	yielder netyield.Yielder

	mu    sync.Mutex
	kinds map[string]*workerKind
	// order is the kinds with queued jobs, next to run first.
	order []*workerKind
	// running counts the handlers that have started and not ended; holders has those with
	// a slot, and since when.
	running  int
	holders  map[*turns.Job]time.Time
	watching bool
	// waited and started measure the time that jobs wait for a worker.
	waited  time.Duration
	started uint64
	// recentWait is the mean of that time over the last hundred jobs or so.
	recentWait time.Duration
}

type workerKind struct {
	queue   []queuedJob
	running int
}

type queuedJob struct {
	job   *turns.Job
	since time.Time
}

// Limits of a node's workers.
const (
	// workersMax is how many handlers may run or wait for something at a time. A waiting
	// handler costs a goroutine and its batch of turns.
	workersMax = 1024
	// workersPerKind leaves workers to other kinds.
	workersPerKind = 768
	// workersQueued is how many batches of a kind wait for a worker before more are
	// rejected.
	workersQueued = 8192
	// slotTime is how long a handler keeps its slot while a processor is idle.
	slotTime = 2 * time.Millisecond
)

func newWorkers() *workers {
	return &workers{
		slots: runtime.GOMAXPROCS(0), most: workersMax, mostPerKind: workersPerKind, queueMost: workersQueued,
		idle: processorIdle, kinds: map[string]*workerKind{}, holders: map[*turns.Job]time.Time{},
	}
}

// Wants implements turns.Workers. Under the race detector all turns run on workers, so that
// it finds data which two actors share.
func (w *workers) Wants(slow bool) bool { return !w.off && (slow || raceDetector) }

// Start implements turns.Workers.
func (w *workers) Start(j *turns.Job) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	k := w.kinds[j.Kind]
	if k == nil {
		k = &workerKind{}
		w.kinds[j.Kind] = k
	}
	if len(k.queue) >= w.queueMost {
		return false
	}
	if len(k.queue) == 0 {
		w.order = append(w.order, k)
	}
	k.queue = append(k.queue, queuedJob{j, time.Now()})
	w.startLocked(0)
	return true
}

// startLocked starts queued jobs while there are free slots, and up to extra more without
// one.
func (w *workers) startLocked(extra int) {
	for {
		if len(w.holders) >= w.slots {
			extra--
		}
		k, j := w.takeLocked(extra >= 0)
		if j == nil {
			break
		}
		go w.run(k, j)
	}
	if len(w.order) > 0 && !w.watching {
		w.watching = true
		go w.watch()
	}
}

// takeLocked takes the next job that may start; nil if there is none.
func (w *workers) takeLocked(withoutSlot bool) (*workerKind, *turns.Job) {
	for skipped := 0; skipped < len(w.order) && w.running < w.most && (len(w.holders) < w.slots || withoutSlot); {
		k := w.order[0]
		w.order = w.order[1:]
		if k.running >= w.mostPerKind {
			w.order = append(w.order, k)
			skipped++
			continue
		}
		next := k.queue[0]
		k.queue[0] = queuedJob{}
		k.queue = k.queue[1:]
		if len(k.queue) > 0 {
			w.order = append(w.order, k)
		}
		now := time.Now()
		w.started++
		w.waited += now.Sub(next.since)
		w.recentWait += (now.Sub(next.since) - w.recentWait) / time.Duration(min(w.started, 64))
		w.running++
		k.running++
		if len(w.holders) < w.slots {
			w.holders[next.job] = now
		}
		return k, next.job
	}
	return nil, nil
}

// run runs a job, then further ones: a new goroutine would have to grow its stack again.
func (w *workers) run(k *workerKind, j *turns.Job) {
	for j != nil {
		j.Run()
		j.Done()
		w.yielder.Yield() // the node's loop and connections go first
		w.mu.Lock()
		w.running--
		k.running--
		delete(w.holders, j)
		k, j = w.takeLocked(false)
		w.mu.Unlock()
	}
}

func (w *workers) status() api.WorkersStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := api.WorkersStatus{Busy: w.running}
	for _, k := range w.order {
		s.Waiting += len(k.queue)
	}
	if s.Waiting > 0 {
		s.WaitMillis = w.recentWait.Seconds() * 1000
	}
	return s
}

// Backlog implements turns.Workers.
func (w *workers) Backlog() int { return w.status().Waiting }

// waits returns how many batches workers have started, and how long these waited altogether.
func (w *workers) waits() (started uint64, waited time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.started, w.waited
}

// watch looks for handlers that wait while others are queued.
func (w *workers) watch() {
	ticker := time.NewTicker(slotTime)
	defer ticker.Stop()
	for extra := 1; ; {
		now := <-ticker.C
		free := w.idle() && !w.yielder.Parked()

		w.mu.Lock()
		if len(w.order) == 0 {
			w.watching = false
			w.mu.Unlock()
			return
		}
		if free {
			maps.DeleteFunc(w.holders, func(_ *turns.Job, since time.Time) bool { return now.Sub(since) >= slotTime })
			w.startLocked(extra)
			extra = min(2*extra, w.most) // until the processors are busy
			ticker.Reset(slotTime)
		} else {
			extra = max(extra/2, 1)
			ticker.Reset(4 * slotTime) // each check interrupts a handler
		}
		w.mu.Unlock()
	}
}

// processorIdle reports whether the other goroutines leave a processor idle. CPU time can't
// tell: a process that shares its machine gets less of it, although its handlers compute.
func processorIdle() bool {
	s := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/gomaxprocs:threads"},
	}
	metrics.Read(s)
	return s[0].Value.Uint64()+s[1].Value.Uint64() <= s[2].Value.Uint64()
}
