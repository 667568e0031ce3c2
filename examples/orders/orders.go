// Package orders implements the orders of a shop, and the screen that lists them in one call.
package orders

import (
	"context"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/orders/orderspb"
)

const kind = "purchase"

// The contract of purchases.
var (
	// Place creates an order.
	Place = actors.NewCommand[*pb.PlaceRequest, *pb.Purchase](kind, "Place")
	// Advance moves an order to its next status.
	Advance = actors.NewCommand[*pb.AdvanceRequest, *pb.Purchase](kind, "Advance")
)

// Behavior is the behavior of purchases.
func Behavior() *actors.Behavior {
	return actors.Define(kind,
		// Each index has the fields to select by, then the field to sort by.
		actors.Index("customer", "placed"),
		actors.Index("status", "placed"),
		actors.On(Place, place), actors.On(Advance, advance),
	)
}

func place(tx *actors.Tx[*pb.Purchase], m *pb.PlaceRequest) (*pb.Purchase, error) {
	switch {
	case tx.State.GetPlaced() != nil:
		return nil, actors.Reject("placed", "the order is already placed")
	case actors.ValidateKey(m.GetCustomer()) != nil || m.GetCents() <= 0:
		return nil, actors.Reject("bad_order", "an order needs a customer and a positive amount")
	}
	tx.State = &pb.Purchase{
		Customer: m.GetCustomer(), Cents: m.GetCents(), Status: pb.Status_STATUS_OPEN, Placed: timestamppb.New(tx.Now()),
	}
	return tx.State, nil
}

func advance(tx *actors.Tx[*pb.Purchase], m *pb.AdvanceRequest) (*pb.Purchase, error) {
	if now := tx.State.GetStatus(); tx.State.GetPlaced() == nil || now == pb.Status_STATUS_SHIPPED || m.GetStatus() != now+1 {
		return nil, actors.Reject("bad_status", "%v cannot follow %v", m.GetStatus(), now)
	}
	tx.State.Status = m.GetStatus()
	return tx.State, nil
}

// Newest returns the 20 newest orders that have one of the statuses. For the next 20, pass the
// page's Next as after.
func Newest(ctx context.Context, d actors.Directory, after string, statuses ...pb.Status) (*actors.StatePage[*pb.Purchase], error) {
	where, err := actors.Where("status in ?", statuses)
	if err != nil {
		return nil, err
	}
	return actors.ListStates[*pb.Purchase](ctx, d, actors.ListQuery{Kind: kind, Where: where, Descending: true, Limit: 20, After: after})
}
