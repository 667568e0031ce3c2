package actors_test

import (
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/internal/feature"
)

// Simulations run a turn again from its observed input, on an activation without a host.
func TestObservedInputKeepsTheFeatureLevel(t *testing.T) {
	type flag = *wrapperspb.BoolValue
	ask := actors.NewCommand[flag, flag]("level", "Ask")
	b := actors.Define("level", actors.On(ask, func(tx *actors.Tx[flag], _ flag) (flag, error) {
		return wrapperspb.Bool(actors.ForLibrary(tx).Allows(feature.Transactions)), nil
	}))
	sawLevel4 := func(b *actors.Behavior, host *library.Host, in actors.Input) bool {
		a, err := b.Activate(actors.ActorID{Kind: "level", Key: "a"}, actors.Stored{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		a.SetHost(host)
		in.Method, _ = b.Method("Ask")
		e, err := a.Command(in)
		if err != nil {
			t.Fatal(err)
		}
		return len(e.Reply) > 0
	}
	for level, want := range map[uint32]bool{0: false, 3: false, 4: true, 5: true} {
		var in actors.Input
		observed := b.Observed(func(x *actors.Execution) { in = x.Input })
		first := sawLevel4(observed, &library.Host{Level: func() uint32 { return level }}, actors.Input{})
		if again := sawLevel4(b, nil, in); first != want || again != want {
			t.Errorf("the host has level %d; the turn saw %v, and then %v", level, first, again)
		}
	}
}
