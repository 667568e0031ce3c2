package sim

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// rare are runs that lead to states and fault points which random faults seldom or never
// reach.
var rare = []struct {
	stage   func(seed uint64) (Config, func(w *World))
	reaches []string
}{
	{stageFormation, []string{"bootstrap.release"}},
	{stageCanceledReplacement, []string{"a replica failed for good", "a replica was listed again just before its removal"}},
	{stageFormer, []string{"a former member came back"}},
	{stageDecommission, []string{ringaudit.ProbeRemovable}},
	{stageLateFailures, []string{"an earlier attempt failed after a later one was sent"}},
	{stageSlowSubscriber, []string{"a repeated message got the turn of its recalled one"}},
	{stageOutageInGrace, []string{"an outage extended a grace period"}},
	{stageBurst, []string{"a request arrived during the recovery from a refused proposal", "turns ended after their mastership"}},
	{stageTransfers, []string{"the target of a mastership transfer became unreachable", "a frame of an earlier process was dropped"}},
	{stageLateSnapshots, []string{"a received snapshot was not needed", "a snapshot arrived while rows were written"}},
	{stageLostReplies, []string{"outcome: OUTCOME_STATE_REJECTED", "the answer to a retry was too large to be kept"}},
	{stageTableChanges, []string{"ring owner: refused"}},
	{stageFrequentFaults, []string{
		machine.ProbeDamage, "a clock jumped ahead on a replica that serves stale reads", "each node saw a majority, and no two the same",
	}},
	{stageCancelDuringLoad, []string{"a turn waited until tasks were loaded"}},
	{func(seed uint64) (Config, func(*World)) { return stageBacklogs(seed, func(Backup) {}) }, []string{
		"a new master left sends in their rows", "a stalled stream returned sends to their rows", "a master forgot the numbers of a stream",
	}},
	{stageFullDisks, []string{"a write was refused for a full disk"}},
	{stageGaps, []string{probeGap}},
	{mirrored, []string{"the backlog of a feed was discarded"}},
	{stageDamagedFeed, []string{"the change of a damaged state was left to a repair"}},
	{stageErasures, []string{"a log was cut after an erasure", "sessions were written ahead of their entry"}},
}

// rareSeeds is the maximum number of seeds for reaching the states of a run.
const rareSeeds = 20

// Each run reaches its states with some seed, without violating a guarantee.
func TestRareStates(t *testing.T) {
	testkit.Slow(t)
	for _, r := range rare {
		t.Run(r.reaches[0], func(t *testing.T) {
			missing := slices.Clone(r.reaches)
			least := len(seeds(t, 4))
			for i, seed := range testFlags.List(1, rareSeeds) {
				if (len(missing) == 0 && i >= least) || t.Failed() {
					return
				}
				cfg, script := r.stage(seed)
				result := Test(t, cfg, script)
				missing = slices.DeleteFunc(missing, func(name string) bool { return result.Probes[name]+result.Points[name] > 0 })
			}
			if len(missing) > 0 {
				t.Errorf("no seed reaches %q", missing)
			}
		})
	}
}

// stageTime limits how long a run tries to reach its states, in virtual time.
const stageTime = 3 * time.Minute

// met reports whether all these states were reached, or the time is up.
func (w *World) met(states ...string) bool {
	return w.Now() > stageTime || !slices.ContainsFunc(states, func(s string) bool { return w.journal.Probes[s] == 0 })
}

// sleepUntil waits for that.
func (w *World) sleepUntil(states ...string) {
	for !w.met(states...) {
		w.Sleep(100 * time.Millisecond)
	}
}

// stageFormation forms a cluster of three among four nodes. Two of them propose it: the
// second one does not reach all nodes, and then the plan of the first one takes precedence.
func stageFormation(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Nodes: 4, Expect: 3, Behaviors: both()}, func(w *World) {
		w.Isolate(0)
		w.Cut(1, 2)
		w.Sleep(4 * time.Second)
		for other := 1; other < w.Nodes(); other++ {
			w.fleet.Network.SetCut(0, other, -1)
			w.fleet.Network.SetCut(other, 0, -1)
		}
		w.Sleep(3 * time.Second)
		w.Heal()
		for range 6 {
			w.Go(RandomCalls)
		}
		w.Sleep(5 * time.Second)
	}
}

