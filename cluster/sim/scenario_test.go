package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// steady is a client that constantly adds to a counter of its own, and less often after the script.
func steady(c *Client) {
	key := fmt.Sprintf("steady%d", c.Index())
	for c.Running() {
		// The history has it, whatever comes of it.
		_, _ = counter.Add.Call(c.Context(), c, key, &counterpb.AddRequest{Delta: 1})
		c.Sleep(10 * time.Millisecond)
		if c.env.faults.Over() {
			c.Sleep(200 * time.Millisecond)
		}
	}
}

// scripted runs a script under steady load on a healthy network.
func scripted(t *testing.T, seed uint64, script func(w *World)) *Result {
	t.Helper()
	cfg := Config{Seed: seed, SeparateLogs: seed%2 == 0, Behaviors: []*actors.Behavior{counter.Behavior()}, OpsMax: 1 << 30}
	r := Test(t, cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 4 {
			w.Go(steady)
		}
		w.Sleep(3 * time.Second)
		script(w)
	})
	t.Log(r)
	return r
}

// gap is the longest time between two acknowledgments of one actor.
func gap(r *Result) time.Duration {
	longest := time.Duration(0)
	for _, ops := range r.History.ByActor() {
		last := int64(-1)
		for _, op := range ops {
			if op.Outcome != consistency.Acked || op.Method.Query {
				continue
			}
			if last >= 0 {
				longest = max(longest, time.Duration(op.ReturnTime-last))
			}
			last = op.ReturnTime
		}
	}
	return longest
}

// The node with the most masterships fails. The test measures how long its partitions have
// no master. Other nodes detect the end of a process at once, because its connections
// close, but the loss of a machine only by its silence.
func TestFailover(t *testing.T) {
	testkit.Slow(t)
	tests := []struct {
		name            string
		end             func(w *World, node int)
		median, longest time.Duration
	}{
		{"process", (*World).Crash, 600 * time.Millisecond, 1500 * time.Millisecond},
		{"machine", (*World).Lose, 1500 * time.Millisecond, 3 * time.Second},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var gaps []time.Duration
			for _, seed := range seeds(t, 6) {
				gaps = append(gaps, failover(t, seed, test.end)...)
			}
			slices.Sort(gaps)
			median, longest := gaps[len(gaps)/2], gaps[len(gaps)-1]
			t.Logf("%d failovers: median %v, longest %v", len(gaps), median, longest)
			if median > test.median || longest > test.longest {
				t.Errorf("a new master took %v in the median and %v at most", median, longest)
			}
		})
	}
}

// failover returns how long each partition of a lost node had no master.
func failover(t *testing.T, seed uint64, end func(w *World, node int)) []time.Duration {
	t.Helper()
	var at time.Duration
	var lost []uint64
	r := scripted(t, seed, func(w *World) {
		victim := 0
		for i := range w.Nodes() {
			if len(w.Masters(i)) > len(w.Masters(victim)) {
				victim = i
			}
		}
		lost = w.Masters(victim)
		at = w.Now()
		end(w, victim)
		w.Sleep(10 * time.Second)
	})
	var gaps []time.Duration
	for _, p := range lost {
		i := slices.IndexFunc(r.Masterships, func(m Mastership) bool { return m.Partition == p && m.At > at })
		if i < 0 {
			t.Errorf("seed %d: partition %d has no master after its node's death", seed, p)
			continue
		}
		gaps = append(gaps, r.Masterships[i].At-at)
	}
	return gaps
}

// Every node restarts gracefully under load, one after the other. No operation fails, and
// no actor is unavailable for long.
func TestRollingRestart(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 5) {
		r := scripted(t, seed, func(w *World) {
			for i := range w.Nodes() {
				w.Retire(i)
				for w.Running(i) {
					w.Sleep(10 * time.Millisecond)
				}
				w.Start(i)
				w.Sleep(5 * time.Second)
			}
		})
		if r.Unknown+r.Refused > 0 {
			t.Errorf("seed %d: %d operations failed and %d are of unknown outcome", seed, r.Refused, r.Unknown)
		}
		t.Logf("seed %d: longest gap %v of %d operations", seed, gap(r), r.Acked)
		if gap(r) > 700*time.Millisecond {
			t.Errorf("seed %d: an actor was unavailable for %v", seed, gap(r))
		}
	}
}

