package apitypes

import (
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

func TestJoiningOf(t *testing.T) {
	now := time.Unix(1e9, 0)
	member := func(id string, age time.Duration) MemberStatus {
		return MemberStatus{Name: id, NodeID: id, State: "alive", Linked: true, Since: now.Add(-age)}
	}
	table := &messages.Table{Epoch: 1, Members: []*messages.Member{{NodeId: "a"}, {NodeId: "b"}, {NodeId: "c"}}}
	reported := []*messages.JoiningNode{
		{NodeId: "b", Name: "b", Registered: true, Reason: "unstable", WaitedMs: 1000, NormalMs: 70_000},
		{NodeId: "c", Name: "c", Registered: true, Reason: "approval", WaitedMs: 90_000},
	}
	members := []MemberStatus{member("a", time.Hour), member("b", 80*time.Second), member("d", time.Second), member("e", time.Hour)}
	const unreported = "the ring owner has not answered a report"
	want := []JoiningNode{
		{Name: "b", Registered: true, Reason: "unstable", WaitedMillis: 80_000, Stalled: true},
		{Name: "c", Registered: true, Reason: "approval", WaitedMillis: 90_000},
		{Name: "d", Reason: unreported, WaitedMillis: 1000},
		{Name: "e", Reason: unreported, WaitedMillis: 3600_000, Stalled: true},
	}
	if got := JoiningOf(reported, members, table, now); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	lines := []string{"b waits for replicas: unstable", "c waits for replicas: approval", "d and e wait to be registered: " + unreported}
	if got := DescribeJoining(want); !slices.Equal(got, lines) {
		t.Errorf("got %q, want %q", got, lines)
	}
}
