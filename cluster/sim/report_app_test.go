package sim_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	pb "github.com/ringmaster/ringmaster/examples/workflow/workflowpb"
)

// A box office, whose bugs the reports must explain. A ticket holds a seat of a hall and pays for it.
// A tour is a workflow that books a ticket.

type none = *emptypb.Empty

var (
	hallOpen    = actors.NewCommand[none, none]("hall", "Open")
	hallSeats   = actors.NewQuery[none, *trialpb.Ledger]("hall", "Seats")
	hallHold    = actors.NewInternalCommand[*pb.Reservation, none]("hall", "Hold")
	hallRelease = actors.NewInternalCommand[none, none]("hall", "Release")
	holds       = actors.NewBucket[*pb.Reservation]("holds")

	ticketBuy      = actors.NewCommand[*pb.PlaceRequest, none]("ticket", "Buy")
	ticketCancel   = actors.NewCommand[none, none]("ticket", "Cancel")
	ticketGet      = actors.NewQuery[none, *pb.Order]("ticket", "Get")
	ticketCharged  = actors.NewInternalCommand[*pb.Receipt, none]("ticket", "Charged")
	ticketRefunded = actors.NewInternalCommand[*pb.Receipt, none]("ticket", "Refunded")
	ticketExpire   = actors.NewInternalCommand[none, none]("ticket", "Expire")
	ticketCharge   = actors.NewTask[*pb.Payment, *pb.Receipt]("ticket", "Charge")
	ticketRefund   = actors.NewTask[*pb.Payment, *pb.Receipt]("ticket", "Refund")

	tour       = workflow.New[*pb.PlaceRequest, *pb.Receipt]("tour")
	tourInsure = actors.NewTask[*pb.Payment, *pb.Receipt]("tour", "Insure")
)

// boxOffice has the bugs to plant, and the state of the payment provider.
type boxOffice struct {
	refundsTwice, keepsSeat bool
	// visitors, if not nil, is a variable that the handler of Hold counts in.
	visitors *uint64
	// refunds counts the attempts to refund.
	refunds int
}

func (o *boxOffice) behaviors() []*actors.Behavior {
	return []*actors.Behavior{o.hall(), o.ticket(), workflow.Define(tour, bookTour, actors.Do(tourInsure, o.charge))}
}

func (o *boxOffice) hall() *actors.Behavior {
	type tx = *actors.Tx[*trialpb.Ledger]
	return actors.Define("hall",
		actors.On(hallOpen, func(tx tx, _ none) (none, error) {
			tx.State.Count, tx.State.Taken = map[string]uint64{}, map[string]uint64{"stage": 0}
			for i := range 200 {
				tx.State.Count[fmt.Sprintf("seat-%03d", i)] = 1
			}
			return nil, nil
		}),
		actors.On(hallHold, func(tx tx, m *pb.Reservation) (none, error) {
			if tx.State.Taken == nil {
				return nil, actors.Reject("closed", "the hall is not open")
			}
			tx.State.Taken[tx.From().Key] = uint64(m.GetQuantity())
			tx.State.Asked++
			if o.visitors != nil {
				*o.visitors++
				tx.State.Told = *o.visitors
			}
			holds.Put(tx, tx.From().Key, m)
			return nil, nil
		}),
		actors.On(hallRelease, func(tx tx, _ none) (none, error) {
			delete(tx.State.Taken, tx.From().Key)
			holds.Delete(tx, tx.From().Key)
			return nil, nil
		}),
		actors.Read(hallSeats, func(v actors.View[*trialpb.Ledger], _ none) (*trialpb.Ledger, error) { return v.State, nil }),
	)
}

func (o *boxOffice) ticket() *actors.Behavior {
	type tx = *actors.Tx[*pb.Order]
	payment := func(tx tx) *pb.Payment { return &pb.Payment{Order: tx.Actor().Key, Cents: tx.State.GetCents()} }
	cancel := func(tx tx, _ none) (none, error) {
		if s := tx.State.GetStage(); s == pb.Stage_STAGE_SHIPPED || (s == pb.Stage_STAGE_REFUNDING && o.refundsTwice) {
			tx.State.Stage = pb.Stage_STAGE_REFUNDING
			ticketRefund.Go(tx, payment(tx), ticketRefunded)
		}
		return nil, nil
	}
	return actors.Define("ticket",
		actors.On(ticketBuy, func(tx tx, m *pb.PlaceRequest) (none, error) {
			if tx.State.GetItem() != "" || actors.ValidateKey(m.GetItem()) != nil {
				return nil, actors.Reject("sold", "%s is not for sale", tx.Actor())
			}
			tx.State.Stage = pb.Stage_STAGE_CHARGING
			tx.State.Item = m.GetItem()
			tx.State.Cents = m.GetCents()
			hallHold.Send(tx, m.GetItem(), &pb.Reservation{Quantity: 1})
			ticketCharge.Go(tx, payment(tx), ticketCharged)
			ticketExpire.Schedule(tx, nil, actors.In(time.Hour), actors.Named("expiry"))
			return nil, nil
		}),
		actors.On(ticketCharged, func(tx tx, _ *pb.Receipt) (none, error) {
			tx.State.Stage = pb.Stage_STAGE_SHIPPED
			return nil, nil
		}),
		actors.On(ticketCancel, cancel), actors.On(ticketExpire, cancel),
		actors.On(ticketRefunded, func(tx tx, _ *pb.Receipt) (none, error) {
			tx.State.Stage = pb.Stage_STAGE_CANCELED
			tx.Cancel("expiry")
			if !o.keepsSeat {
				hallRelease.Send(tx, tx.State.GetItem(), nil)
			}
			return nil, nil
		}),
		actors.Read(ticketGet, func(v actors.View[*pb.Order], _ none) (*pb.Order, error) { return v.State, nil }),
		actors.DoWith(ticketCharge, actors.TaskPolicy{MaxAttempts: 3}, func(ctx context.Context, m *pb.Payment) (*pb.Receipt, error) {
			if actors.RunningTask(ctx).Attempt == 1 && m.GetCents() == 13 {
				return nil, errors.New("the provider is busy\x1b[2J")
			}
			return o.charge(ctx, m)
		}),
		actors.Do(ticketRefund, o.refund),
	)
}

func bookTour(r *workflow.Run, m *pb.PlaceRequest) (*pb.Receipt, error) {
	if _, err := workflow.Call(r, "buy", ticketBuy, r.ID(), m, workflow.UndoCall(ticketCancel, r.ID(), nil)).Get(); err != nil {
		return nil, err
	}
	r.Sleep("think", 2*time.Second)
	_, _ = workflow.Query(r, "look", ticketGet, r.ID(), nil).Get()
	return workflow.Task(r, "insure", tourInsure, &pb.Payment{Order: r.ID(), Cents: m.GetCents() * 10}).Get()
}

func (o *boxOffice) charge(_ context.Context, m *pb.Payment) (*pb.Receipt, error) {
	if m.GetCents() > 100 {
		return nil, actors.Reject("declined", "the card's limit is 100 cents")
	}
	return &pb.Receipt{Paid: true}, nil
}

func (o *boxOffice) refund(ctx context.Context, _ *pb.Payment) (*pb.Receipt, error) {
	o.refunds++
	return &pb.Receipt{Paid: true}, sim.Sleep(ctx, time.Second)
}
