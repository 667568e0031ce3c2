package cluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// movesConfig is testConfig with moves that start immediately.
func movesConfig(t *testing.T) Config {
	cfg := testConfig(t)
	cfg.JoinStable, cfg.ReplaceAfter = 100*time.Millisecond, 2*time.Second
	return cfg
}

// traffic adds to many counters through nodes that join and leave, and records the
// acknowledged calls.
type traffic struct {
	t       *testing.T
	stop    context.CancelFunc
	workers sync.WaitGroup

	mu      sync.Mutex
	clients []*Client
	// sure counts the acknowledged calls of each key, maybe those with an unknown
	// outcome.
	sure, maybe map[string]int64
	longest     time.Duration
}

func startTraffic(t *testing.T, clients ...*Client) *traffic {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	l := &traffic{t: t, stop: cancel, clients: clients, sure: map[string]int64{}, maybe: map[string]int64{}}
	for w := range 4 {
		l.workers.Go(func() { l.work(ctx, w) })
	}
	t.Cleanup(cancel)
	return l
}

func (l *traffic) work(ctx context.Context, worker int) {
	for i := 0; nextCall(ctx); i++ {
		l.mu.Lock()
		client := l.clients[(worker+i)%len(l.clients)]
		l.mu.Unlock()
		key := fmt.Sprintf("w%d-%d", worker, i%12)
		call, cancel := context.WithTimeout(ctx, patience)
		began := time.Now()
		_, err := counter.Add.Call(call, client, key, &counterpb.AddRequest{Delta: 1})
		cancel()
		l.mu.Lock()
		if err != nil {
			l.maybe[key]++
			if ctx.Err() == nil {
				l.t.Errorf("Add to %s failed after %v: %v", key, time.Since(began), err)
			}
		} else {
			l.sure[key]++
			l.longest = max(l.longest, time.Since(began))
		}
		l.mu.Unlock()
	}
}

// end stops the load and compares the counters with the acknowledged calls.
func (l *traffic) end(client *Client) {
	l.t.Helper()
	waitFor(l.t, "an acknowledged call", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.sure) > 0
	})
	l.stop()
	l.workers.Wait()
	total := int64(0)
	for _, key := range slices.Sorted(func(yield func(string) bool) {
		for k := range l.sure {
			if !yield(k) {
				return
			}
		}
	}) {
		ctx, cancel := context.WithTimeout(l.t.Context(), patience)
		got, err := counter.Get.Call(ctx, client, key, &counterpb.GetRequest{})
		cancel()
		if err != nil || got.GetValue() < l.sure[key] || got.GetValue() > l.sure[key]+l.maybe[key] {
			l.t.Errorf("%s is %d, %v; %d calls were acknowledged and %d have an unknown outcome",
				key, got.GetValue(), err, l.sure[key], l.maybe[key])
		}
		total += l.sure[key]
	}
	l.t.Logf("%d calls were acknowledged, the longest took %v", total, l.longest)
}

// newest returns the newest table that any of the nodes has.
func newest(nodes []*Node) *messages.Table {
	var table *messages.Table
	for _, n := range nodes {
		if t := n.engine.Table(); t.GetEpoch() > table.GetEpoch() {
			table = t
		}
	}
	return table
}

// settled reports whether nothing moves, every partition has the given number of replicas on the
// given nodes, and each node has exactly the replicas of the table.
func settled(t *testing.T, copies int, nodes ...*Node) bool {
	t.Helper()
	table := newest(nodes)
	ids := map[string]bool{}
	for _, n := range nodes {
		ids[n.ID()] = true
	}
	for _, a := range table.GetAssignments() {
		if len(a.GetTarget()) > 0 || len(a.GetReplicas()) != copies {
			return false
		}
		for _, r := range a.GetReplicas() {
			if !ids[r.GetNodeId()] {
				return false
			}
		}
	}
	for _, n := range nodes {
		status, err := n.status.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		held := 0
		for _, p := range status.Partitions {
			if p.Role == "master" || p.Role == "slave" {
				held++
			}
		}
		if held != len(ring.PartitionsOn(table, n.ID())) || held == 0 {
			return false
		}
	}
	return true
}

// eventuallySettled waits until settled is true, which may take longer than waitFor allows.
func eventuallySettled(t *testing.T, what string, copies int, nodes ...*Node) {
	t.Helper()
	began := time.Now()
	deadline := time.Now().Add(2 * patience)
	for !settled(t, copies, nodes...) {
		if time.Now().After(deadline) {
			table := newest(nodes)
			t.Fatalf("%s: not within %v: epoch %d members %v standings %v assignments %v", what, 2*patience,
				table.GetEpoch(), len(table.GetMembers()), table.GetStandings(), table.GetAssignments())
		}
		waitTick(t)
	}
	t.Logf("%s: after %v", what, time.Since(began))
}

// waitTick waits for a tick of a clock.
func waitTick(t *testing.T) {
	t.Helper()
	tick := time.NewTimer(50 * time.Millisecond)
	defer tick.Stop()
	select {
	case <-tick.C:
	case <-t.Context().Done():
		t.Fatal("the test ends")
	}
}

