package ringowner

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// cluster is a world whose partitions are groups that follow the table step by step, each
// at its own pace: they add replicas, change their voters, and remove replicas.
type cluster struct {
	*world
	rng    *rand.Rand
	groups []*fakeGroup
	// ids are all replica IDs that any group ever had, with their partitions.
	ids map[uint64]uint64
	// moved counts the new replicas.
	moved int
	// busiest is the highest number of concurrent moves.
	busiest int
	// bytes is the size of each partition.
	bytes uint64
}

// fakeGroup is a partition's group as its master has it.
type fakeGroup struct {
	partition                  uint64
	voters, outgoing, learners []uint64
	on                         map[uint64]string
	master                     uint64
	epoch, term                uint64
	failed                     map[uint64]string
	turns                      uint64
}

func newCluster(t testing.TB, seed uint64, table *messages.Table, tune func(*Config)) *cluster {
	for _, m := range table.Members {
		m.Level = 1
	}
	table.Level = 1
	c := &cluster{world: newWorldWith(t, table, tune), rng: rand.New(rand.NewPCG(seed, 1)), ids: map[uint64]uint64{}, bytes: 1 << 30}
	for _, a := range table.Assignments {
		g := &fakeGroup{partition: a.Partition, on: map[uint64]string{}, failed: map[uint64]string{}, term: 3}
		for _, r := range a.Replicas {
			g.voters = append(g.voters, r.ReplicaId)
			g.on[r.ReplicaId] = r.NodeId
			c.ids[r.ReplicaId] = a.Partition
		}
		g.master = g.voters[0]
		c.groups = append(c.groups, g)
	}
	for _, n := range c.nodes {
		n.epoch = table.Epoch
	}
	c.activate("a")
	return c
}

func (c *cluster) up(node string) bool { n := c.nodes[node]; return n != nil && !n.down }

func (c *cluster) most(g *fakeGroup, half []uint64) bool {
	n := 0
	for _, id := range half {
		if c.up(g.on[id]) && g.failed[id] == "" {
			n++
		}
	}
	return len(half) == 0 || 2*n > len(half)
}

// live keeps a master in the group if a majority of each half is up.
func (c *cluster) live(g *fakeGroup) bool {
	if !c.most(g, g.voters) || !c.most(g, g.outgoing) {
		g.master = 0
		return false
	}
	able := func(id uint64) bool { return c.up(g.on[id]) && g.failed[id] == "" }
	if !slices.Contains(slices.Concat(g.voters, g.outgoing), g.master) || !able(g.master) {
		for _, id := range g.voters {
			if able(id) {
				g.master = id
				g.term++
				break
			}
		}
	}
	return true
}

// step takes one step of a group towards the table.
func (c *cluster) step(g *fakeGroup, table *messages.Table) {
	if !c.live(g) {
		return
	}
	g.turns += 100
	// The master reads the table when its node has it.
	g.epoch = c.nodes[g.on[g.master]].epoch
	if g.epoch < table.Epoch || c.rng.IntN(3) == 0 {
		return
	}
	a := table.Assignments[g.partition]
	want := map[uint64]string{}
	for _, r := range protocol.Destination(a) {
		want[r.ReplicaId] = r.NodeId
	}
	if len(g.outgoing) > 0 {
		if _, stays := want[g.master]; !stays && len(g.voters) > 0 && c.up(g.on[g.voters[0]]) {
			g.master = g.voters[0]
			g.term++
		}
		g.outgoing = nil
		return
	}
	for _, id := range g.learners {
		if _, ok := want[id]; !ok {
			g.learners = slices.DeleteFunc(g.learners, func(o uint64) bool { return o == id })
			return
		}
	}
	ready := true
	for _, id := range slices.Sorted(maps.Keys(want)) {
		if slices.Contains(g.voters, id) {
			continue
		}
		if slices.Contains(g.learners, id) {
			ready = ready && c.up(want[id])
			continue
		}
		if p, used := c.ids[id]; used && p != g.partition {
			c.t.Errorf("replica ID %d of partition %d was used for partition %d before", id, g.partition, p)
		}
		c.ids[id] = g.partition
		g.on[id] = want[id]
		g.learners = append(g.learners, id)
		c.moved++
		return
	}
	if ids := slices.Sorted(maps.Keys(want)); ready && !slices.Equal(ids, slices.Sorted(slices.Values(g.voters))) {
		g.outgoing, g.voters, g.learners = g.voters, ids, nil
	}
}

