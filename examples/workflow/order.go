// Package workflow implements orders as a saga of several steps: reserve the goods, charge the
// customer, ship. If a step fails or takes too long, the steps before it are reverted in
// reverse order.
package workflow

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
)

// The contract of an order, for clients.
var (
	Place  = actors.NewCommand[*pb.PlaceRequest, *pb.OrderStatus]("order", "Place")
	Status = actors.NewQuery[*pb.StatusRequest, *pb.OrderStatus]("order", "Status")
)

// The internal commands of an order, from its stock, its timers and its tasks.
var (
	reserved = actors.NewInternalCommand[*pb.Step, *pb.StepReply]("order", "Reserved")
	refused  = actors.NewInternalCommand[*pb.Step, *pb.StepReply]("order", "Refused")
	charged  = actors.NewInternalCommand[*pb.Receipt, *pb.StepReply]("order", "Charged")
	overdue  = actors.NewInternalCommand[*pb.Step, *pb.StepReply]("order", "Overdue")
	refunded = actors.NewInternalCommand[*pb.Receipt, *pb.StepReply]("order", "Refunded")
	postpone = actors.NewInternalCommand[*pb.Step, *pb.StepReply]("order", "Postpone")

	charge = actors.NewTask[*pb.Payment, *pb.Receipt]("order", "Charge")
	refund = actors.NewTask[*pb.Payment, *pb.Receipt]("order", "Refund")
)

const (
	// deadline is how long an order may take until it ships, while the buyer waits.
	deadline = 30 * time.Second
	// refundPause is the longest time between two attempts to refund, because the payment service
	// may be down.
	refundPause = 5 * time.Second
	// quantityMax and centsMax limit an order. Sums of many orders stay far from overflow.
	quantityMax, centsMax = 1_000_000, 1_000_000_000_000
)

// Payments is a payment service. Orders call it at least once for each step, possibly from two
// nodes at the same time. It must recognize repeated calls by the order's name.
type Payments interface {
	// Charge charges an order once, or declines it.
	Charge(ctx context.Context, order string, cents int64) (paid bool, err error)
	// Cancel refunds an order and declines all later charges of it.
	Cancel(ctx context.Context, order string) error
}

// Order is the behavior of orders.
func Order(p Payments) *actors.Behavior {
	return actors.Define("order",
		actors.On(Place, place), actors.Read(Status, func(v actors.View[*pb.Order], _ *pb.StatusRequest) (*pb.OrderStatus, error) {
			return status(v.State), nil
		}),
		actors.On(reserved, onReserved), actors.On(refused, onRefused), actors.On(charged, onCharged),
		actors.On(overdue, onOverdue), actors.On(refunded, onRefunded), actors.On(postpone, onPostpone),
		actors.Do(charge, func(ctx context.Context, m *pb.Payment) (*pb.Receipt, error) {
			paid, err := p.Charge(ctx, m.GetOrder(), m.GetCents())
			return &pb.Receipt{Paid: paid}, err
		}),
		actors.DoWith(refund, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, MaxBackoff: refundPause, Timeout: deadline},
			func(ctx context.Context, m *pb.Payment) (*pb.Receipt, error) {
				return &pb.Receipt{}, p.Cancel(ctx, m.GetOrder())
			}),
	)
}

func place(tx *actors.Tx[*pb.Order], m *pb.PlaceRequest) (*pb.OrderStatus, error) {
	switch o := tx.State; {
	case o.GetStage() != pb.Stage_STAGE_UNSPECIFIED:
		return nil, actors.Reject("already_placed", "%s was already placed", tx.Actor())
	case actors.ValidateKey(m.GetItem()) != nil, m.GetQuantity() < 1,
		m.GetQuantity() > quantityMax, m.GetCents() < 0, m.GetCents() > centsMax:
		return nil, actors.Reject("bad_order", "an order names an item, 1 to %d of it, and a price of 0 to %d cents", quantityMax, centsMax)
	}
	tx.State.Item = m.GetItem()
	tx.State.Quantity = m.GetQuantity()
	tx.State.Cents = m.GetCents()
	Reserve.Send(tx, m.GetItem(), &pb.ReserveRequest{Quantity: m.GetQuantity()},
		actors.IfRejected(refused, &pb.Step{Reason: "out of stock"}))
	overdue.Schedule(tx, &pb.Step{Reason: "not done in time"}, actors.In(deadline), actors.Named("deadline"))
	return enter(tx, pb.Stage_STAGE_RESERVING, ""), nil
}

