package sched

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestCallsOverlapUpToTheirLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ended := make([]time.Duration, 3)
		work := func(i int, d time.Duration) {
			Sleep(t.Context(), d)
			ended[i] = time.Since(start)
		}
		Each(nil, work)
		Each([]time.Duration{3, 1, 2}, work)
		if want := []time.Duration{3, 1, 2}; !slices.Equal(ended, want) {
			t.Errorf("without a limit, the calls ended after %v, want %v", ended, want)
		}
		start = time.Now()
		Limited(3, 2, func(i int) { work(i, 1) })
		if want := []time.Duration{1, 1, 2}; !slices.Equal(ended, want) {
			t.Errorf("two at a time, the calls ended after %v, want %v", ended, want)
		}
	})
}
