package operator

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestAdviceForLockedActors(t *testing.T) {
	withoutMajority := func(s *apitypes.Status) {
		s.Health, s.Partitions[1] = nil, apitypes.PartitionStatus{ID: 1, Role: apitypes.RoleNone, Replicas: []string{"n2"}}
	}
	for name, test := range map[string]struct {
		change       func(*apitypes.Status)
		message, fix string
	}{
		"slow actor":     {func(*apitypes.Status) {}, "transactions have locked 2 actors", "slow handlers"},
		"blocked master": {func(s *apitypes.Status) { s.Partitions[1].Blocked = "slow" }, "wait for partition 1", "by themselves"},
		"no majority":    {withoutMajority, "wait for partition 1", "once the missing nodes return"},
		"lost partition": {func(s *apitypes.Status) { withoutMajority(s); s.LostPartitions = []uint64{1} }, "partition 1", "start empty"},
		"silent master": {
			func(s *apitypes.Status) { s.Locked, s.Health.Backlog = nil, &apitypes.Backlog{LockedActors: 3} }, "3 actors", "--addr",
		},
	} {
		s := healthyNode()
		s.Locked = &apitypes.LockedActors{Count: 2, Oldest: []apitypes.LockedActor{{Actor: "account/secret", Partition: 1}}}
		test.change(s)
		c := Merge(s, map[string]*apitypes.Status{"1": s})
		if len(c.Alerts) == 0 {
			t.Fatalf("%s: no alert", name)
		}
		a := c.Alerts[0]
		if a.Name != "locked_actors" || !a.FailsCalls || !strings.Contains(a.Message, test.message) || !strings.Contains(a.Fix, test.fix) ||
			strings.Contains(a.Message, "secret") {
			t.Errorf("%s: %+v; want %q and %q", name, a, test.message, test.fix)
		}
	}
}
