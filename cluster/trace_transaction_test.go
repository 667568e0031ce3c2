package cluster

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
)

// A transaction is one trace, in which each turn is the child of the turn before it. The span of a turn that an error
// has aborted says so.
func TestTraceOfATransaction(t *testing.T) {
	inVirtualTime(t, testTraceOfATransaction)
}

func testTraceOfATransaction(t *testing.T) {
	type tx = *actors.Tx[*emptypb.Empty]
	swap := actors.NewCommand[*wrapperspb.BoolValue, *emptypb.Empty]("trader", "Swap")
	take := actors.NewCommand[*wrapperspb.BoolValue, *emptypb.Empty]("trader", "Take")
	traces := receiveTraces(t)
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, actors.Define("trader",
		actors.On(swap, func(tx tx, fail *wrapperspb.BoolValue) (*emptypb.Empty, error) {
			take.Send(tx, "second", wrapperspb.Bool(false), actors.Atomic())
			take.Send(tx, "third", fail, actors.Atomic())
			return nil, nil
		}),
		actors.On(take, func(_ tx, fail *wrapperspb.BoolValue) (*emptypb.Empty, error) {
			if fail.GetValue() {
				return nil, errors.New("planted")
			}
			return nil, nil
		}),
	))
	cfg.TraceEndpoint, cfg.TraceSample = traces.server.URL, 1
	l := startLocal(t, 2, cfg)
	n1 := l.Nodes()[0]
	n2 := l.Nodes()[1]
	settled := func(n *Node) bool { return settledMasters(n) && ring.Finalized(n.engine.Table()) >= ring.Level4 }
	waitFor(t, "feature level 4 and the preferred masters", func() bool { return settled(n1) && settled(n2) })
	for _, fail := range []bool{false, true} {
		if _, err := swap.Call(within(t, patience), n1.Client(), "first", wrapperspb.Bool(fail)); (err != nil) != fail {
			t.Fatal(err)
		}
	}
	if err := l.Stop(within(t, patience), "n1", "n2"); err != nil {
		t.Fatal(err)
	}
	var trees, aborts []string
	for id, s := range traces.spans {
		if s.GetName() == "turn trader.Swap" && s.GetStatus().GetMessage() == "" {
			trees = append(trees, traces.tree(id, ""))
		}
		for _, a := range s.GetAttributes() {
			if a.GetKey() == "ringmaster.abort" {
				aborts = append(aborts, s.GetName()+" "+a.GetValue().GetStringValue())
			}
		}
	}
	//nolint:dupword // each line is a span
	want := `commit
handler
transaction
turn trader.Take
  commit
  handler
  transaction
  turn trader.Take
    commit
    handler
    wait
  wait
wait
`
	if diff := cmp.Diff([]string{want}, trees); diff != "" {
		t.Errorf("spans below the first turn (-want +got):\n%s", diff)
	}
	if want := slices.Repeat([]string{"turn trader.Take failed"}, 2); !slices.Equal(aborts, want) {
		t.Errorf("the aborted spans are %q, want %q", aborts, want)
	}
}
