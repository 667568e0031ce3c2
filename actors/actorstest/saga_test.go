package actorstest_test

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

type (
	Cents = *wrapperspb.Int64Value
	Text  = *wrapperspb.StringValue
)

// The checkout reserves an item, charges the customer, waits up to 30 days for an approval, and ships.
var (
	Checkout = workflow.New[Cents, Text]("checkout")
	Approve  = workflow.NewSignal[Text]("checkout", "Approve")
	charge   = actors.NewTask[Cents, Text]("checkout", "Charge")
	refund   = actors.NewTask[Text, Empty]("checkout", "Refund")
	change   = actors.NewCommand[Cents, Empty]("stock", "Change")
	tea      = actors.ActorID{Kind: "stock", Key: "tea"}
)

const day = 24 * time.Hour

func checkout(r *workflow.Run, price Cents) (Text, error) {
	reserve := workflow.Call(r, "reserve", change, "tea", wrapperspb.Int64(-1), workflow.UndoCall(change, "tea", wrapperspb.Int64(1)))
	if _, err := reserve.Get(); err != nil {
		return nil, err
	}
	receipt, err := workflow.Task(r, "charge", charge, price, workflow.UndoTask(refund, wrapperspb.String(r.ID()))).Get()
	if err != nil {
		return nil, err
	}
	if _, ok := Approve.Receive(r, "approval", 30*day); !ok {
		return nil, actors.Reject("expired", "nobody approved the order")
	}
	return receipt, nil
}

// define returns the checkout with this function. Its tasks need fakes.
func define(run func(*workflow.Run, Cents) (Text, error), options ...actors.Option) *actors.Behavior {
	policy := actors.TaskPolicy{MaxAttempts: 3}
	return workflow.Define(Checkout, run, append(options, workflow.Accept(Approve),
		actors.DoWith(charge, policy, func(context.Context, Cents) (Text, error) { return wrapperspb.String("real"), nil }),
		actors.Do(refund, func(context.Context, Text) (Empty, error) { return nil, fmt.Errorf("the bank is closed") }),
	)...)
}

func stock() *actors.Behavior {
	return actors.Define("stock", actors.On(change, func(tx *actors.Tx[Cents], delta Cents) (Empty, error) {
		tx.State.Value += delta.GetValue()
		return nil, nil
	}))
}

// fakeBank has one customer. It ignores a repeated charge, and a refund of nothing.
type fakeBank struct{ charges map[string]int64 }

func newBank() *fakeBank { return &fakeBank{charges: map[string]int64{}} }

func (b *fakeBank) Charge(ctx context.Context, price Cents) (Text, error) {
	b.charges[actors.RunningTask(ctx).ID] = price.GetValue()
	return wrapperspb.String("receipt"), nil
}

func (b *fakeBank) Refund(context.Context, Text) (Empty, error) {
	clear(b.charges)
	return &emptypb.Empty{}, nil
}

func (b *fakeBank) Total() (total int64) {
	for _, cents := range b.charges {
		total += cents
	}
	return total
}
