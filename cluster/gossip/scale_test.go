package gossip

import (
	"flag"
	"math"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var scaleNodes = flag.String("scale.nodes", "10,50", "TestScale: the sizes of the clusters that gossip")

// idleTime is how long an idle cluster is measured.
const idleTime = 2 * time.Minute

// figures are the measurements for one cluster size.
type figures struct {
	nodes, joiners int
	// idle is the traffic of all nodes within idleTime without any changes.
	idle traffic
	// How long until the last node has the news: of a simultaneous start of all, of one
	// more node, of joiners more at once, of a departure, of a crash.
	form, join, joinMany, leave, death time.Duration
	// How long until nine tenths have it: one more node, a departure.
	joinMost, leaveMost time.Duration
	// The total traffic of the joins.
	formed, joined, joinedMany traffic
	// alarms counts living members that were reported dead.
	alarms int
	// memory is the heap per node, in bytes.
	memory uint64
}

// TestScale measures gossip in clusters of growing size, in virtual time, with the real
// memberlist on an in-memory network, and verifies how the figures grow.
func TestScale(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("thousands of nodes' worth of goroutines")
	}
	var all []figures
	for size := range strings.SplitSeq(*scaleNodes, ",") {
		n, err := strconv.Atoi(size)
		if err != nil || n < 3 {
			t.Fatalf("-scale.nodes: %q is not a number of nodes", size)
		}
		f := figures{nodes: n}
		synctest.Test(t, func(t *testing.T) { measure(t, &f) })
		report(t, f)
		check(t, f)
		all = append(all, f)
	}
	// The traffic of an idle node must not grow with the cluster, except for the full
	// synchronization: its interval grows logarithmically, and its size linearly.
	for i := 1; i < len(all); i++ {
		was := all[i-1].perNode(all[i-1].idle.packets)
		is := all[i].perNode(all[i].idle.packets)
		if is > 1.3*was+0.5 {
			t.Errorf("each of %d idle nodes sends %.1f packets per second, each of %d nodes %.1f", all[i].nodes, is, all[i-1].nodes, was)
		}
	}
}

func (f *figures) perNode(count int64) float64 {
	return float64(count) / float64(f.nodes) / idleTime.Seconds()
}

func measure(t *testing.T, f *figures) {
	before := heap()
	c := &simCluster{t: t, fabric: &fabric{latency: 500 * time.Microsecond, ends: map[string]*end{}}}
	defer c.close()
	f.formAll(c)
	f.memory = (heap() - before) / uint64(f.nodes)
	c.pass(time.Minute)
	sent := c.fabric.sent()
	c.watcher.expect(MemberFailed, math.MaxInt)
	c.pass(idleTime)
	f.idle = c.fabric.sent().since(sent)
	f.alarms = math.MaxInt - c.watcher.missing()

	f.join = f.one(c, "one joins", &f.joined)
	f.leaveOne(c)
	f.dieOne(c)
	f.joinAtOnce(c)
}

// formAll starts all nodes at once; each knows the first three.
func (f *figures) formAll(c *simCluster) {
	began := time.Now()
	c.watcher.expect(Joined, f.nodes*(f.nodes-1))
	seeds := []string{"10.0.0.1:7422", "10.0.0.2:7422", "10.0.0.3:7422"}
	for range f.nodes {
		c.start(seeds...)
	}
	f.form = c.await("all start at once", began)
	f.formed = c.fabric.sent()
}

func (f *figures) one(c *simCluster, what string, cost *traffic) time.Duration {
	began := time.Now()
	sent := c.fabric.sent()
	here := len(c.nodes)
	c.watcher.expect(Joined, 2*here)
	c.start(c.nodes[here/2].Address())
	took := c.await(what, began)
	f.joinMost = c.watcher.most.Sub(began)
	*cost = c.fabric.sent().since(sent)
	c.pass(time.Minute)
	return took
}

func (f *figures) leaveOne(c *simCluster) {
	last := len(c.nodes) - 1
	began := time.Now()
	c.watcher.expect(MemberLeft, last)
	if err := c.nodes[last].Leave(4 * time.Second); err != nil {
		c.t.Errorf("%d nodes: %v", f.nodes, err)
	}
	f.leave = c.await("one leaves", began)
	f.leaveMost = c.watcher.most.Sub(began)
	c.forget(last)
	c.pass(time.Minute)
}

func (f *figures) dieOne(c *simCluster) {
	last := len(c.nodes) - 1
	began := time.Now()
	c.watcher.expect(MemberFailed, last)
	c.ends[last].cut.Store(true)
	f.death = c.await("one dies", began)
	c.forget(last)
	c.pass(time.Minute)
}

