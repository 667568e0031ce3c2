package status

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// A restarted actor keeps the reason of its last failure.
func TestStatsOfFailedActors(t *testing.T) {
	var s Stats
	at := time.Unix(1_700_000_000, 0).UTC()
	for _, e := range []supervisor.Event{
		{Kind: supervisor.ChildFailed, Who: "replica/7", Why: "first", When: at.UnixNano()},
		{Kind: supervisor.Restarted, Who: "replica/7", When: at.UnixNano()},
		{Kind: supervisor.ChildFailed, Who: "ringowner", Why: "once", When: at.UnixNano()},
		{Kind: supervisor.GaveUp, Who: "replica/7", Why: "again", When: at.Add(time.Second).UnixNano()},
	} {
		s.Supervised(e)
	}
	want := []apitypes.SupervisedStatus{
		{Name: "replica/7", Restarts: 1, State: "gave up", Reason: "again", At: at.Add(time.Second)},
		{Name: "ringowner", State: "failed", Reason: "once", At: at},
	}
	if diff := cmp.Diff(want, s.Failures()); diff != "" {
		t.Error(diff)
	}
}

// The rate is that between the last two samples of the same mastership.
func TestCallRates(t *testing.T) {
	var s Stats
	now := time.Unix(1_700_000_000, 0)
	master := func(term, turns, reads uint64) []*messages.ReplicaReport {
		return []*messages.ReplicaReport{
			{Partition: 3, Role: "master", Term: term, Turns: turns, Reads: reads}, {Partition: 4, Role: "slave", Term: term, Turns: 9},
		}
	}
	for _, step := range []struct {
		after   time.Duration
		reports []*messages.ReplicaReport
		term    uint64
		want    float64
	}{
		{0, master(2, 1000, 0), 2, 0}, // no earlier sample
		{5 * time.Second, master(2, 1400, 100), 2, 100},
		{5 * time.Second, master(2, 1400, 100), 2, 0},
		{5 * time.Second, master(4, 50, 0), 4, 0}, // a new mastership
		{10 * time.Second, master(4, 150, 0), 4, 10},
		{5 * time.Second, nil, 4, 0},
	} {
		now = now.Add(step.after)
		s.sample(step.reports, now)
		if got := s.rate(3, step.term); got != step.want {
			t.Errorf("after %+v: %v calls/s, want %v", step, got, step.want)
		}
		if s.rate(3, step.term+1) != 0 || s.rate(4, step.term) != 0 {
			t.Error("a partition without a mastership has a rate")
		}
	}
}