func (c *cluster) reportOf(id string) *messages.NodeReport {
	n := c.nodes[id]
	r := &messages.NodeReport{Member: n.member, Epoch: n.epoch, Draining: n.draining}
	for _, g := range c.groups {
		for _, replica := range slices.Concat(g.voters, g.outgoing, g.learners) {
			if g.on[replica] != id ||
				slices.ContainsFunc(r.Replicas, func(o *messages.ReplicaReport) bool { return o.ReplicaId == replica }) {
				continue
			}
			rep := &messages.ReplicaReport{
				Partition: g.partition, ReplicaId: replica, Term: g.term, Master: g.master, Failure: g.failed[replica], Bytes: c.bytes,
				Diverged: g.failed[replica] == diverged,
			}
			if replica == g.master {
				rep.Voters = g.voters
				rep.Outgoing = g.outgoing
				rep.Learners = g.learners
				rep.TableEpoch = g.epoch
				rep.Turns = g.turns
				for _, other := range g.voters {
					if c.up(g.on[other]) {
						rep.CaughtUp = append(rep.CaughtUp, other)
					}
				}
			}
			r.Replicas = append(r.Replicas, rep)
		}
	}
	return r
}

// seconds advances the time.
func (c *cluster) seconds(n int) {
	for range n {
		c.now += int64(time.Second)
		for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
			for _, ask := range c.nodes[id].asks {
				if g := c.groups[ask.Partition]; slices.Contains(g.voters, ask.ToReplica) &&
					c.up(g.on[ask.ToReplica]) && len(g.outgoing) == 0 {
					g.master = ask.ToReplica
					g.term++
				}
			}
			c.nodes[id].asks = nil
		}
		table := c.ring.table()
		for _, g := range c.groups {
			c.step(g, table)
		}
		for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
			if c.up(id) {
				c.emit(c.reportOf(id))
			}
		}
		for range 4 {
			c.emit(&call.Tick{Now: c.now})
			c.answerCalls(messages.Code_CODE_OK)
			c.now += int64(time.Second) / 5
		}
		c.check()
	}
}

// check verifies the table's invariants.
func (c *cluster) check() {
	table := c.ring.table()
	moves := 0
	for _, a := range table.Assignments {
		if len(a.Target) > 0 {
			moves++
		}
		for _, list := range [][]*messages.ReplicaAddress{a.Replicas, a.Target} {
			seen := map[string]bool{}
			for _, r := range list {
				if seen[r.NodeId] || ring.MemberByID(table, r.NodeId) == nil {
					c.t.Fatalf("partition %d: %v lists a node twice, or one that is not a member", a.Partition, list)
				}
				seen[r.NodeId] = true
			}
		}
	}
	c.busiest = max(c.busiest, moves)
}

// settled waits until no move is in progress or due, and returns the seconds that it
// took.
func (c *cluster) settled(most int) int {
	c.t.Helper()
	for s := range most {
		c.seconds(1)
		table := c.ring.table()
		if slices.ContainsFunc(table.Assignments, func(a *messages.Assignment) bool { return len(a.Target) > 0 }) {
			continue
		}
		if c.whole() {
			return s
		}
	}
	c.t.Fatalf("not settled after %d s: %s", most, c.state())
	return 0
}

