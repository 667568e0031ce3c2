package bank_test

import (
	"math"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/bank"
	pb "github.com/ringmaster/ringmaster/examples/bank/bankpb"
)

// teller calls accounts and checks their replies.
type teller struct {
	*testing.T
	world *actorstest.World
}

func open(t *testing.T) teller { return teller{t, actorstest.New(t, bank.Behavior())} }

// has checks the balance or the rejection code that a command returned.
func (t teller) has(what string, funds *pb.Funds, err error, want int64, code string) {
	t.Helper()
	if got := actors.RejectionOf(err).GetCode(); got != code || (err != nil && code == "") || funds.GetBalance() != want {
		t.Errorf("%s: got %d, %v; want %d, rejection %q", what, funds.GetBalance(), err, want, code)
	}
}

func (t teller) open(key string, deposit, want int64, code string) {
	t.Helper()
	funds, err := bank.Open.Call(t.Context(), t.world, key, &pb.OpenRequest{Deposit: deposit})
	t.has("Open "+key, funds, err, want, code)
}

func (t teller) transfer(from, to string, amount, want int64, code string) {
	t.Helper()
	funds, err := bank.Transfer.Call(t.Context(), t.world, from, &pb.TransferRequest{To: to, Amount: amount})
	t.has("Transfer "+from+" to "+to, funds, err, want, code)
}

func (t teller) pay(from, to string, amount, want int64, code string) {
	t.Helper()
	funds, err := bank.Pay.Call(t.Context(), t.world, from, &pb.TransferRequest{To: to, Amount: amount})
	t.has("Pay "+from+" to "+to, funds, err, want, code)
}

func (t teller) balance(key string, want int64) {
	t.Helper()
	funds, err := bank.Balance.Call(t.Context(), t.world, key, &pb.BalanceRequest{})
	t.has("Balance "+key, funds, err, want, "")
}

func TestPay(t *testing.T) {
	b := open(t)
	b.open("alice", 100, 100, "")
	b.open("bob", 0, 0, "")
	b.pay("alice", "bob", 30, 70, "")
	b.pay("alice", "bob", 71, 0, "insufficient_funds")
	b.pay("alice", "nobody", 30, 0, "no_room")

	ctx := t.Context()
	client := b.world
	alice := bank.Balance.Of("alice", &pb.BalanceRequest{})
	bob := bank.Balance.Of("bob", &pb.BalanceRequest{})
	err := actors.ReadTogether(ctx, client, alice, bob)
	total := alice.Reply.GetBalance() + bob.Reply.GetBalance()
	if err != nil || total != 100 || bob.Reply.GetBalance() != 30 {
		t.Errorf("alice has %v and bob %v: %v", alice.Reply, bob.Reply, err)
	}
}

func TestTransfer(t *testing.T) {
	b := open(t)
	b.open("alice", 100, 100, "")
	b.open("bob", 0, 0, "")
	b.transfer("alice", "bob", 30, 70, "")
	b.balance("bob", 0) // not delivered yet
	b.world.Settle()
	b.balance("bob", 30)
	b.transfer("bob", "alice", 30, 0, "")
	b.world.Settle()
	b.balance("alice", 100)
	b.balance("bob", 0)
}

// The sender gets a refund if the receiver rejects.
func TestRefund(t *testing.T) {
	b := open(t)
	b.open("alice", 100, 100, "")
	b.transfer("alice", "nobody", 30, 70, "")
	b.world.Settle()
	b.balance("alice", 100)
	b.balance("nobody", 0)

	b.open("full", 1e12, 1e12, "")
	b.transfer("alice", "full", 1, 99, "")
	b.world.Settle()
	b.balance("alice", 100)
	b.balance("full", 1e12)
	// A refund may exceed the limit.
	b.open("bob", 10, 10, "")
	b.transfer("bob", "full", 10, 0, "")
	b.transfer("full", "nobody", 10, 1e12-10, "")
	b.world.Settle()
	b.balance("full", 1e12+10)
	b.balance("bob", 0)
}

func TestRejections(t *testing.T) {
	b := open(t)
	b.transfer("alice", "bob", 1, 0, "not_open")
	b.open("alice", -1, 0, "bad_amount")
	b.open("alice", math.MaxInt64, 0, "bad_amount")
	b.open("alice", 50, 50, "")
	b.open("alice", 50, 0, "already_open")
	b.transfer("alice", "bob", 0, 0, "bad_amount")
	b.transfer("alice", "bob", -5, 0, "bad_amount")
	b.transfer("alice", "bob", 51, 0, "insufficient_funds")
	b.transfer("alice", "bob", math.MaxInt64, 0, "insufficient_funds")
	b.transfer("alice", "alice", 1, 0, "bad_account")
	b.transfer("alice", "", 1, 0, "bad_account")
	b.balance("alice", 50)
	if sent := b.world.Sent(); len(sent) != 0 {
		t.Errorf("rejected transfers sent %v", sent)
	}
}

// Clients cannot create money.
func TestOnlyAccountsMoveMoney(t *testing.T) {
	b := open(t)
	b.open("alice", 50, 50, "")
	for _, c := range []actors.Command[*pb.Amount, *pb.Funds]{bank.Credit, bank.Refund} {
		for _, amount := range []int64{1, -1, math.MaxInt64, math.MinInt64} {
			if _, err := c.Call(t.Context(), b.world, "alice", &pb.Amount{Amount: amount}); actors.CodeOf(err) != actors.CodeInvalid {
				t.Errorf("a client's %s of %d: got %v; only actors may ask for it", c, amount, err)
			}
		}
	}
	b.balance("alice", 50)
}
