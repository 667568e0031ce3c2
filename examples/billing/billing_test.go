package billing_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/billing"
	pb "github.com/ringmaster/ringmaster/examples/billing/billingpb"
)

const day = 24 * time.Hour

// card is a provider that records each payment once, by its idempotency key.
type card struct {
	payments []string
	keys     map[string]bool
	blocked  bool
}

func newCard(w *actorstest.World) *card {
	c := &card{keys: map[string]bool{}}
	actorstest.Fake(w, billing.Charge, func(ctx context.Context, p *pb.Payment) (*emptypb.Empty, error) {
		if c.blocked {
			return nil, actors.Reject("declined", "the card is blocked")
		}
		if key := actors.RunningTask(ctx).ID; !c.keys[key] {
			c.keys[key] = true
			c.payments = append(c.payments, fmt.Sprint(w.Now().UTC().Format("Jan 2: "), p.Cents))
		}
		return &emptypb.Empty{}, nil
	})
	return c
}

// newWorld returns a world on January 31 of a year without a leap day.
func newWorld(t *testing.T) *actorstest.World {
	w := actorstest.New(t, billing.Behavior(billing.UpTo(0)))
	w.Advance(time.Date(2101, time.January, 31, 12, 0, 0, 0, time.UTC).Sub(w.Now()))
	return w
}

// unsubscribe ignores a rejection, because a fault may have ended the run.
func unsubscribe(t *testing.T, w *actorstest.World, after time.Duration) {
	w.After(after, func() { _, _ = billing.Unsubscribe.Call(t.Context(), w, "ann", &emptypb.Empty{}) })
}

// Execute lets 100 days of virtual time pass. After makes things happen on the way.
func TestHundredDays(t *testing.T) {
	w := newWorld(t)
	card := newCard(w)
	w.After(30*day, func() {
		if _, err := billing.ChangePlan.Call(t.Context(), w, "ann", &pb.Plan{Cents: 2500}); err != nil {
			t.Error(err)
		}
	})
	w.After(58*day, func() { card.blocked = true })
	w.After(60*day, func() { card.blocked = false })
	unsubscribe(t, w, 100*day)

	end, err := billing.Billing.Execute(t.Context(), w, "ann", &pb.Subscription{Cents: 1500})

	if err != nil || end.MonthsPaid != 4 {
		t.Errorf("got %v, %v, want 4 months", end, err)
	}
	// The charge of March 31 is declined, and repeated after three days.
	if diff := cmp.Diff([]string{"Jan 31: 1500", "Feb 28: 1500", "Apr 3: 2500", "Apr 30: 2500"}, card.payments); diff != "" {
		t.Error(diff)
	}
}

func TestThreeDeclinesEndTheSubscription(t *testing.T) {
	w := newWorld(t)
	newCard(w).blocked = true
	start := w.Now()
	_, err := billing.Billing.Execute(t.Context(), w, "ann", &pb.Subscription{Cents: 1500})
	if days := w.Now().Sub(start) / day; actors.RejectionOf(err).GetCode() != "declined" || days != 6 {
		t.Errorf("got %v after %d days, want a decline after 6", err, days)
	}
}

func TestJournalDoesNotGrow(t *testing.T) {
	w := newWorld(t)
	newCard(w)
	unsubscribe(t, w, 3650*day)
	end, err := billing.Billing.Execute(t.Context(), w, "ann", &pb.Subscription{Cents: 1500})
	if err != nil || end.MonthsPaid != 120 {
		t.Fatalf("got %v, %v, want 120 months", end, err)
	}
	if info, err := billing.Billing.Status(t.Context(), w, "ann"); err != nil || info.Round != 120 || info.Steps != 5 {
		t.Errorf("got %v, %v, want round 120 with 5 steps", info, err)
	}
}

// Explore repeats the run with a crash, a failure, a cancellation or a delay at each step.
func TestNoFaultChargesAMonthTwice(t *testing.T) {
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		card := newCard(w)
		unsubscribe(t, w, 45*day)
		end, err := billing.Billing.Execute(t.Context(), w, "ann", &pb.Subscription{Cents: 1500})
		if err == nil && len(card.payments) != int(end.MonthsPaid) {
			t.Errorf("%d months were paid with %q", end.MonthsPaid, card.payments)
		}
	}, billing.Behavior(billing.UpTo(0)))
}