// joinAtOnce doubles the cluster at once, with at most 100 new nodes, each through
// another member.
func (f *figures) joinAtOnce(c *simCluster) {
	here := len(c.nodes)
	f.joiners = min(here, 100)
	began := time.Now()
	sent := c.fabric.sent()
	c.watcher.expect(Joined, 2*here*f.joiners+f.joiners*(f.joiners-1))
	for i := range f.joiners {
		c.start(c.nodes[i%here].Address())
	}
	f.joinMany = c.await("many join at once", began)
	f.joinedMany = c.fabric.sent().since(sent)
}

// A node is disconnected while another one leaves. It first reports a failure, and later
// the departure.
func TestMissedDeparture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{t: t, fabric: &fabric{latency: 500 * time.Microsecond, ends: map[string]*end{}}}
		defer c.close()
		f := &figures{nodes: 8}
		f.formAll(c)
		c.pass(time.Minute)
		began := time.Now()
		c.watcher.expect(MemberLeft, 7)
		c.ends[0].deaf.Store(true)
		if err := c.nodes[7].Leave(4 * time.Second); err != nil {
			t.Error(err)
		}
		c.pass(time.Second)
		c.ends[7].cut.Store(true)
		c.ends[0].deaf.Store(false)
		t.Log("all know after", c.await("one leaves, one is deaf", began))
	})
}

// forget closes the last node.
func (c *simCluster) forget(last int) {
	c.ends[last].cut.Store(true)
	if err := c.nodes[last].Close(); err != nil {
		c.t.Error(err)
	}
	c.nodes = c.nodes[:last]
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc + m.StackInuse
}

func report(t *testing.T, f figures) {
	each := func(count int64) float64 { return float64(count) / float64(f.nodes) }
	t.Logf("%d nodes:", f.nodes)
	t.Logf("  idle, per node and second: %.2f packets with %.0f bytes, %.3f streams with %.0f bytes in both directions; %d false alarms",
		f.perNode(f.idle.packets), f.perNode(f.idle.packetBytes), f.perNode(f.idle.streams), f.perNode(f.idle.streamBytes), f.alarms)
	t.Logf("  simultaneous start: %.2f s; per node %.0f packets (%.0f kB) and %.0f kB in %.1f streams", f.form.Seconds(),
		each(f.formed.packets), each(f.formed.packetBytes)/1e3, each(f.formed.streamBytes)/1e3, each(f.formed.streams))
	t.Logf("  one joins: %.2f s, %.1f packets per node", f.join.Seconds(), each(f.joined.packets))
	t.Logf("  one leaves: %.2f s, known to nine tenths after %.2f s; one dies: %.2f s",
		f.leave.Seconds(), f.leaveMost.Seconds(), f.death.Seconds())
	t.Logf("  %d join at once: %.2f s, %.0f packets (%.0f kB) per node", f.joiners, f.joinMany.Seconds(),
		each(f.joinedMany.packets), each(f.joinedMany.packetBytes)/1e3)
	t.Logf("  %d kB of memory per node; %d packets lost in full queues", f.memory/1e3,
		f.formed.dropped+f.idle.dropped+f.joined.dropped+f.joinedMany.dropped)
}

// check compares the figures with the guarantees.
func check(t *testing.T, f figures) {
	if got := f.perNode(f.idle.packets); got > 6 {
		t.Errorf("%d nodes: an idle node sends %.1f packets per second, want at most 6", f.nodes, got)
	}
	if f.alarms > 0 {
		t.Errorf("%d nodes: living members were reported dead %d times", f.nodes, f.alarms)
	}
	// News takes a number of rounds that grows logarithmically. Occasionally a node
	// misses it until its next full synchronization; await limits that time.
	rounds := time.Duration(4*(1+math.Log2(float64(f.nodes)))) * 100 * time.Millisecond
	for what, got := range map[string]time.Duration{"a join": f.joinMost, "a departure": f.leaveMost} {
		if got > rounds+time.Second {
			t.Errorf("%d nodes: %s is known to nine tenths after %s, want at most %s", f.nodes, what, got, rounds+time.Second)
		}
	}
	// A death takes a probe by the first node, and the time to refute the suspicion,
	// which starts at six times its minimum and shrinks with each confirmation.
	suspicion := time.Duration(3*max(1, math.Log10(float64(f.nodes)))*500) * time.Millisecond
	if most := 6*suspicion + rounds + 2*time.Second; f.death > most {
		t.Errorf("%d nodes: a death is known to all after %s, want at most %s", f.nodes, f.death, most)
	}
}
