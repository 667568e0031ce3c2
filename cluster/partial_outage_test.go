package cluster

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

func TestNodesServeThroughAPartialOutage(t *testing.T) {
	runInVirtualTime(t, "with a ring owner", func(t *testing.T) { testNodesServeThroughAPartialOutage(t, false) })
	runInVirtualTime(t, "without a ring owner", func(t *testing.T) { testNodesServeThroughAPartialOutage(t, true) })
}

func testNodesServeThroughAPartialOutage(t *testing.T, ownerLost bool) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Partitions = 32
	l := startLocal(t, 5, cfg)
	passes := func(n *Node, probe string) bool { return testnodes.Answers(t.Context(), "http://"+n.Addr()+probe) }
	partitions := statusOfNode(t, l.Node("n1")).Partitions
	lost := slices.Clone(partitions[0].Replicas[:len(partitions[0].Replicas)/2+1])
	if !ownerLost {
		lost = pairThatSparesTheOwner(t, partitions)
	}
	if err := l.Kill(lost...); err != nil {
		t.Fatal(err)
	}
	left := slices.DeleteFunc(l.Names(), func(name string) bool { return slices.Contains(lost, name) })
	var unready bool
	// The ring owner's reports change the reasons for some time.
	for range 30 {
		_ = sched.Sleep(t.Context(), time.Second)
		for _, name := range left {
			unready = unready || !passes(l.Node(name), "/readyz")
			if n := l.Node(name); !passes(n, "/readyz?serving") {
				t.Fatalf("without %v, %s gets no calls: %s", lost, name, httpText(t, http.MethodGet, n, "/readyz?verbose"))
			}
		}
	}
	if !unready {
		t.Errorf("without %v, all nodes are ready", lost)
	}

	first := left[slices.IndexFunc(left, func(name string) bool { return !passes(l.Node(name), "/readyz") })]
	restart := func(names ...string) {
		for _, name := range names {
			if err := l.Restart(t.Context(), name); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := l.Kill(first); err != nil {
		t.Fatal(err)
	}
	restart(first)
	_ = sched.Sleep(t.Context(), 15*time.Second)
	if !passes(l.Node(first), "/readyz?serving") {
		t.Errorf("%s gets no calls after a crash: %s", first, httpText(t, http.MethodGet, l.Node(first), "/readyz?verbose"))
	}

	// A rollout must not get past the first node that it restarts.
	if err := l.Stop(t.Context(), first); err != nil {
		t.Log(err) // some masterships have nowhere to go
	}
	restart(first)
	getsCalls := func(name string) bool { return passes(l.Node(name), "/readyz?serving") }
	for range 15 {
		_ = sched.Sleep(t.Context(), time.Second)
		if getsCalls(first) {
			t.Fatalf("%s passes the probe after a restart during the outage", first)
		}
	}

	// But restarts of all nodes must leave one that gets calls.
	for _, name := range left {
		if name != first {
			_ = l.Stop(t.Context(), name) // as above
			restart(name)
		}
	}
	waitFor(t, "any node to get calls", func() bool { return slices.ContainsFunc(left, getsCalls) })
	restart(lost...)
	waitFor(t, first+" to get calls", func() bool { return getsCalls(first) })
}

func TestLastNodeGetsCalls(t *testing.T) { inVirtualTime(t, testLastNodeGetsCalls) }

func testLastNodeGetsCalls(t *testing.T) {
	l := startLocal(t, 3, testConfig(t))
	last := l.Node("n1")
	if err := l.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	passes := func(probe string) bool { return testnodes.Answers(t.Context(), "http://"+last.Addr()+probe) }
	waitFor(t, "the last node to be unready", func() bool { return !passes("/readyz") })
	for range 30 { // the reasons change for some time
		if !passes("/readyz?serving") {
			t.Fatalf("the last node gets no calls: %s", httpText(t, http.MethodGet, last, "/readyz?verbose"))
		}
		_ = sched.Sleep(t.Context(), time.Second)
	}
}

// pairThatSparesTheOwner returns two replicas of some partition, without which the ring's own partition has a majority.
func pairThatSparesTheOwner(t *testing.T, partitions []api.PartitionStatus) []string {
	ring := partitions[0].Replicas
	for _, p := range partitions[1:] {
		pair := slices.Clone(p.Replicas[:2])
		left := slices.DeleteFunc(slices.Clone(ring), func(name string) bool { return slices.Contains(pair, name) })
		if len(left) > len(ring)/2 {
			return pair
		}
	}
	t.Fatal("all partitions share their replicas with the ring's")
	return nil
}

func TestSimultaneousStopsTakeTurns(t *testing.T) { inVirtualTime(t, testSimultaneousStopsTakeTurns) }

func testSimultaneousStopsTakeTurns(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	stopped := make(chan int)
	stop := func(i int) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		if err := nodes[i].AwaitSafeStop(ctx, func([]string) {}); err != nil {
			t.Errorf("%s: %v", nodes[i].Name(), err)
		}
		_ = nodes[i].Stop(ctx) // the last nodes find none to take their masterships
		stopped <- i
	}
	go stop(1)
	go stop(2)
	first := <-stopped
	select {
	case second := <-stopped:
		t.Fatalf("%s has stopped while %s was down", nodes[second].Name(), nodes[first].Name())
	case <-time.After(20 * time.Second):
	}
	mustAdd(t, nodes[0].Client())
	nodes[first] = startNode(t, configs[first])
	second := <-stopped
	nodes[second] = startNode(t, configs[second])
	await(t, "the second node to be ready", nodes[second].Ready())

	for i := range nodes {
		go stop(i)
	}
	for range nodes {
		<-stopped
	}
}
