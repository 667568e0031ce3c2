package scenario_test

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

type Cents = *wrapperspb.Int64Value

// The contract of an order, which charges the customer when it is placed.
var (
	Place  = actors.NewCommand[Cents, Cents]("order", "Place")
	Charge = actors.NewTask[Cents, Cents]("order", "Charge")
)

// Buyers place the same orders again and again, and a fake bank counts the charges.
func Example() {
	sales := scenario.Scenario{Name: "sales", New: func(env scenario.Env) scenario.Run {
		charges := map[actors.ActorID]string{} // the ID of each order's charge
		var twice error

		charge := func(ctx context.Context, m Cents) (Cents, error) {
			task := actors.RunningTask(ctx) // retries have the same ID
			if first, again := charges[task.Actor]; again && first != task.ID {
				twice = scenario.Involving(fmt.Errorf("a second charge of %d cents", m.Value), task.Actor)
			}
			charges[task.Actor] = task.ID
			return m, nil
		}
		buy := func(c scenario.Client) error {
			_, err := Place.Call(c.Context(), c, fmt.Sprint(env.Prefix, c.Rand().IntN(100)), wrapperspb.Int64(900))
			if actors.RejectionOf(err).GetCode() == "already_placed" {
				return nil
			}
			return err
		}
		check := func(scenario.Client) error { return twice }

		return scenario.Run{
			Fakes:      []scenario.Fake{scenario.Task(Charge, charge)},
			Workloads:  []scenario.Workload{{Name: "buyers", Clients: 3, Step: buy}},
			Invariants: []scenario.Invariant{{Name: "no order pays twice", Check: check, Always: true}},
		}
	}}

	// Pass it to cmd.Program and sim.TestScenario, which call New for each run.
	fmt.Println(sales.Name, "checks that", sales.New(scenario.Env{}).Invariants[0].Name)
	// Output: sales checks that no order pays twice
}
