package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// growing returns a run in which two groups become six or more, under the faults of cfg.
func growing(cfg Config) Config {
	cfg.SeparateLogs = false
	cfg.Partitions = 12
	cfg.Moves = true
	cfg.Nodes = 3
	cfg.Expect = 2
	return cfg
}

// Sends, timers, tasks, events, buckets and indexes survive splits under random faults.
func TestGrowingGroups(t *testing.T) {
	testkit.Slow(t)
	all := trials()
	for _, seed := range seeds(t, 2*len(all)) {
		tr := all[int(seed)%len(all)]
		t.Run(fmt.Sprintf("%s/seed=%d", tr.name, seed), func(t *testing.T) {
			t.Log(Test(t, growing(tr.config(seed)), tr.body))
		})
	}
}

// stageSplit adds a fourth node to three busy ones, after prepare.
func stageSplit(seed uint64, prepare func(w *World)) (Config, func(w *World)) {
	cfg := Config{
		Seed: seed, Behaviors: []*actors.Behavior{counter.Behavior(), ledger()}, Partitions: 6,
		Limits: replica.Limits{LogBytes: 400, LogBytesMax: 400, BusyFlushTicks: 20},
	}
	return cfg, func(w *World) {
		w.Sleep(3 * time.Second)
		busy := true
		for range 6 {
			w.Go(func(c *Client) {
				for busy {
					addOne(c, c.Pick("counter", 24).Key)
					c.Sleep(20 * time.Millisecond)
				}
			})
		}
		w.Go(func(c *Client) {
			for ; busy; c.Think() {
				_, _ = ledgerPush.Call(c.Context(), c, c.Pick("ledger", 6).Key, &trialpb.PushRequest{To: c.Pick("ledger", 6).Key, Count: 2})
			}
		})
		w.AddNode()
		prepare(w)
		awaitSplit(w, false)
		w.Sleep(200 * time.Millisecond)
		busy = false
	}
}

// awaitSplit waits until the table has a group for each partition, with the split in
// progress or complete.
func awaitSplit(w *World, inProgress bool) {
	for began := w.Now(); ring.SharesLogs(w.Table()) || slices.ContainsFunc(w.Table().GetAssignments(),
		(*messages.Assignment).GetSplitting) != inProgress; w.Sleep(100 * time.Microsecond) {
		if w.Now()-began > time.Minute {
			w.Fail("the groups have not split: %v", w.Table().GetAssignments())
			return
		}
	}
}

func stageCalmSplit(seed uint64) (Config, func(w *World)) { return stageSplit(seed, func(*World) {}) }

// stageSlowSplit keeps the split entries uncommitted for a while.
func stageSlowSplit(seed uint64) (Config, func(w *World)) {
	return stageSplit(seed, func(w *World) {
		for i := range 3 {
			w.Slow(i, 1, 20)
		}
	})
}

// stageMissedSplit stops a node until it needs snapshots: when it has a split in its log as a
// slave, or before.
func stageMissedSplit(logged bool) func(seed uint64) (Config, func(w *World)) {
	return func(seed uint64) (Config, func(w *World)) {
		return stageSplit(seed, func(w *World) {
			awaitSplit(w, true)
			slave := w.fleet.Hosts[(w.MasterOf(0)+1)%3]
			for other := range 3 {
				w.Cut(slave.Index, other) // or its master would tell it of the commit when it returns
			}
			follows := func(group uint64) bool { return !slave.Masters[group] }
			for logged && !slices.ContainsFunc(w.fleet.Ring.LoggedSplits(slave.Store), follows) {
				w.Sleep(10 * time.Microsecond)
			}
			w.Crash(slave.Index)
			w.Heal()
			w.Sleep(4 * time.Second)
			w.Start(slave.Index)
		})
	}
}

func TestSlaveMissesSplit(t *testing.T) {
	testkit.Slow(t)
	for state, logged := range map[string]bool{"a snapshot waited for a split": true, "a snapshot skipped a split": false} {
		cfg, body := stageMissedSplit(logged)(1)
		if r := Test(t, cfg, body); r.Probes[state] == 0 {
			t.Errorf("the run did not reach the state %q", state)
		}
	}
}

// Callers wait less than a second for a split.
func TestSplitPausesBriefly(t *testing.T) {
	cfg, body := stageCalmSplit(1)
	for _, op := range Test(t, cfg, body).History.Ops() {
		if took := time.Duration(op.ReturnTime - op.CallTime); took > time.Second || op.ReturnTime < 0 {
			t.Fatalf("%s took %v", op, took)
		}
	}
}

// A node crashes at each step of a split. The seed selects which occurrence, and so whether it
// is a master or a slave.
func TestCrashAtEachSplitStep(t *testing.T) {
	testkit.Slow(t)
	steps := []string{"owner: split_started", "split: drain", "split: propose", "split: apply", "split: write", "owner: split_settled"}
	for _, seed := range seeds(t, 6) {
		for _, step := range steps {
			t.Run(fmt.Sprintf("%s/seed=%d", step, seed), func(t *testing.T) {
				crash := &CrashPoint{Step: step, Role: RoleSelf, Silent: seed%2 == 0}
				if strings.HasPrefix(step, "split") {
					crash.Nth = int(seed % 3)
				}
				cfg, body := stageSplit(seed, func(w *World) { w.AddCrashPoint(crash) })
				Test(t, cfg, body)
				if !crash.Fired() {
					t.Error("no node reached the step")
				}
			})
		}
	}
}
