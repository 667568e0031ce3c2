// Package billing is a workflow that never ends by itself. It charges a customer every month, until
// the customer unsubscribes or three payments in a row are declined.
package billing

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/billing/billingpb"
)

// The workflow, its signals and its task. The ID of a run is that of the customer.
var (
	Billing     = workflow.New[*pb.Subscription, *pb.Subscription]("billing")
	ChangePlan  = workflow.NewSignal[*pb.Plan]("billing", "ChangePlan")
	Unsubscribe = workflow.NewSignal[*emptypb.Empty]("billing", "Unsubscribe")

	Charge = actors.NewTask[*pb.Payment, *emptypb.Empty]("billing", "Charge")
)

const (
	// chargesMax is how many charges of one month may be declined.
	chargesMax = 3
	// grace is the time that a customer gets to fix the card after a declined charge.
	grace = 3 * 24 * time.Hour
)

// A Provider charges a customer, with actors.RunningTask(ctx).ID as the idempotency key. It returns
// a rejection for a declined card. Other errors are retried.
type Provider func(context.Context, *pb.Payment) (*emptypb.Empty, error)

// UpTo returns a provider for trying out subscriptions: it accepts payments of up to this many
// cents, and moves no money.
func UpTo(cents int64) Provider {
	return func(_ context.Context, p *pb.Payment) (*emptypb.Empty, error) {
		if p.Cents > cents {
			return nil, actors.Reject("declined", "the card's limit is %d cents", cents)
		}
		return &emptypb.Empty{}, nil
	}
}

// Behavior returns the workflow, with its task bound to a payment provider.
func Behavior(p Provider) *actors.Behavior {
	// The next step has another idempotency key, so a charge must go on until its outcome is known.
	policy := actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, MaxBackoff: time.Hour, Timeout: time.Minute}
	return workflow.Define(Billing, bill, workflow.Accept(ChangePlan), workflow.Accept(Unsubscribe), actors.DoWith(Charge, policy, p))
}

// bill is one round: it collects the payment if it is due, and waits for one event.
func bill(r *workflow.Run, s *pb.Subscription) (*pb.Subscription, error) {
	if s.Cents < 1 {
		return nil, actors.Reject("bad_plan", "a subscription needs a price")
	}
	if r.Round() == 1 {
		s.Start = timestamppb.New(r.Now())
		s.MonthsPaid = 0
	}
	if !r.Now().Before(paidUntil(s)) {
		if err := collect(r, s); err != nil {
			return nil, err
		}
		s.MonthsPaid++
	}

	unsubscribe := Unsubscribe.Next(r, "unsubscribe")
	change := ChangePlan.Next(r, "change")
	month := r.Timer("month", paidUntil(s).Sub(r.Now()))
	switch workflow.First(r, "next", unsubscribe, change, month) {
	case 0:
		return s, nil
	case 1:
		if plan, _ := change.Get(); plan.GetCents() > 0 {
			s.Cents = plan.Cents
		}
	}
	return Billing.Continue(r, s)
}

func collect(r *workflow.Run, s *pb.Subscription) error {
	for n := 1; ; n++ {
		_, err := workflow.Task(r, fmt.Sprint("charge ", n), Charge, &pb.Payment{Customer: r.OriginID(), Cents: s.Cents}).Get()
		if err == nil || n == chargesMax {
			return err
		}
		r.Sleep(fmt.Sprint("grace ", n), grace)
	}
}

// paidUntil counts from the start, so that late payments don't shift the day. A subscription from
// the 31st is due on the last day of shorter months.
func paidUntil(s *pb.Subscription) time.Time {
	start := s.Start.AsTime()
	due := start.AddDate(0, int(s.MonthsPaid), 0)
	if due.Day() != start.Day() {
		return due.AddDate(0, 0, -due.Day())
	}
	return due
}
