package scenarios

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/scenario"
)

// bank moves money between the accounts of examples/bank.
type bank struct {
	*example
	accounts []string
	// closed is an account that is never opened, so transfers to it come back.
	closed string
}

// deposit is the initial balance of each account.
const deposit = 1000

var bankRequests = map[string]string{"Open": `{"deposit":1}`, "Transfer": `{"to":"x","amount":1}`, "Balance": `{}`}

func newBank(e *example, env scenario.Env) scenario.Run {
	b := &bank{example: e, accounts: keys(env, 4*e.size), closed: env.Prefix + "never-opened"}
	run := exampleRun("payers", b.transfer, "no money is created or lost", b.checkSum)
	run.Setup = b.open
	if e.Accepts(paymentRequests) == nil { // the example of an earlier release has no transactions
		addPayments(&run, &bank{example: e, accounts: keys(scenario.Env{Prefix: env.Prefix + "pay"}, paymentAccounts), closed: b.closed})
	}
	return run
}

func (b *bank) deposits() int64 { return int64(len(b.accounts)) * deposit }

func (b *bank) open(c scenario.Client) error {
	for _, key := range b.accounts {
		// A rejection means that an earlier try has opened the account.
		if err := ignoreRejection(b.call(c, key, "Open", nil, `{"deposit":%d}`, deposit)); err != nil {
			return err
		}
	}
	return nil
}

func (b *bank) transfer(c scenario.Client) error { return b.move(c, "Transfer") }

// move calls Transfer or Pay with random accounts, or reads a balance.
func (b *bank) move(c scenario.Client, method string) error {
	rng := c.Rand()
	from := b.accounts[rng.IntN(len(b.accounts))]
	to := b.accounts[rng.IntN(len(b.accounts))]
	if rng.IntN(4) == 0 {
		_, err := b.balance(c, from)
		return err
	}
	if rng.IntN(20) == 0 {
		to = b.closed
	}
	return ignoreRejection(b.call(c, from, method, nil, `{"to":%q,"amount":%d}`, to, 1+rng.IntN(300)))
}

// balance reads a balance, and checks that it is possible.
func (b *bank) balance(c scenario.Client, key string) (int64, error) {
	var funds struct{ Balance jsonInt64 }
	err := b.call(c, key, "Balance", &funds, `{}`)
	balance := int64(funds.Balance)
	if balance < 0 || balance > b.deposits() {
		err = b.errorf(key, "has a balance of %d, and all deposits are %d", balance, b.deposits())
	}
	return balance, err
}

func (b *bank) checkSum(c scenario.Client) error {
	var sum int64
	for _, key := range b.accounts {
		balance, err := b.balance(c, key)
		if err != nil {
			return err
		}
		sum += balance
	}
	switch {
	case sum > b.deposits():
		return fmt.Errorf("the accounts hold %d, and all deposits are %d", sum, b.deposits())
	case sum < b.deposits():
		return fmt.Errorf("the accounts hold only %d of %d that were deposited: transfers are %w", sum, b.deposits(), ErrPending)
	}
	return nil
}
