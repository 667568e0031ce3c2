package activity

import (
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// The last hour has fine steps, and the rest of the day has coarse ones. That makes at most about 700.
const (
	fineStep, fineAge     = 10 * time.Second, time.Hour
	coarseStep, coarseAge = 5 * time.Minute, 24 * time.Hour
)

// timeSeries is the load over time.
type timeSeries struct {
	// Bounds are those of all histograms in Steps, which omit them.
	Bounds []float64 `json:"bounds"`
	// Steps is indexed by the start in seconds since 1970. It lacks idle steps.
	Steps map[int64]step `json:"steps"`
}

type step struct {
	Calls       Counts `json:"calls"`
	FailedTurns uint64 `json:"failed_turns,omitempty"`
}

func seriesOf(start time.Time, calls Counts, failedTurns uint64) timeSeries {
	bounds := calls.Seconds.Bounds
	calls.Seconds.Bounds = nil
	return timeSeries{bounds, map[int64]step{start.Unix(): {calls, failedTurns}}}
}

// stepAt returns the length of the step around a time.
func stepAt(t, now time.Time) time.Duration {
	if t.Before(now.Add(-fineAge).Truncate(coarseStep)) {
		return coarseStep
	}
	return fineStep
}

// plus returns the sum of two series, in the steps that apply now. It drops the future, which a wrong clock leaves.
func (s timeSeries) plus(other timeSeries, now time.Time) timeSeries {
	sum := timeSeries{Steps: make(map[int64]step, len(s.Steps)+1)}
	for _, series := range []timeSeries{s, other} {
		if len(series.Bounds) > 0 {
			sum.Bounds = series.Bounds
		}
		for seconds, added := range series.Steps {
			start := time.Unix(seconds, 0)
			if age := now.Sub(start); age > coarseAge || age < -coarseStep {
				continue
			}
			key := start.Truncate(stepAt(start, now)).Unix()
			old := sum.Steps[key]
			sum.Steps[key] = step{old.Calls.plus(added.Calls), old.FailedTurns + added.FailedTurns}
		}
	}
	return sum
}

// loads returns the steps from a time on, with the idle ones. It ends with the last step that all nodes have recorded.
func (s timeSeries) loads(from, now time.Time) []apitypes.PastLoad {
	if oldest := now.Add(coarseStep - coarseAge); from.Before(oldest) {
		from = oldest
	}
	list := []apitypes.PastLoad{}
	for start := from.Truncate(stepAt(from, now)); now.Sub(start) > fineStep+time.Second; start = start.Add(stepAt(start, now)) {
		length := stepAt(start, now)
		rate := func(count uint64) float64 { return ThreeDigits(float64(count) / length.Seconds()) }
		at := s.Steps[start.Unix()]
		calls := at.Calls
		calls.Seconds.Bounds = s.Bounds
		list = append(list, apitypes.PastLoad{
			Time: start.Add(length).UTC(), CallsPerSec: rate(calls.Total()), FailedPerSec: rate(calls.Failed),
			RetryablePerSec: rate(calls.Retryable), FailedTurnsPerSec: rate(at.FailedTurns),
			P50Millis: calls.millis(0.5), P99Millis: calls.millis(0.99),
		})
	}
	return list
}
