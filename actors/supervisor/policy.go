package supervisor

import (
	"time"

	"github.com/ringmaster/ringmaster/internal/backoff"
)

// Policy controls how often and how fast failed children are restarted. Zero fields mean
// the defaults.
type Policy struct {
	// Intensity is the number of restarts of one child within Period; after the next
	// failure the child stays stopped. Default: 5. Negative: no restarts.
	Intensity int
	// Period is the time in which restarts count toward Intensity. Default: 30 s. With Intensity 5, a child may fail five times
	// in quick succession, but may not keep failing every six seconds.
	Period time.Duration
	// BackoffMin is the wait before the first restart within a period. It doubles for
	// each further restart. Default: 50 ms, one tick.
	BackoffMin time.Duration
	// BackoffMax limits the wait. Default: 5 s.
	BackoffMax time.Duration
	// Jitter changes a wait randomly by up to this fraction, so that actors that failed
	// together are not restarted together. Default: 0.2; negative: none.
	Jitter float64
	// StopWithin is how long a failed child may still take to stop once its restart is due. Then the supervisor abandons it.
	// Default: 10 s.
	StopWithin time.Duration
}

// WithDefaults fills in the zero fields.
func (p Policy) WithDefaults() Policy {
	if p.Intensity == 0 {
		p.Intensity = 5
	}
	if p.Period <= 0 {
		p.Period = 30 * time.Second
	}
	if p.BackoffMin <= 0 {
		p.BackoffMin = 50 * time.Millisecond
	}
	if p.BackoffMax <= 0 {
		p.BackoffMax = 5 * time.Second
	}
	if p.StopWithin <= 0 {
		p.StopWithin = 10 * time.Second
	}
	if p.Jitter == 0 {
		p.Jitter = 0.2
	}
	return p
}

// Backoff returns the wait before a restart; attempt starts at 1. draw returns a number
// in [0, 1) for the jitter; nil: no jitter. The result is never above BackoffMax.
func (p Policy) Backoff(attempt int, draw func() float64) time.Duration {
	p = p.WithDefaults()
	wait := backoff.Delay(p.BackoffMin, p.BackoffMax, attempt-1)
	if draw == nil || p.Jitter < 0 {
		return wait
	}
	jitter := min(p.Jitter, 1)
	spread := time.Duration(float64(wait) * jitter * (2*draw() - 1))
	return max(0, min(wait+spread, p.BackoffMax))
}

// Verdict is the result of Budget.Record.
type Verdict uint8

// The verdicts.
const (
	// Allowed: another restart is within the policy.
	Allowed Verdict = iota
	// Exhausted: the child must not be restarted.
	Exhausted
)

// Budget counts the failures of one child in a sliding window. It has no clock: each
// failure comes with its time.
type Budget struct {
	intensity int
	period    int64
	failures  []int64
}

// NewBudget returns an unused budget.
func (p Policy) NewBudget() *Budget {
	p = p.WithDefaults()
	return &Budget{intensity: max(0, p.Intensity), period: int64(p.Period)}
}

// Record counts a failure at a time in nanoseconds, and reports whether a restart is
// still allowed. If the clock goes back, the last time counts.
func (b *Budget) Record(now int64) Verdict {
	if n := len(b.failures); n > 0 {
		now = max(now, b.failures[n-1])
	}
	kept := b.failures[:0]
	for _, at := range b.failures {
		if now-at < b.period {
			kept = append(kept, at)
		}
	}
	b.failures = append(kept, now)
	if len(b.failures) > b.intensity {
		return Exhausted
	}
	return Allowed
}

// Attempt returns the number of failures within the period at the last Record, which is
// the number of the next restart.
func (b *Budget) Attempt() int { return len(b.failures) }

// Reset removes all failures.
func (b *Budget) Reset() { b.failures = b.failures[:0] }
