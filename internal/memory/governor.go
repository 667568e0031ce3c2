package memory

import (
	"cmp"
	"math"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
)

// goLimit is GOMEMLIMIT; 0 if it is not set.
var goLimit = currentGoLimit()

func currentGoLimit() int64 {
	if limit := debug.SetMemoryLimit(-1); limit != math.MaxInt64 { // a negative value only reads
		return limit
	}
	return 0
}

// Enforced is the memory that the Go runtime may take within the budget. It is 0 unless the process
// belongs to one node: in any other, neither the heap nor the resident memory is the node's alone.
var Enforced atomic.Int64

const (
	// liveMost is the part of the heap's limit that live data may fill. The rest is for garbage; with
	// less, collections take most of the CPU time.
	liveMost = 0.65
	// liveRelaxed is the part below which the share grows again.
	liveRelaxed = 0.55
	// shareMin keeps the node working when the heap is full of data that is not the node's.
	shareMin = 1.0 / 8
	// shareDown and shareUp are the factors of one step.
	shareDown, shareUp = 0.75, 1.05
	// ticksPerStep lets the share recover without collections, at about one step a second.
	ticksPerStep = 20
)

// A Governor corrects a plan by the measured heap. Plans rest on estimates: a decoded state can take ten
// times its encoded size, and handlers allocate what they like.
type Governor struct {
	Plan Plan
	// cut is the bits of 1 - Share, so that the zero value is ready.
	cut atomic.Uint64

	samples       []metrics.Sample
	cycles, ticks uint64
}

// Share is the part of their planned sizes that active actors, sessions, sends, unwritten rows and calls may take now.
// Any goroutine may call it.
func (g *Governor) Share() float64 { return 1 - math.Float64frombits(g.cut.Load()) }

// Exhausted reports whether the heap is too full although the node has shrunk its parts as far as it can.
func (g *Governor) Exhausted() bool { return g.Share() <= shareMin }

// Tick adjusts the share after a garbage collection. Only one goroutine may call it.
func (g *Governor) Tick() {
	limit := cmp.Or(Enforced.Load(), goLimit)
	if limit == 0 {
		return
	}
	if g.samples == nil {
		g.samples = []metrics.Sample{
			{Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"},
		}
	}
	metrics.Read(g.samples)
	g.step(g.samples[0].Value.Uint64(), float64(g.samples[1].Value.Uint64()+g.samples[2].Value.Uint64())/float64(limit))
}

// step takes the number of collections so far, and the part of the heap that the last one found live.
func (g *Governor) step(cycles uint64, live float64) {
	collected := cycles != g.cycles
	share := g.Share()
	g.cycles = cycles
	g.ticks++
	switch {
	case live > liveMost && collected:
		share = max(share*shareDown, shareMin)
	case live < liveRelaxed && (collected || g.ticks%ticksPerStep == 0):
		share = min(share*shareUp, 1)
	}
	g.cut.Store(math.Float64bits(1 - share))
}
