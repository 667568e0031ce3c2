package consistency

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

func TestNotCheckable(t *testing.T) {
	type state = wrapperspb.Int64Value
	kind := func(handler func(tx *actors.Tx[*state]) (*state, error), more ...actors.Option) *actors.Behavior {
		act := actors.NewCommand[*emptypb.Empty, *state]("test", "Act")
		options := append(more, actors.On(act, func(tx *actors.Tx[*state], _ *emptypb.Empty) (*state, error) { return handler(tx) }))
		return actors.Define("test", options...)
	}
	later := actors.NewCommand[*emptypb.Empty, *state]("test", "Later")
	takes := actors.On(later, func(*actors.Tx[*state], *emptypb.Empty) (*state, error) { return nil, nil })
	for _, test := range []struct {
		name, want string
		behavior   *actors.Behavior
	}{
		{"counts", "", kind(func(tx *actors.Tx[*state]) (*state, error) {
			tx.State.Value++
			return tx.State, nil
		})},
		{"returns the time", "depends on the clock", kind(func(tx *actors.Tx[*state]) (*state, error) {
			return &state{Value: tx.Now().UnixNano()}, nil
		})},
		{"keeps a random number", "draws random numbers", kind(func(tx *actors.Tx[*state]) (*state, error) {
			tx.State.Value = int64(tx.Rand().Uint32())
			return tx.State, nil
		})},
		{"sends", "sends messages", kind(func(tx *actors.Tx[*state]) (*state, error) {
			later.Send(tx, "other", &emptypb.Empty{})
			return tx.State, nil
		}, takes)},
		{"sets a timer", "sets timers", kind(func(tx *actors.Tx[*state]) (*state, error) {
			later.Send(tx, tx.Actor().Key, &emptypb.Empty{}, actors.In(1), actors.Named("x"))
			return tx.State, nil
		}, takes)},
	} {
		got := NotCheckable(test.behavior, 1)
		if (test.want == "" && got != "") || !strings.Contains(got, test.want) {
			t.Errorf("a behavior that %s: %q; want %q in it", test.name, got, test.want)
		}
	}
}
