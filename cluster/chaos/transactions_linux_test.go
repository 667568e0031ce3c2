package chaos_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const shopCallers = 12

// Each transaction moves money between two wallets and reserves seats of three events, while nodes are killed and readers
// add up all actors of a market. With LONG=1, 100,000 transactions commit. That needs several markets: one has room for so
// few transactions at a time that each turn would get its own fsync.
func TestTransactionsSurviveKills(t *testing.T) {
	testkit.Slow(t)
	total, betweenKills := int64(100), int64(40)
	markets := []*market{newMarket("", 40, 60)}
	if os.Getenv("LONG") != "" {
		total, betweenKills = 100_000, 2000
		for i := range 49 {
			markets = append(markets, newMarket(fmt.Sprint("m", i), 40, 60))
		}
	}
	s := startShop(t, 3)
	all := s.sell(6*len(markets), markets...)
	kills := 0
	reads, stopReads := s.audit(all)
	for ; all.committed.Load() < total; kills++ {
		s.awaitSales(all, betweenKills)
		node := s.nodes.Nodes()[kills%3]
		s.do(s.nodes.Kill(node))
		before := reads.Load()
		s.awaitSales(all, betweenKills/4)
		s.wait("a read without "+node, func() bool { return reads.Load() > before })
		s.do(s.nodes.Start(t.Context(), node))
		s.wait(node+" to catch up", func() bool { return s.nodes.Ready(t.Context(), node) && s.nodes.Whole(t.Context()) })
	}
	stopReads()
	s.checkEnd(all, nil)
	t.Logf("%d transactions committed and %d were rejected, with %d kills and %d reads",
		all.committed.Load(), all.rejected.Load(), kills, reads.Load())
	s.checkHistory(markets[0])
}

// audit starts readers. Each read must add up, and have the purchases that were acknowledged before it.
func (s *shop) audit(all *sales) (reads *atomic.Int64, stop func()) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var readers sync.WaitGroup
	reads, stop = &atomic.Int64{}, func() { cancel(); readers.Wait() }
	s.t.Cleanup(stop)
	for range 2 {
		readers.Go(func() {
			for sched.Sleep(ctx, 4*shopPause) == nil { // a read blocks all purchases of its market
				m := all.markets[rand.IntN(len(all.markets))]
				acknowledged := int(m.seats.Load())
				got, err := m.read(ctx, s.client)
				if ctx.Err() != nil {
					return
				}
				if mayRetry(err) {
					s.t.Logf("a read failed after %d others and %d purchases: %v", reads.Load(), all.committed.Load(), err)
					continue
				}
				reserved, wrong := m.addUp(got)
				if err != nil || wrong != nil || reserved < acknowledged {
					s.t.Errorf("a read has %d seats after %d were acknowledged; error: %v; totals: %v", reserved, acknowledged, err, wrong)
					return
				}
				reads.Add(1)
			}
		})
	}
	return reads, stop
}

// checkHistory checks that the actors of a purchase each show it as one turn, and that no history shows attempts.
func (s *shop) checkHistory(m *market) {
	p := purchase{m.wallets[0], m.wallets[1], 5, []ticket{{m.events[0], 1}, {m.events[1], 2}}}
	for range 2 { // --diff needs the previous turn, and the log may have dropped the earlier ones
		s.do(p.run(s.t.Context(), s.client))
	}
	// The order of the later actors depends on their groups.
	names := []string{"event/e0", "event/e1", "wallet/w0", "wallet/w1"}
	want := ask[apitypes.HistoryView](s, "actor", "history", "wallet/w0", "--limit", "1").Turns[0].Transaction
	if want.Actors[0] != "wallet/w0" || !slices.Equal(slices.Sorted(slices.Values(want.Actors)), names) {
		s.t.Errorf("the transaction has the actors %q, want %q, starting with wallet/w0", want.Actors, names)
	}
	for _, actor := range names {
		turns := ask[apitypes.HistoryView](s, "actor", "history", actor, "--limit", "200").Turns
		if got := turns[0].Transaction; got.ID == "" || got.ID != want.ID || !slices.Equal(got.Actors, want.Actors) {
			s.t.Errorf("the newest turn of %s has the transaction %+v, want %+v", actor, got, want)
		}
		seen := map[string]bool{}
		for _, turn := range turns {
			if seen[turn.Transaction.ID] || turn.Result == "prepared" || strings.HasSuffix(turn.Message, "was locked") {
				s.t.Errorf("the history of %s has %+v", actor, turn)
			}
			seen[turn.Transaction.ID] = true
		}
	}
	s.expect("actor history wallet/w0 --limit 5", "TRANSACTION", want.ID+": "+strings.Join(want.Actors, ", "))
	s.expect("actor history event/e0 --limit 1 --diff", "Reserve by wallet/w0", "transaction "+want.ID, "->")
}

