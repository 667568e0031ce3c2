package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// stages are runs for defects that show only in states which random faults seldom reach.
var stages = map[string]func(seed uint64) (Config, func(w *World)){
	"actor-filter-misses-writes": stageNewActors,
	"actor-filter-starts-empty":  stageNewActors,

	"backlog-unthrottled":       stageBacklog,
	"crashing-work-repeated":    stageCrashingWork,
	"decision-in-pause":         stagePausedDeals,
	"segment-decided-apart":     stageShortEntries,
	"lock-queue-unchecked":      stageLongContention,
	"transactions-always-wait":  stageContention,
	"restore-without-prepared":  stageRestoredLocks,
	"merge-past-unread":         stageLookups,
	"summary-misses-writes":     stageLookups,
	"dirty-read":                stageDirtyRead,
	"events-by-flush":           stageEvents,
	"filter-starts-empty":       stageOldKeys,
	"keep-speculation":          stageRefused,
	"live-from-the-past":        stageLiveFromThePast,
	"live-inexact-index":        stageLiveBursts,
	"prepared-refused":          stageStrandedDeal,
	"query-passes-lock":         stageSlowDeals,
	"queue-timed-as-one":        stageQueues,
	"rollback-stops-group":      stageRollback,
	"timer-hint-dropped":        stageAgendas,
	"rejoin-unchecked":          stageOldCopy,
	"send-before-persist":       stagePower,
	"send-ungated":              stageSends,
	"snapshot-mixed":            stageSnapshots,
	"snapshot-without-sessions": stageSessions,
	"split-skipped":             stageMissedSplit(true),
	"split-undrained":           stageSlowSplit,
	"stale-read":                stageStaleRead,
	"task-canceled-delivered":   stageQueuedCancel,
	"task-report-twice":         stageDistantAttempt,
	"task-handover-ignored":     stageHandover,
	"task-limit-forgotten":      stageLimits,
	"vote-unsynced":             stageElections,
}

// addOne adds one to a counter. The history records the outcome.
func addOne(c *Client, key string) {
	_, _ = counter.Add.Call(c.Context(), c, key, &counterpb.AddRequest{Delta: 1})
}

// look reads a counter; 0 if there is no answer.
func look(c *Client, key string) int64 {
	reply, err := counter.Get.Call(c.Context(), c, key, &counterpb.GetRequest{})
	if err != nil {
		return 0
	}
	return reply.GetValue()
}

// stageDirtyRead reads a value that only one slave has stored, and continues without that
// slave.
func stageDirtyRead(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		w.Sleep(5 * time.Second)
		c := w.Client()
		key := w.KeyIn("counter", 1)
		for range 5 {
			addOne(c, key)
			before := look(c, key)
			master := w.fleet.MasterOf(1).Index
			fast, slow := (master+1)%3, (master+2)%3
			w.Slow(master, 1, 3000)
			w.Slow(slow, 1, 3000)
			w.Go(func(c *Client) { addOne(c, key) })
			c.Only(master)
			for began := w.Now(); look(c, key) == before && w.Now()-began < time.Second; {
				w.Sleep(time.Millisecond)
			}
			for i := range w.Nodes() {
				w.Crash(i)
				w.Slow(i, 1, 1)
			}
			w.Start(master)
			w.Start(slow)
			w.Sleep(3 * time.Second)
			look(c, key)
			w.Start(fast)
			w.Sleep(3 * time.Second)
			c.Only(-1)
		}
	}
}

// stageStaleRead queries a master that was paused and is disconnected, while another one
// has run a command.
func stageStaleRead(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		w.Sleep(5 * time.Second)
		c := w.Client()
		key := w.KeyIn("counter", 1)
		for range 5 {
			addOne(c, key)
			old := w.fleet.MasterOf(1).Index
			w.Isolate(old)
			w.Pause(old)
			w.Sleep(3 * time.Second)
			c.Only((old + 1) % w.Nodes())
			addOne(c, key)
			w.Resume(old)
			c.Only(old)
			look(c, key)
			w.Heal()
			c.Only(-1)
			w.Sleep(3 * time.Second)
		}
	}
}

// stageOldCopy restores an older copy of a master's disk while the only other node with the
// newer entries is away.
func stageOldCopy(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		w.Sleep(5 * time.Second)
		c := w.Client()
		key := w.KeyIn("counter", 1)
		addOne(c, key)
		master := w.fleet.MasterOf(1).Index
		away, behind := (master+1)%3, (master+2)%3
		old := w.CopyDisk(master)
		addOne(c, key)
		w.Sleep(time.Second) // the remaining node knows that the copy is old
		w.Isolate(behind)
		c.Only(master)
		for range 5 {
			addOne(c, key)
		}
		w.Crash(away)
		w.Crash(master)
		w.RestoreDisk(master, old)
		w.Heal()
		w.Start(master)
		w.Sleep(3 * time.Second)
		c.Only(behind)
		c.Patience(5 * time.Second)
		look(c, key)
		w.Start(away)
		w.Sleep(5 * time.Second)
	}
}

