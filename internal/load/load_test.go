package load

import (
	"context"
	"errors"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// Each kind of caller starts a call every 10 ms, and every tenth call fails.
func TestCallersAreMeasured(t *testing.T) {
	const latency = 10 * time.Millisecond
	later := func(outcome func() error) func(func(error)) {
		return func(done func(error)) { time.AfterFunc(latency, func() { done(outcome()) }) }
	}
	for name, start := range map[string]func(*Load, func() error){
		"Go":    func(l *Load, outcome func() error) { l.Go(func() error { l.Wait(latency); return outcome() }) },
		"Chain": func(l *Load, outcome func() error) { l.Chain(later(outcome)) },
		"Pace":  func(l *Load, outcome func() error) { l.Pace(100, later(outcome)) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls, failed atomic.Int64
				l := New(t.Context(), func(error) { failed.Add(1) })
				start(l, func() error {
					if calls.Add(1)%10 == 0 {
						return errors.New("no majority")
					}
					return nil
				})
				l.Wait(time.Second + latency/2)
				s := l.Measure(2 * time.Second)
				if s.PerSecond() != 90 || math.Abs(s.Millis(50)-10) > 0.01 || s.Millis(100) != s.Millis(50) {
					t.Errorf("got %v calls/s, p50 %v ms, max %v ms; want 90 calls/s of 10 ms", s.PerSecond(), s.Millis(50), s.Millis(100))
				}
				// Call 301 is open, so Stop must wait for it.
				if succeeded := l.Stop(t.Context()); succeeded != 271 || failed.Load() != 30 {
					t.Errorf("%d calls succeeded and %d failed, want 271 and 30", succeeded, failed.Load())
				}
			})
		})
	}
}

func TestInterruptedLoadReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		l := New(ctx, func(err error) { t.Errorf("an interrupted call failed: %v", err) })
		l.Go(func() error { return sched.Sleep(ctx, time.Hour) })
		l.Chain(func(func(error)) {}) // never ends
		s := l.Measure(time.Minute)
		if l.Stop(ctx) != 0 || s.Period != time.Second || s.Millis(99) != 0 || s.MicrosPerCall(time.Second) != 0 {
			t.Errorf("got %d calls in %v, want none in 1s", s.Calls(), s.Period)
		}
	})
}
