package scenario_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

func TestTransient(t *testing.T) {
	for err, want := range map[error]bool{
		nil:                                         false,
		errors.New("wrong sum"):                     false,
		actors.Reject("no", "no"):                   false,
		&actors.Error{Code: actors.CodeInvalid}:     false,
		&actors.Error{Code: actors.CodeFenced}:      true,
		&actors.Error{Code: actors.CodeUnavailable}: true,
		fmt.Errorf("pay: %w", &actors.Error{Code: actors.CodeOutcomeUnknown}): true,
	} {
		if scenario.Transient(err) != want || scenario.Transient(scenario.Involving(err)) != want {
			t.Errorf("Transient(%v) is not %t", err, want)
		}
	}
}

func TestInvolvedActorsAddUp(t *testing.T) {
	a, b := actors.ActorID{Kind: "order", Key: "a"}, actors.ActorID{Kind: "order", Key: "b"}
	cause := errors.New("wrong")
	err := scenario.Involving(fmt.Errorf("check: %w", scenario.Involving(cause, a)), b)
	if got := scenario.Involved(err); !slices.Equal(got, []actors.ActorID{a, b}) ||
		!errors.Is(err, cause) || err.Error() != "check: wrong" {
		t.Errorf("got %v in %v", got, err)
	}
	if scenario.Involving(nil, a) != nil || scenario.Involved(cause) != nil {
		t.Error("actors without an error")
	}
}

func TestFakesRunTheirFunctions(t *testing.T) {
	declined := actors.Reject("declined", "too much")
	double := func(_ context.Context, m Cents) (Cents, error) {
		if m.Value > 10 {
			return nil, declined
		}
		return wrapperspb.Int64(2 * m.Value), nil
	}
	b := actors.Define("order", actors.Do(Charge, double),
		actors.On(Place, func(*actors.Tx[Cents], Cents) (Cents, error) { return nil, nil }))
	encode := func(n int64) []byte {
		data, _ := proto.Marshal(wrapperspb.Int64(n))
		return data
	}
	for _, f := range append(scenario.TasksOf(b), scenario.Task(Charge, double)) {
		if got, err := f.Run(t.Context(), encode(3)); f.Kind != "order" ||
			f.Task != "Charge" || err != nil || !slices.Equal(got, encode(6)) {
			t.Errorf("%s.%s returned %x, %v", f.Kind, f.Task, got, err)
		}
		if _, err := f.Run(t.Context(), encode(11)); !errors.Is(err, declined) {
			t.Errorf("got %v, want the rejection", err)
		}
	}
}
