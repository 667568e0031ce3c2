// Package protoactor implements one wallet twice: as a Proto.Actor grain and as a Ringmaster
// behavior. docs/guides/protoactor.md leads from the first to the second. [Session] uses both
// runtimes together: a plain Proto.Actor actor holds a connection, and calls the durable wallet.
package protoactor

import (
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/protoactor/walletpb"
)

const (
	// centsMax limits deposits, so that no balance overflows.
	centsMax = 1_000_000_000
	// idleAfter is how long an unused wallet stays in memory.
	idleAfter = time.Minute
)

var refund = actors.NewInternalCommand[*pb.Amount, *pb.Funds]("wallet", "Refund")

// Behavior is the wallet as a Ringmaster behavior.
func Behavior() *actors.Behavior {
	return pb.DefineWallet(wallet{}, actors.IdleAfter(idleAfter),
		actors.On(refund, onRefund), actors.On(importState, onImport))
}

type wallet struct{}

func (wallet) Deposit(tx *actors.Tx[*pb.Account], m *pb.Amount) (*pb.Funds, error) {
	if m.Cents <= 0 || m.Cents > centsMax-tx.State.Cents {
		return nil, actors.Reject("bad_amount", "cannot deposit %d", m.Cents)
	}
	tx.State.Cents += m.Cents
	return &pb.Funds{Cents: tx.State.Cents}, nil
}

func (wallet) Pay(tx *actors.Tx[*pb.Account], m *pb.Payment) (*pb.Funds, error) {
	if actors.ValidateKey(m.To) != nil || m.To == tx.Actor().Key || m.Cents <= 0 || m.Cents > tx.State.Cents {
		return nil, actors.Reject("bad_payment", "cannot pay %d to %q", m.Cents, m.To)
	}
	tx.State.Cents -= m.Cents
	amount := &pb.Amount{Cents: m.Cents}
	pb.WalletDepositCommand.Send(tx, m.To, amount, actors.IfRejected(refund, amount))
	return &pb.Funds{Cents: tx.State.Cents}, nil
}

func (wallet) Balance(v actors.View[*pb.Account], _ *pb.BalanceRequest) (*pb.Funds, error) {
	return &pb.Funds{Cents: v.State.Cents}, nil
}

func onRefund(tx *actors.Tx[*pb.Account], m *pb.Amount) (*pb.Funds, error) {
	tx.State.Cents += m.Cents
	return nil, nil
}
