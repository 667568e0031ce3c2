package ringowner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

func TestDeadNodeIsReplaced(t *testing.T) {
	c := newCluster(t, 2, ring.NewTable("cluster", nodes("a", "b", "c", "d"), 16, 3), quick)
	c.seconds(5)
	c.nodes["d"].down = true
	c.seconds(10) // 18 s, as seconds counts the time between its steps too
	if n := c.count(MoveStarted); n != 0 {
		t.Errorf("%d moves before ReplaceAfter had passed", n)
	}
	c.seconds(3)
	c.settled(300)
	c.seconds(5)
	if table := c.ring.table(); ring.MemberByID(table, "d") != nil || len(table.Former) != 1 {
		t.Errorf("the dead node is still a member, or not a former one: %v", table.Former)
	}
}

func TestDeadNodeThatReturnsStays(t *testing.T) {
	c := newCluster(t, 3, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), quick)
	c.seconds(5)
	c.nodes["c"].down = true
	c.seconds(40)
	if got := ring.MemberState(c.ring.table(), "c").GetState(); got != messages.StandingState_STANDING_STATE_DEAD {
		t.Fatalf("c is in state %v", got)
	}
	if n := c.count(MoveStarted); n != 0 {
		t.Errorf("%d moves, although there is no node to move to", n)
	}
	c.nodes["c"].down = false
	c.seconds(60)
	if got := ring.MemberState(c.ring.table(), "c").GetState(); got != messages.StandingState_STANDING_STATE_UNSPECIFIED {
		t.Errorf("c is back in state %v", got)
	}
	c.settled(60)
}

func TestAdviceRestartsOnlyNodesThatCanReturn(t *testing.T) {
	c := newCluster(t, 3, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), quick)
	c.seconds(5)
	c.nodes["c"].down = true
	c.seconds(40)
	if got := strings.Join(c.ask().Wishes, "\n"); !strings.HasSuffix(got, "add a node, or restart name-c") {
		t.Errorf("c is dead: the advice is %q", got)
	}
	c.ring.change("Recover", &messages.RecoverRequest{Lost: []string{"c"}})
	c.seconds(40)
	if got := strings.Join(c.ask().Wishes, "\n"); !strings.HasSuffix(got, "2 remain; add a node") {
		t.Errorf("a recovery has removed c: the advice is %q", got)
	}
}

func TestAdviceRestartsNoReplacedNode(t *testing.T) {
	c := newCluster(t, 3, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), quick)
	c.seconds(5)
	c.nodes["c"].down = true
	successor := &messages.Member{NodeId: "d", Name: "name-c", PeerAddress: "d:1", Boot: 1, Level: 1}
	c.nodes["d"] = &peer{member: successor, down: true} // so the replicas of c have no node to go to
	c.ring.change("Register", &messages.RegisterMemberRequest{Member: successor, Replaces: "c"})
	c.seconds(40)
	got := strings.Join(c.ask().Wishes, "\n")
	if !strings.Contains(got, "cannot be rebuilt") || strings.Contains(got, "restart") {
		t.Errorf("another node has replaced c: the advice is %q", got)
	}
}

// The dead node returns while the last of its replicas are rebuilt elsewhere. It stays a
// member and receives others.
func TestDeadNodeThatReturnsLate(t *testing.T) {
	c := newCluster(t, 7, ring.NewTable("cluster", nodes("a", "b", "c", "d"), 16, 3), quick)
	c.seconds(5)
	c.nodes["d"].down = true
	for replicasOn(c.ring.table(), "d") > 2 {
		c.seconds(1)
	}
	c.nodes["d"].down = false
	c.seconds(120)
	got := ring.MemberState(c.ring.table(), "d").GetState()
	if got != messages.StandingState_STANDING_STATE_UNSPECIFIED || replicasOn(c.ring.table(), "d") == 0 {
		t.Errorf("d is back in state %v with %d replicas", got, replicasOn(c.ring.table(), "d"))
	}
	c.settled(60)
}

