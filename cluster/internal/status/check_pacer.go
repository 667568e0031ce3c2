package status

import (
	"sync"
	"time"
)

const (
	// checkPauseFactor is the pause after a check of readiness, as a multiple of its work.
	checkPauseFactor = 50
	// checkPauseMax limits that pause, and the wait for a check's answer.
	checkPauseMax = 2 * time.Second
)

// A checkPacer spaces the checks of readiness. They run on the engine's loop and visit every partition. At every tick, they
// would leave a starved node no time to become ready.
type checkPacer struct {
	mu sync.Mutex
	// last is when the last check began.
	last  time.Time
	pause time.Duration
}

// begin reports whether a check may begin now. least is the shortest time between two checks.
func (p *checkPacer) begin(now time.Time, least time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now.Sub(p.last) < max(p.pause, least) {
		return false
	}
	p.last, p.pause = now, checkPauseMax
	return true
}

// end notes how long a check has kept the loop busy.
func (p *checkPacer) end(work time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pause = min(checkPauseFactor*work, checkPauseMax)
}
