package status

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

func TestStatusWaitsOnlyForTransfers(t *testing.T) {
	for name, test := range map[string]struct {
		elected time.Duration
		linked  bool
		master  string
		waited  time.Duration
	}{
		"transfer":       {transferPoll * 3 / 2, true, "n2", 2 * transferPoll},
		"no election":    {time.Hour, true, "", transferWait},
		"node is absent": {transferPoll * 3 / 2, false, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				begin := time.Now()
				before, after := &messages.Route{Masters: []string{""}}, &messages.Route{Masters: []string{"n2"}}
				route := func() *messages.Route {
					if time.Since(begin) < test.elected {
						return before
					}
					return after
				}
				got, err := afterTransfers(t.Context(), route, func(context.Context) (*apitypes.Status, error) {
					return &apitypes.Status{
						Members: []apitypes.MemberStatus{
							{Name: "n1", Self: true}, {Name: "n2", Linked: true}, {Name: "n3", Linked: test.linked},
						},
						Partitions: []apitypes.PartitionStatus{{Master: route().GetMasters()[0], Replicas: []string{"n1", "n2", "n3"}}},
					}, nil
				})
				if waited := time.Since(begin); err != nil || got.Partitions[0].Master != test.master || waited != test.waited {
					t.Errorf("got %+v, %v after %v; want master %q after %v", got, err, waited, test.master, test.waited)
				}
			})
		})
	}
}

func TestJoinProblems(t *testing.T) {
	members := []gossip.Member{
		{Name: "n1", State: gossip.Alive, ClusterID: "c1", GossipAddress: "h:1"},
		{Name: "n2", State: gossip.Alive, ClusterID: "c1", GossipAddress: "h:2"},
		{Name: "self", State: gossip.Alive, Self: true},
	}
	if got := joinProblems(members, nil); len(got) != 0 {
		t.Errorf("one cluster: %q", got)
	}
	members = append(members, gossip.Member{Name: "n3", State: gossip.Alive, ClusterID: "c2", GossipAddress: "h:3"})
	got := joinProblems(members, map[string]error{"h:4": errors.New("join h:4: refused")})
	want := "--join names nodes of different clusters: n1 at h:1 of cluster c1, n3 at h:3 of cluster c2|join h:4: refused"
	if strings.Join(got, "|") != want {
		t.Errorf("two clusters: %q, want %q", got, want)
	}
}

func TestRefusedAlerts(t *testing.T) {
	now := time.Now()
	table := &messages.Table{Epoch: 3, Level: ring.Level2, Members: []*messages.Member{{NodeId: "member"}, {NodeId: "downgraded"}}}
	for id, test := range map[string]struct {
		level uint32
		age   time.Duration
		want  string
	}{
		"member":     {2, time.Hour, ""},
		"linked":     {2, time.Hour, ""},
		"joining":    {2, time.Second, ""},
		"old":        {1, time.Second, "feature level 1"},
		"downgraded": {1, time.Hour, "feature level 1"},
		"cut off":    {2, time.Hour, "no link"},
	} {
		m := gossip.Member{State: gossip.Alive, Since: now.Add(-test.age)}
		m.NodeID, m.Name, m.Level = id, id, test.level
		alerts := refusedAlerts([]gossip.Member{m}, []string{"linked"}, table, now)
		if (len(alerts) > 0) != (test.want != "") || (len(alerts) > 0 && !strings.Contains(alerts[0].Message, test.want)) {
			t.Errorf("%s: alerts %v, want %q", id, alerts, test.want)
		}
	}
}