func TestUnstableNodeCausesFewMoves(t *testing.T) {
	c := newCluster(t, 4, ring.NewTable("cluster", nodes("a", "b", "c", "d"), 32, 3), func(cfg *Config) {
		quick(cfg)
		cfg.Limits.JoinStable = 10 * time.Second
	})
	c.seconds(5)
	for range 60 {
		c.nodes["d"].down = true
		c.seconds(5)
		c.nodes["d"].down = false
		c.seconds(5)
	}
	if n := c.count(MoveStarted); n != 0 {
		t.Errorf("%d moves because of an unstable node", n)
	}
	// An unstable node without replicas receives none until it is stable.
	c.join("e")
	for range 20 {
		c.nodes["e"].down = true
		c.seconds(5)
		c.nodes["e"].down = false
		c.seconds(4)
	}
	if n := c.count(MoveStarted); n != 0 {
		t.Errorf("%d moves to an unstable new node", n)
	}
	c.settled(2000)
}

// After the owner's node was suspended, reports that arrived in the meantime are handled
// with the old clock. The members were not silent.
func TestSuspendedOwner(t *testing.T) {
	c := newCluster(t, 5, ring.NewTable("cluster", nodes("a", "b", "c", "d"), 16, 3), quick)
	c.seconds(5)
	for id := range c.nodes {
		c.emit(c.reportOf(id))
	}
	c.now += int64(15 * time.Second) // the owner's node is suspended
	c.nodes["d"].down = true
	c.seconds(4) // 7 s, as seconds counts the time between its steps too; 20 s are needed
	for _, s := range c.ring.table().Standings {
		t.Errorf("%s is in state %v", s.NodeId, s.State)
	}
	c.settled(300)
}

// A suspended owner wakes to the reports of the others. Its own node has had no time to report.
func TestSuspendedOwnerWaitsForReports(t *testing.T) {
	c := newCluster(t, 5, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), quick)
	c.seconds(5)
	c.now += int64(25 * time.Second)
	c.nodes["a"].down = true
	c.seconds(2)
	if n := c.count(MemberStateChanged); n > 0 {
		t.Fatalf("the states of members changed %d times, want 0", n)
	}
	c.seconds(2)
	if n := c.count(MemberStateChanged); n != 1 {
		t.Errorf("the member stayed silent, and the states changed %d times, want 1", n)
	}
}

// While a member with replicas is away, the others share its masterships, long before it is dead.
func TestMastershipsAreBalancedWithoutAbsentMember(t *testing.T) {
	c := newCluster(t, 4, ring.NewTable("cluster", nodes("a", "b", "c", "z"), 63, 3), nil)
	c.seconds(3)
	c.nodes["z"].down = true
	for _, g := range c.groups { // a rolling restart left most masters on one node
		g.master = slices.MinFunc(g.voters, func(x, y uint64) int { return strings.Compare(g.on[x], g.on[y]) })
		g.term++
	}
	c.seconds(30)
	on := map[string]int{}
	for _, g := range c.groups {
		on[g.on[g.master]]++
	}
	if min(on["a"], on["b"], on["c"]) < 20 || c.count(MemberStateChanged) > 0 {
		t.Errorf("the masterships are %v, after %d changes of member states", on, c.count(MemberStateChanged))
	}
	c.nodes["z"].down = false
	c.settled(60)
}

// Nodes that a recovery has removed do not count for the majority of members, and leave the table
// once their replicas are rebuilt.
func TestRecoveredClusterRebuildsReplicas(t *testing.T) {
	table := ring.NewTable("cluster", nodes("a", "b", "c", "x", "y", "z"), 2, 3)
	for i, lost := range []string{"x", "y", "z"} {
		for j, node := range []string{"a", "b", lost} {
			table.Assignments[i].Replicas[j].NodeId = node
		}
	}
	c := newCluster(t, 1, table, quick)
	c.ring.change("Recover", &messages.RecoverRequest{Lost: []string{"x", "y", "z"}})
	c.seconds(10)
	if n := c.count(MemberStateChanged); n > 0 {
		t.Errorf("%d removed nodes that still report were put back in service", n)
	}
	for _, lost := range []string{"x", "y", "z"} {
		c.nodes[lost].down = true
	}
	c.seconds(60)
	if table := c.ring.table(); len(table.Members) != 3 || len(table.Former) != 3 || replicasOn(table, "c") != 3 {
		t.Errorf("%d members, %d former ones, %d replicas on c; want 3 each", len(table.Members), len(table.Former), replicasOn(table, "c"))
	}
}
