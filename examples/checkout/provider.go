package checkout

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// Provider is the client of a payment provider. Its methods run as tasks, so they may block, and
// they run at least once.
type Provider interface {
	// Charge takes the money, with actors.RunningTask(ctx).ID as the idempotency key. It returns a
	// rejection for a declined card. Other errors are retried.
	Charge(ctx context.Context, p *pb.Payment) (*pb.Receipt, error)
	// Refund returns what the order was charged, if anything. It also makes the provider decline
	// later charges of the order, because one that timed out may still be on its way.
	Refund(ctx context.Context, p *pb.Payment) (*emptypb.Empty, error)
}

// UpTo is a provider for trying out orders: it accepts payments of up to this many cents, and
// moves no money.
type UpTo int64

// Charge accepts payments up to the limit.
func (limit UpTo) Charge(ctx context.Context, p *pb.Payment) (*pb.Receipt, error) {
	if p.Cents > int64(limit) {
		return nil, actors.Reject("declined", "the card's limit is %d cents", limit)
	}
	return &pb.Receipt{Payment: actors.RunningTask(ctx).ID, Cents: p.Cents}, nil
}

// Refund has nothing to return.
func (UpTo) Refund(context.Context, *pb.Payment) (*emptypb.Empty, error) {
	return &emptypb.Empty{}, nil
}