func clientsOf(nodes []*Node) (list []*Client) {
	for _, n := range nodes {
		list = append(list, n.Client())
	}
	return list
}

// TestThreeToFourToThree adds a node to a loaded cluster, which gets its share of replicas, and
// decommissions it. No call fails.
func TestThreeToFourToThree(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testThreeToFourToThree)
}

func testThreeToFourToThree(t *testing.T) {
	cfg := movesConfig(t)
	l := startLocal(t, 3, cfg)
	work := startTraffic(t, clientsOf(l.Nodes())...)
	cfg.Name = "n4"
	cfg.Join = []string{l.Node("n1").GossipAddr()}
	cfg.Expect = 0
	fourth := startNode(t, cfg)
	eventuallySettled(t, "four nodes", 3, append(l.Nodes(), fourth)...)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if _, err := l.Node("n2").backend().Stand(ctx,
		&messages.StandRequest{Node: "n4", State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "test"}); err != nil {
		t.Fatal(err)
	}
	eventuallySettled(t, "three nodes again", 3, l.Nodes()...)
	waitFor(t, "the fourth node to be removed", func() bool {
		return ring.MemberByID(newest(l.Nodes()), fourth.ID()) == nil
	})
	waitFor(t, "the fourth node to learn that", func() bool {
		status, err := fourth.status.Status(t.Context())
		return err == nil && len(status.Unready()) > 0
	})
	waitFor(t, "the fourth node to delete its replicas", func() bool { return copiesOn(t, fourth) == 0 })
	work.end(l.Node("n1").Client())
}

// copiesOn counts the replicas on a node's disk.
func copiesOn(t *testing.T, n *Node) int {
	t.Helper()
	status, err := n.status.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	held := 0
	for _, p := range status.Partitions {
		if p.Role != "none" {
			held++
		}
	}
	return held
}

// TestDeadNodeIsReplaced kills one of four nodes. Its replicas are rebuilt on the others.
func TestDeadNodeIsReplaced(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testDeadNodeIsReplaced)
}

func testDeadNodeIsReplaced(t *testing.T) {
	l := startLocal(t, 4, movesConfig(t))
	work := startTraffic(t, l.Node("n1").Client(), l.Node("n2").Client(), l.Node("n3").Client())
	if err := l.Kill("n4"); err != nil {
		t.Fatal(err)
	}
	eventuallySettled(t, "three nodes", 3, l.Nodes()...)
	work.end(l.Node("n1").Client())
}

// TestWipedNodeKeepsItsName restarts a node without its disk. It returns under its name and
// address with a new ID, and receives the replicas of the old node.
func TestWipedNodeKeepsItsName(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testWipedNodeKeepsItsName)
}

func testWipedNodeKeepsItsName(t *testing.T) {
	cfg := movesConfig(t)
	cfg.Dir = t.TempDir()
	cfg.ReplaceAfter = time.Hour
	l := startLocal(t, 3, cfg)
	work := startTraffic(t, l.Node("n1").Client(), l.Node("n3").Client())
	old := l.Node("n2")
	if err := l.Kill("n2"); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(filepath.Join(cfg.Dir, "n2")); err != nil {
		t.Fatal(err)
	}
	if err := l.Restart(t.Context(), "n2"); err != nil {
		t.Fatal(err)
	}
	if n := l.Node("n2"); n.ID() == old.ID() {
		t.Fatal("a node with an empty disk has its old id")
	}
	eventuallySettled(t, "three nodes, one of them new", 3, l.Nodes()...)
	table := newest(l.Nodes())
	if m := ring.MemberByName(table, "n2"); m.GetNodeId() != l.Node("n2").ID() {
		t.Errorf("the name is still that of %v", m)
	}
	work.end(l.Node("n1").Client())
}

// TestDrainAndUndrain drains a node, which then has no masterships, and undrains it, after which
// it gets its share again.
func TestDrainAndUndrain(t *testing.T) {
	inVirtualTime(t, testDrainAndUndrain)
}

func testDrainAndUndrain(t *testing.T) {
	l := startLocal(t, 3, movesConfig(t))
	work := startTraffic(t, clientsOf(l.Nodes())...)
	stand := func(state messages.StandingState) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		if _, err := l.Node("n1").backend().Stand(ctx, &messages.StandRequest{Node: "n2", State: state}); err != nil {
			t.Fatal(err)
		}
	}
	waitFor(t, "n2 to have masterships", func() bool { return masters(t, l.Node("n2")) > 0 })
	unready := func() bool {
		status, err := l.Node("n2").status.Status(t.Context())
		return err == nil && len(status.Unready()) > 0
	}
	stand(messages.StandingState_STANDING_STATE_DRAINED)
	waitFor(t, "n2 to have no masterships and not to be ready", func() bool { return masters(t, l.Node("n2")) == 0 && unready() })
	stand(messages.StandingState_STANDING_STATE_UNSPECIFIED)
	waitFor(t, "n2 to have masterships again and to be ready", func() bool { return masters(t, l.Node("n2")) > 1 && !unready() })
	work.end(l.Node("n2").Client())
}
