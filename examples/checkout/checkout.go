package checkout

import (
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// The workflow, and its tasks.
var (
	Checkout = workflow.New[*pb.Order, *pb.Receipt]("checkout")

	Charge = actors.NewTask[*pb.Payment, *pb.Receipt]("checkout", "Charge")
	Refund = actors.NewTask[*pb.Payment, *emptypb.Empty]("checkout", "Refund")
)

// Behavior returns the workflow, with its tasks bound to a payment provider.
func Behavior(p Provider) *actors.Behavior {
	policy := actors.TaskPolicy{MaxAttempts: 5, Timeout: 30 * time.Second}
	return workflow.Define(Checkout, checkout, workflow.Deadline(10*time.Minute),
		actors.DoWith(Charge, policy, p.Charge), actors.DoWith(Refund, policy, p.Refund))
}

func checkout(r *workflow.Run, o *pb.Order) (*pb.Receipt, error) {
	if actors.ValidateKey(o.Item) != nil || o.Quantity < 1 || o.Cents < 1 {
		return nil, actors.Reject("bad_order", "an order needs an item, a quantity and a price")
	}
	goods := &pb.Goods{Quantity: o.Quantity}
	payment := &pb.Payment{Order: r.OriginID(), Cents: o.Cents}

	_, err := workflow.Call(r, "reserve", Reserve, o.Item, goods, workflow.UndoCall(Release, o.Item, goods)).Get()
	if err != nil {
		return nil, err
	}
	receipt, err := workflow.Task(r, "charge", Charge, payment, workflow.UndoTask(Refund, payment)).Get()
	if err != nil {
		return nil, err
	}
	_, err = workflow.Call(r, "ship", Ship, o.Item, goods).Get()
	return receipt, err
}
