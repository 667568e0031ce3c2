// Package paired compares a part of Ringmaster with the library that it replaces, for the benchmarks behind docs/scale.md.
package paired

import (
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/load"
)

// Comparison has two ways to do the same work.
type Comparison struct {
	// Own and Library each do the work Calls times.
	Own, Library func()
	Calls        int
	// CPUTime returns the CPU time so far of all processes that do the work.
	CPUTime func() time.Duration
}

// Run warms both variants up, and then measures one pair of runs for each iteration of b. It reports the median CPU time of a call,
// and the share of CPU time and of elapsed time that Own saves. A saving is the median over the pairs, because a change of the
// machine's speed affects both runs of a pair alike.
func (c Comparison) Run(b *testing.B) {
	c.Own()
	c.Library()
	var ownMicros, libraryMicros, cpuSaved, timeSaved []float64
	for pair := 0; b.Loop(); pair++ {
		// The order alternates, because a run pays for the garbage and the background work of the previous run.
		var own, library cost
		if pair%2 == 0 {
			own = c.measure(c.Own)
			library = c.measure(c.Library)
		} else {
			library = c.measure(c.Library)
			own = c.measure(c.Own)
		}
		ownMicros = append(ownMicros, own.cpu*1e6)
		libraryMicros = append(libraryMicros, library.cpu*1e6)
		cpuSaved = append(cpuSaved, 100*(1-own.cpu/library.cpu))
		timeSaved = append(timeSaved, 100*(1-own.elapsed/library.elapsed))
	}
	b.ReportMetric(0, "ns/op") // the time of a whole pair means nothing
	b.ReportMetric(load.Median(ownMicros), "own-cpu-µs")
	b.ReportMetric(load.Median(libraryMicros), "library-cpu-µs")
	b.ReportMetric(load.Median(cpuSaved), "cpu-saved-%")
	b.ReportMetric(slices.Min(cpuSaved), "cpu-saved-min-%")
	b.ReportMetric(slices.Max(cpuSaved), "cpu-saved-max-%")
	b.ReportMetric(load.Median(timeSaved), "time-saved-%")
}

// cost is in seconds per call.
type cost struct{ cpu, elapsed float64 }

func (c Comparison) measure(variant func()) cost {
	began := time.Now()
	before := c.CPUTime()
	variant()
	return cost{
		cpu:     (c.CPUTime() - before).Seconds() / float64(c.Calls),
		elapsed: time.Since(began).Seconds() / float64(c.Calls),
	}
}