// whole reports whether every partition is where a new plan wants it.
func (c *cluster) whole() bool {
	table := c.ring.table()
	holders := table.Members
	for _, s := range table.Standings {
		if s.State == messages.StandingState_STANDING_STATE_DEAD || s.State == messages.StandingState_STANDING_STATE_LEAVING {
			holders = slices.DeleteFunc(slices.Clone(holders), func(m *messages.Member) bool { return m.NodeId == s.NodeId })
		}
	}
	copies, masters := map[string]int{}, map[string]int{}
	for _, a := range table.Assignments {
		if len(a.Replicas) != min(int(table.ReplicationFactor), len(holders)) {
			return false
		}
		for _, r := range a.Replicas {
			copies[r.NodeId]++
		}
		masters[a.Replicas[0].NodeId]++
	}
	low, high := 1<<30, 0
	lowM, highM := 1<<30, 0
	for _, m := range holders {
		low, high = min(low, copies[m.NodeId]), max(high, copies[m.NodeId])
		lowM, highM = min(lowM, masters[m.NodeId]), max(highM, masters[m.NodeId])
	}
	for _, s := range table.Standings {
		if copies[s.NodeId] > 0 &&
			(s.State == messages.StandingState_STANDING_STATE_DEAD || s.State == messages.StandingState_STANDING_STATE_LEAVING) {
			return false
		}
	}
	return high-low <= 1 && highM-lowM <= 1
}

func (c *cluster) state() string {
	table := c.ring.table()
	text := fmt.Sprintf("epoch %d, member states %v\n", table.Epoch, table.Standings)
	for _, m := range table.Members {
		text += fmt.Sprintf("%s replicas %d; ", m.NodeId, replicasOn(table, m.NodeId))
	}
	for _, a := range table.Assignments {
		if len(a.Target) > 0 {
			g := c.groups[a.Partition]
			text += fmt.Sprintf("\n%d: %v -> %v (%s); group %v out %v learn %v master %d",
				a.Partition, a.Replicas, a.Target, a.Reason, g.voters, g.outgoing, g.learners, g.master)
		}
	}
	for _, e := range c.events[max(0, len(c.events)-20):] {
		text += fmt.Sprintf("\n%v", e)
	}
	return text
}

func (c *cluster) join(ids ...string) {
	for _, m := range nodes(ids...) {
		m.Level = 1
		c.nodes[m.NodeId] = &peer{member: m}
	}
}

// quick makes an owner decide within seconds.
func quick(cfg *Config) {
	cfg.Limits.ReplaceAfter, cfg.Limits.JoinStable, cfg.Limits.MoveGiveUp = 20*time.Second, 3*time.Second, 6*time.Second
}

func TestGrowAndShrink(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 32, 3), quick)
	c.seconds(3)
	c.join("d", "e")
	c.settled(600)
	// 33 partitions of 3 replicas on 5 nodes: each new node gets its share, nothing else
	// moves.
	if least := 2 * (33 * 3 / 5); c.moved > least*11/10+1 {
		t.Errorf("%d new replicas, want %d", c.moved, least)
	}
	if c.busiest > 4 {
		t.Errorf("%d concurrent moves, want at most 4", c.busiest)
	}
	for _, id := range []string{"d", "b"} {
		c.ring.change("Stand", &messages.StandRequest{Node: id, State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "sold"})
		c.settled(600)
		c.seconds(5)
		if ring.MemberByID(c.ring.table(), id) != nil {
			t.Errorf("%s left and is still a member", id)
		}
		delete(c.nodes, id)
	}
	c.settled(600)
}

func TestFailedReplicaIsRebuiltElsewhere(t *testing.T) {
	c := newCluster(t, 5, ring.NewTable("cluster", nodes("a", "b", "c", "d"), 16, 3), quick)
	c.seconds(5)
	g := c.groups[7]
	bad := g.voters[1]
	from := g.on[bad]
	g.failed[bad] = "its log cannot be read"
	c.seconds(60)
	if slices.Contains(g.voters, bad) || len(g.voters) != 3 ||
		slices.ContainsFunc(g.voters, func(id uint64) bool { return g.on[id] == from }) {
		t.Errorf("replica %d on %s failed; the group is %v on %v", bad, from, g.voters, g.on)
	}
}

func TestFailedReplicaIsRebuiltOnTheSameNode(t *testing.T) {
	c := newCluster(t, 6, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), quick)
	c.seconds(5)
	g := c.groups[7]
	bad := g.voters[1]
	g.failed[bad] = "its log cannot be read"
	c.seconds(60)
	if slices.Contains(g.voters, bad) || len(g.voters) != 3 {
		t.Errorf("replica %d failed; the group is %v", bad, g.voters)
	}
}

