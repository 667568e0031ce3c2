package inspectcmd

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// threeNodes returns the status of three healthy nodes with two partitions.
func threeNodes() map[string]*apitypes.Status {
	views := map[string]*apitypes.Status{}
	for _, name := range []string{"n1", "n2", "n3"} {
		s := &apitypes.Status{Name: name, NodeID: "id-" + name, Epoch: 3, PartitionCount: 2, ReplicationFactor: 3, Ready: true}
		for _, other := range []string{"n1", "n2", "n3"} {
			s.Members = append(s.Members,
				apitypes.MemberStatus{Name: other, NodeID: "id-" + other, State: "alive", Linked: true, APIAddress: other + ":7420"})
		}
		for id, master := range []string{"n1", "n2", "n3"} {
			role := apitypes.RoleSlave
			if master == name {
				role = apitypes.RoleMaster
			}
			s.Partitions = append(s.Partitions, apitypes.PartitionStatus{
				ID: uint64(id), Term: 5, Role: role, Master: master, Commit: 100, Applied: 90, Replicas: []string{"n1", "n2", "n3"},
			})
		}
		s.Health = &apitypes.HealthStatus{Epoch: 3, CanLose: 1}
		for _, m := range s.Members {
			s.Health.Members = append(s.Health.Members, apitypes.MemberHealth{Name: m.Name, NodeID: m.NodeID})
		}
		views[s.NodeID] = s
	}
	return views
}

// without returns the status of the remaining nodes after some were killed.
func without(names ...string) map[string]*apitypes.Status {
	views := threeNodes()
	for _, gone := range names {
		delete(views, "id-"+gone)
	}
	for _, v := range views {
		for i := range v.Members {
			for _, gone := range names {
				if v.Members[i].Name == gone {
					v.Members[i].State, v.Members[i].Linked = "failed", false
					v.Health.Members[i].Silent = true
				}
			}
		}
	}
	return views
}

func look(views map[string]*apitypes.Status) *overview {
	for _, name := range []string{"n1", "n2", "n3"} {
		if first := views["id-"+name]; first != nil {
			return merge(first, views)
		}
	}
	return nil
}

