package master

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

func TestManyStalledTransactionsCloseOnlyTheirPartition(t *testing.T) {
	const many = 4
	f := newLimitedTransactionFixture(t, shared.Limits{ScanRows: 2 * many})
	f.env.Cfg.PartitionOf = func(_, key string) uint64 { return map[string]uint64{"slow": 2, "fast": 3}[key] + 1 }
	started := uint64(0)
	// prepares starts a transaction, and reports whether its turn was prepared.
	prepares := func(next string) bool {
		started++
		got := f.call(moveOf(fmt.Sprint(started), next, started))
		refused := got.GetCode() == messages.Code_CODE_OVERLOADED
		if refused && !strings.Contains(got.GetMessage(), "stalled, some at partition 3") {
			t.Errorf("the refusal says %q", got.GetMessage())
		}
		return !refused
	}
	stall := func() { f.ticks(int(stalledAfter/f.env.Cfg.Limits.Tick) + 1) }

	for range many - 1 {
		prepares("slow")
	}
	stall()
	wantExactly(t, "behind a few stalled transactions", prepares("slow"), true)
	f.ticks(1)
	wantExactly(t, "behind many", prepares("slow"), false)
	wantExactly(t, "counted refusals", f.env.Transactions.Overloaded.Load(), 1)
	wantExactly(t, "to another partition", prepares("fast"), true)
	f.ticks(1)
	wantExactly(t, "behind a transaction that is not stalled", prepares("fast"), true)
	for _, req := range f.inNetwork {
		req.Done(&messages.Reply{Code: messages.Code_CODE_OK})
	}
	f.ticks(2)
	wantExactly(t, "after the decisions", prepares("slow"), true)
}

// The route may take a later send first, and a segment waits for the send of its last turn.
func TestStalledPartitionIsClosedForAnySendOfATransaction(t *testing.T) {
	g := newGroups(t, shared.Limits{ScanRows: 4})
	g.start("a1: b1 e1")
	for range int(stalledAfter/g.of("a1").env.Cfg.Limits.Tick) + 1 {
		g.tick()
	}
	for plan, want := range map[string]string{"a2: e2": "OVERLOADED", "a3: c1 e2 d1": "OVERLOADED", "a4: b2": "reply of a4"} {
		wantExactly(t, plan, g.start(plan).result(), want)
	}
}
