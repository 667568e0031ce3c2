package hailing

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// Operation is what a payment provider is asked to do.
type Operation string

// The operations. A hold is captured or voided. Voiding also blocks a hold that arrives later.
const (
	OpHold     Operation = "hold"
	OpCapture  Operation = "capture"
	OpVoid     Operation = "void"
	OpRefund   Operation = "refund"
	OpTransfer Operation = "transfer"
)

// Provider calls a payment provider, which carries out each key once. It returns a rejection if the
// provider declines. After any other error, the outcome is unknown.
type Provider func(ctx context.Context, op Operation, key string, m *pb.Money) error

// AcceptAll is a provider for trying out the service.
func AcceptAll(context.Context, Operation, string, *pb.Money) error { return nil }

// do defines a task that repeats an operation until the provider answers.
func (p Provider) do(task actors.Task[*pb.Money, *pb.Money], op Operation) actors.Option {
	policy := actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, MaxBackoff: 5 * time.Second, Timeout: 30 * time.Second}
	return actors.DoWith(task, policy, func(ctx context.Context, m *pb.Money) (*pb.Money, error) {
		return m, p(ctx, op, actors.RunningTask(ctx).ID, m)
	})
}
