package shared

import "time"

// Sweeper limits the loop's time for a periodic job whose cost grows with the load. Its zero value is ready.
//
// Ticks go before handlers, and a replica makes up for those that it has missed. If each took longer than the interval, the
// loop would only handle ticks, and the load would never fall.
type Sweeper struct {
	// ended is the steady time at which the last sweep ended, and pause is the least time until the next one.
	ended, pause int64
}

const (
	// sweepPauseFactor leaves a job a fifth of the time.
	sweepPauseFactor = 4
	// sweepPauseMax limits the pause, because the process may have been suspended during the sweep.
	sweepPauseMax = time.Second
)

// Run calls sweep, unless the last one was too recent for its cost.
func (s *Sweeper) Run(env *Env, sweep func()) {
	began := env.Cfg.Steady()
	if s.pause > 0 && began-s.ended < s.pause {
		return
	}
	sweep()
	s.ended = env.Cfg.Steady()
	s.pause = min(sweepPauseFactor*(s.ended-began), int64(sweepPauseMax))
}