func TestVerdict(t *testing.T) {
	elect := func(views map[string]*apitypes.Status, partition int, master string) map[string]*apitypes.Status {
		for _, v := range views {
			p := &v.Partitions[partition]
			p.Term++
			p.Master, p.Role = master, apitypes.RoleSlave
			if v.Name == master {
				p.Role = apitypes.RoleMaster
			}
		}
		return views
	}
	unseen := threeNodes() // gossip has not noticed yet, the link has
	delete(unseen, "id-n3")
	unseen["id-n1"].Members[2].Linked, unseen["id-n2"].Members[2].Linked = false, false
	for _, v := range unseen {
		v.Health.Members[2].Silent = true
	}
	far := threeNodes() // we cannot reach the others, who are well
	delete(far, "id-n2")
	delete(far, "id-n3")
	behind := threeNodes()
	behind["id-n1"].Partitions[1].Commit = 5000
	behind["id-n2"].Partitions[1].Commit = 5000
	forming := map[string]*apitypes.Status{"id-n1": {Name: "n1", NodeID: "id-n1", Reasons: []string{"it waits for 2 more nodes"}}}
	stopped := threeNodes()
	stopped["id-n3"].Partitions[1].Role = apitypes.RoleStopped

	failing := threeNodes()
	failing["id-n1"].Partitions[1].Troubled = []apitypes.FailingActor{
		{Actor: "bank/a", Reason: "Add panicked: no", Panics: 4, Quarantined: 1, AgoMillis: 2000},
	}

	for name, test := range map[string]struct {
		views       map[string]*apitypes.Status
		verdict     string
		up          int
		withMaster  int
		fullyCopied int
		canLose     int
		says        string
	}{
		"all is well":      {threeNodes(), "HEALTHY", 3, 2, 2, 1, "failure tolerance: any 1 node"},
		"others not ours":  {far, "HEALTHY", 3, 2, 2, 1, "HEALTHY"},
		"one gone":         {elect(without("n3"), 2, "n1"), "DEGRADED", 2, 2, 0, 0, "fix: restart n3 with its data directory"},
		"one gone, before": {without("n3"), "DEGRADED", 2, 1, 0, 0, "1 of 2 partitions have a master"},
		"gossip is late":   {elect(unseen, 2, "n1"), "DEGRADED", 2, 2, 0, 0, "n3  n3:7420  unreachable"},
		"two gone":         {without("n2", "n3"), "UNAVAILABLE", 1, 0, 0, -1, "0 of 2 partitions have a master"},
		"slave behind":     {behind, "HEALTHY", 3, 2, 2, 1, "HEALTHY"},
		"not formed":       {forming, "FORMING", 0, 0, 0, -1, "it waits for 2 more nodes"},
		"a failing actor": {
			failing, "HEALTHY", 3, 2, 2, 1,
			"bank/a  Add panicked: no (2s ago, 4 times in 10 minutes); 1 request quarantined",
		},
		"replica stopped": {stopped, "DEGRADED", 3, 2, 1, 0, "1 have 3 replicas"},
	} {
		o := look(test.views)
		if o.Word != test.verdict || o.NodesUp != test.up || o.WithMaster != test.withMaster ||
			o.FullyReplicated != test.fullyCopied || o.CanLose != test.canLose {
			t.Errorf("%s: got %s, %d up, %d with master, %d copied, can lose %d; want %+v",
				name, o.Word, o.NodesUp, o.WithMaster, o.FullyReplicated, o.CanLose, test)
		}
		p := new(term.Terminal).Page()
		o.text(p)
		if !strings.Contains(p.String(), test.says) {
			t.Errorf("%s: the text does not say %q:\n%s", name, test.says, p.String())
		}
	}
	if p := look(behind).Partitions[1]; p.State != operator.StateBehind || p.Lag != 4900 {
		t.Errorf("a slave that is behind: %+v", p)
	}
	if p := look(without("n2", "n3")).Partitions[1]; p.State != operator.StateNoMajority || p.Master != "" {
		t.Errorf("no majority: %+v", p)
	}
}

// withHealth returns three nodes with a changed health report.
func withHealth(change func(v *apitypes.Status, h *apitypes.HealthStatus)) map[string]*apitypes.Status {
	views := threeNodes()
	for _, v := range views {
		change(v, v.Health)
	}
	return views
}

