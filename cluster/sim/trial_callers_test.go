package sim

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

var (
	pollVote   = actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("poll", "Vote")
	pollMirror = actors.NewInternalCommand[*counterpb.AddRequest, *counterpb.Count]("poll", "Mirror")
	pollWeight = actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("poll", "Weight")
)

// weightOf differs for each caller of the trial.
func weightOf(c actors.Caller) int64 { return int64(len(c.Name) + 10*len(c.Claims["groups"])) }

// poll weighs each vote by its caller. A send mirrors the vote, and has no caller.
func poll() *actors.Behavior {
	return actors.Define("poll",
		actors.On(pollVote, func(tx countTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			if !tx.Caller().EndUser {
				return nil, actors.Reject("forbidden", "only users vote")
			}
			tx.State.Value += m.GetDelta() * weightOf(tx.Caller())
			pollMirror.Send(tx, "mirror-"+tx.Actor().Key, m)
			return tx.State, nil
		}),
		actors.On(pollMirror, func(tx countTx, m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value += m.GetDelta() + weightOf(tx.Caller())
			return tx.State, nil
		}),
		actors.Read(pollWeight, func(v actors.View[*counterpb.Count], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			return &counterpb.Count{Value: 100*v.State.GetValue() + weightOf(v.Caller())}, nil
		}),
	)
}

func callersTrial() trial {
	return trial{
		name: "callers", behaviors: func() []*actors.Behavior { return []*actors.Behavior{poll()} },
		clients: []func(c *Client){voting},
	}
}

// voting is a client that calls as several users, and as nobody.
func voting(c *Client) {
	callers := []actors.Client{
		c,
		c.As(actors.Caller{Name: "al", EndUser: true}),
		c.As(actors.Caller{Name: "bob", EndUser: true, Claims: map[string][]string{"groups": {"a", "b"}}}),
		c.As(actors.Caller{Name: "backend"}),
	}
	for ; c.Running(); c.Think() {
		// The history records the outcomes.
		as := callers[c.rng.IntN(len(callers))]
		key := c.Pick("poll", 2).Key
		switch n := c.rng.Int64N(1000); n % 8 {
		case 0:
			seen := 0 // live queries with other callers wait for the same change
			_, _ = pollWeight.WaitUntil(c.Context(), as, key, &counterpb.GetRequest{}, func(*counterpb.Count) bool {
				seen++
				return seen > 1 || c.Index()%2 == 0 // the others keep voting
			})
		case 1:
			_, _ = pollWeight.Call(c.Context(), as, key, &counterpb.GetRequest{})
		case 2:
			_, _ = pollWeight.Call(c.Context(), as, key, &counterpb.GetRequest{}, actors.MaxLag(time.Second))
		case 3:
			_, _ = pollVote.Call(c.Context(), as, key, &counterpb.AddRequest{Delta: 1}, actors.Idempotent(fmt.Sprint(n%64)))
		default:
			_, _ = pollVote.Call(c.Context(), as, key, &counterpb.AddRequest{Delta: n})
		}
	}
}
