package actors_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A node of an older release passes on a caller's name, but not its claims.
func TestCallerWithoutClaimsFails(t *testing.T) {
	type text = *wrapperspb.StringValue
	b := actors.Define("door",
		actors.On(actors.NewCommand[text, text]("door", "Open"), func(tx *actors.Tx[text], _ text) (text, error) {
			defer func() { _ = recover() }() // it must fail even so
			tx.State.Value = "open"
			return wrapperspb.String(tx.Caller().Name), nil
		}),
		actors.Read(actors.NewQuery[text, text]("door", "Who"), func(v actors.View[text], _ text) (text, error) {
			return wrapperspb.String(v.Caller().Name), nil
		}),
		actors.Read(actors.NewQuery[text, text]("door", "Get"), func(v actors.View[text], _ text) (text, error) { return v.State, nil }),
	)
	a, err := b.Activate(actors.ActorID{Kind: "door", Key: "a"}, actors.Stored{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, claims := range []*messages.CallerClaims{nil, {}} {
		for _, name := range []string{"Who", "Get", "Open"} {
			m, _ := b.Method(name)
			run := a.Command
			if m.Query {
				run = a.Query
			}
			effects, err := run(actors.Input{Method: m, Caller: "alice", Claims: claims})
			asks := name != "Get"
			if fails := asks && claims == nil; fails != (err != nil) ||
				(fails && (effects.Changed || !strings.Contains(err.Error(), "upgrade all nodes"))) {
				t.Errorf("%s with the claims %v: %+v, %v", name, claims, effects, err)
			}
			if effects.DependsOnCaller != asks {
				t.Errorf("%s: DependsOnCaller is %t", name, effects.DependsOnCaller)
			}
		}
	}
}
