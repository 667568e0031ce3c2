package operator

import (
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
)

// healthyNode is the status of a cluster of one node.
func healthyNode() *api.Status {
	s := &api.Status{
		Name: "n1", NodeID: "1", Epoch: 1, PartitionCount: 1, ReplicationFactor: 1,
		Members: []api.MemberStatus{{Name: "n1", NodeID: "1", State: "alive", Linked: true}},
		Health:  &api.HealthStatus{Epoch: 1},
	}
	for id := range uint64(2) {
		s.Partitions = append(s.Partitions, api.PartitionStatus{ID: id, Role: api.RoleMaster, Master: "n1", Replicas: []string{"n1"}})
	}
	return s
}

func TestOnlyAlertsThatFailCallsLowerTheVerdict(t *testing.T) {
	s := healthyNode()
	s.Alerts = []api.Alert{{Name: "a", Message: "soon"}, {Name: "a", Message: "soon"}}
	if c := Merge(s, map[string]*api.Status{"1": s}); c.Word != api.Healthy || len(c.Alerts) != 1 {
		t.Errorf("with a warning: %s, %v", c.Word, c.Alerts)
	}
	s.Alerts = append(s.Alerts, api.Alert{Name: "b", Message: "now", Fix: "act", FailsCalls: true})
	if v := Judge(s); v.Word != api.Degraded || !slices.Equal(v.Reasons, []string{"now"}) || !slices.Equal(v.Fixes, []string{"act"}) {
		t.Errorf("with failing calls: %+v", v)
	}
}

func TestVerdictSaysWhetherCallsSucceed(t *testing.T) {
	for name, test := range map[string]struct {
		change     func(*api.Status)
		word, text string
	}{
		"blocked master":           {func(s *api.Status) { s.Partitions[1].Blocked = "slow disks" }, api.Unavailable, "slow disks"},
		"blocked system partition": {func(s *api.Status) { s.Partitions[0].Blocked = "slow disks" }, api.Degraded, "slow disks"},
		"master of an old release": {func(s *api.Status) { s.Partitions[1].Outdated = "too old" }, api.Unavailable, "too old"},
		"restore": {func(s *api.Status) {
			s.Partitions[0].Blocked, s.Partitions[1].Blocked = "slow disks", "closed"
			s.OpenStates = []api.OpenState{{Kind: api.OpenRestore}}
		}, api.Unavailable, "a restore is not complete"},
		"newer actors": {func(s *api.Status) {
			s.Health.Backlog = &api.Backlog{Newer: []api.NewerActors{{Kind: "cart", WrittenVersion: 2, RunningVersion: 1, Count: 5}}}
		}, api.Degraded, "kind cart: version 2 wrote 5 actors, but nodes run version 1"},
		"different programs": {func(s *api.Status) {
			s.Kinds, s.Health.Backlog = []string{"blue"}, &api.Backlog{RefusedKinds: []string{"red"}}
		}, api.Degraded, "masters refuse calls to kind red: the nodes run different programs, and the kind is missing on n1"},
		"time far ahead": {func(s *api.Status) { s.Health.Backlog = &api.Backlog{TimeAheadMillis: 48 * 3600_000} }, api.Degraded, "2d ahead"},
		"time ahead":     {func(s *api.Status) { s.Health.Backlog = &api.Backlog{TimeAheadMillis: 8000} }, api.Healthy, "8s ahead"},
		"stalled joins": {func(s *api.Status) {
			s.Joining = []api.JoiningNode{{Name: "n2", Reason: "why", Stalled: true}, {Name: "n3"}, {Name: "n4", Reason: "why", Stalled: true}}
		}, api.Degraded, "n2 and n4 wait to be registered: why"},
		"overdue timers": {func(s *api.Status) {
			s.Health.Backlog = &api.Backlog{OverdueTimers: 2, OverdueKinds: []string{"cart"}}
		}, api.Healthy, "2 timers overdue by more than 30 s (cart)"},
	} {
		s := healthyNode()
		test.change(s)
		if c := Merge(s, map[string]*api.Status{"1": s}); c.Word != test.word || len(c.Alerts) != 1 || !strings.Contains(c.Alerts[0].Message, test.text) {
			t.Errorf("%s: %s with %+v; want %s with %q", name, c.Word, c.Alerts, test.word, test.text)
		}
	}
}
