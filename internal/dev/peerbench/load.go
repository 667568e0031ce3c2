package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// compute is the handler. It does a fixed amount of work: one that watched the clock would
// do less whenever another process has the processor.
//
//go:noinline
func compute(steps uint64) uint64 {
	x := steps
	for range steps {
		x = (x ^ x>>29) * 0x9e3779b97f4a7c15
	}
	return x
}

// stepsIn returns how many steps of compute take d on this machine.
func stepsIn(d time.Duration) uint64 {
	const steps = 200_000
	fastest := time.Hour
	for range 5000 { // a shared machine can be slow for a second
		began := time.Now()
		compute(steps)
		fastest = min(fastest, time.Since(began))
	}
	return uint64(steps * d / fastest)
}

// load is callers that each wait for an answer before they call again.
type load struct {
	callers  int
	steps    uint64
	duration time.Duration
}

// measure warms a system up and returns its calls per second.
func (l load) measure(ctx context.Context, s system) (float64, error) {
	from := time.Now().Add(3 * time.Second)
	until := from.Add(l.duration)
	var calls atomic.Int64
	var callers sync.WaitGroup
	errs := make([]error, l.callers)
	for i := range l.callers {
		callers.Go(func() {
			key := fmt.Sprint("a", i)
			for errs[i] == nil {
				errs[i] = s.call(ctx, key, l.steps)
				if now := time.Now(); now.After(until) {
					return
				} else if now.After(from) {
					calls.Add(1)
				}
			}
		})
	}
	callers.Wait()
	return float64(calls.Load()) / l.duration.Seconds(), errors.Join(errs...)
}

// await waits until a starting cluster is ready.
func await(ctx context.Context, ready func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for !ready() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("start a cluster: %w", ctx.Err())
		case <-time.After(100 * time.Millisecond):
		}
	}
	return nil
}
