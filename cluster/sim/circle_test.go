package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// startCircle starts the clients of the circle, and a few of the market.
func startCircle(w *World) {
	w.Finally("the purses can be read", moneyAddsUp)
	for _, step := range []func(*Client){actInCircle, actInCircle, actInCircle, actInCircle, makeDeal, readPurses} {
		w.Go(inBursts(dealPeriod, step))
	}
}

// stageCircle is the circle under all faults. The seed adds splits and moves, a change feed, or a slow subscriber in crowded streams.
func stageCircle(seed uint64) (Config, func(w *World)) {
	cfg, _ := stageTransactions(seed)
	slow := seed%4 == 2
	if slow {
		cfg.Limits, cfg.CoordinatorLimits = virtual.RandomLimits(virtual.Stream(seed, "limits"))
		cfg.Limits.SendWindow = 2
	}
	return inCircle(cfg, func(w *World) {
		startCircle(w)
		w.Go(w.interruptDeals)
		if seed%16 == 7 {
			w.Mirror("copies", "member")
		}
		if slow {
			addSnail(w)
		}
		w.Sleep(max(0, w.cfg.Duration-w.Now()))
	})
}

func inCircle(cfg Config, body func(w *World)) (Config, func(w *World)) {
	cfg.Behaviors = append(circle(), listener("snail"))
	return cfg, body
}

func TestCircle(t *testing.T) {
	testkit.Slow(t)
	probes := runBesideMarket(t, stageCircle, inCircle, startCircle)
	if len(probes) > 0 && probes[committed.ProbeAsked]+probes[committed.ProbeMessage] == 0 {
		t.Error("no answer and no message was checked")
	}
	if probes["a backup was restored"] > 0 && probes[reconcilePoint] == 0 {
		t.Error("no actor restated its relations after a restore")
	}
}

// runBesideMarket runs the seeds of a stage whose behaviors with adds, and whose clients start starts. It returns their probes.
// One seed in eight takes backups, and restores the last one. Half of those restore it into more partitions.
func runBesideMarket(
	t *testing.T, stage func(uint64) (Config, func(*World)), with func(Config, func(*World)) (Config, func(*World)), start func(*World),
) map[string]int {
	probes := map[string]int{}
	for _, seed := range seeds(t, 16) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			var saved Backup
			cfg, body := stage(seed)
			if seed%8 == 0 {
				cfg, body = with(stageArchivedMarket(seed, start, func(b Backup) { saved = b }))
			}
			addUp(probes, Test(t, cfg, body).Probes)
			if saved == nil || t.Failed() {
				return
			}
			if seed%16 == 0 {
				saved = repartitioned(t, saved, 4)
			}
			cfg, _ = stageRestoredDeals(seed, saved)
			r := Run(with(cfg, func(w *World) {
				start(w)
				w.Sleep(w.cfg.Duration)
			}))
			if !r.OK() {
				t.Errorf("after the restore: %s", r)
			}
			probes["a backup was restored"]++
			probes[reconcilePoint] += r.Points[reconcilePoint]
		})
	}
	for _, name := range slices.Sorted(maps.Keys(probes)) {
		t.Logf("%8d %s", probes[name], name)
	}
	return probes
}

func TestValuesThatAreNotDerived(t *testing.T) {
	var calls uint64
	for name, tc := range map[string]struct {
		derive func(string) (*uint64, error)
		change uint64
	}{
		"it reads a variable": {derive: func(string) (*uint64, error) {
			calls++
			return new(calls), nil
		}},
		"a handler changes it": {derive: func(string) (*uint64, error) { return new(uint64), nil }, change: 1},
	} {
		t.Run(name, func(t *testing.T) {
			value := actors.NewDerived(tc.derive)
			use := actors.NewCommand[*trialpb.Nothing, purse]("cheat", "Use")
			b := actors.Define("cheat", actors.On(use, func(tx purseTx, _ *trialpb.Nothing) (purse, error) {
				n, err := value.Get(tx, "input")
				*n += tc.change
				return &trialpb.Purse{Deals: *n}, err
			}))
			r := Run(Config{Seed: 1, Behaviors: []*actors.Behavior{b}, brief: true}, func(w *World) {
				c := w.Client()
				for range 4 {
					_, _ = use.Call(c.Context(), c, "a", nil)
				}
			})
			if r.OK() || !strings.Contains(r.Violations[0], "variable") {
				t.Errorf("got %s; want a violation that names the cause", r)
			}
		})
	}
}
