// Package bank implements accounts that pay each other. Whatever fails, money is neither
// created nor lost: a transfer takes effect on both accounts exactly once, or on none.
package bank

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/bank/bankpb"
)

// The contract. An account sends Credit to the one that it pays. Pay does so in a transaction. Transfer
// replies at once, and gets Refund if the receiver rejects. Amounts are in cents.
var (
	Open     = actors.NewCommand[*pb.OpenRequest, *pb.Funds]("account", "Open")
	Pay      = actors.NewCommand[*pb.TransferRequest, *pb.Funds]("account", "Pay")
	Transfer = actors.NewCommand[*pb.TransferRequest, *pb.Funds]("account", "Transfer")
	Credit   = actors.NewInternalCommand[*pb.Amount, *pb.Funds]("account", "Credit")
	Refund   = actors.NewInternalCommand[*pb.Amount, *pb.Funds]("account", "Refund")
	Balance  = actors.NewQuery[*pb.BalanceRequest, *pb.Funds]("account", "Balance")
)

// amountMax, ten billion in whole units, keeps sums of balances far from overflow.
const amountMax = 1e12

// Behavior is the behavior of accounts.
func Behavior() *actors.Behavior {
	return actors.Define("account", actors.On(Open, open), actors.On(Pay, pay), actors.On(Transfer, transfer),
		actors.On(Credit, credit), actors.On(Refund, refund), actors.Read(Balance, balance))
}

func open(tx *actors.Tx[*pb.Account], m *pb.OpenRequest) (*pb.Funds, error) {
	switch {
	case tx.State.Open:
		return nil, actors.Reject("already_open", "%s is open", tx.Actor())
	case m.Deposit < 0 || m.Deposit > amountMax:
		return nil, actors.Reject("bad_amount", "a first deposit is from 0 to %.0f, not %d", amountMax, m.Deposit)
	}
	tx.State.Open, tx.State.Balance = true, m.Deposit
	return &pb.Funds{Balance: m.Deposit}, nil
}

func pay(tx *actors.Tx[*pb.Account], m *pb.TransferRequest) (*pb.Funds, error) {
	if err := debit(tx, m); err != nil {
		return nil, err
	}
	Credit.Send(tx, m.To, &pb.Amount{Amount: m.Amount}, actors.Atomic())
	return &pb.Funds{Balance: tx.State.Balance}, nil
}

func transfer(tx *actors.Tx[*pb.Account], m *pb.TransferRequest) (*pb.Funds, error) {
	if err := debit(tx, m); err != nil {
		return nil, err
	}
	part := &pb.Amount{Amount: m.Amount}
	Credit.Send(tx, m.To, part, actors.IfRejected(Refund, part))
	return &pb.Funds{Balance: tx.State.Balance}, nil
}

func debit(tx *actors.Tx[*pb.Account], m *pb.TransferRequest) error {
	switch {
	case !tx.State.Open:
		return actors.Reject("not_open", "%s was never opened", tx.Actor())
	case m.To == tx.Actor().Key || actors.ValidateKey(m.To) != nil:
		return actors.Reject("bad_account", "%q is not another account", m.To)
	case m.Amount <= 0:
		return actors.Reject("bad_amount", "%d is not an amount to pay", m.Amount)
	case m.Amount > tx.State.Balance:
		return actors.Reject("insufficient_funds", "%s has %d, less than %d", tx.Actor(), tx.State.Balance, m.Amount)
	}
	tx.State.Balance -= m.Amount
	return nil
}

func credit(tx *actors.Tx[*pb.Account], m *pb.Amount) (*pb.Funds, error) {
	if !tx.State.Open || tx.State.Balance+m.Amount > amountMax {
		return nil, actors.Reject("no_room", "%s is not open, or has no room for %d", tx.Actor(), m.Amount)
	}
	return refund(tx, m)
}

func refund(tx *actors.Tx[*pb.Account], m *pb.Amount) (*pb.Funds, error) {
	tx.State.Balance += m.Amount
	return &pb.Funds{Balance: tx.State.Balance}, nil
}

func balance(v actors.View[*pb.Account], _ *pb.BalanceRequest) (*pb.Funds, error) {
	return &pb.Funds{Balance: v.State.Balance}, nil
}
