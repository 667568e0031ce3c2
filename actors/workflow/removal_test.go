package workflow_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func TestRemovedWorkerFailsItsItems(t *testing.T) {
	for _, remove := range removals {
		f := started(t, mapOver("abc", workflow.CollectErrors()))
		f.Settle()
		if err := remove(f.World, t.Context(), f.Tasks()[1].Actor); err != nil {
			t.Fatal(err)
		}
		f.wantEnd("a!<all canceled>c!", "a", "c")
		f.wantNoWorkers()
	}
}

var removals = []func(*actorstest.World, context.Context, actors.ActorID) error{
	(*actorstest.World).DeleteActor, (*actorstest.World).EraseActor,
}

func TestRemovedRunStopsItsMapAndTellsItsParent(t *testing.T) {
	for _, remove := range removals {
		f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
			return workflow.Child(r, "child", flow, "kid", in).Get()
		}, mapOver("abc")))
		f.Settle()
		if err := remove(f.World, t.Context(), actors.ActorID{Kind: "flow", Key: "kid"}); err != nil {
			t.Fatal(err)
		}
		f.wantNoWorkers()
		f.wantEnd("failed child no_run")
	}
}

func TestErasureReachesOtherPartitionsOnlyAfterAMap(t *testing.T) {
	earlierRound := func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() > 1 {
			return in, nil
		}
		mapOver("a")(r, in)
		return flow.Continue(r, in)
	}
	for name, c := range map[string]struct {
		run   function
		after time.Duration
		want  bool
	}{
		"no map":        {run: tasks("a")},
		"map":           {run: mapOver("a"), want: true},
		"earlier round": {run: earlierRound, want: true},
		"deleted":       {run: mapOver("a"), after: 8 * day, want: true},
	} {
		f := started(t, c.run)
		flow.Wait(t.Context(), f, top.Key)
		f.Advance(c.after)
		err := flow.Erase(t.Context(), f, top.Key)
		got := slices.ContainsFunc(f.Sent(), func(s *actorstest.Send) bool { return protocol.IsPastMaps(s.To.Key) })
		if err != nil || got != c.want {
			t.Errorf("%s: the erasure returns %v, and sends %v", name, err, f.Sent())
		}
		f.Settle()
	}
}

func TestRunKnowsTheRunsThatHaveItsData(t *testing.T) {
	f := started(t, family(func(r *workflow.Run, in Text) (Text, error) {
		return workflow.Child(r, "child", flow, "kid", in).Get()
	}, tasks("a")))
	f.wantEnd("a!", "a")
	f.must(f.fork(""))
	for id, want := range map[string][]string{"top": {"flow/kid", "flow/copy"}, "kid": {"flow/top"}, "copy": {"flow/top"}} {
		state := actorstest.State[*runpb.Run](f.World, actors.ActorID{Kind: "flow", Key: id})
		if got := append(runlist.Origins("flow", state), state.GetRelated()...); !slices.Equal(got, want) {
			t.Errorf("the runs related to %s are %v, want %v", id, got, want)
		}
	}
}
