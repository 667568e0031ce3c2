package master

import (
	"testing"
	"time"
)

// loadLoop makes the loop spend a share of the last second in one pass.
func (f *fixture) loadLoop(share float64) {
	f.env.Throttle.PassBegan(f.now)
	f.env.Throttle.PassEnded(f.now)
	f.now += int64(time.Second)
	f.env.Throttle.PassBegan(f.now - int64(share*float64(time.Second)))
	f.env.Throttle.PassEnded(f.now)
	f.env.Throttle.PassBegan(0)
}

// The calls wait for a busy actor, so the window ignores them.
func TestSaturatedMasterTakesWhatItAnswersInBriefTime(t *testing.T) {
	const offered = 600
	for name, c := range map[string]struct {
		load, rate float64
		quickest   time.Duration
		want       int
	}{
		"idle loop":        {0.1, 0, 0, offered},
		"half the load":    {saturatedLoad / 2, 0, 0, 4 * saturatedMin},
		"no answers":       {1, 0, 0, saturatedMin},
		"many answers":     {1, 2000, time.Millisecond, 200},
		"distant replicas": {1, 2000, 50 * time.Millisecond, 400},
	} {
		t.Run(name, func(t *testing.T) {
			f := newLocalFixture(t)
			finish := f.occupy("a")
			f.wait(time.Second)
			f.loadLoop(c.load)
			s := &f.ledger.congestion.saturation
			s.rate, s.quickest = c.rate, c.quickest
			var last *pending
			for range offered {
				last = f.send(withTimeout(command("a", "Add", 1, 0), time.Minute))
			}
			wantExactly(t, "admitted calls", offered-len(f.ledger.congestion.waiting), c.want)

			// A slow actor's queue does not keep other calls out.
			for range 2 * offered / saturatedMin {
				f.wait(3 * briefTime)
				f.endPasses()
			}
			wantExactly(t, "another actor", f.call(withTimeout(command("b", "Add", 1, 0), time.Second)).value(), 1)
			finish()
			f.endPasses()
			wantExactly(t, "the last call", last.GetCode().String(), "CODE_OK")
			wantExactly(t, "open calls", s.open.Count(f.env.Tick), 0)
		})
	}
}

func TestSaturationFollowsTheAnswers(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	for range 50 {
		f.offer(20, time.Second)
		f.commitAfter(briefTime)
	}
	s := &f.ledger.congestion.saturation
	if s.rate < 190 || s.rate > 210 || s.quickest < briefTime || s.quickest > briefTime+briefTime/10 {
		t.Errorf("%.0f answers a second, the quickest after %v; want 200, and %v", s.rate, s.quickest, briefTime)
	}
}