// stageCanceledReplacement has a replica fail for good where no other node can take one. It is
// replaced on its own node, and its partition continues without it. Before the node learns
// about that, the node is decommissioned, so the replacement is canceled and the old
// replica is valid again.
func stageCanceledReplacement(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 6 {
			w.Go(RandomCalls)
		}
		c := w.Client()
		owner := w.fleet.MasterOf(0).Index
		p := uint64(1)
		for w.fleet.MasterOf(p).Index == owner {
			p++
		}
		master := w.fleet.MasterOf(p).Index
		slave := 3 - master - owner
		w.Crash(slave)
		w.CorruptReplica(slave, p)
		w.Start(slave)
		w.SlowLink(master, slave, 3*time.Second)
		for told := w.fleet.Points.Passed["replica.beforeGone"]; w.fleet.Points.Passed["replica.beforeGone"] == told &&
			w.Now() < stageTime; {
			w.Sleep(10 * time.Millisecond)
		}
		stand := func(state messages.StandingState) {
			err := c.Ring("Stand", &messages.StandRequest{Node: w.NodeID(slave), State: state, Reason: "requested by the test"})
			if err != nil {
				w.Fail("node %d is to be %v: %v", slave, state, err)
			}
		}
		stand(messages.StandingState_STANDING_STATE_LEAVING)
		w.Sleep(5 * time.Second)
		w.SlowLink(master, slave, 0)
		stand(messages.StandingState_STANDING_STATE_UNSPECIFIED)
		w.Sleep(5 * time.Second)
	}
}

// stageFormer keeps a node away until its replicas are rebuilt and it is no longer a
// member, and then restarts it.
func stageFormer(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		node := w.AddNode()
		w.Sleep(5 * time.Second)
		w.Crash(node)
		for !ring.IsFormer(w.fleet.Ring.Table(), w.NodeID(node)) && w.Now() < stageTime {
			w.Sleep(100 * time.Millisecond)
		}
		w.Start(node)
		w.Sleep(5 * time.Second)
	}
}

// stageDecommission removes a node that keeps running, and so keeps its disk.
func stageDecommission(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Nodes: 4, Behaviors: both(), brief: true}, func(w *World) {
		w.Sleep(5 * time.Second)
		w.Go(RandomCalls)
		leave := &messages.StandRequest{Node: w.NodeID(3), State: messages.StandingState_STANDING_STATE_LEAVING}
		if err := w.Client().Ring("Stand", leave); err != nil {
			w.Fail("decommission: %v", err)
		}
		w.sleepUntil(ringaudit.ProbeRemovable)
	}
}

// stageLateFailures has a command fail so slowly that its coordinator sends it again.
func stageLateFailures(seed uint64) (Config, func(w *World)) {
	fail := listenerCommand("laggard", "Fail")
	laggard := actors.Define("laggard", actors.On(fail, func(purseTx, deal) (purse, error) { return nil, errors.New("it fails") }))
	return Config{Seed: seed, Behaviors: []*actors.Behavior{laggard}, brief: true}, func(w *World) {
		w.Sleep(5 * time.Second)
		w.SlowHandlers("laggard", 5*time.Second)
		for node := range w.Nodes() {
			c := w.Client()
			c.Only(node)
			c.Patience(time.Minute)
			if _, err := fail.Call(c.Context(), c, "a", nil); err == nil {
				w.Fail("the command has succeeded")
			}
		}
	}
}

// stageSlowSubscriber fills the stream that a snail shares with a hare, so that a message is recalled while its handler runs.
func stageSlowSubscriber(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Partitions: 1, Behaviors: []*actors.Behavior{listener("hare"), listener("snail")}, brief: true}
	cfg.Limits.SendWindow = 4
	return cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		addSnail(w)
		w.SlowHandlers("snail", 8*time.Second)
		c := w.Client()
		// The history records the outcomes.
		_, _ = listenerCommand("hare", "Join").Call(c.Context(), c, "a", nil)
		for !w.met("a repeated message got the turn of its recalled one") {
			_, _ = listenerCommand("hare", "Tell").Call(c.Context(), c, "a", &trialpb.Deal{Amount: 20})
			w.Sleep(time.Second)
		}
		w.SlowHandlers("snail", 0)
	}
}

// stageOutageInGrace stops all nodes for longer than the grace period of a member that has lost its connection.
func stageOutageInGrace(seed uint64) (Config, func(w *World)) {
	const grace = 5 * time.Second
	return Config{Seed: seed, Behaviors: []*actors.Behavior{hall(grace)}, brief: true}, func(w *World) {
		w.Sleep(5 * time.Second)
		member, err := scenario.Join(w.Client(), halls[0], actors.Caller{Name: "ann"}, nil)
		if err != nil {
			return // the simulated client may lose the answer
		}
		member.Drop()
		w.Sleep(grace / 2)
		for node := range w.Nodes() {
			w.Crash(node)
		}
		w.Sleep(3 * grace)
		for node := range w.Nodes() {
			w.Start(node)
		}
		w.Sleep(4 * grace)
	}
}

// stageBurst has Raft refuse proposals while many requests run, on nodes so slow that many
// events arrive together.
func stageBurst(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Partitions: 2, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		for i, h := range w.fleet.Hosts {
			h.Failing = &machine.Failing{Point: "replica.refuseProposal", Rate: 0.2}
			w.Slow(i, 20, 1)
		}
		for range 12 {
			w.Go(RandomCalls)
		}
		w.sleepUntil("a request arrived during the recovery from a refused proposal", "turns ended after their mastership")
	}
}