// Two of five nodes are lost, and with them the majority of the system partition and of others.
func TestTransactionsAfterLostMajority(t *testing.T) {
	testkit.Slow(t)
	s := startShop(t, 5)
	m := newMarket("", 40, 60)
	l := s.planLoss(2, func(l *loss) bool { return l.left[0] == 1 })
	all := s.sell(shopCallers, m)
	locked := s.lose(l, all)
	s.checkStatusOfLocks(locked)
	s.expect("actor inspect "+locked.Actor, locked.Actor, "locked", fmt.Sprint("partition ", locked.Partition))
	s.checkHistoryOfLock(locked)
	s.checkOthersServe(l)

	confirm := s.planRecovery().Confirm
	s.expect("recover plan", "Lost entries may be parts of transactions", locked.Actor+" is locked", "They unlock by themselves")
	s.expect("recover apply --confirm "+confirm, "recovered partition 0")
	s.awaitSales(all, 30)
	s.checkEnd(all, nil)
}

// Three of five nodes are lost, and with them all replicas of some partitions.
func TestTransactionsAfterLostPartitions(t *testing.T) {
	if os.Getenv("LONG") == "" {
		t.Skip("it repeats most of TestTransactionsAfterLostMajority: make long, or set LONG=1")
	}
	s := startShop(t, 5)
	m := newMarket("", 100, 0)
	l := s.planLoss(3, func(l *loss) bool { return l.left[0] > 0 && slices.Contains(l.left, 0) })
	// A lost wallet forgets its purchases, so their retries would run again.
	var lost []string
	m.buyers = nil
	for _, key := range m.wallets {
		if l.leftOf(key) == 0 {
			lost = append(lost, key)
		} else {
			m.buyers = append(m.buyers, key)
		}
	}
	all := s.sell(4*shopCallers, m)
	s.lose(l, all)
	s.checkOthersServe(l)
	s.expect("recover apply --confirm "+s.planRecovery().Confirm, "no replica left")
	s.wait("only the actors that wait for lost partitions to be locked", func() bool {
		locked := s.status().Locked
		return locked != nil && !slices.ContainsFunc(locked.Oldest, func(a apitypes.LockedActor) bool { return l.left[a.Partition] > 0 })
	})
	// Masters move after a recovery, and only a master reports locked actors.
	s.awaitOutput("status", "they unlock once the lost partitions start empty")
	s.awaitOutput("recover plan", " is locked", "After the reset")
	s.expect("recover reset --confirm "+s.planRecovery().ConfirmReset, "reset partition")
	s.awaitSales(all, 30)
	s.checkEnd(all, lost)
}

// loss is a choice of nodes to lose.
type loss struct {
	nodes []string
	// left counts the replicas of each partition on the other nodes.
	left []int
}

func (l *loss) leftOf(wallet string) int {
	return l.left[ring.Partition("wallet", wallet, shopPartitions)]
}

// planLoss chooses nodes whose loss leaves some partitions with a majority and some without.
func (s *shop) planLoss(count int, fits func(*loss) bool) *loss {
	names := s.nodes.Nodes()
	partitions := s.status().Partitions
	for choice := range 1 << len(names) {
		l := &loss{}
		for i, name := range names {
			if choice&(1<<i) != 0 {
				l.nodes = append(l.nodes, name)
			}
		}
		for _, p := range partitions {
			l.left = append(l.left,
				len(slices.DeleteFunc(slices.Clone(p.Replicas), func(r operator.Replica) bool { return slices.Contains(l.nodes, r.Node) })))
		}
		if len(l.nodes) == count && slices.Max(l.left[1:]) >= 2 && slices.Min(l.left[1:]) < 2 && fits(l) {
			return l
		}
	}
	s.t.Skipf("no %d nodes fit the placement %+v", count, partitions)
	return nil
}

// lose kills nodes under load, and returns an actor that waits for a partition without a majority. Recovery could lose
// entries that only two nodes had that die at the same moment. So they die one after the other. The second hangs before it
// dies, so that atomic sends are on their way.
func (s *shop) lose(l *loss, all *sales) (locked apitypes.LockedActor) {
	s.awaitSales(all, 30)
	s.do(s.nodes.Kill(l.nodes[0]))
	s.gone = l.nodes
	s.wait("masters after the first loss", func() bool { return s.status().WithMaster == shopPartitions })
	s.awaitSales(all, 30)
	s.do(s.nodes.Pause(l.nodes[1]))
	s.wait("a purchase to stall", func() bool { return s.status().Locked != nil })
	for _, node := range l.nodes[1:] {
		s.do(s.nodes.Kill(node))
	}
	s.wait("status to name an actor that waits for a partition without a majority", func() bool {
		status := s.status()
		if status.Locked == nil {
			return false
		}
		i := slices.IndexFunc(status.Locked.Oldest, func(a apitypes.LockedActor) bool {
			return status.Partitions[a.Partition].State == operator.StateNoMajority && l.left[a.Partition] < 2
		})
		if i >= 0 {
			locked = status.Locked.Oldest[i]
		}
		return i >= 0
	})
	return locked
}

