package shared

import (
	"testing"
	"time"
)

func TestSweeperPausesByCost(t *testing.T) {
	for cost, want := range map[time.Duration]time.Duration{0: 0, 100 * time.Millisecond: 400 * time.Millisecond, time.Hour: time.Second} {
		var now, pause time.Duration
		env := &Env{Node: &Node{Cfg: Config{Steady: func() int64 { return int64(now) }}}}
		var s Sweeper
		s.Run(env, func() { now += cost })
		for swept := false; !swept; now += time.Millisecond {
			s.Run(env, func() { swept, pause = true, now-cost })
		}
		if pause != want {
			t.Errorf("after a sweep of %v, the pause is %v, want %v", cost, pause, want)
		}
	}
}
