package actorstest_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

type stage = *wrapperspb.StringValue

// A pizza passes its stages through a send, a task that fails once, and a timer.
var (
	pizzaOrder = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("pizza", "Order")
	pizzaEnter = actors.NewCommand[stage, *emptypb.Empty]("pizza", "Enter")
	pizzaStage = actors.NewQuery[*emptypb.Empty, stage]("pizza", "Stage")
	pizzaLate  = actors.NewQuery[*emptypb.Empty, *wrapperspb.BoolValue]("pizza", "Late")
	pizzaPay   = actors.NewTask[*emptypb.Empty, stage]("pizza", "Pay")
)

func pizzeria(t *testing.T) *actorstest.World {
	return actorstest.New(t, actors.Define("pizza",
		actors.On(pizzaOrder, func(tx *actors.Tx[stage], _ *emptypb.Empty) (*emptypb.Empty, error) {
			pizzaEnter.Send(tx, tx.Actor().Key, wrapperspb.String("ordered"))
			return nil, nil
		}),
		actors.On(pizzaEnter, func(tx *actors.Tx[stage], next stage) (*emptypb.Empty, error) {
			tx.State = next
			switch next.GetValue() {
			case "ordered":
				pizzaPay.Go(tx, &emptypb.Empty{}, pizzaEnter)
			case "paid":
				pizzaEnter.Schedule(tx, wrapperspb.String("baked"), actors.In(time.Hour))
			}
			return nil, nil
		}),
		actors.DoWith(pizzaPay, actors.TaskPolicy{MaxAttempts: 2}, func(ctx context.Context, _ *emptypb.Empty) (stage, error) {
			if actors.RunningTask(ctx).Attempt == 1 {
				return nil, errors.New("declined")
			}
			return wrapperspb.String("paid"), nil
		}),
		actors.Read(pizzaStage, func(v actors.View[stage], _ *emptypb.Empty) (stage, error) {
			if v.State.GetValue() == "" {
				return nil, actors.Reject("unknown", "no such order")
			}
			return v.State, nil
		}),
		actors.Read(pizzaLate, func(v actors.View[stage], _ *emptypb.Empty) (*wrapperspb.BoolValue, error) {
			return wrapperspb.Bool(v.Now().Sub(actorstest.Start) >= time.Minute), nil
		}),
	))
}

func TestLiveQueriesAdvanceTheWorld(t *testing.T) {
	w := pizzeria(t)
	if _, err := pizzaOrder.Call(t.Context(), w, "a", nil); err != nil {
		t.Fatal(err)
	}
	var seen []string
	for s, err := range pizzaStage.Live(t.Context(), w, "a", nil) {
		if err != nil {
			s = wrapperspb.String(actors.CodeName(actors.CodeOf(err)))
		}
		seen = append(seen, s.GetValue())
	}
	if want := []string{"rejected", "ordered", "paid", "baked", "unavailable"}; !slices.Equal(seen, want) {
		t.Errorf("got %v, want %v", seen, want)
	}
}

func TestWaitUntilStopsAtItsCondition(t *testing.T) {
	w := pizzeria(t)
	is := func(want string) func(stage) bool { return func(s stage) bool { return s.GetValue() == want } }
	if last, err := pizzaStage.WaitUntil(t.Context(), w, "a", nil, is("paid")); last != nil ||
		!strings.Contains(err.Error(), "no such order") {
		t.Errorf("before the order: got %v, %v; want an error with the rejection", last, err)
	}
	if _, err := pizzaLate.WaitUntil(t.Context(), w, "a", nil, (*wrapperspb.BoolValue).GetValue); err != nil ||
		w.Now().Sub(actorstest.Start) != time.Minute {
		t.Errorf("a reply that depends on the time: %v at %v", err, w.Now())
	}
	if _, err := pizzaOrder.Call(t.Context(), w, "a", nil); err != nil {
		t.Fatal(err)
	}
	if _, err := pizzaStage.WaitUntil(t.Context(), w, "a", nil, is("paid")); err != nil ||
		len(w.Timers(actors.ActorID{Kind: "pizza", Key: "a"})) != 1 {
		t.Errorf("got %v, want the paid pizza with its timer", err)
	}
	if last, err := pizzaStage.WaitUntil(t.Context(), w, "a", nil, is("eaten")); last.GetValue() != "baked" ||
		actors.CodeOf(err) != actors.CodeUnavailable {
		t.Errorf("got %v, %v; want the last reply and an error", last, err)
	}
}

// forgetful is a client from before live queries.
type forgetful struct{ actors.Client }

func (c forgetful) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	inv.Live = nil
	return c.Client.Invoke(ctx, inv)
}

func TestLiveNeedsAClientThatWaits(t *testing.T) {
	_, err := pizzaLate.WaitUntil(t.Context(), forgetful{pizzeria(t)}, "a", nil, (*wrapperspb.BoolValue).GetValue)
	if actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("got %v, want invalid instead of a busy loop", err)
	}
}
