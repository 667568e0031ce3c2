package actorstest_test

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// Commands and the timer's own handler set the timer again, alone or in a transaction.
func TestTimerThatIsSetAgainRunsOnceForEachTime(t *testing.T) {
	every := actors.Every(10 * time.Second)
	cron := actors.Cron("*/10 * * * * *", "UTC")
	start := actors.At(actorstest.Start.Add(10 * time.Second))
	for name, when := range map[string][]actors.SendOption{
		"cron": {cron}, "every with a start": {every, start}, "cron with a start": {cron, start},
	} {
		for _, atomic := range []bool{false, true} {
			b := newBench(t)
			runs := 0
			ensure := func(tx toyTx) {
				if due := tx.Due(); !due.IsZero() {
					runs++
					if want := actorstest.Start.Add(time.Duration(runs) * 10 * time.Second); !due.Equal(want) {
						t.Fatalf("%s: run %d is for %v, want %v", name, runs, due, want)
					}
				}
				do.Schedule(tx, nil, append(when, actors.Named("sweep"), actors.OnDowntime(actors.All))...)
				if atomic {
					add.Send(tx, "b", one(1), actors.Atomic())
				}
			}
			for range 10 {
				b.in("a", ensure)
				b.toy.job = ensure
				b.Advance(3 * time.Second)
			}
			b.Downtime(time.Minute)
			if runs != 9 {
				t.Errorf("%s, atomic: %t: %d runs in 90 s, want 9", name, atomic, runs)
			}
		}
	}
}