func onReserved(tx *actors.Tx[*pb.Order], _ *pb.Step) (*pb.StepReply, error) {
	if tx.State.GetStage() == pb.Stage_STAGE_RESERVING {
		charge.Go(tx, payment(tx), charged, actors.IfFailed(overdue, &pb.Step{Reason: "payment failed"}))
		enter(tx, pb.Stage_STAGE_CHARGING, "")
	}
	return nil, nil
}

func onRefused(tx *actors.Tx[*pb.Order], m *pb.Step) (*pb.StepReply, error) {
	if tx.State.GetStage() == pb.Stage_STAGE_RESERVING {
		enter(tx, pb.Stage_STAGE_CANCELED, m.GetReason())
	}
	return nil, nil
}

func onCharged(tx *actors.Tx[*pb.Order], m *pb.Receipt) (*pb.StepReply, error) {
	switch {
	case tx.State.GetStage() != pb.Stage_STAGE_CHARGING: // too late, the refund has started
	case m.GetPaid():
		Ship.Send(tx, tx.State.GetItem(), &pb.SettleRequest{})
		enter(tx, pb.Stage_STAGE_SHIPPED, "")
	default:
		Release.Send(tx, tx.State.GetItem(), &pb.SettleRequest{})
		enter(tx, pb.Stage_STAGE_CANCELED, "payment declined")
	}
	return nil, nil
}

// onOverdue cancels the order at any stage. The outcome of a pending payment is unknown, so it
// is refunded first, and then the goods are released.
func onOverdue(tx *actors.Tx[*pb.Order], m *pb.Step) (*pb.StepReply, error) {
	switch tx.State.GetStage() {
	case pb.Stage_STAGE_RESERVING:
		// It arrives after Reserve, so no reservation remains.
		Release.Send(tx, tx.State.GetItem(), &pb.SettleRequest{})
		enter(tx, pb.Stage_STAGE_CANCELED, m.GetReason())
	case pb.Stage_STAGE_CHARGING:
		enter(tx, pb.Stage_STAGE_REFUNDING, m.GetReason())
		fallthrough
	case pb.Stage_STAGE_REFUNDING:
		refund.Go(tx, payment(tx), refunded, actors.IfFailed(postpone, &pb.Step{}))
	}
	return nil, nil
}

func onRefunded(tx *actors.Tx[*pb.Order], _ *pb.Receipt) (*pb.StepReply, error) {
	if tx.State.GetStage() == pb.Stage_STAGE_REFUNDING {
		Release.Send(tx, tx.State.GetItem(), &pb.SettleRequest{})
		enter(tx, pb.Stage_STAGE_CANCELED, tx.State.GetReason())
	}
	return nil, nil
}

// onPostpone repeats a refund that its policy did not: after a permanent error, or on a node of an
// earlier release.
func onPostpone(tx *actors.Tx[*pb.Order], _ *pb.Step) (*pb.StepReply, error) {
	if tx.State.GetStage() == pb.Stage_STAGE_REFUNDING {
		overdue.Schedule(tx, &pb.Step{}, actors.In(refundPause), actors.Named("deadline"))
	}
	return nil, nil
}

// enter moves the order to a stage and emits an event. Final stages need no deadline.
func enter(tx *actors.Tx[*pb.Order], stage pb.Stage, reason string) *pb.OrderStatus {
	tx.State.Stage, tx.State.Reason = stage, reason
	tx.State.Trail = append(tx.State.GetTrail(), stage)
	if stage == pb.Stage_STAGE_SHIPPED || stage == pb.Stage_STAGE_CANCELED {
		tx.Cancel("deadline")
	}
	now := status(tx.State)
	tx.Emit(now)
	return now
}

func status(o *pb.Order) *pb.OrderStatus {
	return &pb.OrderStatus{Stage: o.GetStage(), Reason: o.GetReason(), Trail: o.GetTrail()}
}

func payment(tx *actors.Tx[*pb.Order]) *pb.Payment {
	return &pb.Payment{Order: tx.Actor().Key, Cents: tx.State.GetCents()}
}
