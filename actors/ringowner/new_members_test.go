package ringowner

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// A new cluster has to reach three replicas quickly, because the loss of its first node
// loses data until then.
func TestSmallPartitionsReplicateQuickly(t *testing.T) {
	for _, test := range []struct {
		bytes        uint64
		most, moving int
	}{{4 << 10, 12, 64}, {1 << 20, 60, 25}, {1 << 30, 600, 4}} {
		c := newCluster(t, 3, ring.NewTable("cluster", nodes("a"), 64, 3), nil)
		c.bytes = test.bytes
		c.seconds(3)
		c.join("b", "c")
		took := c.settled(test.most)
		t.Logf("with %d bytes each: %d s, %d moves at once", test.bytes, took, c.busiest)
		if c.busiest > test.moving {
			t.Errorf("with %d bytes each, %d partitions moved at once; %d may", test.bytes, c.busiest, test.moving)
		}
	}
}

// Advice takes nodes into account that were just added.
func TestAdviceCountsAddedNodes(t *testing.T) {
	c := newCluster(t, 4, ring.NewTable("cluster", nodes("a"), 8, 3), nil)
	for _, step := range []struct{ joins, wish string }{{"", "add 2 nodes"}, {"b", "add 1 node"}, {"c", ""}} {
		if step.joins != "" {
			c.join(step.joins)
		}
		c.seconds(1)
		if got := strings.Join(c.ask().Wishes, "; "); !strings.Contains(got, step.wish) || (step.wish == "" && got != "") {
			t.Errorf("%q joined: the advice is %q, want %q", step.joins, got, step.wish)
		}
	}
}

// A short-lived member without replicas does not block balancing, and may return under
// its identity.
func TestShortLivedMemberIsForgotten(t *testing.T) {
	c := newCluster(t, 4, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), nil)
	c.seconds(3)
	c.join("z")
	c.seconds(4)
	if ring.MemberByID(c.ring.table(), "z") == nil {
		t.Fatal("z did not become a member")
	}
	c.nodes["z"].down = true
	for _, g := range c.groups { // a restart of the others left all masters on one of them
		g.master, g.term = g.voters[0], g.term+1
	}
	c.seconds(4)
	if waits := c.ask().Waits; waits != "" {
		t.Errorf("the owner waits for a node without replicas: %s", waits)
	}
	c.seconds(10)
	if ring.MemberByID(c.ring.table(), "z") != nil {
		t.Error("z left without replicas and is still a member")
	}
	on := map[string]int{}
	for _, g := range c.groups {
		on[g.on[g.master]]++
	}
	if on["a"] < 5 || on["b"] < 5 || on["c"] < 5 {
		t.Errorf("the masterships are not balanced: %v", on)
	}
	c.nodes["z"].down = false
	c.settled(300)
	if replicasOn(c.ring.table(), "z") == 0 {
		t.Error("z returned and received no replicas")
	}
	c.nodes["z"].down = true
	c.seconds(60)
	if ring.MemberByID(c.ring.table(), "z") == nil {
		t.Error("a member with copies was forgotten")
	}
}

// A member that stays for less than JoinStable gets no replicas, however small the groups are.
// Otherwise the restart of one more node would cost them their majority.
func TestVisitorOfSharedLogsGetsNoReplicas(t *testing.T) {
	members := nodes("a", "b", "c")
	for _, m := range members {
		m.Level = ring.Level2
	}
	table := ring.NewSharedTable("cluster", members, 64, 3)
	table.Level = ring.Level2
	w := newWorld(t, table)
	w.activate("a")
	w.second(preferred(table))
	w.nodes["z"] = &peer{member: nodes("z")[0]}
	w.nodes["z"].member.Level = ring.Level2
	for range 8 {
		w.second(preferred(table))
	}
	w.system.Root.RequestWithCustomSender(w.pid, &messages.OwnerAsk{Plan: true}, w.asker())
	w.loop.Drain(nil)
	if ring.MemberByID(w.ring.table(), "z") == nil {
		t.Fatal("z did not become a member")
	}
	if view := w.views[0]; view.Waits != "" || len(view.Plan) > 0 || w.count(MoveStarted)+w.count(SplitStarted) > 0 {
		t.Errorf("after 8 s the owner plans for z: %q, %d moves planned, events %v", view.Waits, len(view.Plan), w.events)
	}
}
