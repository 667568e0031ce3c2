package chaos

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// transfers moves money between accounts. At the end, when no transfer is pending, the sum
// of all balances must be the initial one.
type transfers struct {
	bench                   *bench
	open, transfer, balance *actors.Method
	accounts                []*subject
}

// deposit is the initial balance of each account.
const deposit = 1000

func newBank(b *bench, m *methodsOf) (*transfers, error) {
	k := &transfers{bench: b, open: m.find("Open"), transfer: m.find("Transfer"), balance: m.find("Balance")}
	m.try(k.open, `{"deposit":%d}`, deposit)
	m.try(k.transfer, `{"to":"x","amount":1}`)
	m.try(k.balance, `{}`)
	for i := range 4 * b.cfg.Actors {
		k.accounts = append(k.accounts, &subject{id: actors.ActorID{Kind: "account", Key: fmt.Sprintf("%s-%d", b.run, i)}})
	}
	return k, m.err
}

// begin opens the accounts.
func (t *transfers) begin(c *caller, deadline time.Time) error {
	for _, s := range t.accounts {
		for {
			op := c.call(s, t.open, request(t.open, `{"deposit":%d}`, deposit), false)
			if op.Outcome == consistency.Acked { // or rejected: an earlier try opened it
				break
			}
			if time.Now().After(deadline) {
				return fmt.Errorf("%s cannot be opened: %s", s.id, op.Outcome)
			}
		}
	}
	return nil
}

func (t *transfers) step(c *caller, rng *rand.Rand) {
	from := t.accounts[rng.IntN(len(t.accounts))]
	if rng.IntN(4) == 0 {
		t.look(c, from)
		return
	}
	to := t.accounts[rng.IntN(len(t.accounts))].id.Key
	if rng.IntN(20) == 0 {
		to = t.bench.run + "-never-opened" // it comes back
	}
	c.call(from, t.transfer, request(t.transfer, `{"to":%q,"amount":%d}`, to, 1+rng.IntN(300)), false)
}

// look reads a balance.
func (t *transfers) look(c *caller, s *subject) (balance int64, known bool) {
	op := c.call(s, t.balance, nil, false)
	if op.Outcome != consistency.Acked {
		return 0, false
	}
	funds, err := answer[struct {
		Balance int64 `json:"balance,string"`
	}](op)
	switch {
	case err != nil:
		t.bench.verifier.violate("%s returned an invalid balance: %v", s.id, err)
	case funds.Balance < 0 || funds.Balance > int64(len(t.accounts))*deposit:
		t.bench.verifier.violate("%s has a balance of %d, and all deposits are %d", s.id, funds.Balance, len(t.accounts)*deposit)
	}
	return funds.Balance, true
}

func (t *transfers) finish(c *caller, deadline time.Time) {
	want := int64(len(t.accounts)) * deposit
	for {
		sum, complete := int64(0), true
		for _, s := range t.accounts {
			balance, known := t.look(c, s)
			sum, complete = sum+balance, complete && known
		}
		switch {
		case complete && sum == want:
			return
		case complete && sum > want:
			t.bench.verifier.violate("the accounts hold %d, and all deposits are %d", sum, want)
			return
		case time.Now().After(deadline) && complete:
			t.bench.verifier.violate("the accounts hold only %d of %d that were deposited", sum, want)
			return
		case time.Now().After(deadline):
			t.bench.verifier.violate("some accounts return no balance after recovery")
			return
		}
		t.bench.pause(50 * time.Millisecond)
	}
}
