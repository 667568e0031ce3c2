package activity

import (
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

// Counts has calls, turns or attempts of tasks, by result.
type Counts struct {
	OK        uint64             `json:"ok,omitempty"`
	Rejected  uint64             `json:"rejected,omitempty"`
	Retryable uint64             `json:"retryable,omitempty"`
	Failed    uint64             `json:"failed,omitempty"`
	Seconds   apitypes.Histogram `json:"seconds,omitzero"`
}

// CountsOf classifies the results of a method.
func CountsOf(stats *apitypes.CallStats) Counts {
	c := Counts{Seconds: stats.Seconds}
	for result, count := range stats.Results {
		switch result {
		case "ok", "succeeded":
			c.OK += count
		case "rejected":
			c.Rejected += count
		case "unavailable", "overloaded", "not_master", "outcome_unknown", "refused":
			c.Retryable += count
		default:
			c.Failed += count
		}
	}
	return c
}

// Total counts all results.
func (c Counts) Total() uint64 { return c.OK + c.Rejected + c.Retryable + c.Failed }

// Since returns what was added to earlier counts.
func (c Counts) Since(before Counts) Counts {
	gain := func(now, before uint64) uint64 { return now - min(now, before) }
	return Counts{
		gain(c.OK, before.OK), gain(c.Rejected, before.Rejected), gain(c.Retryable, before.Retryable), gain(c.Failed, before.Failed),
		Minus(c.Seconds, before.Seconds),
	}
}

func (c Counts) plus(o Counts) Counts {
	return Counts{c.OK + o.OK, c.Rejected + o.Rejected, c.Retryable + o.Retryable, c.Failed + o.Failed, Plus(c.Seconds, o.Seconds)}
}

func (c Counts) millis(quantile float64) float64 {
	return ThreeDigits(1000 * Quantile(c.Seconds, quantile))
}

// TurnStats returns the methods that have run on a node.
func TurnStats(node *turnwatch.Node) (list []apitypes.CallStats) {
	for _, m := range node.Methods {
		results := map[string]uint64{}
		for cause := range turnwatch.Causes {
			for outcome, count := range m.Turns(cause) {
				if count > 0 {
					results[turnwatch.Outcome(outcome).String()] += count
				}
			}
		}
		if len(results) > 0 {
			list = append(list, apitypes.CallStats{Kind: m.Kind, Method: m.Name, Query: m.Query, Results: results, Seconds: m.Seconds()})
		}
	}
	return list
}

// Minus returns the values that a histogram gained since an earlier state.
func Minus(now, before apitypes.Histogram) apitypes.Histogram {
	if len(before.Counts) != len(now.Counts) || before.Count > now.Count {
		return now
	}
	out := apitypes.Histogram{
		Bounds: now.Bounds, Counts: slices.Clone(now.Counts), Count: now.Count - before.Count, Sum: now.Sum - before.Sum,
	}
	for i := range out.Counts {
		out.Counts[i] -= min(before.Counts[i], out.Counts[i])
	}
	return out
}

// Plus adds two histograms with the same bounds.
func Plus(a, b apitypes.Histogram) apitypes.Histogram {
	if len(a.Counts) != len(b.Counts) {
		if len(a.Counts) == 0 {
			return b
		}
		return a
	}
	out := apitypes.Histogram{Bounds: a.Bounds, Counts: slices.Clone(a.Counts), Count: a.Count + b.Count, Sum: a.Sum + b.Sum}
	for i := range out.Counts {
		out.Counts[i] += b.Counts[i]
	}
	return out
}

// Quantile estimates a quantile: it assumes that values are spread evenly within a bucket.
func Quantile(h apitypes.Histogram, q float64) float64 {
	if h.Count == 0 || len(h.Bounds) == 0 || len(h.Counts) < len(h.Bounds) {
		return 0
	}
	rank := q * float64(h.Count)
	below, low := 0.0, 0.0
	for i, bound := range h.Bounds {
		if count := float64(h.Counts[i]); count >= rank && count > below {
			return low + (bound-low)*(rank-below)/(count-below)
		}
		below, low = float64(h.Counts[i]), bound
	}
	return low // above the highest bound
}

// ThreeDigits rounds to three digits.
func ThreeDigits(v float64) float64 {
	if v == 0 || math.IsInf(v, 0) || math.IsNaN(v) {
		return 0
	}
	unit := math.Pow(10, math.Floor(math.Log10(math.Abs(v)))-2)
	if unit < 1 {
		per := math.Round(1 / unit)
		return math.Round(v*per) / per
	}
	return math.Round(v/unit) * unit
}