// checkStatusOfLocks checks that the JSON of status lists a locked actor. The text has room for only the oldest ones, and groups
// report at different times, so it may name others.
func (s *shop) checkStatusOfLocks(locked apitypes.LockedActor) {
	text := s.expect("status", "transactions that wait for partition", "once the missing nodes return")
	all := ask[operator.ClusterStatus](s, "status").Locked
	if all == nil || !slices.Contains(all.Oldest, locked) {
		s.t.Fatalf("the JSON of status has the locked actors %+v, without %+v", all, locked)
	}
	named := func(a apitypes.LockedActor) bool {
		return !lacks(text, a.Actor+" is locked") && !lacks(text, fmt.Sprintf("for %s in partition %d", a.WaitsFor, a.Partition))
	}
	if !slices.ContainsFunc(all.Oldest, named) {
		s.t.Errorf("status names none of the locked actors %+v", all)
	}
}

// checkHistoryOfLock checks the prepared turn of a locked actor. The history names the next actor of the transaction, whereas status
// skips the actors that are locked in the same group.
func (s *shop) checkHistoryOfLock(locked apitypes.LockedActor) {
	names := ask[apitypes.HistoryView](s, "actor", "history", locked.Actor, "--limit", "1").Turns[0].Transaction.Actors
	later := names[slices.Index(names, locked.Actor)+1:]
	if len(later) == 0 {
		s.t.Fatalf("the transaction has the actors %q, and none after %s", names, locked.Actor)
	}
	s.expect("actor history --limit 3 "+locked.Actor, "prepared: waits for "+later[0], locked.WaitsFor)
}

// checkOthersServe checks that new transactions among the remaining partitions commit, and that those that need other
// partitions fail without leaving their actors locked.
func (s *shop) checkOthersServe(l *loss) {
	var serving, others []string
	for i := 0; len(serving) < 20 || len(others) == 0; i++ {
		if key := fmt.Sprint("late", i); l.leftOf(key) >= 2 {
			serving = append(serving, key)
		} else {
			others = append(others, key)
		}
	}
	var buyers sync.WaitGroup
	for _, buyer := range serving {
		buyers.Go(func() {
			// The client would repeat the call until its timeout.
			url := "http://" + s.addresses()[0] + "/v1/actors/wallet/" + buyer + "/Buy"
			response, err := http.Post(url, "application/json", strings.NewReader(`{"price":1,"seller":"`+others[0]+`"}`))
			if err != nil {
				s.t.Error(err)
				return
			}
			defer response.Body.Close()
			if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), "had no effect") {
				s.t.Errorf("a purchase from a partition without a majority: %s %s", response.Status, text)
			}
		})
	}
	buyers.Wait()
	s.do(purchase{buyer: serving[0], seller: serving[1], price: 7}.run(s.t.Context(), s.client))
	m := &market{wallets: serving}
	got, err := m.read(s.t.Context(), s.client)
	s.do(err)
	if _, err := m.addUp(got); err != nil || got[serving[1]].Money != 7 {
		s.t.Errorf("the wallets of the serving partitions have %v: %v", got, err)
	}
}

type recoveryPlan struct {
	Obstacles    []string
	Confirm      string
	ConfirmReset string `json:"confirm_reset"`
}

func (s *shop) planRecovery() (plan *recoveryPlan) {
	s.wait("a plan without obstacles", func() bool {
		plan = ask[recoveryPlan](s, "recover", "plan")
		return len(plan.Obstacles) == 0
	})
	return plan
}

// The command checks the record of a scenario with transactions and reads of one moment.
func TestChaosCommandWithTransactions(t *testing.T) {
	testkit.Slow(t)
	out, err := exec.CommandContext(t.Context(), os.Args[0], "chaos", "--scenario", "sales", "--nodes", "3", "--partitions", "4",
		"--duration", "3s", "--thinking", "50ms", "--fault", "kill", "--data-dir", t.TempDir(), "--report", "-").CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !strings.Contains(string(out), "1 invariant held") {
		t.Errorf("the run is not sound: %v", err)
	}
}
