package actors_test

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

// One function checks the caller before each handler of a cart, and the state after it.
func ExampleAround() {
	type Items = wrapperspb.Int64Value
	put := actors.NewCommand[*Items, *Items]("cart", "Put")
	cart := actors.Define("cart",
		actors.Around(func(c *actors.Call[*Items], next actors.Next) (proto.Message, error) {
			if caller := c.Caller(); caller.EndUser && caller.Name != c.Actor().Key {
				return nil, actors.Reject("not_yours", "this is not your cart")
			}
			reply, err := next()
			if err == nil && c.State.Value > 10 {
				return nil, actors.Reject("full", "a cart holds 10 items") // discards the handler's changes
			}
			return reply, err
		}),
		actors.On(put, func(tx *actors.Tx[*Items], m *Items) (*Items, error) {
			tx.State.Value += m.Value
			return tx.State, nil
		}),
	)

	w := actorstest.New(exampleT{}, cart)
	putAs := func(name string, items int64) {
		total, err := put.Call(context.Background(), w.As(actors.Caller{Name: name, EndUser: true}), "ann", wrapperspb.Int64(items))
		if err != nil {
			fmt.Println(name, "is rejected:", actors.RejectionOf(err).GetCode())
			return
		}
		fmt.Println(name, "has", total.Value, "items")
	}
	putAs("ann", 4)
	putAs("bob", 1)
	putAs("ann", 7)
	putAs("ann", 6)
	// Output:
	// ann has 4 items
	// bob is rejected: not_yours
	// ann is rejected: full
	// ann has 10 items
}
