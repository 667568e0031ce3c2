package master

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

func TestRoundStart(t *testing.T) {
	const ms = time.Millisecond
	tests := []struct {
		name string
		// The last round had that many turns and took that long; some are still in flight.
		last, inFlight int
		took           time.Duration
		// slow turns were collected at time 0, fast ones at 10 ms.
		slow, fast, backlog int
		// batches is the number of groups that have them.
		batches int
		want    time.Duration
	}{
		{name: "a lone caller on a slow disk", last: 1, took: 9 * ms, fast: 1, want: 10 * ms},
		{name: "fast commits", last: 20, took: ms / 2, fast: 1, want: 10 * ms},
		{name: "few callers are back", last: 20, took: 2 * ms, fast: 9, want: 12 * ms},
		{name: "half are back", last: 20, took: 2 * ms, fast: 10, want: 10 * ms},
		{name: "a round is in flight", last: 20, inFlight: 10, took: 2 * ms, fast: 10, want: 12 * ms},
		{name: "a partition is stuck", last: 20, inFlight: 19, took: time.Hour, fast: 1, want: 22 * ms},
		{name: "workers are behind", last: 20, took: 2 * ms, slow: 5, backlog: 15, want: 48 * ms},
		{name: "the last slow turns", last: 20, took: 2 * ms, slow: 5, want: 6 * ms},
		{name: "a lone slow caller", last: 1, took: 2 * ms, slow: 1, want: 0},
		{name: "workers are almost done", last: 20, took: 2 * ms, slow: 16, backlog: 2, want: 0},
		{name: "workers have enough for now", last: 20, took: 2 * ms, slow: 15, backlog: 3, want: 48 * ms},
		{name: "a fast turn among slow ones", last: 20, took: 2 * ms, slow: 5, fast: 1, backlog: 15, want: 12 * ms},
		{name: "half are back in few groups", last: 80, took: 2 * ms, fast: 40, batches: 3, want: 10 * ms},
		{name: "half are back in many groups", last: 80, took: 2 * ms, fast: 40, batches: 8, want: 14 * ms},
		{name: "all are back in many groups", last: 80, took: 2 * ms, fast: 80, batches: 8, want: 10 * ms},
		{name: "many groups with large entries", last: 400, took: 2 * ms, fast: 200, batches: 8, want: 10 * ms},
		{name: "many groups with few callers", last: 20, took: 2 * ms, fast: 10, batches: 8, want: 10 * ms},
		{name: "many groups with fast commits", last: 80, took: ms / 2, fast: 10, batches: 8, want: 10 * ms},
		{name: "many groups with slow turns", last: 80, took: 2 * ms, slow: 40, batches: 8, want: 0},
	}
	for _, test := range tests {
		p := plan{
			limits: new(shared.WithDefaults(shared.Limits{})), inFlight: test.inFlight, latency: int64(test.took),
			concurrency: test.last, batches: test.batches,
		}
		p.collect(test.slow, false, 0)
		p.collect(test.fast, test.fast > 0, int64(10*ms))
		if got := time.Duration(p.startsAt(test.backlog)); got != test.want {
			t.Errorf("%s: the round starts at %v, want %v", test.name, got, test.want)
		}
	}
}

// A caller that remains after a burst soon stops waiting for the others.
func TestRoundsForgetBurst(t *testing.T) {
	p := plan{limits: new(shared.WithDefaults(shared.Limits{})), latency: int64(5 * time.Millisecond), concurrency: 1000}
	for range 50 {
		p.collect(1, true, 0)
		if p.startsAt(0) == 0 {
			return
		}
		p.start()
	}
	t.Error("a lone caller still waits after 50 calls")
}

func TestRoundWaitsForManyTurnsThatAsk(t *testing.T) {
	waits := func(asking, heldAnswers, roundsSince int) bool {
		p := plan{limits: &shared.Limits{GatherMax: time.Second}, latency: int64(time.Millisecond), asking: asking}
		for range roundsSince {
			p.start()
		}
		p.heldAnswers = heldAnswers
		p.collect(10, true, 0)
		return p.startsAt(0) > 0
	}
	if !waits(50, 1, 0) {
		t.Error("the round starts although most callers are about to join it")
	}
	if waits(5, 0, 0) {
		t.Error("the round of a node with few callers waits")
	}
	if waits(50, 40, 0) {
		t.Error("the round waits for answers that wait for the round")
	}
	if waits(50, 0, 10) {
		t.Error("rounds keep waiting for answers that never arrive")
	}
}
