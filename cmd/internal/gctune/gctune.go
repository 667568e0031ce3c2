// Package gctune trades memory for CPU time by adjusting the garbage collector to the live heap.
package gctune

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"

	"github.com/ringmaster/ringmaster/internal/follow"
)

const (
	// gcPercentMost lets the heap grow to five times the live data before a collection. A
	// node has little live data and much garbage: under load, Go's default of 100 costs a
	// tenth of the CPU time, this value a few hundredths.
	gcPercentMost = 400
	// gcPercentLeast is the value for a large live heap.
	gcPercentLeast = 50
	// gcGarbage limits the garbage in bytes. The live heap has its own limits (see
	// replica.Limits.ActivationBytes), so together they limit the memory of the process.
	gcGarbage = 384 << 20
	// followersFew and followersMany bound the range in which open live queries lower the percentage
	// to gcPercentLeast. Their stacks and buffers make little garbage, but would each reserve four
	// times their size for it.
	followersFew, followersMany = 2500, 5000
)

// Start makes garbage collections rarer while the heap is small and few streams are open, until
// the context ends. It runs after each collection, so an idle process stays idle.
func Start(ctx context.Context) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	percent := 0
	var look func(*collected)
	look = func(*collected) {
		if ctx.Err() != nil {
			return
		}
		metrics.Read(live)
		if p := min(gcPercentFor(live[0].Value.Uint64()), gcPercentWith(int(follow.Followers.Load()))); p != percent {
			percent = p
			debug.SetGCPercent(percent)
		}
		runtime.SetFinalizer(&collected{}, look)
	}
	look(nil)
}

// collected is garbage immediately, so its finalizer runs after the next collection.
type collected struct{ _ *collected }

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
