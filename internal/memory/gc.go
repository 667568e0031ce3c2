package memory

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// This file trades memory for CPU time by adjusting the garbage collector to the live heap, and
// keeps the heap within a node's memory budget. GOGC and GOMEMLIMIT each turn off their part.

const (
	// gcPercentMost lets the heap grow to five times the live data before a collection. A
	// node has little live data and much garbage: under load, Go's default of 100 costs a
	// tenth of the CPU time, this value a few hundredths.
	gcPercentMost = 400
	// gcPercentLeast is the value for a large live heap.
	gcPercentLeast = 50
	// gcGarbage limits the garbage in bytes, also where the budget would allow more.
	gcGarbage = 192 << 20
	// followersFew and followersMany bound the range in which open live queries lower the percentage
	// to gcPercentLeast. Their stacks and buffers make little garbage, but would each reserve four
	// times their size for it.
	followersFew, followersMany = 2500, 5000
	// headroomShare of the live heap is always left for garbage. A program whose own data fills the heap
	// then exceeds the budget, instead of collecting all the time.
	headroomShare = 5
)

// tuner holds the settings of the process's garbage collector.
type tuner struct {
	mu      sync.Mutex
	percent int
	// plan is nil until a node runs.
	plan *Plan
}

type tunerKey struct{}

// TuneGC makes garbage collections rarer while the heap is small and few streams are open, until
// the context ends. It runs after each collection, so an idle process stays idle. The returned context
// is for Enforce.
func TuneGC(ctx context.Context) context.Context {
	t := &tuner{}
	var look func(*collected)
	look = func(*collected) {
		if ctx.Err() == nil {
			t.adjust()
			runtime.SetFinalizer(&collected{}, look)
		}
	}
	look(nil)
	return context.WithValue(ctx, tunerKey{}, t)
}

// EnforceBudget keeps the process within a node's budget. It does nothing unless ctx comes from Start, so the
// collector of a program that has its own main stays as it is.
func EnforceBudget(ctx context.Context, plan Plan) {
	t, ok := ctx.Value(tunerKey{}).(*tuner)
	if !ok || plan.Source == Assumed {
		return
	}
	limitMalloc()
	t.mu.Lock()
	t.plan = &plan
	t.mu.Unlock()
	t.adjust()
}

// collected is garbage immediately, so its finalizer runs after the next collection.
type collected struct{ _ *collected }

func (t *tuner) adjust() {
	t.mu.Lock()
	defer t.mu.Unlock()
	u := readUsage()
	if p := min(gcPercentFor(uint64(u.live)), gcPercentWith(int(protocol.OpenStreams.Load()))); p != t.percent && os.Getenv("GOGC") == "" {
		t.percent = p
		debug.SetGCPercent(p)
	}
	if t.plan == nil {
		return
	}
	// The store's allocator may keep more than the store uses, and the program may link C libraries.
	resident, _ := machine.Resident() // 0 if it is unknown
	limit := int64(t.plan.GoLimit(int(int64(resident) - u.mapped)))
	current := debug.SetMemoryLimit(-1)
	if os.Getenv("GOMEMLIMIT") != "" {
		Enforced.Store(min(limit, current))
		return
	}
	Enforced.Store(limit)
	// Setting the limit stops the world, so small changes are skipped.
	if next := max(limit, u.least()); next < current || next-current > current/32 {
		debug.SetMemoryLimit(next &^ (1<<20 - 1))
	}
}

// usage is the memory of the Go runtime, in bytes.
type usage struct {
	// live is the heap that survived the last collection.
	live int64
	// mapped is all that counts toward the runtime's limit. overhead is its part that collections
	// can't free: stacks, metadata and fragments.
	mapped, overhead int64
}

func readUsage() usage {
	s := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
	}
	metrics.Read(s)
	value := func(i int) int64 { return int64(s[i].Value.Uint64()) }
	mapped := value(1) - value(2)
	return usage{live: value(0), mapped: mapped, overhead: mapped - value(3) - value(4)}
}

// least is the lowest limit at which the collector still pauses between its cycles.
func (u usage) least() int64 { return u.overhead + u.live + u.live/headroomShare }

// gcPercentFor returns the GC percentage for a live heap, in steps of 10.
func gcPercentFor(live uint64) int {
	if live == 0 {
		return gcPercentMost
	}
	percent := gcGarbage * 100 / live
	return int(min(max(percent, gcPercentLeast), gcPercentMost)) / 10 * 10
}

// gcPercentWith returns the highest GC percentage for a number of live queries, in steps of 10.
func gcPercentWith(followers int) int {
	above := min(max(followers, followersFew), followersMany) - followersFew
	return (gcPercentMost - (gcPercentMost-gcPercentLeast)*above/(followersMany-followersFew)) / 10 * 10
}