// Without another node for the replica, the owner can only wait.
func TestFailedReplicaOnLeavingNode(t *testing.T) {
	c := newCluster(t, 1, ring.NewTable("cluster", nodes("a", "b", "c"), 4, 3), quick)
	c.seconds(5)
	c.ring.change("Stand", &messages.StandRequest{Node: "b", State: messages.StandingState_STANDING_STATE_LEAVING})
	c.seconds(2)
	a := c.ring.table().Assignments[2]
	i := slices.IndexFunc(a.Replicas, func(r *messages.ReplicaAddress) bool { return r.NodeId == "b" })
	c.groups[2].failed[a.Replicas[i].ReplicaId] = "checksum mismatch"
	before := c.ring.table().Epoch
	c.seconds(60)
	if after := c.ring.table().Epoch; after != before {
		t.Errorf("the table changed from epoch %d to %d without any effect", before, after)
	}
	c.join("d")
	c.settled(300)
}

// diverged is the failure that a fake replica reports with ReplicaReport.diverged.
const diverged = "diverged"

func TestNodeWhoseReplicasFailIsQuarantined(t *testing.T) {
	if got := stateAfterThreeFailures(t, "again"); got != messages.StandingState_STANDING_STATE_QUARANTINED {
		t.Errorf("three replicas failed on a node; it is in state %v", got)
	}
}

func TestNodeWhoseReplicasDivergedStaysInService(t *testing.T) {
	if got := stateAfterThreeFailures(t, diverged); got != messages.StandingState_STANDING_STATE_UNSPECIFIED {
		t.Errorf("three replicas diverged on a node; it is in state %v", got)
	}
}

// stateAfterThreeFailures returns a member's state a minute after three of its replicas have failed.
func stateAfterThreeFailures(t *testing.T, failure string) messages.StandingState {
	c := newCluster(t, 7, ring.NewTable("cluster", nodes("a", "b", "c", "d", "e"), 32, 3), quick)
	c.seconds(5)
	n := 0
	for _, g := range c.groups {
		for _, id := range g.voters {
			if g.on[id] == "e" && n < 3 {
				g.failed[id] = failure
				n++
			}
		}
	}
	c.seconds(60)
	return ring.MemberState(c.ring.table(), "e").GetState()
}

func TestManualMovesWait(t *testing.T) {
	c := newCluster(t, 8, ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3), func(cfg *Config) { quick(cfg); cfg.Manual = true })
	c.seconds(3)
	c.join("d")
	c.seconds(60)
	if n := c.count(MoveStarted); n != 0 {
		t.Fatalf("%d moves without approval", n)
	}
	view := c.ask()
	if view.PlanId == "" || len(view.Plan) == 0 || view.Automatic {
		t.Fatalf("no plan to approve: %v", view)
	}
	if again := c.ask(); again.PlanId != view.PlanId {
		t.Errorf("the same plan has IDs %s and %s", view.PlanId, again.PlanId)
	}
	c.ring.change("Approve", &messages.ApproveRequest{
		Epoch: view.Epoch, Plan: &messages.ApprovedPlan{Id: view.PlanId, Assignments: view.Plan},
	})
	c.settled(300)
	c.seconds(10)
	if c.ring.table().Approved != nil {
		t.Error("the table still has the applied plan")
	}
}

// ask returns the owner's view.
func (c *cluster) ask() *messages.OwnerView {
	c.t.Helper()
	c.views = nil
	c.system.Root.RequestWithCustomSender(c.pid, &messages.OwnerAsk{Id: 1, Plan: true}, c.asker())
	c.loop.Drain(nil)
	if len(c.views) != 1 || !c.views[0].Owner {
		c.t.Fatalf("the owner answered %v", c.views)
	}
	return c.views[0]
}

func TestImpossibleDecommissionGivesAdvice(t *testing.T) {
	table := ring.NewTable("cluster", nodes("a", "b", "c"), 16, 3)
	ring.MemberByID(table, "c").Name = "rack 3"
	c := newCluster(t, 9, table, quick)
	c.seconds(3)
	c.ring.change("Stand", &messages.StandRequest{Node: "c", State: messages.StandingState_STANDING_STATE_LEAVING})
	c.seconds(40)
	if n := c.count(MoveStarted); n != 0 {
		t.Errorf("%d moves that leave too few replicas", n)
	}
	wishes := strings.Join(c.ask().Wishes, "\n")
	if !strings.Contains(wishes, "rack 3 cannot leave") || !strings.HasSuffix(wishes, "ringmaster node recommission 'rack 3'") {
		t.Errorf("the advice is %q", wishes)
	}
}

