package sim

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// Middleware sees the asker, on whichever node the query runs. It hides the reply without a change of the state.
func TestAroundSeesTheAsker(t *testing.T) {
	type text = *wrapperspb.StringValue
	who := actors.NewQuery[text, text]("mirror", "Who")
	mirror := actors.Define("mirror",
		actors.Around(func(c *actors.Call[text], next actors.Next) (proto.Message, error) {
			reply, err := next()
			if err == nil {
				reply.(text).Value = c.From.String()
			}
			return reply, err
		}),
		actors.Read(who, func(v actors.View[text], _ text) (text, error) { return v.State, nil }))
	answers := map[bool]int{}
	visitor := actors.Define("visitor", actors.On(actors.NewCommand[text, text]("visitor", "Look"),
		func(tx *actors.Tx[text], _ text) (text, error) {
			seen := who.Ask(tx, fmt.Sprint(tx.Rand().IntN(8)), nil).Get()
			answers[seen.GetValue() == tx.Actor().String()]++
			return seen, nil
		}))
	r := Run(Config{Behaviors: []*actors.Behavior{mirror, visitor}, Duration: 2 * time.Second, Clients: 2}, nil)
	if !r.OK() || answers[true] == 0 || answers[false] > 0 {
		t.Errorf("%d answers name the asker, and %d don't: %v", answers[true], answers[false], r)
	}
}
