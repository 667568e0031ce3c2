package crashes

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

const (
	// watchTime is how long nodes record their work after a process has ended or a suspect has run.
	watchTime = 10 * time.Minute
	// Slots limits the work that is recorded at a time. It exceeds the default limits of workers and tasks.
	Slots = 8192
	// retryMs is the retry delay in the reply that refuses work.
	retryMs = 100
)

// Recorder keeps what must outlive a process. It need not outlive the machine.
type Recorder interface {
	// Label marks the calling goroutine, and the goroutines that it starts, in crash reports. Empty removes the mark.
	Label(label string)
	// Write notes the work in a slot below Slots. The zero value frees the slot.
	Write(slot int, work Running)
	// Alive notes the time at which the process last ran. 0 means that the slots are not kept current.
	Alive(now int64)
	// Save stores the records soon, without blocking. Flush waits for that.
	Save(*messages.CrashRecords)
	Flush()
}

// Running is work that has begun and not ended. Began is by the steady clock.
type Running struct {
	ID    uint64
	Began int64
}

// Config connects a guard to its node.
type Config struct {
	// Node is the node's name.
	Node string
	// Clock returns nanoseconds since 1970, and Steady a monotonic time that is never 0.
	Clock, Steady func() int64
	Recorder      Recorder
	Logger        *slog.Logger
}

// Guard keeps the crash records of a node, and decides which work runs. It is safe for concurrent use.
type Guard struct {
	cfg Config
	// interest is nil while no turn needs the guard.
	interest atomic.Pointer[interest]

	mu      sync.Mutex
	records map[uint64]*record
	// unsaved is set if the records have changed, and unsent if this node has changed them.
	unsaved, unsent bool
	// The times are by the steady clock. askUntil is how long other nodes should watch, too.
	watchUntil, askUntil int64
	sweptAt, sentAt      int64
	watching             bool
	// slots holds the running tasks, and the running turns that began while they were of interest.
	slots  []Running
	free   []int
	trials map[uint64]trial
	// lostUntil maps each node whose link has failed to the time until which suspects wait for its report.
	lostUntil map[string]int64
}

// interest selects the turns that need the guard.
type interest struct {
	all   bool
	kinds map[string]bool
}

// New returns a guard without records.
func New(cfg Config) *Guard {
	return &Guard{cfg: cfg, records: map[uint64]*record{}, trials: map[uint64]trial{}, lostUntil: map[string]int64{}}
}

// Concerns reports whether the handlers of a kind need Admit and Begin now. Normally that costs one
// atomic load. It is false for a nil guard.
func (g *Guard) Concerns(kind string) bool {
	if g == nil {
		return false
	}
	i := g.interest.Load()
	return i != nil && (i.all || i.kinds[kind])
}

// Admit returns the reply that refuses work, or nil if the work may run now.
func (g *Guard) Admit(w *Work) *messages.Reply {
	id := w.id()
	handler := handlerOf(w.Kind, w.Method).id()
	g.mu.Lock()
	r := g.records[id]
	describe := r != nil && !r.described() && r.suspected()
	if describe {
		r.describe(w)
		g.changed()
	}
	// The next start must be able to name blamed work, even if nobody asks for it again.
	store := describe && r.newest().GetWeight() > 0
	if store {
		g.save()
	}
	refusal := g.refusal(w, r, g.records[handler])
	g.mu.Unlock()
	if store {
		g.cfg.Recorder.Flush()
	}
	return refusal
}

