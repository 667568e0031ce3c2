package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// Time limits in a split: nodes that reach a majority of a partition's replicas serve it,
// and all others soon return an error.
const (
	// splitTime is what the two sides get to find out.
	splitTime = 5 * time.Second
	// refusalTime is how long a refusal may take then.
	refusalTime = 2 * time.Second
	// convergeTime is how long after healing everybody serves everything again.
	convergeTime = 10 * time.Second
)

// split is a way to split five nodes into groups.
type split struct {
	name string
	// cut is what each node cannot send to.
	cut [][2]int
	// groups, if there are any, are the sides; else only some links are cut.
	groups [][]int
}

func splits() []split {
	sides := func(groups ...[]int) (cut [][2]int) {
		for i, a := range groups {
			for j, b := range groups {
				for _, from := range a {
					for _, to := range b {
						if i != j {
							cut = append(cut, [2]int{from, to})
						}
					}
				}
			}
		}
		return cut
	}
	of := func(name string, groups ...[]int) split { return split{name, sides(groups...), groups} }
	return []split{
		of("3|2", []int{0, 1, 2}, []int{3, 4}),
		of("2|2|1", []int{0, 1}, []int{2, 3}, []int{4}),
		of("4|1", []int{0, 1, 2, 3}, []int{4}),
		{name: "one cannot speak", cut: [][2]int{{0, 1}, {0, 2}, {0, 3}, {0, 4}}},
		{name: "one cannot hear", cut: [][2]int{{1, 0}, {2, 0}, {3, 0}, {4, 0}}},
		{name: "one direction of one pair", cut: [][2]int{{0, 1}}},
		{name: "one pair", cut: [][2]int{{0, 1}, {1, 0}}},
	}
}

// Five nodes are split in every way under load, with three and with five replicas of each
// partition.
func TestSplits(t *testing.T) {
	testkit.Slow(t)
	for _, s := range splits() {
		for _, replicas := range []int{3, 5} {
			t.Run(fmt.Sprintf("%s with %d replicas", s.name, replicas), func(t *testing.T) {
				for _, seed := range seeds(t, 2) {
					s.run(t, seed, replicas)
				}
			})
		}
	}
}

func (s split) run(t *testing.T, seed uint64, replicas int) {
	t.Helper()
	cfg := Config{
		Seed: seed, SeparateLogs: seed%2 == 0, Nodes: 5, Replicas: replicas, Partitions: 6,
		Behaviors: []*actors.Behavior{counter.Behavior()}, OpsMax: 1 << 30,
	}
	Test(t, cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 4 {
			w.Go(steady)
		}
		w.Sleep(3 * time.Second)
		for _, l := range s.cut {
			w.Cut(l[0], l[1])
		}
		w.Sleep(splitTime)
		c := w.Client()
		served, refused, slowest := 0, 0, time.Duration(0)
		for p := uint64(1); p <= 6; p++ {
			for node := range w.Nodes() {
				a := askCounter(w, c, node, p)
				slowest = max(slowest, a.Took)
				if a.Code == messages.Code_CODE_OK {
					served++
				} else {
					refused++
				}
				if problem := s.problem(w, node, p, a); problem != "" {
					t.Errorf("seed %d: node %d, partition %d on %v: %s", seed, node, p, w.Holders(p), problem)
				}
			}
		}
		w.Heal()
		took := converge(t, w, c, seed)
		t.Logf("seed %d: %d served, %d refused, the slowest after %v; %v after healing everybody serves everything",
			seed, served, refused, slowest, took)
	})
}

// problem describes what is wrong with an answer in the split; "" if nothing is.
func (s split) problem(w *World, node int, p uint64, a Attempt) string {
	switch {
	case a.Code == messages.Code_CODE_OK:
		if s.groups != nil && !s.majority(w, node, p) {
			return "it serves without a majority"
		}
		return ""
	case a.Took > refusalTime:
		return fmt.Sprintf("it refuses after %v: %v %s", a.Took, a.Code, a.Message)
	case a.Code != messages.Code_CODE_UNAVAILABLE || a.Message == "":
		return fmt.Sprintf("unclear error: %v %q", a.Code, a.Message)
	case s.groups != nil && s.majority(w, node, p), s.groups == nil && !s.cutOff(node):
		return fmt.Sprintf("it reaches a majority and refuses: %s", a.Message)
	}
	return ""
}

// majority reports whether a node's group has a majority of a partition's replicas.
func (s split) majority(w *World, node int, p uint64) bool {
	i := slices.IndexFunc(s.groups, func(g []int) bool { return slices.Contains(g, node) })
	n := 0
	for _, h := range w.Holders(p) {
		if slices.Contains(s.groups[i], h) {
			n++
		}
	}
	return 2*n > len(w.Holders(p))
}

// cutOff reports whether all of a node's links are cut. Otherwise another node forwards its
// calls.
func (s split) cutOff(node int) bool {
	others := map[int]bool{}
	for _, l := range s.cut {
		if l[0] == node || l[1] == node {
			others[l[0]+l[1]-node] = true
		}
	}
	return len(others) == 4
}

// askCounter reads a counter of a partition through one node, once.
func askCounter(w *World, c *Client, node int, p uint64) Attempt {
	id := actors.ActorID{Kind: "counter", Key: w.KeyIn("counter", p)}
	return c.Once(node, id, counter.Get.Name(), &counterpb.GetRequest{}, 5*time.Second)
}

// converge waits until every node serves every partition.
func converge(t *testing.T, w *World, c *Client, seed uint64) time.Duration {
	t.Helper()
	began := w.Now()
	for {
		bad := ""
		for p := uint64(1); p <= 6 && bad == ""; p++ {
			for node := range w.Nodes() {
				if a := askCounter(w, c, node, p); a.Code != messages.Code_CODE_OK {
					bad = fmt.Sprintf("node %d does not serve partition %d: %v %s", node, p, a.Code, a.Message)
					break
				}
			}
		}
		switch took := w.Now() - began; {
		case bad == "":
			return took
		case took > convergeTime:
			t.Errorf("seed %d: %v after healing %s", seed, took, bad)
			return took
		}
		w.Sleep(50 * time.Millisecond)
	}
}

// Only the link between the ring owner and one other node is cut. All other nodes hear
// both, so the node is not declared dead and keeps its replicas.
func TestOneNodeIsCutOffFromRingOwner(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 3) {
		scripted(t, seed, func(w *World) {
			owner := slices.IndexFunc(w.fleet.Hosts, func(h *machine.Host) bool { return h.Masters[0] })
			other := (owner + 1) % w.Nodes()
			w.Cut(owner, other)
			w.Cut(other, owner)
			w.Sleep(3 * w.cfg.OwnerLimits.ReplaceAfter)
			if !w.fleet.Hosts[owner].Masters[0] {
				t.Errorf("seed %d: the ring has another owner; the test proves nothing", seed)
			}
			if s := ringaudit.MemberState(w.fleet.Ring.Table(), w.NodeID(other)); s != messages.StandingState_STANDING_STATE_UNSPECIFIED {
				t.Errorf("seed %d: a node that only the ring owner cannot hear is %v", seed, s)
			}
		})
	}
}
