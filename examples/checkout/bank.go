package checkout

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// Bank is a fake provider that declines more than 10.00. Like a real one, it recognizes a repeated
// charge only by its idempotency key. It is not safe for concurrent use, because the functions of a
// scenario take turns.
type Bank struct {
	// Paid has the cents that each order paid and did not get back.
	Paid           map[string]int64
	keys, refunded map[string]bool
}

// NewBank returns a bank without payments.
func NewBank() *Bank {
	return &Bank{Paid: map[string]int64{}, keys: map[string]bool{}, refunded: map[string]bool{}}
}

// Charge implements [Provider].
func (b *Bank) Charge(ctx context.Context, p *pb.Payment) (*pb.Receipt, error) {
	if p.Cents > 1000 || b.refunded[p.Order] {
		return nil, actors.Reject("declined", "the card was declined")
	}
	key := actors.RunningTask(ctx).ID
	if !b.keys[key] {
		b.keys[key] = true
		b.Paid[p.Order] += p.Cents
	}
	return &pb.Receipt{Payment: key, Cents: p.Cents}, nil
}

// Refund implements [Provider].
func (b *Bank) Refund(_ context.Context, p *pb.Payment) (*emptypb.Empty, error) {
	b.refunded[p.Order], b.Paid[p.Order] = true, 0
	return &emptypb.Empty{}, nil
}
