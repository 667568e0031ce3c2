package cluster

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

var (
	mailing     = workflow.New[*wrapperspb.StringValue, *emptypb.Empty]("mailing")
	mailingSend = actors.NewTask[*wrapperspb.StringValue, *wrapperspb.StringValue]("mailing", "Send")
)

const mailingItems = 20

// startMailings starts a node whose runs map copies of their input. An input that ends in "!" never succeeds.
func startMailings(t *testing.T) *eraser {
	type text = *wrapperspb.StringValue
	policy := actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts, Backoff: time.Minute}
	b := workflow.Define(mailing, func(r *workflow.Run, in text) (*emptypb.Empty, error) {
		_, err := workflow.Map(r, "send", mailingSend, slices.Repeat([]text{in}, mailingItems))
		return nil, err
	}, actors.DoWith(mailingSend, policy, func(_ context.Context, m text) (text, error) {
		if strings.HasSuffix(m.GetValue(), "!") {
			return nil, errors.New("no such address")
		}
		return m, nil
	}))
	return startEraser(t, 1, func(cfg *Config) { cfg.Behaviors, cfg.Partitions = []*actors.Behavior{b}, 8 })
}

// awaitRetrying waits until all items of a mailing have failed.
func (e *eraser) awaitRetrying(filter string) {
	e.t.Helper()
	waitFor(e.t, "failed items", func() bool {
		var view apitypes.TasksView
		e.request(http.MethodGet, apitypes.TasksPath+"?state=retrying&"+filter, "", http.StatusOK, &view)
		return len(view.Tasks) == mailingItems
	})
}

func TestErasedRunLeavesNoItems(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testErasedRunLeavesNoItems)
}

func testErasedRunLeavesNoItems(t *testing.T) {
	e := startMailings(t)
	ctx := t.Context()
	client := e.Node("n1").Client()
	wantNoTrace := func(run string) {
		e.awaitPending()
		e.awaitPending() // for the erasures that the first one has started
		if files := e.found("n1"); len(files) > 0 {
			t.Fatalf("the items of the %s run are in %v", run, files)
		}
	}
	_, err := mailing.Execute(ctx, client, "ended", wrapperspb.String(marker))
	e.must(err)
	e.must(mailing.Erase(ctx, client, "ended"))
	wantNoTrace("ended")

	_, err = mailing.Start(ctx, client, "open", wrapperspb.String(marker+"!"))
	e.must(err)
	e.awaitRetrying("kind=mailing")
	if len(e.found("n1")) == 0 {
		t.Fatal("no file has the items before the erasure")
	}
	var receipt protocol.ErasureReceipt
	e.request(http.MethodPost, protocol.ErasuresPath, `{"kind":"mailing","key":"open"}`, http.StatusOK, &receipt)
	if !receipt.AllPartitions {
		t.Errorf("the receipt is %+v", receipt)
	}
	wantNoTrace("open")
}

func TestMapShowsItsItemsButNotItsWorkers(t *testing.T) {
	inVirtualTime(t, testMapShowsItsItemsButNotItsWorkers)
}

func testMapShowsItsItemsButNotItsWorkers(t *testing.T) {
	e := startMailings(t)
	ctx := t.Context()
	client := e.Node("n1").Client()
	for _, id := range []string{"a", "b"} {
		info, err := mailing.Start(ctx, client, id, wrapperspb.String("!"))
		e.must(err)
		e.awaitRetrying("key=" + protocol.AllMapWorkers(info.GetWaiting()[0].GetId()))
	}
	for prefix, want := range map[string]uint64{"": 2, "map:": 2 * mailingItems} {
		if got, err := client.CountActors(ctx, mailing.Kind(), prefix); got != want {
			t.Errorf("the prefix %q has %d actors (%v), want %d", prefix, got, err, want)
		}
	}
}
