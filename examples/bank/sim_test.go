package bank_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/bank"
	pb "github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const (
	accounts = 8
	deposit  = 1000
)

// Clients move money between accounts, some of which do not exist, while nodes crash, links
// break and disks lose unsynced writes.
func TestMoneyIsConserved(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 4, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{bank.Behavior()}
		if r := sim.Test(t, cfg, simulate); r.Acked < 100 {
			t.Errorf("%d acknowledged operations are too few to prove anything", r.Acked)
		}
	})
}

// The check must be able to fail: an engine that delivers a send twice makes money.
func TestDoubledSendsAreNoticed(t *testing.T) {
	testkit.Slow(t)
	for seed := uint64(1); seed <= 5; seed++ {
		cfg := sim.Config{
			Seed: seed, Behaviors: []*actors.Behavior{bank.Behavior()}, Faults: sim.Swarm(), Plant: []string{"outbox-replayed"},
		}
		for _, v := range sim.Run(cfg, simulate).Violations {
			if strings.Contains(v, "money is conserved") {
				t.Logf("seed %d: %s", seed, v)
				return
			}
		}
	}
	t.Error("money is conserved although sends were delivered twice")
}

func simulate(w *sim.World) {
	w.Invariant("no account is overdrawn or too rich", 10*time.Second, func(c *sim.Client) error {
		_, err := sum(c)
		return err
	})
	w.Finally("money is conserved", func(c *sim.Client) error {
		// Some accounts may not be open yet.
		for i := range accounts {
			_, err := bank.Open.Call(c.Context(), c, key(i), &pb.OpenRequest{Deposit: deposit})
			if err != nil && actors.RejectionOf(err) == nil {
				return err
			}
		}
		got, err := sum(c)
		if err == nil && got != accounts*deposit {
			err = fmt.Errorf("there are %d in all accounts, and %d were paid in", got, accounts*deposit)
		}
		return err
	})
	for range 5 {
		w.Go(pay)
	}
	w.Sleep(time.Minute)
}

func key(i int) string { return fmt.Sprintf("a%d", i) }

// pay makes random transfers, some of them to missing accounts.
func pay(c *sim.Client) {
	for c.Running() {
		from := key(c.Rand().IntN(accounts))
		to := key(c.Rand().IntN(accounts))
		amount := c.Rand().Int64N(deposit)
		var err error
		switch c.Rand().IntN(20) {
		case 0:
			_, err = bank.Transfer.Call(c.Context(), c, from, &pb.TransferRequest{To: "nobody", Amount: amount})
		case 1:
			_, err = bank.Balance.Call(c.Context(), c, from, &pb.BalanceRequest{})
		default:
			_, err = bank.Transfer.Call(c.Context(), c, from, &pb.TransferRequest{To: to, Amount: amount})
		}
		if actors.RejectionOf(err).GetCode() == "not_open" {
			// The simulator checks the result.
			_, _ = bank.Open.Call(c.Context(), c, from, &pb.OpenRequest{Deposit: deposit})
		}
		c.Think()
	}
}

// sum adds up the balances and checks each one.
func sum(c *sim.Client) (int64, error) {
	var total int64
	for i := range accounts {
		funds, err := bank.Balance.Call(c.Context(), c, key(i), &pb.BalanceRequest{})
		if err != nil {
			return 0, err
		}
		if funds.GetBalance() < 0 || funds.GetBalance() > accounts*deposit {
			return 0, fmt.Errorf("%s has %d", key(i), funds.GetBalance())
		}
		total += funds.GetBalance()
	}
	return total, nil
}
