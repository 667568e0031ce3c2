package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// stageLateDeals is the market under all faults, with handlers so slow that many calls and sends can't end in time.
func stageLateDeals(seed uint64) (Config, func(w *World)) {
	cfg, body := stageTransactions(seed)
	return cfg, func(w *World) {
		w.SlowHandlers("purse", 120*time.Millisecond)
		for range 8 {
			w.Go(inBursts(dealPeriod, makeDeal))
		}
		body(w)
	}
}

func TestLateTransactionsStayAtomic(t *testing.T) {
	testkit.Slow(t)
	probes, ran := map[string]int{}, 0
	for _, seed := range seeds(t, 6) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			ran++
			cfg, body := stageLateDeals(seed)
			addUp(probes, Test(t, cfg, body).Probes)
		})
	}
	for _, name := range []string{
		"a late call was refused", "a late atomic send was refused", "a transaction was held back for a crowded receiver",
	} {
		t.Logf("%8d %s", probes[name], name)
		if ran >= 6 && probes[name] == 0 {
			t.Errorf("never reached: %s", name)
		}
	}
}
