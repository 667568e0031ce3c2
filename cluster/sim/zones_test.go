package sim

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// zoned returns a cluster whose machines are in the zones a, b and c, in turn.
func zoned(seed uint64, nodes int) Config {
	return Config{
		Seed: seed, Nodes: nodes, Behaviors: []*actors.Behavior{counter.Behavior()}, OpsMax: 1 << 30, zones: []string{"a", "b", "c"},
	}
}

// inZone returns the machines of a zone.
func (w *World) inZone(zone int) (nodes []int) {
	for i := zone; i < w.Nodes(); i += len(w.cfg.zones) {
		nodes = append(nodes, i)
	}
	return nodes
}

// await fails the run unless a condition holds within a time.
func (w *World) await(limit time.Duration, what string, holds func() bool) {
	for until := w.Now() + limit; !holds(); w.Sleep(min(limit/20, time.Second)) {
		if w.Now() > until {
			w.Fail("after %v: not %s", limit, what)
			return
		}
	}
}

func (w *World) mastersAreIn(zone int) bool {
	for p := range uint64(w.cfg.Partitions) + 1 {
		if !slices.Contains(w.inZone(zone), w.MasterOf(p)) {
			return false
		}
	}
	return true
}

// addAndRead starts a client that adds to counters, and reads them.
func (w *World) addAndRead(keys int, pause time.Duration) {
	w.Go(func(c *Client) {
		for c.Running() {
			key := fmt.Sprint(c.Rand().IntN(keys))
			// The history has the outcomes.
			_, _ = counter.Add.Call(c.Context(), c, key, &counterpb.AddRequest{Delta: 1})
			_, _ = counter.Get.Call(c.Context(), c, key, &counterpb.GetRequest{})
			c.Sleep(pause)
		}
	})
}

// Masters are in the first zone of the list that runs. Distance causes no election, and a zone's outage no move.
func TestRegions(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 2) {
		cfg := zoned(seed, 6)
		cfg.masterZones = []string{"c", "b"}
		Test(t, cfg, func(w *World) {
			trips := [3][3]time.Duration{{2, 80, 160}, {80, 2, 30}, {160, 30, 2}}
			for from := range w.Nodes() {
				for to := range w.Nodes() {
					w.SlowLink(from, to, trips[from%3][to%3]*time.Millisecond/2)
				}
			}
			for range 4 {
				w.addAndRead(64, 50*time.Millisecond)
			}
			w.await(30*time.Second, "all masters in c", func() bool { return w.mastersAreIn(2) })
			w.Sleep(5 * time.Second)
			elections := len(w.fleet.Ring.Masters.List)
			replicas := w.Table().GetNextReplicaId()
			w.Sleep(20 * time.Second)
			if n := len(w.fleet.Ring.Masters.List) - elections; n > 0 {
				w.Fail("%d new masters without a fault", n)
			}

			for _, node := range w.inZone(2) {
				w.Lose(node)
			}
			w.await(3*time.Second, "a master for each partition", func() bool {
				lacksMaster := func(a *messages.Assignment) bool { return w.MasterOf(a.GetPartition()) < 0 }
				return !slices.ContainsFunc(w.Table().GetAssignments(), lacksMaster)
			})
			w.await(30*time.Second, "all masters in b", func() bool { return w.mastersAreIn(1) })
			w.Sleep(3 * w.cfg.OwnerLimits.ReplaceAfter)
			for _, node := range w.inZone(2) { // each has the usual time once the first is back
				w.Start(node)
				w.Sleep(w.cfg.OwnerLimits.ReplaceAfter / 2)
			}
			w.await(30*time.Second, "all masters back in c", func() bool { return w.mastersAreIn(2) })
			if n := w.Table().GetNextReplicaId() - replicas; n > 0 {
				w.Fail("the outage caused %d new replicas", n)
			}
		})
	}
}

// A zone that stays away is replaced in the end.
func TestZoneThatStaysAway(t *testing.T) {
	cfg := zoned(1, 6)
	cfg.OwnerLimits.ReplaceAfter = 4 * time.Second
	Test(t, cfg, func(w *World) {
		w.addAndRead(8, 200*time.Millisecond)
		w.Sleep(5 * time.Second)
		for _, node := range w.inZone(0) {
			w.Destroy(node)
		}
		if took, placed := w.AwaitPlaced(2 * time.Minute); !placed || took < 11*cfg.OwnerLimits.ReplaceAfter {
			w.Fail("after %v, replaced: %t", took, placed)
		}
	})
}

// Three nodes grow to many at once, lose a zone for a while, and shrink.
func TestManyNodes(t *testing.T) {
	testkit.Slow(t)
	nodes := 24
	if os.Getenv("LONG") != "" {
		nodes = 200
	}
	cfg := zoned(seeds(t, 1)[0], 3)
	cfg.Partitions, cfg.failFast = 256, true
	r := Run(cfg, func(w *World) { // Test would repeat a failure many times, to shrink it
		w.addAndRead(500, 100*time.Millisecond)
		w.Sleep(3 * time.Second)
		epoch := w.Table().GetEpoch()
		for w.Nodes() < nodes {
			w.AddNode()
		}
		w.await(time.Minute, "all members", func() bool { return len(w.Table().GetMembers()) == nodes })
		if tables := w.Table().GetEpoch() - epoch; tables > uint64(nodes)/3 {
			w.Fail("%d tables for %d new members", tables, nodes-3)
		}
		balanced := func() bool {
			for node := range nodes {
				if n := len(w.Masters(node)); n == 0 || n > 2*cfg.Partitions/nodes+1 {
					return false
				}
			}
			return w.Placed() == ""
		}
		w.await(3*time.Minute, "balanced", balanced)
		t.Logf("%d nodes with %d groups are balanced after %v, at epoch %d",
			nodes, len(ring.Groups(w.Table()))-1, w.Now(), w.Table().GetEpoch())

		replicas := w.Table().GetNextReplicaId()
		for _, node := range w.inZone(1) {
			w.Lose(node)
		}
		w.Sleep(2 * w.cfg.OwnerLimits.ReplaceAfter)
		for _, node := range w.inZone(1) {
			w.Start(node)
		}
		w.await(time.Minute, "balanced after the outage", balanced)
		if n := w.Table().GetNextReplicaId() - replicas; n > 0 {
			w.Fail("the outage caused %d new replicas", n)
		}

		const staying = 6
		operator := w.Client()
		for node := staying; node < nodes; node++ {
			leave := &messages.StandRequest{Node: w.NodeID(node), State: messages.StandingState_STANDING_STATE_LEAVING}
			if err := operator.Ring(ringowner.Stand.Name(), leave); err != nil {
				w.Fail("decommission node %d: %v", node, err)
			}
		}
		w.await(2*time.Minute, "shrunk", func() bool { return len(w.Table().GetMembers()) == staying && w.Placed() == "" })
		t.Logf("%d nodes are left after %v", staying, w.Now())
		for node := staying; node < nodes; node++ {
			w.Destroy(node)
		}
	})
	t.Log(r)
	if !r.OK() {
		t.Fail()
	}
}
