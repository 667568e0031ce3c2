package actors_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// Internal marks commands of the kind, and panics for other arguments.
func TestInternal(t *testing.T) {
	handler := actors.On(doIt, func(tx crateTx, _ *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) { return tx.State, nil })
	b := actors.Define("crate", handler, actors.Internal(doIt))
	if m, _ := b.Method("Do"); !m.Internal {
		t.Error("Do is not internal")
	}
	missing := actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Missing")
	for name, options := range map[string][]actors.Option{
		"another kind's":    {handler, actors.Internal(other)},
		"without a handler": {handler, actors.Internal(missing)},
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("a command %s can be made internal", name)
				}
			}()
			actors.Define("crate", options...)
		}()
	}
}

// A token from NewInternalCommand needs no option, and does not affect other commands.
func TestNewInternalCommand(t *testing.T) {
	seal := actors.NewInternalCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Seal")
	count := func(tx crateTx, _ *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
		tx.State.Value++
		return tx.State, nil
	}
	w := actorstest.New(t, actors.Define("crate", actors.On(seal, count),
		actors.On(doIt, func(tx crateTx, m *wrapperspb.StringValue) (*wrapperspb.Int64Value, error) {
			seal.Send(tx, "a", m)
			seal.Schedule(tx, m, actors.In(time.Second))
			return nil, nil
		})))
	// The behavior decides, not the caller's token.
	public := actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.Int64Value]("crate", "Seal")
	if _, err := public.Call(t.Context(), w, "a", nil); actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("a client's call: got %v, want invalid", err)
	}
	if _, err := doIt.Call(t.Context(), w, "a", nil); err != nil {
		t.Fatal(err)
	}
	w.Settle()
	w.Advance(time.Second)
	if got := actorstest.State[*wrapperspb.Int64Value](w, actors.ActorID{Kind: "crate", Key: "a"}).GetValue(); got != 2 {
		t.Errorf("Seal ran %d times, want once for the send and once for the timer", got)
	}
}
