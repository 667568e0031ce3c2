package master

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// saturation is the second limit of congestion. The window ignores the calls that wait for an actor or at a gate. But on a saturated
// loop, all actors look slow. Their queues grow, each pass over them costs more, and transactions lose conflicts or end late.
//
// So a saturated master takes only as many calls as it has recently answered in briefTime. By Little's law, a call then takes about
// that long, whatever it waits for. Calls that are much older stop counting, so the queue of a slow actor does not fill the limit.
type saturation struct {
	open shared.RecentWork
	// answered counts the calls that have had their results since the steady time countedFrom. rate is per second, and smoothed.
	answered    int
	countedFrom int64
	rate        float64
	// quickest is about the shortest time that a command has taken in the last minute, or 0.
	quickest time.Duration
}

const (
	// saturatedLoad is the loop's load from which the whole limit applies. Even a saturated loop often waits for other nodes.
	saturatedLoad = 0.7
	// saturatedMin is the least limit. On a starved machine, a call takes longer than briefTime however few there are.
	saturatedMin = 128
	// rateTime is about how long saturation.rate takes to follow the answers.
	rateTime = 4 * briefTime
	// quickestFactor leaves a transaction time for its commits, where distant replicas or slow disks make each of them long.
	quickestFactor = 4
)

func (s *saturation) full(env *shared.Env) bool {
	return float64(s.open.Count(env.Tick)) >= s.limit(env)
}

// limit is infinite on an idle loop.
func (s *saturation) limit(env *shared.Env) float64 {
	allowed := max(briefTime, quickestFactor*s.quickest)
	if env.Throttle.Backlogged() { // background work makes each pass long, and fewer calls would only give it more room
		allowed *= 2
	}
	// The limit sets in gradually. Otherwise each calm moment would let the whole queue in.
	share := min(env.Throttle.Load()/saturatedLoad, 1)
	return max(s.rate*allowed.Seconds(), saturatedMin) / (share * share)
}

func (s *saturation) admit(env *shared.Env, req *call.Request) {
	req.Admitted, req.AdmittedAt = true, env.Tick
	s.open.Add(env.Tick, 1)
}

// end reports whether the call was admitted.
func (s *saturation) end(req *call.Request) bool {
	if !req.Admitted {
		return false
	}
	req.Admitted = false
	s.open.Remove(req.AdmittedAt, 1)
	return true
}

func (s *saturation) noteCommand(took time.Duration) {
	if s.quickest == 0 || took < s.quickest {
		s.quickest = took
	}
}

func (s *saturation) ticked(now int64) {
	elapsed := time.Duration(now - s.countedFrom)
	if elapsed < briefTime {
		return
	}
	s.rate = shared.Approach(s.rate, float64(s.answered)/elapsed.Seconds(), elapsed, rateTime)
	s.answered, s.countedFrom = 0, now
	s.quickest += s.quickest / 256 // replicas may have moved further away
}
