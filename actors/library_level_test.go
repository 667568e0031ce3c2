package actors_test

import (
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
)

// Simulations run a turn again from its observed input, on an activation without a host.
func TestObservedInputKeepsTheFeatureLevel(t *testing.T) {
	type flag = *wrapperspb.BoolValue
	ask := actors.NewCommand[flag, flag]("level", "Ask")
	b := actors.Define("level", actors.On(ask, func(tx *actors.Tx[flag], _ flag) (flag, error) {
		return wrapperspb.Bool(actors.ForLibrary(tx).Level4()), nil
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
	for _, level4 := range []bool{false, true} {
		var in actors.Input
		observed := b.Observed(func(x *actors.Execution) { in = x.Input })
		first := sawLevel4(observed, &library.Host{Level4: func() bool { return level4 }}, actors.Input{})
		if again := sawLevel4(b, nil, in); first != level4 || again != level4 {
			t.Errorf("Level4 of the host is %v; the turn saw %v, and then %v", level4, first, again)
		}
	}
}
