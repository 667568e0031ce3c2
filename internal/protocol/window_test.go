package protocol

import (
	"math/rand/v2"
	"slices"
	"testing"
)

type request struct{ answered bool }

func (r *request) Answered() bool { return r.answered }

// Answers arrive in any order. The mark is always the lowest number without one.
func TestLowWaterIsTheLowestUnansweredNumber(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var w Window[*request]
	var all, open []*request
	for range 3000 {
		r := &request{}
		all = append(all, r)
		open = append(open, r)
		want := slices.Index(all, open[0]) + 1
		if number, low := w.Add(r); number != uint64(len(all)) || low != uint64(want) || w.Span() != len(all)-want+1 {
			t.Fatalf("request %d: got number %d, mark %d and span %d; want mark %d", len(all), number, low, w.Span(), want)
		}
		for len(open) > random.IntN(200) {
			i := random.IntN(len(open))
			open[i].answered = true
			open = slices.Delete(open, i, i+1)
		}
	}
}

// A window that is never empty reuses its memory.
func TestSteadyLoadAllocatesNothing(t *testing.T) {
	const inFlight, perRun = 10, 1000
	var w Window[*request]
	requests := make([]request, inFlight+2*perRun)
	next := 0
	allocations := testing.AllocsPerRun(1, func() {
		for range perRun {
			w.Add(&requests[next+inFlight])
			requests[next].answered = true
			next++
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations for %d requests", allocations, perRun)
	}
}