// Two of three nodes fail. Callers get an error within two seconds. When one node returns,
// the cluster continues.
func TestMajorityLost(t *testing.T) {
	scripted(t, 1, func(w *World) {
		c := w.Client()
		w.Crash(0)
		w.Crash(1)
		w.Sleep(3 * time.Second)
		began := w.Now()
		c.Only(2)
		c.Patience(time.Second)
		_, err := counter.Add.Call(c.Context(), c, "alice", &counterpb.AddRequest{Delta: 1})
		code := actors.CodeOf(err)
		if took := w.Now() - began; code != messages.Code_CODE_UNAVAILABLE || took > 2*time.Second {
			t.Errorf("without a majority a call took %v and ended with %v", took, err)
		}
		w.Start(1)
		began = w.Now()
		c.Patience(10 * time.Second)
		_, err = counter.Add.Call(c.Context(), c, "alice", &counterpb.AddRequest{Delta: 1})
		if took := w.Now() - began; err != nil || took > 4*time.Second {
			t.Errorf("with a majority again a call took %v: %v", took, err)
		}
	})
}

// All nodes lose power under load, three times. Every counter keeps its acknowledged
// additions.
func TestPowerLossOfAll(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 5) {
		var finals map[actors.ActorID]int64
		r := scripted(t, seed, func(w *World) {
			w.AtEnd(func(c *Client) { finals = finalCounts(t, w, c) })
			for range 3 {
				for i := range w.Nodes() {
					w.Crash(i)
				}
				w.Sleep(time.Second)
				for i := range w.Nodes() {
					w.Start(i)
				}
				w.Sleep(6 * time.Second)
			}
		})
		for actor, sum := range r.History.Sum("counter", "Add", delta) {
			if got := finals[actor]; got < sum.Least || got > sum.Most {
				t.Errorf("seed %d: %s is %d; %d was acknowledged, %d is unknown", seed, actor, got, sum.Least, sum.Most-sum.Least)
			}
		}
	}
}

// A master is disconnected from the other nodes, but not from clients. It must not answer
// from its old state after another master has written.
func TestIsolatedMaster(t *testing.T) {
	testkit.Slow(t)
	two := 0
	for _, seed := range seeds(t, 10) {
		cfg := testFlags.Apply(Config{Seed: seed, Behaviors: both()})
		r := Test(t, cfg, func(w *World) {
			for range 6 {
				w.Go(RandomCalls)
			}
			w.Sleep(5 * time.Second)
			for i := range w.Nodes() {
				w.Isolate(i)
				w.Sleep(4 * time.Second)
				w.Heal()
				w.Sleep(3 * time.Second)
			}
		})
		two += r.Probes[launch.ProbeTwoMasters]
	}
	if two == 0 {
		t.Error("there were never two masters at a time; the test proves nothing")
	}
}

// A slave crashes repeatedly while it receives snapshots, also when all of a snapshot is
// sent and nothing acknowledged. At the end it must equal the other replicas.
func TestSnapshotToCrashingNode(t *testing.T) {
	installed := 0
	for _, seed := range seeds(t, 4) {
		cfg := testFlags.Apply(Config{
			Seed: seed, Behaviors: both(), Partitions: 3,
			Limits: replica.Limits{LogBytes: 1000, LogBytesMax: 1000, SnapshotChunkBytes: 2000, FlushTicks: 4},
		})
		r := Test(t, cfg, func(w *World) {
			r := w.Client().Rand()
			for range 6 {
				w.Go(RandomCalls)
			}
			w.Sleep(5 * time.Second)
			w.Slow(1, 300, 1)
			for range 15 {
				w.Crash(1)
				w.Sleep(2 * time.Second)
				w.Start(1)
				w.Sleep(time.Duration(r.Int64N(int64(800 * time.Millisecond))))
			}
			w.Slow(1, 1, 1)
		})
		installed += r.Probes["replica: "+replica.EventSnapshot]
	}
	t.Logf("%d snapshots were installed", installed)
	if installed < 10 {
		t.Error("too few snapshots; the test proves nothing")
	}
}
