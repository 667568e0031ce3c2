package actors_test

import (
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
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
