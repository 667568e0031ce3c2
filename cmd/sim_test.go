package cmd_test

import (
	"os"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// buggy returns behaviors whose handlers violate the rules of turns.
func buggy() []*actors.Behavior {
	type number = *wrapperspb.Int64Value
	kind := func(name string, add func(tx *actors.Tx[number], m number) (number, error)) *actors.Behavior {
		return actors.Define(name, actors.On(actors.NewCommand[number, number](name, "Add"), add))
	}
	total := int64(0)
	return []*actors.Behavior{
		kind("impure", func(tx *actors.Tx[number], m number) (number, error) {
			total += m.GetValue()
			tx.State.Value = total
			return tx.State, nil
		}),
		kind("guarded", func(_ *actors.Tx[number], m number) (number, error) {
			if m.GetValue() != 8675309 {
				return nil, actors.Reject("wrong", "try another number")
			}
			return m, nil
		}),
		kind("exiting", func(*actors.Tx[number], number) (number, error) {
			os.Exit(77)
			return nil, nil
		}),
		kind("looping", func(tx *actors.Tx[number], _ number) (number, error) {
			for {
				tx.State.Value++
			}
		}),
	}
}
