package library

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"time"
)

const (
	// warningInterval is the least time between two lines with the same kind and message.
	warningInterval = time.Second
	// countDelay is how long a count of suppressed lines waits for a regular line to carry it.
	countDelay = 2 * warningInterval
	// SuppressedKey is the attribute with the number of lines that were left out since the previous line.
	SuppressedKey = "suppressed"
)

// WarningLimiter limits the lines of [Warnings.Warn] on one node. Any goroutine may use it.
type WarningLimiter struct {
	logger *slog.Logger
	steady func() int64

	mu     sync.Mutex
	recent map[warningKey]warningState
}

type warningKey struct{ kind, message string }

// warningState has the time of a warning's last line, and counts the lines that were suppressed since.
type warningState struct {
	loggedAt   int64
	suppressed int
}

// NewWarningLimiter returns a limiter that reads nanoseconds from steady. It writes counts that no later
// warning carries to logger.
func NewWarningLimiter(logger *slog.Logger, steady func() int64) *WarningLimiter {
	return &WarningLimiter{logger: logger, steady: steady, recent: map[warningKey]warningState{}}
}

// Allow reports whether to log a warning now. If so, the line must include the number of suppressed lines. A
// nil limiter allows every line.
func (l *WarningLimiter) Allow(kind, message string) (suppressed int, ok bool) {
	if l == nil {
		return 0, true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	key := warningKey{kind, message}
	now := l.steady()
	state, known := l.recent[key]
	if known && time.Duration(now-state.loggedAt) < warningInterval {
		state.suppressed++
		l.recent[key] = state
		return 0, false
	}
	l.recent[key] = warningState{loggedAt: now}
	return state.suppressed, true
}

// Tick logs the counts of the warnings that have ceased.
func (l *WarningLimiter) Tick() { l.logCounts(countDelay) }

// Flush logs all counts, for a node that stops.
func (l *WarningLimiter) Flush() { l.logCounts(0) }

// logCounts logs the counts of the warnings whose last line has at least this age, and forgets those without a count.
func (l *WarningLimiter) logCounts(age time.Duration) {
	type count struct {
		warningKey
		suppressed int
	}
	var counts []count
	l.mu.Lock()
	for key, state := range l.recent {
		switch now := l.steady(); {
		case time.Duration(now-state.loggedAt) < age:
		case state.suppressed == 0:
			delete(l.recent, key)
		default:
			counts = append(counts, count{key, state.suppressed})
			l.recent[key] = warningState{loggedAt: now}
		}
	}
	l.mu.Unlock()
	slices.SortFunc(counts, func(a, b count) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.message, b.message)) })
	for _, c := range counts {
		l.logger.Warn(c.message, "kind", c.kind, SuppressedKey, c.suppressed) //nolint:sloglint // it repeats a constant
	}
}