func TestMastersFollowTheLoad(t *testing.T) {
	c := newCluster(t, 10, ring.NewTable("cluster", nodes("a", "b", "c"), 30, 3), quick)
	c.seconds(5)
	hot := []*fakeGroup{}
	for _, g := range c.groups[1:] {
		if g.on[g.master] == "a" && len(hot) < 3 {
			hot = append(hot, g)
		}
	}
	for range 200 {
		for _, g := range hot {
			g.turns += 5000
		}
		c.seconds(1)
	}
	on := map[string]int{}
	for _, g := range hot {
		on[g.on[g.master]]++
	}
	if len(on) != 3 {
		t.Errorf("the masters of three busy partitions are on %v", on)
	}
	c.settled(10)
	if n := c.count(MasterChosen); n > 12 {
		t.Errorf("%d masterships changed because of three busy partitions", n)
	}
}

// TestRandomChanges runs a random sequence: nodes join, leave, die, return and replace
// others, replicas fail, owners change. In the end every partition has its replicas,
// evenly distributed.
func TestRandomChanges(t *testing.T) {
	testkit.Slow(t)
	seeds := 60
	if testing.Short() {
		seeds = 10
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) { anything(t, seed) })
	}
}

func anything(t *testing.T, seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 2))
	names := []string{"a", "b", "c", "d", "e"}[:3+rng.IntN(3)]
	c := newCluster(t, seed, ring.NewTable("cluster", nodes(names...), 8+rng.Uint32N(16), 3), quick)
	next := 'f'
	for range 25 {
		c.seconds(1 + rng.IntN(12))
		var up, down []string
		for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
			if id == "a" || ring.MemberByID(c.ring.table(), id) == nil { // the owner's node; or a removed one
				continue
			}
			if c.up(id) {
				up = append(up, id)
			} else {
				down = append(down, id)
			}
		}
		switch rng.IntN(8) {
		case 0:
			c.join(string(next))
			next++
		case 1:
			if len(up) > 2 && len(c.ring.table().Standings) == 0 {
				c.ring.change("Stand", &messages.StandRequest{
					Node: up[rng.IntN(len(up))], State: messages.StandingState_STANDING_STATE_LEAVING,
				})
			}
		case 2, 3:
			if len(up) > 2 && len(down) == 0 {
				c.nodes[up[rng.IntN(len(up))]].down = true
			}
		case 4, 5:
			if len(down) > 0 {
				c.nodes[down[0]].down = false
			}
		case 6:
			g := c.groups[rng.IntN(len(c.groups))]
			if len(down) == 0 && len(g.outgoing) == 0 && len(g.voters) > 2 {
				g.failed[g.voters[rng.IntN(len(g.voters))]] = "drawn"
			}
		case 7: // another owner takes over
			c.activate("b")
			c.activate("a")
		}
	}
	for _, id := range slices.Sorted(maps.Keys(c.nodes)) {
		if ring.MemberByID(c.ring.table(), id) == nil &&
			slices.ContainsFunc(c.ring.table().Former, func(f *messages.FormerMember) bool { return f.NodeId == id }) {
			delete(c.nodes, id)
			continue
		}
		c.nodes[id].down = false
	}
	for _, s := range c.ring.table().Standings {
		if s.State == messages.StandingState_STANDING_STATE_QUARANTINED {
			c.ring.change("Stand", &messages.StandRequest{Node: s.NodeId})
		}
	}
	if len(c.ring.table().Members) <= 3 {
		c.join("y", "z")
	}
	c.settled(3000)
	for _, g := range c.groups {
		if len(g.voters) != 3 || len(g.learners)+len(g.outgoing) != 0 {
			t.Errorf("partition %d: voters %v, outgoing %v, learners %v", g.partition, g.voters, g.outgoing, g.learners)
		}
	}
}
