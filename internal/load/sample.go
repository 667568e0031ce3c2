package load

import (
	"slices"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// latencyMax is the latency that is recorded for all longer calls.
const latencyMax = 2 * time.Minute

// newHistogram holds microseconds with three significant digits.
func newHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, latencyMax.Microseconds(), 3) }

// A Sample describes the calls that succeeded during a period.
type Sample struct {
	Period  time.Duration
	latency *hdrhistogram.Histogram
}

// Calls returns the number of calls.
func (s Sample) Calls() int64 { return s.latency.TotalCount() }

// PerSecond returns the rate of calls.
func (s Sample) PerSecond() float64 { return float64(s.Calls()) / s.Period.Seconds() }

// Millis returns a percentile of the latency in milliseconds; 100 is the maximum.
func (s Sample) Millis(percentile float64) float64 {
	return float64(s.latency.ValueAtPercentile(percentile)) / 1000
}

// MicrosPerCall divides a cost, such as CPU time, among the calls. Without calls, it returns 0.
func (s Sample) MicrosPerCall(cost time.Duration) float64 {
	if s.Calls() == 0 {
		return 0
	}
	return float64(cost.Microseconds()) / float64(s.Calls())
}

// Median returns the median of at least one figure, such as the results of several runs.
func Median[T time.Duration | float64](figures []T) T {
	sorted := slices.Sorted(slices.Values(figures))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
