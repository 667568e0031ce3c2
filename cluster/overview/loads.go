package overview

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/activity"
)

const (
	// loadsKept is how far the charts reach back. The loads of the newest loadsExact stay as they are, and older
	// ones are merged into one per loadStep, so that a snapshot stays small.
	loadsKept  = time.Hour
	loadsExact = 2 * time.Minute
	loadStep   = 10 * time.Second
)

// loads is the history of the cluster's load.
type loads struct {
	// merged and exact are oldest first. The last of merged stands for count loads.
	merged, exact []Load
	count         float64
}

func (h *loads) add(l Load) {
	if n := len(h.exact); n > 0 && l.Time.Sub(h.exact[n-1].Time) > loadStep {
		// The dashboard had no viewers, so the load is the mean over the whole gap. A chart shows it as a flat line.
		start := l
		start.Time = h.exact[n-1].Time.Add(period)
		if l.Time.Sub(start.Time) > loadsKept {
			start.Time = l.Time.Add(-loadsKept)
		}
		h.exact = append(h.exact, start)
	}
	h.exact = append(h.exact, l)
	for ; l.Time.Sub(h.exact[0].Time) > loadsExact; h.exact = h.exact[1:] {
		h.merge(h.exact[0])
	}
	h.merged = slices.DeleteFunc(h.merged, func(old Load) bool { return l.Time.Sub(old.Time) > loadsKept })
}

// merge keeps the means of the rates, and the peaks of the latency and of the calls in flight.
func (h *loads) merge(l Load) {
	n := len(h.merged)
	if n == 0 || !h.merged[n-1].Time.Truncate(loadStep).Equal(l.Time.Truncate(loadStep)) {
		h.merged = append(h.merged, l)
		h.count = 1
		return
	}
	old := h.merged[n-1]
	h.count++
	mean := func(before, next float64) float64 { return activity.ThreeDigits(before + (next-before)/h.count) }
	l.CallsPerSec = mean(old.CallsPerSec, l.CallsPerSec)
	l.RejectedPerSec = mean(old.RejectedPerSec, l.RejectedPerSec)
	l.FailedPerSec = mean(old.FailedPerSec, l.FailedPerSec)
	l.RetryablePerSec = mean(old.RetryablePerSec, l.RetryablePerSec)
	l.FailedTurnsPerSec = mean(old.FailedTurnsPerSec, l.FailedTurnsPerSec)
	l.P50Millis = mean(old.P50Millis, l.P50Millis)
	l.P99Millis, l.Waiting = max(old.P99Millis, l.P99Millis), max(old.Waiting, l.Waiting)
	h.merged[n-1] = l
}

// all returns the history, oldest first. It is never nil.
func (h *loads) all() []Load { return append(append([]Load{}, h.merged...), h.exact...) }
