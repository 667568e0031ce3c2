package actors_test

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/bank"
	pb "github.com/ringmaster/ringmaster/examples/bank/bankpb"
)

var (
	Open    = actors.NewCommand[*pb.OpenRequest, *pb.Funds]("account", "Open")
	Pay     = actors.NewCommand[*pb.TransferRequest, *pb.Funds]("account", "Pay")
	Credit  = actors.NewInternalCommand[*pb.Amount, *pb.Funds]("account", "Credit")
	Balance = actors.NewQuery[*pb.BalanceRequest, *pb.Funds]("account", "Balance")
)

func Behavior() *actors.Behavior {
	return actors.Define("account",
		actors.On(Open, func(tx *actors.Tx[*pb.Account], m *pb.OpenRequest) (*pb.Funds, error) {
			tx.State.Open, tx.State.Balance = true, tx.State.Balance+m.Deposit
			return &pb.Funds{Balance: tx.State.Balance}, nil
		}),
		actors.On(Pay, func(tx *actors.Tx[*pb.Account], m *pb.TransferRequest) (*pb.Funds, error) {
			if m.Amount <= 0 || m.Amount > tx.State.Balance {
				return nil, actors.Reject("insufficient_funds", "%s has %d", tx.Actor(), tx.State.Balance)
			}
			if m.To == tx.Actor().Key {
				return nil, actors.Reject("same_account", "%s can't pay itself", tx.Actor())
			}
			tx.State.Balance -= m.Amount
			Credit.Send(tx, m.To, &pb.Amount{Amount: m.Amount}, actors.Atomic())
			return &pb.Funds{Balance: tx.State.Balance}, nil
		}),
		actors.On(Credit, func(tx *actors.Tx[*pb.Account], m *pb.Amount) (*pb.Funds, error) {
			if !tx.State.Open {
				return nil, actors.Reject("not_open", "%s was never opened", tx.Actor())
			}
			tx.State.Balance += m.Amount
			return &pb.Funds{Balance: tx.State.Balance}, nil
		}),
		actors.Read(Balance, func(v actors.View[*pb.Account], _ *pb.BalanceRequest) (*pb.Funds, error) {
			return &pb.Funds{Balance: v.State.Balance}, nil
		}),
	)
}

// The debit of a transfer, the credit to be sent and the refund after a rejection are the
// effects of one turn.
func ExampleCommand_Send() {
	behavior := bank.Behavior()
	client := &inMemory{behavior: behavior, actors: make(map[actors.ActorID]*actors.Activation)}
	_, err := Open.Call(context.Background(), client, "alice", &pb.OpenRequest{Deposit: 10})
	fmt.Println("open:", err)

	payload, err := proto.Marshal(&pb.TransferRequest{To: "bob", Amount: 4})
	if err != nil {
		fmt.Println(err)
	}
	transfer, _ := behavior.Method("Transfer")
	alice := client.actors[actors.ActorID{Kind: "account", Key: "alice"}]
	for range 3 {
		effects, err := alice.Command(actors.Input{Method: transfer, Payload: payload})
		fmt.Println(effects.Changed, effects.Rejection.GetCode(), err)
		for _, s := range effects.Sends {
			fmt.Printf("  %s.%s to %s, else %s\n", s.GetKind(), s.GetMethod(), s.GetKey(), s.GetIfRejected().GetMethod())
		}
	}
	// Output:
	// open: <nil>
	// true  <nil>
	//   account.Credit to bob, else Refund
	// true  <nil>
	//   account.Credit to bob, else Refund
	// false insufficient_funds <nil>
}