// The health report of the ring owner overrides what nodes report about themselves.
func TestHealthReportOverridesNodes(t *testing.T) {
	cut := withHealth(func(v *apitypes.Status, h *apitypes.HealthStatus) {
		h.Members[1].Silent, h.CanLose = true, 0
		for id := range 3 {
			h.Partitions = append(h.Partitions,
				apitypes.PartitionHealth{ID: uint64(id), Master: "n1", Current: 2, Wanted: 3, Lacking: []string{"n2"}})
		}
		v.Members[1].Linked = v.Name == "n2"
	})
	oneLink := withHealth(func(_ *apitypes.Status, h *apitypes.HealthStatus) {
		h.CanLose, h.Members[1].Unreachable, h.Members[2].Unreachable = 0, []string{"n3"}, []string{"n2"}
	})
	oneWay := withHealth(func(_ *apitypes.Status, h *apitypes.HealthStatus) {
		h.CanLose = 0
		h.Members[0].Unreachable = []string{"n2"}
		h.Members[1].Unreachable = []string{"n1", "n3"}
		h.Members[2].Unreachable = []string{"n2"}
	})
	gossip := withHealth(func(v *apitypes.Status, _ *apitypes.HealthStatus) { v.Members[1].State = "failed" })
	system := withHealth(func(_ *apitypes.Status, h *apitypes.HealthStatus) {
		h.CanLose = 0
		h.Partitions = []apitypes.PartitionHealth{{ID: 0, Master: "n1", Current: 2, Wanted: 3, Lacking: []string{"n3"}}}
	})
	replaced := withHealth(func(v *apitypes.Status, h *apitypes.HealthStatus) {
		v.Members = append(v.Members,
			apitypes.MemberStatus{Name: "n3-abcdef", NodeID: "old", State: "unknown", Standing: apitypes.StandingDead})
		h.Members = append(h.Members, apitypes.MemberHealth{Name: "n3-abcdef", NodeID: "old", Silent: true, Replaced: true})
		for i := range v.Partitions {
			v.Partitions[i].Replicas = []string{"n1", "n2", "n3-abcdef"}
		}
		h.CanLose = 0
	})
	kinds := withHealth(func(v *apitypes.Status, _ *apitypes.HealthStatus) {
		v.Kinds = []string{"cart"}
		if v.Name == "n3" {
			v.Kinds = []string{"cart", "coupon"}
		}
	})
	unjudged := withHealth(func(v *apitypes.Status, _ *apitypes.HealthStatus) { v.Health = nil })
	for name, test := range map[string]struct {
		views      map[string]*apitypes.Status
		verdict    string
		says, hush []string
	}{
		"a firewall lets gossip through only": {
			cut, "DEGRADED",
			[]string{
				"n2  n2:7420  unreachable", "2 of 3 replicas: other nodes cannot reach n2",
				"failure tolerance: none", "check that n2 is running",
			},
			[]string{"start n2"},
		},
		"one link is cut": {
			oneLink, "DEGRADED", []string{"n2 and n3 cannot reach each other", "failure tolerance: none"}, []string{"start"},
		},
		"one is cut off one way": {
			oneWay, "DEGRADED", []string{"n2  n2:7420  unreachable", "check that n2 is running"}, []string{"n1 and", "start"},
		},
		"gossip only is cut": {
			gossip, "HEALTHY", []string{"3 of 3 nodes", "failure tolerance: any 1 node"}, []string{"start", "failed"},
		},
		"the system partition": {
			system, "DEGRADED",
			[]string{"the system partition has 2 of 3 replicas: n3 is catching up", "failure tolerance: none"},
			[]string{"start"},
		},
		"a disk was lost": {
			replaced, "DEGRADED", []string{"n3-abcdef lost its disk", "being rebuilt on other nodes"}, []string{"start", " - ", "intact"},
		},
		"an upgrade adds a kind": {kinds, "HEALTHY", []string{"kind coupon is missing on n1, n2: calls to it may fail"}, []string{"cart"}},
		"the ring owner is new":  {unjudged, "HEALTHY", []string{"failure tolerance: unknown"}, []string{"any 1 node"}},
	} {
		o := look(test.views)
		p := new(term.Terminal).Page()
		o.text(p)
		text := p.String()
		for _, says := range test.says {
			if !strings.Contains(text, says) || o.Word != test.verdict {
				t.Errorf("%s: %s; the text does not say %q:\n%s", name, o.Word, says, text)
			}
		}
		for _, hush := range test.hush {
			if strings.Contains(text, hush) {
				t.Errorf("%s: the text says %q:\n%s", name, hush, text)
			}
		}
	}
}

// withoutN3 returns a cluster of four nodes in which n3 is down, with a change of the
// nodes' status.
func withoutN3(change func(*apitypes.Status)) *overview {
	views := without("n3")
	for _, v := range views {
		v.ReplaceAfterMillis = 300_000
		v.Members = append(v.Members,
			apitypes.MemberStatus{Name: "n4", NodeID: "id-n4", State: "alive", Linked: true, APIAddress: "n4:7420"})
		for i := range v.Members {
			if v.Members[i].Name == "n3" {
				v.Members[i].Since = time.Now().Add(-40 * time.Second)
			}
		}
		if change != nil {
			change(v)
		}
	}
	return look(views)
}

