package operator

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// nodeStatus is what n1, one of three nodes, reports about two partitions and the system
// partition. All replicas are on all nodes.
func nodeStatus(change func(*apitypes.Status)) *apitypes.Status {
	names := []string{"n1", "n2", "n3"}
	s := &apitypes.Status{
		Name: "n1", NodeID: "id-n1", Epoch: 3, PartitionCount: 2, ReplicationFactor: 3,
		Health: &apitypes.HealthStatus{Epoch: 3, CanLose: 1},
	}
	for id, name := range names {
		s.Members = append(s.Members,
			apitypes.MemberStatus{Name: name, NodeID: "id-" + name, State: "alive", Linked: true, Copies: 3, APIAddress: name + ":7420"})
		s.Health.Members = append(s.Health.Members, apitypes.MemberHealth{Name: name, NodeID: "id-" + name})
		s.Partitions = append(s.Partitions,
			apitypes.PartitionStatus{ID: uint64(id), Term: 5, Role: apitypes.RoleSlave, Master: name, Replicas: names})
	}
	s.Partitions[0].Role = apitypes.RoleMaster
	if change != nil {
		change(s)
	}
	return s
}

// TestJudge checks the verdict that a node gives on its own, for /v1/status, /readyz and
// metrics.
func TestJudge(t *testing.T) {
	fail := func(s *apitypes.Status, name string, at int) {
		s.Members[at].State, s.Members[at].Linked, s.Health.Members[at].Silent = "failed", false, true
		for id := range s.Partitions {
			if s.Partitions[id].Master == name {
				s.Partitions[id].Master = ""
			}
		}
	}
	for name, test := range map[string]struct {
		change    func(*apitypes.Status)
		word      string
		canLose   int
		tolerance string
		reason    string
		fix       string
	}{
		"healthy": {nil, apitypes.Healthy, 1, "any 1 node", "", ""},
		"a replica lags": {func(s *apitypes.Status) {
			s.Health.CanLose = 0
			s.Health.Partitions = []apitypes.PartitionHealth{{ID: 1, Master: "n2", Current: 2, Wanted: 3, Lacking: []string{"n3"}}}
		}, apitypes.Degraded, 0, "none", "1 partition has 2 of 3 replicas: n3 is catching up", ""},
		"a node failed": {func(s *apitypes.Status) {
			fail(s, "n3", 2)
			s.Partitions[2].Master = "n1"
		}, apitypes.Degraded, 0, "none", "n3 (n3:7420) has failed", "restart n3"},
		"a node was stopped": {func(s *apitypes.Status) {
			fail(s, "n3", 2)
			s.Members[2].State, s.Partitions[2].Master = "left", "n1"
		}, apitypes.Degraded, 0, "none", "2 partitions have 2 of 3 replicas: n3 is down", "restart n3"},
		"two nodes run without their data": {func(s *apitypes.Status) {
			for at, name := range []string{"n2", "n3"} {
				fail(s, name, at+1)
				s.Members = append(s.Members, apitypes.MemberStatus{Name: name, NodeID: "new-" + name, State: "alive", Linked: true})
			}
			s.Health = nil
		}, apitypes.Unavailable, -1, "none", "n2 runs as a new node, without its data, n3 runs as a new node", "recover plan"},
		"two nodes failed": {func(s *apitypes.Status) {
			fail(s, "n2", 1)
			fail(s, "n3", 2)
		}, apitypes.Unavailable, -1, "none", "2 of 2 partitions have no master", "restart n2 and n3"},
		"two nodes are unreachable": {func(s *apitypes.Status) {
			s.Members[1].Linked, s.Members[2].Linked, s.Health = false, false, nil
		}, apitypes.Unavailable, -1, "none", "n3 (n3:7420) is unreachable", "check that n2 and n3 are running"},
		"the system partition has no master": {
			func(s *apitypes.Status) { s.Partitions[0].Role, s.Partitions[0].Master = apitypes.RoleSlave, "" },
			apitypes.Degraded, 1, "any 1 node", "the system partition has no master", "",
		},
		"the ring owner is new": {func(s *apitypes.Status) { s.Health = nil }, apitypes.Healthy, 0, "unknown", "", ""},
		"no cluster yet": {func(s *apitypes.Status) {
			*s = apitypes.Status{Name: "n1", NodeID: "id-n1", Reasons: []string{"it waits for 2 more nodes"}}
		}, apitypes.Forming, -1, "none", "it waits for 2 more nodes", ""},
	} {
		v := Judge(nodeStatus(test.change))
		if v.Word != test.word || v.CanLose != test.canLose || !strings.HasPrefix(v.FailureTolerance, test.tolerance) ||
			!strings.Contains(strings.Join(v.Reasons, "\n"), test.reason) || !strings.Contains(strings.Join(v.Fixes, "\n"), test.fix) {
			t.Errorf("%s: %+v, want %s, %d, %q with reason %q and fix %q",
				name, v, test.word, test.canLose, test.tolerance, test.reason, test.fix)
		}
		if advised := strings.Contains(strings.Join(v.Fixes, "\n"), "recover plan"); advised != (v.Word == apitypes.Unavailable) {
			t.Errorf("%s: fixes %q, want a recovery exactly if the majority is lost", name, v.Fixes)
		}
		if test.reason == "" && len(v.Reasons) > 0 {
			t.Errorf("%s: reasons %q, want none", name, v.Reasons)
		}
	}
}

