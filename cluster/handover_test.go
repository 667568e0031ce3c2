package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// A drain of the ring owner's node hands its role to another node.
func TestQuestionsToTheRingOwnerOutlastItsHandover(t *testing.T) {
	l := startLocal(t, 3, Config{Partitions: 2})
	ctx, nodes := within(t, time.Minute), l.Nodes()
	var asking sync.WaitGroup
	var done atomic.Bool
	defer asking.Wait()
	defer done.Store(true)
	for _, n := range nodes {
		asking.Go(func() {
			for poll := time.Tick(time.Millisecond); !done.Load(); <-poll {
				v, err := view{n}.Owner(ctx, true)
				if err != nil {
					t.Errorf("%s: %v", n.Name(), err)
					return
				}
				if !slices.ContainsFunc(v.GetMembers(), func(m *messages.OwnerMember) bool { return !m.GetSilent() }) {
					t.Errorf("%s: the ring owner answered before any member had reported: %v", n.Name(), v)
					return
				}
			}
		})
	}
	owner := func() string { return nodes[0].engine.Route().GetMasters()[ring.SystemPartition] }
	var first string
	waitFor(t, "a ring owner", func() bool { first = owner(); return first != "" })
	if _, err := (view{nodes[0]}).Stand(ctx, &messages.StandRequest{Node: first, State: messages.StandingState_STANDING_STATE_DRAINED}); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "another ring owner", func() bool { now := owner(); return now != "" && now != first })
	if v, err := (view{nodes[0]}).Owner(ctx, false); err != nil || v.GetNodeId() == first {
		t.Errorf("after the handover: %v, %v; want the view of the new ring owner", v, err)
	}
}

func TestStatusWaitsOnlyForHandovers(t *testing.T) {
	for name, test := range map[string]struct {
		elected time.Duration
		linked  bool
		master  string
		waited  time.Duration
	}{
		"handover":       {handoverPoll * 3 / 2, true, "n2", 2 * handoverPoll},
		"no election":    {time.Hour, true, "", handoverWait},
		"node is absent": {handoverPoll * 3 / 2, false, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				begin, before, after := time.Now(), &messages.Route{Masters: []string{""}}, &messages.Route{Masters: []string{"n2"}}
				route := func() *messages.Route {
					if time.Since(begin) < test.elected {
						return before
					}
					return after
				}
				got, err := afterHandovers(t.Context(), route, func(context.Context) (*api.Status, error) {
					return &api.Status{
						Members:    []api.MemberStatus{{Name: "n1", Self: true}, {Name: "n2", Linked: true}, {Name: "n3", Linked: test.linked}},
						Partitions: []api.PartitionStatus{{Master: route().GetMasters()[0], Replicas: []string{"n1", "n2", "n3"}}},
					}, nil
				})
				if waited := time.Since(begin); err != nil || got.Partitions[0].Master != test.master || waited != test.waited {
					t.Errorf("got %+v, %v after %v; want master %q after %v", got, err, waited, test.master, test.waited)
				}
			})
		})
	}
}
