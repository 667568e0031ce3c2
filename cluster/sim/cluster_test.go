package sim

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// both are the behaviors of most tests.
func both() []*actors.Behavior {
	return []*actors.Behavior{counter.Behavior(), register.Behavior()}
}

// swarm is the default test of a seed: two virtual minutes with all kinds of faults, one
// seed in eight on the real store.
func swarm(seed uint64) Config {
	cfg := Config{Seed: seed, Behaviors: both(), Workload: RandomCalls, Faults: Swarm(), Duration: 2 * time.Minute}
	if seed%4 == 3 {
		cfg.Nodes = 5
	}
	if seed%3 == 1 {
		cfg.Partitions = 2
	}
	cfg.SeparateLogs, cfg.liveClients = seed%2 == 1, 2
	if seed%8 == 5 {
		cfg.Engine = newPebble
	}
	return testFlags.Apply(cfg)
}

func TestCalmCluster(t *testing.T) {
	testkit.Slow(t)
	cfg := testFlags.Apply(Config{Behaviors: both(), Duration: time.Minute, SimpleRequests: true})
	r := Test(t, cfg, nil)
	t.Log(r)
	if r.Acked < 1000 || r.Unknown+r.Refused > 0 {
		t.Errorf("in a healthy cluster %d operations were acknowledged, %d refused, %d unknown", r.Acked, r.Refused, r.Unknown)
	}
}

func TestSwarm(t *testing.T) {
	testkit.Slow(t)
	probes, faults, ran := map[string]int{}, map[string]int{}, 0
	for _, seed := range seeds(t, 20) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			ran++ // a resumed run skips seeds
			r := Test(t, swarm(seed), nil)
			t.Log(r)
			addUp(probes, r.Probes)
			addUp(faults, r.Faults)
			if r.Acked < 200 {
				t.Errorf("%d acknowledged operations are too few to prove anything", r.Acked)
			}
		})
	}
	t.Logf("faults: %v", faults)
	t.Logf("states: %v", probes)
	if ran < 20 {
		return
	}
	for _, class := range Classes() {
		if faults[class] == 0 {
			t.Errorf("no seed injected a fault of class %s", class)
		}
	}
	for _, p := range Probes() {
		if p.Often && probes[p.Name] == 0 {
			t.Errorf("no seed reached the state %q", p.Name)
		}
	}
}

func addUp(sum, more map[string]int) {
	for k, n := range more {
		sum[k] += n
	}
}

// A seed runs twice in this process and once in another one, with equal traces: one seed on
// the simulated store, one on the real one.
func TestSeedsRepeat(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 4) {
		a := Run(swarm(seed), nil)
		b := Run(swarm(seed), nil)
		if a.Trace != b.Trace {
			t.Errorf("seed %d: %d events with hash %016x, then %d with %016x", seed, a.Events, a.Trace, b.Events, b.Trace)
		}
		child := exec.Command(os.Args[0], "-test.run=^TestTraceOfSeed$", "-test.v", fmt.Sprintf("-sim.seed=%d", seed))
		child.Env = append(os.Environ(), traceWanted+"=1")
		out, err := child.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if want := fmt.Sprintf("trace %016x", a.Trace); !bytes.Contains(out, []byte(want)) {
			t.Errorf("seed %d: another process does not have %s:\n%s", seed, want, out)
		}
	}
}

// traceWanted is set in the environment of the second process.
const traceWanted = "RINGMASTER_SIM_TRACE"

func TestTraceOfSeed(t *testing.T) {
	if os.Getenv(traceWanted) == "" {
		t.Skip("runs in the second process of TestSeedsRepeat")
	}
	t.Log(Run(swarm(testFlags.Seed), nil))
}

// The other nodes send their waiting calls to the new master while it still loads.
func TestCallsResumeRightAfterATransfer(t *testing.T) {
	for _, seed := range seeds(t, 12) {
		Test(t, Config{Seed: seed, Behaviors: both(), Partitions: 1, brief: true}, func(w *World) {
			w.Sleep(5 * time.Second)
			old := w.MasterOf(1)
			until := w.Now() + 600*time.Millisecond
			for i := range 12 {
				w.Go(func(c *Client) {
					c.Typical()
					c.Only((old + 1 + i%2) % 3)
					for began := w.Now(); began < until; began = w.Now() {
						_, err := counter.Add.Call(c.Context(), c, fmt.Sprint(i), &counterpb.AddRequest{Delta: 1})
						if took := w.Now() - began; err != nil || took > 100*time.Millisecond {
							w.Fail("a call took %v: %v", took, err)
						}
						c.Sleep(5 * time.Millisecond)
					}
				})
			}
			w.Sleep(50 * time.Millisecond)
			w.Retire(old)
			w.Sleep(time.Second)
			if w.MasterOf(1) == old {
				w.Fail("the mastership has not moved")
			}
		})
	}
}

// Every counter has at least the acknowledged additions, and at most those and the ones of
// unknown outcome.
func TestExactlyOnce(t *testing.T) {
	cfg := swarm(100)
	cfg.OpsMax = 300
	var finals map[actors.ActorID]int64
	r := Test(t, cfg, func(w *World) {
		for range 6 {
			w.Go(func(c *Client) {
				for c.Running() {
					key := c.Pick("counter", 12).Key
					// The history has it, whatever comes of it.
					_, _ = counter.Add.Call(c.Context(), c, key, &counterpb.AddRequest{Delta: 1})
					c.Think()
				}
			})
		}
		w.AtEnd(func(c *Client) { finals = finalCounts(t, w, c) })
		w.Sleep(time.Minute)
	})
	for actor, sum := range r.History.Sum("counter", "Add", delta) {
		if got := finals[actor]; got < sum.Least || got > sum.Most {
			t.Errorf("%s is %d; %d was acknowledged, %d is unknown", actor, got, sum.Least, sum.Most-sum.Least)
		}
	}
}

func delta(op *consistency.Op) int64 {
	m := &counterpb.AddRequest{}
	if proto.Unmarshal(op.Payload, m) != nil {
		return 0
	}
	return m.GetDelta()
}

// finalCounts reads every counter of the history.
func finalCounts(t *testing.T, w *World, c *Client) map[actors.ActorID]int64 {
	t.Helper()
	counts := map[actors.ActorID]int64{}
	for _, ops := range w.History().ByActor() {
		n, err := counter.Get.Call(c.Context(), c, ops[0].Actor.Key, &counterpb.GetRequest{})
		if err != nil {
			t.Errorf("read %s: %v", ops[0].Actor, err)
			continue
		}
		counts[ops[0].Actor] = n.GetValue()
	}
	return counts
}
