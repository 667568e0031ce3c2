package sim

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func startHalls(w *World) {
	w.Finally("the halls' own lists are in order", hallsAreInOrder)
	for _, step := range []func(*Client){visitHalls(), visitHalls(), visitHalls(), visitHalls(), makeDeal} {
		w.Go(inBursts(dealPeriod, step))
	}
}

func withHalls(cfg Config, body func(w *World)) (Config, func(w *World)) {
	cfg.Behaviors = append(market(2), hall(time.Duration(1+cfg.Seed%7)*time.Second))
	return cfg, body
}

// stageHalls is the halls under all faults. The seed adds splits and moves, or a change feed.
func stageHalls(seed uint64) (Config, func(w *World)) {
	cfg, _ := stageTransactions(seed)
	return withHalls(cfg, func(w *World) {
		startHalls(w)
		w.Go(w.interruptDeals)
		if seed%16 == 7 {
			w.Mirror("copies", "hall")
		}
		w.Sleep(max(0, w.cfg.Duration-w.Now()))
	})
}

func TestHalls(t *testing.T) {
	testkit.Slow(t)
	runBesideMarket(t, stageHalls, withHalls, startHalls)
}

// fillHall runs a test on a hall with some members.
func fillHall(t *testing.T, grace time.Duration, count int, body func(w *World, list []scenario.Member, departures func() int)) {
	Test(t, Config{Seed: 1, Behaviors: []*actors.Behavior{hall(grace)}, brief: true}, func(w *World) {
		c := w.Client()
		c.Typical()
		var list []scenario.Member
		for range count {
			m, err := scenario.Join(c, halls[0], actors.Caller{Name: "ann"}, nil)
			if err != nil {
				w.Fail("join: %v", err)
				return
			}
			list = append(list, m)
		}
		w.Finally("the halls' own lists are in order", hallsAreInOrder)
		body(w, list, func() int { return count - len(w.committed.Members()[halls[0]]) })
	})
}

func TestOutageMakesNobodyLeave(t *testing.T) {
	testkit.Slow(t)
	fillHall(t, time.Second, 9, func(w *World, list []scenario.Member, departures func() int) {
		for _, down := range [][]int{{0}, {1}, {2}, {0, 1}, {0, 1, 2}} {
			for _, outage := range []time.Duration{time.Second, 4 * time.Second, 30 * time.Second} {
				list[0].Reconnect()
				w.Sleep(20 * time.Millisecond)
				for _, node := range down {
					w.Crash(node)
				}
				w.Sleep(outage)
				for _, node := range down {
					w.Start(node)
				}
				w.Sleep(20 * time.Second)
				if n := departures(); n > 0 {
					w.Fail("%d members left when the nodes %v were down for %v", n, down, outage)
					return
				}
			}
		}
	})
}

func TestVanishedMembersLeaveAfterTheGracePeriod(t *testing.T) {
	const count = 700 // more than a page at each node
	fillHall(t, 10*time.Second, count, func(w *World, list []scenario.Member, departures func() int) {
		w.Crash(0)
		for _, m := range list[1:] {
			m.Drop()
		}
		w.Sleep(9 * time.Second)
		early := departures()
		w.Sleep(6 * time.Second)
		if early > 0 || departures() != count-1 || !list[0].Present() {
			w.Fail("%d members left within 9 s, and %d within 15 s", early, departures())
		}
	})
}

func TestIdleMembersCauseNoWrites(t *testing.T) {
	fillHall(t, 24*time.Hour, 30, func(w *World, list []scenario.Member, _ func() int) {
		w.Sleep(time.Second)
		before := len(w.committed.Ordered())
		w.Sleep(time.Minute)
		renewals := 0
		for _, turn := range w.committed.Ordered()[before:] {
			if turn.Method == protocol.LeaseRenew {
				renewals++
			} else if turn.Actor.Kind != actors.SystemKind {
				w.Fail("%s ran while all members were idle", turn.Place())
			}
		}
		if renewals > 60*w.cfg.Nodes {
			w.Fail("the nodes renewed their leases %d times in a minute", renewals)
		}
		list[0].Drop() // the end of the run must skip through its grace period, and the hall must not expire meanwhile
		w.AtEnd(func(*Client) {
			if !list[1].Present() {
				w.Fail("a connected member has left")
			}
		})
	})
}

func TestGeneratedRequestsJoinAndLeave(t *testing.T) {
	b := actors.Define("hall", actors.Presence(enter, exit, time.Second),
		actors.On(enter, func(purseTx, deal) (*actors.Rights, error) { return &actors.Rights{}, nil }),
		actors.On(exit, func(tx purseTx, _ *actors.Departure) (purse, error) {
			tx.State.Balance = 1 / tx.State.GetBalance()
			return tx.State, nil
		}),
		actors.Read(inspect, func(v actors.View[purse], _ deal) (purse, error) { return v.State, nil }),
	)
	r := Run(Config{Seed: 1, Behaviors: []*actors.Behavior{b}, Duration: 2 * time.Second, brief: true, failFast: true}, nil)
	if r.OK() || !strings.Contains(r.Violations[0], "divide by zero") {
		t.Errorf("got %s; want the panic of a departure", r)
	}
}

// In this seed, the log keeps refusing an entry. A master that resumed at once would never let time pass.
func TestRefusedProposalWaitsForTheNextTick(t *testing.T) {
	cfg, body := stageHalls(955)
	Test(t, cfg, body)
}
