package main

import (
	"errors"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
)

// badRelease pays gold members ten times their bonus, and fails to send their receipts.
const badRelease = "v1.5.0"

var (
	pay     = actors.NewCommand[*bankpb.TransferRequest, *bankpb.Funds]("wallet", "Pay")
	credit  = actors.NewInternalCommand[*bankpb.Amount, *bankpb.Funds]("wallet", "Credit")
	receipt = actors.NewInternalCommand[*bankpb.Amount, *bankpb.Funds]("wallet", "Receipt")
)

func wallet(bad bool) *actors.Behavior {
	type tx = *actors.Tx[*bankpb.Account]
	isGold := func(tx tx) bool { return strings.HasPrefix(tx.Actor().Key, "gold") }
	return actors.Define("wallet", actors.KeepInputs(),
		actors.On(pay, func(tx tx, m *bankpb.TransferRequest) (*bankpb.Funds, error) {
			tx.State.Balance -= m.GetAmount()
			credit.Send(tx, m.GetTo(), &bankpb.Amount{Amount: m.GetAmount()}, actors.Atomic())
			return nil, nil
		}),
		actors.On(credit, func(tx tx, m *bankpb.Amount) (*bankpb.Funds, error) {
			bonus := m.GetAmount() / 100
			if bad && isGold(tx) {
				bonus *= 10
			}
			tx.State.Balance += m.GetAmount() + bonus
			receipt.Send(tx, tx.Actor().Key, m)
			return nil, nil
		}),
		actors.On(receipt, func(tx tx, _ *bankpb.Amount) (*bankpb.Funds, error) {
			if bad && isGold(tx) {
				return nil, errors.New("no template for gold members")
			}
			return nil, nil
		}))
}