// stagePower cuts the power of nodes repeatedly, under load and during elections.
func stagePower(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 6 {
			w.Go(RandomCalls)
		}
		r := w.Client().Rand()
		for range 60 {
			first := r.IntN(w.Nodes())
			for i := range 1 + r.IntN(w.Nodes()) {
				w.Crash((first + i) % w.Nodes())
			}
			for i := range w.Nodes() {
				w.Start(i)
			}
			w.Sleep(time.Duration(r.Int64N(int64(2 * time.Second))))
		}
	}
}

// stageElections cuts the power of all nodes just after a vote has left one of them, so that the next
// election may have the same term.
func stageElections(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 30 {
			for i := range w.Nodes() {
				w.Crash(i)
			}
			for i := range w.Nodes() {
				w.Start(i)
			}
			began := w.Now()
			for votes := w.fleet.Ring.Votes(); w.fleet.Ring.Votes() == votes && w.Now()-began < 3*time.Second; {
				w.Sleep(200 * time.Microsecond)
			}
			w.Sleep(virtual.Between(w.fleet.Random.Faults, 0, time.Millisecond))
		}
	}
}

// stageRefused has Raft refuse proposals.
func stageRefused(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: both()}, func(w *World) {
		w.Sleep(5 * time.Second)
		for _, h := range w.fleet.Hosts {
			h.Failing = &machine.Failing{Point: "replica.refuseProposal", Rate: 0.05}
		}
		for range 6 {
			w.Go(RandomCalls)
		}
		w.Sleep(20 * time.Second)
	}
}

// stageSends gives a node a slow disk, and its neighbors fast ones.
func stageSends(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{ledger()}, Replicas: 1}, func(w *World) {
		w.Sleep(5 * time.Second)
		w.Slow(0, 1, 100)
		for range 6 {
			w.Go(pushing)
		}
		w.Sleep(10 * time.Second)
	}
}

// stageEvents keeps few events, and has replicas write their rows at different times: one of them catches up at the end.
func stageEvents(seed uint64) (Config, func(w *World)) {
	cfg := Config{Seed: seed, Behaviors: []*actors.Behavior{job(), speaker()}, Limits: replica.Limits{EventsKept: 1, FlushTicks: 60}}
	return cfg, func(w *World) {
		w.Sleep(5 * time.Second)
		for range 6 {
			w.Go(working)
		}
		w.Sleep(10 * time.Second)
		w.Crash(int(seed % 3))
		w.Sleep(10 * time.Second)
	}
}

// stageSnapshots interrupts snapshots while their content is being deleted.
func stageSnapshots(seed uint64) (Config, func(w *World)) {
	cfg := snapshotWorld(seed)
	cfg.Behaviors = []*actors.Behavior{shelf()}
	return cfg, func(w *World) {
		for range 6 {
			w.Go(shelving)
		}
		w.Sleep(5 * time.Second)
		for range 10 {
			crashAmidSnapshots(w, w.Client())
		}
	}
}

// stageSessions restarts every node so late that it gets snapshots.
func stageSessions(seed uint64) (Config, func(w *World)) {
	return snapshotWorld(seed), func(w *World) {
		for range 6 {
			w.Go(RandomCalls)
		}
		w.Sleep(5 * time.Second)
		for range 3 {
			for i := range w.Nodes() {
				w.Crash(i)
				w.Sleep(3 * time.Second)
				w.Start(i)
				w.Sleep(2 * time.Second)
			}
		}
	}
}

// stageOldKeys repeats idempotency keys after all nodes have restarted, and have since seen a new key.
func stageOldKeys(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		c := w.Client()
		use := func(keys ...string) {
			for _, key := range keys {
				w.Sleep(5 * time.Second) // until the rows are written
				_, _ = counter.Add.Call(c.Context(), c, "a", &counterpb.AddRequest{Delta: 1}, actors.Idempotent(key))
			}
		}
		use("first", "second", "third")
		for i := range w.Nodes() {
			w.Crash(i)
			w.Start(i)
		}
		use("fourth", "first", "second")
	}
}

// stageNewActors creates actors in one partition before and after all nodes restart. The final checks read their rows.
func stageNewActors(seed uint64) (Config, func(w *World)) {
	return Config{Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior()}}, func(w *World) {
		c := w.Client()
		use := func(letters string) {
			for _, letter := range letters {
				_, _ = counter.Add.Call(c.Context(), c, "{tag}"+string(letter), &counterpb.AddRequest{Delta: 1})
			}
		}
		use("abcdefgh")
		w.Sleep(5 * time.Second) // until the rows are written
		for i := range w.Nodes() {
			w.Crash(i)
			w.Start(i)
		}
		use("ijklmnab")
	}
}
