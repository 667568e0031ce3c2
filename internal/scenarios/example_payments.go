package scenarios

import (
	"cmp"
	"fmt"

	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/internal/errtext"
)

// payments is the part of the bank's scenario that uses transactions. Its accounts get no transfers, so their total
// is right at every moment.
type payments struct {
	*bank
	// supported is set once a read has shown that the cluster's feature level allows transactions.
	supported bool
}

const (
	// paymentAccounts is small, so that transactions conflict.
	paymentAccounts = 6
	paymentClients  = 2
)

var paymentRequests = map[string]string{"Pay": `{"to":"x","amount":1}`}

// addPayments adds the payments among some accounts to a run.
func addPayments(run *scenario.Run, b *bank) {
	p, setup := &payments{bank: b}, run.Setup
	run.Setup = func(c scenario.Client) error { return cmp.Or(setup(c), b.open(c)) }
	run.Workloads = append(run.Workloads, scenario.Workload{Name: "transactions", Clients: paymentClients, Step: p.step})
	run.Invariants = append(run.Invariants, scenario.Invariant{Name: "every read of one moment has the right total", Check: p.checkTotal})
}

func (p *payments) step(c scenario.Client) error {
	if !p.supported || c.Rand().IntN(4) == 0 {
		return p.checkTotal(c)
	}
	return p.move(c, "Pay")
}

// isTooOld reports whether a read failed because of the cluster's level, or at a node of an earlier release.
func isTooOld(err error) bool {
	return errtext.NeedFinalizedUpgrade.In(err.Error()) || errtext.UnknownQuestion.In(err.Error())
}

func (p *payments) checkTotal(c scenario.Client) error {
	all, err := callTogether[struct{ Balance jsonInt64 }](c, p.Contract, p.accounts, "Balance", `{}`)
	if err != nil {
		if !p.supported && isTooOld(err) {
			return nil
		}
		return err
	}
	p.supported = true
	var total int64
	for _, funds := range all {
		total += int64(funds.Balance)
	}
	if total != p.deposits() {
		return fmt.Errorf("at one moment, %v hold %v: %d in total, and all deposits are %d", p.accounts, all, total, p.deposits())
	}
	return nil
}
