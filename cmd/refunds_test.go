package cmd_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd"
)

// A booking is refunded when its owner cancels it, or after ten minutes. Its state lists what has happened.
var (
	book          = actors.NewCommand[*emptypb.Empty, *wrapperspb.StringValue]("booking", "Book")
	cancelBooking = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("booking", "Cancel")
	bookingStory  = actors.NewQuery[*emptypb.Empty, *wrapperspb.StringValue]("booking", "Story")
	bookingLapsed = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("booking", "Lapsed")
	bookingNote   = actors.NewInternalCommand[*wrapperspb.StringValue, *emptypb.Empty]("booking", "Note")
	refund        = actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("booking", "Refund")
	mailReceipt   = actors.NewTask[*emptypb.Empty, *wrapperspb.StringValue]("booking", "Mail")
)

// realService leaves a file for scripts to look for.
func realService[M any](context.Context, M) (*wrapperspb.StringValue, error) {
	return wrapperspb.String("real"), os.WriteFile("real-service", nil, 0o600)
}

// booking refunds twice if BUG is "twice".
func booking() *actors.Behavior {
	type tx = actors.Tx[*wrapperspb.StringValue]
	none := &emptypb.Empty{}
	twice := os.Getenv("BUG") == "twice"
	giveBack := func(tx *tx, why string, again bool) (*emptypb.Empty, error) {
		if again || !strings.Contains(tx.State.GetValue(), "refunding") {
			tx.State.Value += " " + why + " refunding"
			refund.Go(tx, wrapperspb.String(why), bookingNote, actors.OnProgress(bookingNote))
		}
		return none, nil
	}
	return actors.Define("booking",
		actors.On(book, func(tx *tx, _ *emptypb.Empty) (*wrapperspb.StringValue, error) {
			if tx.State.GetValue() == "" {
				tx.State.Value = "booked"
				bookingLapsed.Schedule(tx, none, actors.In(10*time.Minute))
				mailReceipt.Go(tx, none, bookingNote)
				tx.Emit(none)
			}
			return wrapperspb.String(tx.Caller().Name + tx.Caller().Claim("team")), nil
		}),
		actors.On(cancelBooking, func(tx *tx, _ *emptypb.Empty) (*emptypb.Empty, error) { return giveBack(tx, "canceled", false) }),
		actors.On(bookingLapsed, func(tx *tx, _ *emptypb.Empty) (*emptypb.Empty, error) { return giveBack(tx, "lapsed", twice) }),
		actors.On(bookingNote, func(tx *tx, m *wrapperspb.StringValue) (*emptypb.Empty, error) {
			if tx.Task().Name == refund.Name() {
				tx.State.Value += " " + m.GetValue()
			}
			return none, nil
		}),
		actors.Read(bookingStory, func(v actors.View[*wrapperspb.StringValue], _ *emptypb.Empty) (*wrapperspb.StringValue, error) {
			return v.State, nil
		}),
		actors.DoWith(refund, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, Backoff: 10 * time.Millisecond}, realService),
		actors.Do(mailReceipt, realService),
	)
}

// bookings is the state of a run. refunded has the IDs of the tasks of each booking.
type bookings struct {
	env      scenario.Env
	count    int
	refunded map[string]map[string]bool
	// slow: the next refund takes minutes, so the setup needs a jump of the clocks.
	slow bool
}

// refund succeeds only in an attempt that finds the report of an earlier one.
func (b *bookings) refund(ctx context.Context, _ *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
	fmt.Println("output of a fake")
	task := actors.RunningTask(ctx)
	if found, err := actors.LastReport(ctx, &wrapperspb.StringValue{}); !found {
		return nil, errors.Join(err, actors.Report(ctx, wrapperspb.String("pending")), errors.New("try again"))
	}
	if _, err := bookingStory.Call(ctx, task.Client, task.Actor.Key, &emptypb.Empty{}); err != nil {
		return nil, err
	}
	if b.refunded[task.Actor.Key] == nil {
		b.refunded[task.Actor.Key] = map[string]bool{}
	}
	b.refunded[task.Actor.Key][task.ID] = true
	var takes time.Duration
	if b.slow {
		b.slow, takes = false, 5*time.Minute
	}
	return wrapperspb.String("refunded"), b.env.Sleep(ctx, takes)
}

func (b *bookings) step(c scenario.Client) error {
	b.count++
	key := fmt.Sprint(b.env.Prefix, b.count)
	none := &emptypb.Empty{}
	who, err := book.Call(c.Context(),
		c.As(actors.Caller{Name: "ann@", EndUser: true, Claims: map[string][]string{"team": {"red"}}}), key, none)
	switch {
	case err != nil:
		return err
	case who.GetValue() != "ann@red":
		return fmt.Errorf("the caller is %v", who)
	case b.count%2 == 0:
		return nil
	}
	for _, err := range actors.Watch(c.Context(), c, "booking", key, actors.FromStart) {
		if err == nil {
			_, err = cancelBooking.Call(c.Context(), c, key, none)
		}
		if err != nil {
			return err
		}
		break
	}
	_, err = bookingStory.WaitUntil(c.Context(), c, key, none, func(s *wrapperspb.StringValue) bool {
		return strings.Contains(s.GetValue(), "refunded")
	})
	return err
}

func (b *bookings) refundedOnce(c scenario.Client) error {
	for a, err := range actors.List(c.Context(), c, "booking", "") {
		if err != nil {
			return err
		}
		if n := len(b.refunded[a.GetKey()]); n != 1 {
			return fmt.Errorf("%s got %d \x1b[31mrefunds", a.GetKey(), n)
		}
	}
	return nil
}

// refunds is a program with a scenario.
func refunds() {
	cmd.Program{
		Behaviors: []*actors.Behavior{booking()},
		Scenarios: []scenario.Scenario{{Name: "bookings", New: func(env scenario.Env) scenario.Run {
			b := &bookings{env: env, refunded: map[string]map[string]bool{}, slow: os.Getenv("BUG") == ""}
			return scenario.Run{
				Fakes:      []scenario.Fake{scenario.Task(refund, b.refund)},
				Setup:      b.step,
				Workloads:  []scenario.Workload{{Name: "guests", Clients: 2, Step: b.step}},
				Invariants: []scenario.Invariant{{Name: "each booking is refunded once", Check: b.refundedOnce}},
			}
		}}},
	}.Main()
}