// stageTransfers stops nodes while a retiring node transfers masterships to them, and
// delays messages of their earlier lives.
func stageTransfers(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 6 {
			w.Go(RandomCalls)
		}
		r := w.Client().Rand()
		w.fleet.Network.Conditions.Replay = 0.05
		for n := 0; !w.met("the target of a mastership transfer became unreachable", "a frame of an earlier process was dropped"); n++ {
			w.Retire(n % 3)
			w.Sleep(virtual.Between(r, 0, 3*time.Millisecond))
			w.Crash((n + 1) % 3)
			w.Sleep(time.Second)
			for i := range w.Nodes() {
				w.Start(i)
			}
			w.Sleep(2 * time.Second)
		}
	}
}

// stageFullDisks fills all disks while clients write.
func stageFullDisks(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both(), brief: true}, func(w *World) {
		w.Sleep(3 * time.Second)
		for range 4 {
			w.Go(steady)
		}
		fillDisks(w)
	}
}

// stageLateSnapshots sends snapshots in one piece to nodes with slow disks, over links so
// slow that there is another master by then.
func stageLateSnapshots(seed uint64) (Config, func(w *World)) {
	cfg := snapshotWorld(seed)
	cfg.Limits.SnapshotChunkBytes, cfg.Limits.FlushTicks, cfg.Limits.SnapshotRate = 1<<20, 1, 1<<30
	return cfg, func(w *World) {
		for range 6 {
			w.Go(RandomCalls)
		}
		w.Sleep(5 * time.Second)
		r := w.Client().Rand()
		for n := 0; !w.met("a received snapshot was not needed", "a snapshot arrived while rows were written"); n++ {
			slave := n % 3
			w.Slow(slave, 1, float64(virtual.Between(r, 100, 2000)))
			w.Sleep(virtual.Between(r, 100*time.Millisecond, time.Second))
			w.Isolate(slave)
			w.Sleep(2 * time.Second)
			late := virtual.Between(r, 0, 400*time.Millisecond)
			for from := range w.Nodes() {
				w.SlowLink(from, slave, late)
			}
			w.Heal()
			w.Sleep(500 * time.Millisecond)
			w.Retire((slave + 1) % 3)
			w.Sleep(time.Second)
			for from := range w.Nodes() {
				w.SlowLink(from, slave, 0)
				w.Start(from)
			}
			w.Slow(slave, 1, 1)
			w.Sleep(time.Second)
		}
	}
}

// stageLostReplies loses many replies to clients, which then retry and ask for outcomes.
// Few of the replies are small enough to be stored.
func stageLostReplies(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Behaviors: []*actors.Behavior{shelf()}, Limits: replica.Limits{StoredReplyBytes: 20}}
	return cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		w.fleet.Network.Conditions.Loss = 0.4
		for range 12 {
			w.Go(func(c *Client) {
				c.Patience(time.Second)
				shelving(c)
			})
		}
		w.sleepUntil("outcome: OUTCOME_STATE_REJECTED", "the answer to a retry was too large to be kept")
	}
}

// stageTableChanges has an operator change the ring's table constantly, while the ring owner
// moves replicas according to it. Separate logs make more moves.
func stageTableChanges(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, SeparateLogs: true, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		added := w.AddNode()
		c := w.Client()
		states := []messages.StandingState{
			messages.StandingState_STANDING_STATE_DRAINED, messages.StandingState_STANDING_STATE_UNSPECIFIED,
		}
		for n := 0; !w.met("ring owner: refused"); n++ {
			if n%500 == 499 && w.Placed() == "" && added < nodesMax {
				added = w.AddNode() // the moves have ended
			}
			// Whether it is taken does not matter.
			_ = c.Ring("Stand", &messages.StandRequest{Node: w.NodeID(0), State: states[n%2], Reason: "requested by the test"})
		}
		w.Sleep(5 * time.Second)
	}
}

// stageFrequentFaults injects three classes of faults constantly.
func stageFrequentFaults(seed uint64) (Config, func(w *World)) {
	often := map[string]time.Duration{"damaged-block": 3 * time.Second, FaultSplit: 4 * time.Second, "clock": time.Second}
	return Config{Seed: seed, Nodes: 5, Behaviors: []*actors.Behavior{shelf()}, Faults: Faults{Every: often}}, func(w *World) {
		for range 6 {
			w.Go(shelving)
		}
		w.sleepUntil(machine.ProbeDamage, "a clock jumped ahead on a replica that serves stale reads",
			"each node saw a majority, and no two the same")
	}
}

// stageGaps keeps fewer events than occur while a watcher is away.
func stageGaps(seed uint64) (Config, func(w *World)) {
	cfg := Config{
		Seed: seed, Partitions: 2, Behaviors: []*actors.Behavior{job(), speaker()}, Limits: replica.Limits{EventsKept: 1, FlushTicks: 1},
	}
	return cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 6 {
			w.Go(working)
		}
		w.Go(listening(w.watchSpeakers()))
		w.sleepUntil(probeGap)
	}
}
