package runner

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPacer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// passes makes n passes of some wake-ups, each of which takes work, and
		// returns how long they took together.
		p := &pacer{began: time.Now()}
		passes := func(n, wakeups int, work time.Duration) time.Duration {
			start := time.Now()
			for range n {
				time.Sleep(work)
				p.between(wakeups)
			}
			return time.Since(start)
		}
		want := 200 * time.Millisecond
		if got := passes(1000, 2, 200*time.Microsecond); got != want {
			t.Errorf("a loop with little load took %v, want %v", got, want)
		}
		want = 200 * time.Millisecond
		if got := passes(2000, 3, 100*time.Microsecond); got != want {
			t.Errorf("a fast chain of lone messages took %v, want %v", got, want)
		}
		passes(2000, 20, 50*time.Microsecond)
		want = 100 * paceInterval
		if got := passes(100, 20, 50*time.Microsecond); got != want {
			t.Errorf("a loaded loop made 100 passes in %v, want %v", got, want)
		}
		want = 100 * time.Millisecond
		if got := passes(100, 200, time.Millisecond); got != want {
			t.Errorf("long passes took %v, want %v: they must not be delayed", got, want)
		}
	})
}
