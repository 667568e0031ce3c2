package cluster

import (
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// A drain of the ring owner's node hands its role to another node.
func TestQuestionsToTheRingOwnerOutlastItsTransfer(t *testing.T) {
	inVirtualTime(t, testQuestionsToTheRingOwnerOutlastItsTransfer)
}

func testQuestionsToTheRingOwnerOutlastItsTransfer(t *testing.T) {
	l := startLocal(t, 3, Config{Partitions: 2})
	ctx := within(t, time.Minute)
	nodes := l.Nodes()
	var asking sync.WaitGroup
	var done atomic.Bool
	defer asking.Wait()
	defer done.Store(true)
	for _, n := range nodes {
		asking.Go(func() {
			for poll := time.Tick(time.Millisecond); !done.Load(); <-poll {
				v, err := n.backend().Owner(ctx, true)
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
	if _, err := nodes[0].backend().Stand(ctx,
		&messages.StandRequest{Node: first, State: messages.StandingState_STANDING_STATE_DRAINED}); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "another ring owner", func() bool { now := owner(); return now != "" && now != first })
	if v, err := nodes[0].backend().Owner(ctx, false); err != nil || v.GetNodeId() == first {
		t.Errorf("after the transfer: %v, %v; want the view of the new ring owner", v, err)
	}
}
