package cmd_test

import (
	"errors"
	"fmt"
	"os"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/register"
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

// tested is a program with scenarios. That of the counter finds a "bug" after the first Add.
func tested() {
	add := func(c scenario.Client) error {
		fmt.Println("output of a scenario")
		c.Sleep(5 * time.Second)
		_, err := counter.Add.Call(c.Context(), c, "a", &counterpb.AddRequest{Delta: 1})
		return err
	}
	zero := func(c scenario.Client) error {
		got, err := counter.Get.Call(c.Context(), c, "a", &counterpb.GetRequest{})
		if got.GetValue() > 0 {
			return errors.New("it has grown")
		}
		return err
	}
	of := func(name, kind string, run scenario.Run) scenario.Scenario {
		return scenario.Scenario{Name: name, Kinds: []string{kind}, New: func(scenario.Env) scenario.Run { return run }}
	}
	cmd.Program{Behaviors: []*actors.Behavior{counter.Behavior(), register.Behavior()}, Scenarios: []scenario.Scenario{
		of("adding", "counter", scenario.Run{
			Workloads:  []scenario.Workload{{Name: "adders", Step: add}},
			Invariants: []scenario.Invariant{{Name: "it stays zero", Check: zero}},
		}),
		of("writing", "register", scenario.Run{
			Invariants: []scenario.Invariant{{Name: "nothing is wrong", Check: func(scenario.Client) error { return nil }}},
		}),
	}}.Main()
}
