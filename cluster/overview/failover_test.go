package overview

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestFailoverTimes(t *testing.T) {
	begin := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	at := func(millis int) time.Time { return begin.Add(time.Duration(millis) * time.Millisecond) }
	for _, test := range []struct {
		name string
		// broken is when the link broke, first and last when the two partitions had new masters.
		broken, first, last int
		started, duration   int
	}{
		{"the link breaks first", 100, 400, 750, 100, 650},
		{"all masters change in one step", 740, 750, 750, 700, 50},
		{"the link breaks last", 2000, 400, 750, 350, 400},
	} {
		changes := []apitypes.MastershipChange{{Time: at(-9000), Partition: 1, To: "n2"}, {Time: at(-9000), Partition: 2, To: "n2"}}
		f := tracker{changes: func() []apitypes.MastershipChange { return changes }}
		status := &operator.ClusterStatus{}
		status.Members = []apitypes.MemberStatus{{Name: "n1", NodeID: "1", State: "alive"}, {Name: "n2", NodeID: "2", State: "alive"}}
		status.Partitions = []operator.Partition{{ID: 1, Master: "n2"}, {ID: 2, Master: "n2"}}
		if got := f.follow(status, at(0), nil); got != nil {
			t.Fatalf("%s: failover %+v while all nodes are alive", test.name, got)
		}
		changes = append(changes, apitypes.MastershipChange{Time: at(test.first), Partition: 1, From: "n2", To: "n1"},
			apitypes.MastershipChange{Time: at(test.last), Partition: 2, From: "n2", To: "n1"})
		status.Partitions[0].Master, status.Partitions[1].Master, status.Members[1].State = "n1", "n1", "failed"
		got := f.follow(status, at(2100), map[string]time.Time{"2": at(test.broken)})
		if got == nil || !got.Done || got.Recovered != 2 ||
			!got.Started.Equal(at(test.started)) || got.DurationMillis != int64(test.duration) {
			t.Errorf("%s: got %+v, want 2 partitions in %d ms from %v on", test.name, got, test.duration, at(test.started))
		}
		status.Members[0].State = "failed"
		if got := f.follow(status, at(60_000), map[string]time.Time{"1": at(59_000), "2": at(test.broken)}); got.Node != "n1" || got.Done {
			t.Errorf("%s: after a second failure: got %+v, want the pending failover of n1", test.name, got)
		}
	}
}

func TestFailoverThatNobodyWatched(t *testing.T) {
	at := time.UnixMilli
	f := tracker{changes: func() []apitypes.MastershipChange {
		return []apitypes.MastershipChange{
			{Time: at(200), Partition: 1, From: "n2"},
			{Time: at(300), Partition: 2, From: "n2", To: "n3"},
			{Time: at(700), Partition: 1, To: "n1"},
			{Time: at(60_000), Partition: 1, From: "n1", To: "n2"},
		}
	}}
	f.recall("n2", at(100))
	want := (Failover{Node: "n2", Started: at(100), Partitions: 2, Recovered: 2, DurationMillis: 600, Done: true})
	if f.newest == nil || *f.newest != want {
		t.Errorf("got %+v, want %+v", f.newest, want)
	}
}