// A partition that gets nearly all calls is hot, however few calls the others get.
func TestHotPartitions(t *testing.T) {
	o := &ClusterStatus{PartitionCount: 64, Partitions: make([]Partition, 65)}
	for i := range o.Partitions {
		o.Partitions[i] = Partition{ID: uint64(i), CallsPerSec: 100, Master: "n1"}
	}
	if hot := o.findHot(); len(hot) != 0 {
		t.Errorf("even: %+v", hot)
	}
	o.Partitions[7].CallsPerSec = 4000
	if hot := o.findHot(); len(hot) != 1 || hot[0].ID != 7 || hot[0].Times < 20 {
		t.Errorf("%+v", hot)
	}
}

// The status promises a rebuild only if one can happen.
func TestRebuildIsAnnouncedOnlyIfPossible(t *testing.T) {
	for name, test := range map[string]struct {
		// Partition 1 is on n1, n2 and n3.
		nodes        int
		system, down []string
		standing     string
		then         string
	}{
		"with a spare node": {
			nodes: 4, system: []string{"n1", "n2", "n3"}, down: []string{"n3"}, then: "rebuild on other nodes starts soon",
		},
		"without a majority of replicas": {
			nodes: 5, system: []string{"n1", "n4", "n5"}, down: []string{"n2", "n3"}, then: "no rebuild without a majority of the replicas",
		},
		"without a ring owner": {
			nodes: 5, system: []string{"n1", "n3", "n4"}, down: []string{"n3", "n4"},
			then: "no rebuild while the system partition has no majority",
		},
		"without a majority of nodes": {
			nodes: 6, system: []string{"n1", "n2", "n3"}, down: []string{"n3", "n5", "n6"}, then: "no rebuild until most nodes are up",
		},
		"dead, without a spare node": {
			nodes: 3, system: []string{"n1", "n2", "n3"}, down: []string{"n3"}, standing: apitypes.StandingDead,
			then: "no spare node: add a node",
		},
	} {
		s := nodeStatus(func(s *apitypes.Status) {
			s.Health, s.Members, s.ReplaceAfterMillis = nil, nil, 1000
			for i := range test.nodes {
				name := fmt.Sprint("n", i+1)
				m := apitypes.MemberStatus{Name: name, NodeID: "id-" + name, State: "alive", Linked: true, Copies: 1}
				if slices.Contains(test.down, name) {
					m.State, m.Linked, m.Standing = "failed", false, test.standing
					m.Since = time.Now().Add(-time.Hour)
				}
				s.Members = append(s.Members, m)
			}
			s.Partitions[0].Replicas = test.system
		})
		c := Merge(s, map[string]*apitypes.Status{s.NodeID: s})
		if len(c.Missing) != 1 || c.Missing[0].Then != test.then {
			t.Errorf("%s: got %+v, want %q", name, c.Missing, test.then)
		}
	}
}
