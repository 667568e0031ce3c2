package turns

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/backoff"
)

const (
	// backoffWindow is how long an actor must run without a failure before its count starts
	// again.
	backoffWindow = time.Minute
	// backoffMax and backoffTicksMax both limit a pause.
	backoffMax      = 5 * time.Second
	backoffTicksMax = 512
)

// Backoff delays an actor whose handlers panic or time out. The first failures cause no
// pause; then pauses double up to five seconds. That limits what a failing handler costs,
// and sends of other actors to it are not delayed for long. All times are ticks.
type Backoff struct {
	failures int
	last     uint64
	until    uint64
}

// Failed counts a failure. tick is the length of a tick, and free is how many failures cause no
// pause.
func (b *Backoff) Failed(now uint64, tick time.Duration, free int) {
	if now-b.last > uint64(backoffWindow/tick) {
		b.failures = 0
	}
	b.failures++
	b.last = now
	if over := b.failures - free; over > 0 {
		b.until = now + backoff.Delay(1, min(backoffTicksMax, uint64(backoffMax/tick)), over)
	}
}

// Left is how many ticks of the pause are left.
func (b *Backoff) Left(now uint64) uint64 {
	if b.until <= now {
		return 0
	}
	return b.until - now
}

// Failures is the number of recent failures.
func (b *Backoff) Failures() int { return b.failures }

// LimitTicks is how many ticks a turn of a behavior may take; def if it has no TurnLimit.
func LimitTicks(b *actors.Behavior, tick time.Duration, def uint64) uint64 {
	own := b.TurnLimit()
	if own <= 0 {
		return def
	}
	return max(1, uint64((own+tick-time.Nanosecond)/tick))
}