// Status shows which replicas are missing, why, and what happens next.
func TestStatusExplainsMissingReplicas(t *testing.T) {
	show := func(o *overview) string {
		p := new(term.Terminal).Page()
		o.text(p)
		return p.String()
	}
	standing := func(name, standing, reason string) func(*apitypes.Status) {
		return func(v *apitypes.Status) {
			for i := range v.Members {
				if m := &v.Members[i]; m.Name == name {
					m.Standing, m.StandingReason = standing, reason
					m.StandingSince = time.Now().Add(-2 * time.Minute)
					m.Masters, m.Copies = 1, 31
				}
			}
		}
	}
	target := func(v *apitypes.Status) {
		p := &v.Partitions[1]
		p.Target, p.MoveReason = []string{"n1", "n2", "n4"}, "n3 is dead"
		if p.Role == apitypes.RoleMaster {
			p.Voters = []string{"n1", "n2", "n3"}
			p.Copying = []apitypes.CopyStatus{{Node: "n4", Match: 1, Last: 2, Step: "catching up"}}
		}
	}
	former := func(v *apitypes.Status) {
		v.Former = []apitypes.FormerStatus{{Name: "n3", NodeID: "id-n3"}, {Name: "n7", NodeID: "id-n7"}}
		v.Members = append(v.Members, apitypes.MemberStatus{Name: "n7", NodeID: "id-n7", State: "alive", Standing: apitypes.StandingFormer})
		for i := range v.Partitions {
			v.Partitions[i].Replicas = []string{"n1", "n2", "n4"}
		}
		v.Partitions[2].Master = "n1"
	}
	hot := func(v *apitypes.Status) {
		if v.Name == "n2" {
			v.Partitions[1].CallsPerSec = 0.1
		}
	}
	for name, test := range map[string]struct {
		o       *overview
		verdict string
		says    []string
	}{
		"a node is gone": {
			withoutN3(nil), "DEGRADED",
			[]string{"2 partitions have 2 of 3 replicas: n3 has been down for 40s", "rebuild on other nodes starts in 4m20s"},
		},
		"there is no other": {look(func() map[string]*apitypes.Status {
			views := without("n3")
			for _, v := range views {
				v.ReplaceAfterMillis = 300_000
			}
			return views
		}()), "DEGRADED", []string{"no spare node: restart it or add a node"}},
		"it is dead": {
			withoutN3(standing("n3", apitypes.StandingDead, "no report for 5m0s")), "DEGRADED", []string{
				"n3 was declared dead 2m ago", "its replicas are being rebuilt on other nodes",
				"dead for 2m, 31 replicas left: no report for 5m0s",
			},
		},
		"its copies move": {withoutN3(target), "DEGRADED", []string{"1 move running"}},
		"it is no member": {
			withoutN3(former), "HEALTHY",
			[]string{"3 of 3 nodes, all 2 partitions", "n7 is no longer a member; you can stop it", "failure tolerance: any 1 node"},
		},
		"one leaves": {
			withoutN3(standing("n2", apitypes.StandingLeaving, "requested by an operator")), "DEGRADED",
			[]string{"n2  n2:7420  alive, decommissioning for 2m, 31 replicas left: requested by an operator"},
		},
		"one is drained": {
			withoutN3(standing("n2", apitypes.StandingDrained, "new disk")),
			"DEGRADED",
			[]string{"drained for 2m, 1 mastership left: new disk"},
		},
		"a little traffic": {withoutN3(hot), "DEGRADED", []string{"2 partitions have 2 of 3"}},
	} {
		text := show(test.o)
		for _, says := range test.says {
			if !strings.Contains(text, says) || test.o.Word != test.verdict {
				t.Errorf("%s: %s; the text does not say %q:\n%s", name, test.o.Word, says, text)
			}
		}
	}
	if text := show(withoutN3(hot)); strings.Contains(text, "hot") {
		t.Errorf("a call in ten seconds makes no partition hot:\n%s", text)
	}
	p := withoutN3(target).Partitions[1]
	if len(p.Replicas) != 4 || !p.Replicas[3].Arriving || !p.Replicas[2].Leaving ||
		p.Step != "catching up" || p.State != operator.StateMissing {
		t.Errorf("a partition on its way: %+v", p)
	}
}
