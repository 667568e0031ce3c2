package operator

import (
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// healthyNode is the status of a cluster of one node.
func healthyNode() *apitypes.Status {
	s := &apitypes.Status{
		Name: "n1", NodeID: "1", Epoch: 1, PartitionCount: 1, ReplicationFactor: 1,
		Members: []apitypes.MemberStatus{{Name: "n1", NodeID: "1", State: "alive", Linked: true}},
		Health:  &apitypes.HealthStatus{Epoch: 1},
	}
	for id := range uint64(2) {
		s.Partitions = append(s.Partitions,
			apitypes.PartitionStatus{ID: id, Role: apitypes.RoleMaster, Master: "n1", Replicas: []string{"n1"}})
	}
	return s
}

func TestOnlyAlertsThatFailCallsLowerTheVerdict(t *testing.T) {
	s := healthyNode()
	s.Alerts = []apitypes.Alert{{Name: "a", Message: "soon"}, {Name: "a", Message: "soon"}}
	if c := Merge(s, map[string]*apitypes.Status{"1": s}); c.Word != apitypes.Healthy || len(c.Alerts) != 1 {
		t.Errorf("with a warning: %s, %v", c.Word, c.Alerts)
	}
	s.Alerts = append(s.Alerts, apitypes.Alert{Name: "b", Message: "now", Fix: "act", FailsCalls: true})
	if v := Judge(s); v.Word != apitypes.Degraded || !slices.Equal(v.Reasons, []string{"now"}) || !slices.Equal(v.Fixes, []string{"act"}) {
		t.Errorf("with failing calls: %+v", v)
	}
}

func TestVerdictSaysWhetherCallsSucceed(t *testing.T) {
	for name, test := range map[string]struct {
		change     func(*apitypes.Status)
		word, text string
	}{
		"blocked master": {
			func(s *apitypes.Status) { s.Partitions[1].Blocked = "slow disks" }, apitypes.Unavailable, "slow disks",
		},
		"blocked system partition": {func(s *apitypes.Status) { s.Partitions[0].Blocked = "slow disks" }, apitypes.Degraded, "slow disks"},
		"master of an old release": {func(s *apitypes.Status) { s.Partitions[1].Outdated = "too old" }, apitypes.Unavailable, "too old"},
		"restore": {func(s *apitypes.Status) {
			s.Partitions[0].Blocked, s.Partitions[1].Blocked = "slow disks", "closed"
			s.OpenStates = []apitypes.OpenState{{Kind: apitypes.OpenRestore}}
		}, apitypes.Unavailable, "a restore is not complete"},
		"newer actors": {func(s *apitypes.Status) {
			s.Health.Backlog = &apitypes.Backlog{
				Newer: []apitypes.NewerActors{{Kind: "cart", WrittenVersion: 2, RunningVersion: 1, Count: 5}},
			}
		}, apitypes.Degraded, "kind cart: version 2 wrote 5 actors, but nodes run version 1"},
		"different programs": {func(s *apitypes.Status) {
			s.Kinds, s.Health.Backlog = []string{"blue"}, &apitypes.Backlog{RefusedKinds: []string{"red"}}
		}, apitypes.Degraded, "masters refuse calls to kind red: the nodes run different programs, and the kind is missing on n1"},
		"time far ahead": {
			func(s *apitypes.Status) { s.Health.Backlog = &apitypes.Backlog{TimeAheadMillis: 48 * 3600_000} },
			apitypes.Degraded, "2d ahead",
		},
		"time ahead": {
			func(s *apitypes.Status) { s.Health.Backlog = &apitypes.Backlog{TimeAheadMillis: 8000} }, apitypes.Healthy, "8s ahead",
		},
		"stalled joins": {func(s *apitypes.Status) {
			s.Joining = []apitypes.JoiningNode{
				{Name: "n2", Reason: "why", Stalled: true}, {Name: "n3"}, {Name: "n4", Reason: "why", Stalled: true},
			}
		}, apitypes.Degraded, "n2 and n4 wait to be registered: why"},
		"overdue timers": {func(s *apitypes.Status) {
			s.Health.Backlog = &apitypes.Backlog{OverdueTimers: 2, OverdueKinds: []string{"cart"}}
		}, apitypes.Healthy, "2 timers overdue by more than 30 s (cart)"},
	} {
		s := healthyNode()
		test.change(s)
		c := Merge(s, map[string]*apitypes.Status{"1": s})
		if c.Word != test.word || len(c.Alerts) != 1 || !strings.Contains(c.Alerts[0].Message, test.text) {
			t.Errorf("%s: %s with %+v; want %s with %q", name, c.Word, c.Alerts, test.word, test.text)
		}
	}
}