func (g *Guard) refusal(w *Work, own, handler *record) *messages.Reply {
	if own == nil && handler == nil {
		return nil
	}
	now := g.cfg.Clock()
	for _, r := range [...]*record{own, handler} {
		if r == nil || !r.held(now) {
			continue
		}
		if r.refusedAt == 0 {
			g.logHold(r)
		}
		r.refusedAt = now
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Hold: r.Id, Message: fmt.Sprintf(
			"%s of %s/%s did not run: %s; after a fix, use 'ringmaster failing retry'", w.Method, w.Kind, w.Key, r.reason())}
	}
	if own != nil && g.awaitsReport(own) {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Hold: own.Id, Message: fmt.Sprintf(
			"%s of %s/%s did not run: it has crashed a node before, and another node has just failed; retry in a minute",
			w.Method, w.Kind, w.Key)}
	}
	if own != nil && !g.beginTrial(own) {
		return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: retryMs, Message: fmt.Sprintf(
			"%s of %s/%s did not run: it ran during crashes of nodes, and waits to run apart from other suspects; retry",
			w.Method, w.Kind, w.Key)}
	}
	return nil
}

func (g *Guard) logHold(r *record) {
	g.cfg.Logger.Error("work crashes nodes and is held; fix it, then see 'ringmaster failing'",
		"actor", r.Kind+"/"+r.Key, "method", r.Method, "reason", r.reason())
}

// Run is work between Begin and End.
type Run struct {
	guard *Guard
	id    uint64
	slot  int
}

// Begin notes that the calling goroutine runs some work. It accepts a nil guard.
func (g *Guard) Begin(w *Work) Run {
	if g == nil {
		return Run{}
	}
	run := Run{guard: g, id: w.id()}
	g.cfg.Recorder.Label(w.label(run.id))
	now := g.cfg.Steady()
	g.mu.Lock()
	defer g.mu.Unlock()
	if r := g.records[run.id]; r != nil && r.newest() != nil {
		g.watch(now + int64(watchTime) + 2*r.newest().GetRan())
		g.continueTrial(r, now)
	}
	if last := len(g.free) - 1; last >= 0 {
		run.slot, g.free = g.free[last], g.free[:last]
	} else {
		run.slot = len(g.slots)
		g.slots = append(g.slots, Running{})
	}
	g.write(run.slot, Running{run.id, now})
	return run
}

// End notes that the work has left its process alive, whatever its result. The goroutine that called
// Begin must call End. End does nothing for the zero value.
func (run Run) End() { run.Leave(true) }

// Leave is End for work that may continue with another call of Begin. Only finished work is cleared.
func (run Run) Leave(finished bool) {
	g := run.guard
	if g == nil {
		return
	}
	g.cfg.Recorder.Label("")
	g.mu.Lock()
	defer g.mu.Unlock()
	g.write(run.slot, Running{})
	g.free = append(g.free, run.slot)
	if r := g.records[run.id]; finished && r != nil && r.newest() != nil && r.finishedAt == 0 {
		r.finishedAt = g.cfg.Clock()
		g.sweptAt = 0
		delete(g.trials, run.id)
	}
}

func (g *Guard) write(slot int, work Running) {
	g.slots[slot] = work
	if g.watching && slot < Slots {
		g.cfg.Recorder.Write(slot, work)
	}
}

// watch records all work until a time of the steady clock.
func (g *Guard) watch(until int64) {
	g.watchUntil = max(g.watchUntil, until)
	if g.watching {
		return
	}
	g.watching = true
	for slot, work := range g.slots {
		g.write(slot, work)
	}
	g.cfg.Recorder.Alive(g.cfg.Steady())
	g.publish()
}

// publish updates what Concerns reads.
func (g *Guard) publish() {
	i := &interest{all: g.watching, kinds: map[string]bool{}}
	for _, r := range g.records {
		if r.Kind != "" {
			i.kinds[r.Kind] = true
		}
	}
	if !i.all && len(i.kinds) == 0 {
		i = nil
	}
	g.interest.Store(i)
}

// changed notes that this node has changed a record.
func (g *Guard) changed() { g.unsaved, g.unsent = true, true }

func (g *Guard) recordOf(id uint64) *record {
	if g.records[id] == nil {
		g.records[id] = &record{CrashRecord: &messages.CrashRecord{Id: id}}
	}
	return g.records[id]
}
