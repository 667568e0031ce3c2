package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// Methods of the kind "faulty", whose handlers panic or block.
var (
	faultyAdd   = actors.NewCommand[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("faulty", "Add")
	faultyPanic = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("faulty", "Panic")
	faultyBlock = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("faulty", "Block")
	faultyGet   = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("faulty", "Get")
)

// faulty is a kind whose Block method blocks until release is closed.
func faulty(release <-chan struct{}, blocked chan<- struct{}, options ...actors.Option) *actors.Behavior {
	type tx = *actors.Tx[*wrapperspb.Int64Value]
	return actors.Define("faulty", append(options,
		actors.On(faultyAdd, func(tx tx, m *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			tx.State.Value += m.GetValue()
			return tx.State, nil
		}),
		actors.On(faultyPanic, func(tx tx, m *wrapperspb.StringValue) (*emptypb.Empty, error) {
			tx.State.Value = 666
			panic(m.GetValue())
		}),
		actors.On(faultyBlock, func(tx tx, _ *emptypb.Empty) (*emptypb.Empty, error) {
			tx.State.Value = 666
			blocked <- struct{}{}
			<-release
			return nil, nil
		}),
		actors.Read(faultyGet, func(v actors.View[*wrapperspb.Int64Value], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			return v.State, nil
		}),
	)...)
}

// add adds to a faulty actor and returns its new value.
func add(t *testing.T, n *Node, key string, value int64) int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	reply, err := faultyAdd.Call(ctx, n.Client(), key, wrapperspb.Int64(value))
	if err != nil {
		t.Fatalf("Add to %s: %v", key, err)
	}
	return reply.GetValue()
}

// A request that repeatedly makes its handler panic is quarantined. The actor keeps its
// state and serves other requests, and status lists it.
func TestPanickingRequestIsQuarantined(t *testing.T) {
	inVirtualTime(t, testPanickingRequestIsQuarantined)
}

func testPanickingRequestIsQuarantined(t *testing.T) {
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{faulty(nil, nil)}
	cfg.Logger = slog.New(slog.DiscardHandler) // the stacks of the panics are of no interest
	n := startNode(t, cfg)
	add(t, n, "a", 5)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for i := range 5 {
		_, err := faultyPanic.Call(ctx, n.Client(), "a", wrapperspb.String("bad input"))
		text := "panicked: bad input"
		if i >= 3 {
			text = "quarantined"
		}
		if actors.CodeOf(err) != messages.Code_CODE_FAILED || !strings.Contains(err.Error(), text) {
			t.Fatalf("panic %d: %v; want %q", i+1, err, text)
		}
	}
	if got := add(t, n, "a", 1); got != 6 {
		t.Errorf("the actor has %d, want 6", got)
	}
	if got := add(t, n, "b", 1); got != 1 {
		t.Errorf("another actor has %d, want 1", got)
	}
	failing := failingActor(t, n, "faulty/a")
	if failing.Panics != 3 || failing.Quarantined != 1 || !strings.Contains(failing.Reason, "bad input") {
		t.Errorf("status has %+v", failing)
	}
	metrics := httpText(t, http.MethodGet, n, "/metrics")
	for _, want := range []string{`method="Panic",outcome="panicked"} 3`, `method="Panic",outcome="failed"} 2`} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

func failingActor(t *testing.T, n *Node, actor string) api.FailingActor {
	t.Helper()
	status, err := n.status.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range status.Partitions {
		for _, failing := range p.Troubled {
			if failing.Actor == actor {
				return failing
			}
		}
	}
	t.Fatalf("status does not list %s", actor)
	return api.FailingActor{}
}

// A handler that does not return blocks only commands to its own actor. Queries read the
// committed state, and other actors of the partition run. After the time limit of the turn
// the caller gets an error and the actor continues.
func TestBlockingHandler(t *testing.T) {
	inVirtualTime(t, testBlockingHandler)
}

func testBlockingHandler(t *testing.T) {
	release := make(chan struct{})
	blocked := make(chan struct{}, 1)
	defer close(release)
	cfg := testConfig(t)
	cfg.Partitions = 1
	cfg.Behaviors = []*actors.Behavior{faulty(release, blocked, actors.TurnLimit(2*time.Second))}
	n := startNode(t, cfg)
	add(t, n, "a", 5)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := faultyBlock.Call(ctx, n.Client(), "a", nil)
		ended <- err
	}()
	<-blocked
	if got, err := faultyGet.Call(ctx, n.Client(), "a", nil); err != nil || got.GetValue() != 5 {
		t.Errorf("a query during the turn: %v, %v; want 5", got, err)
	}
	if got := add(t, n, "b", 1); got != 1 {
		t.Errorf("another actor of the partition has %d, want 1", got)
	}
	select {
	case err := <-ended:
		t.Fatalf("the turn ended before the query and the other actor: %v", err)
	default:
	}
	if err := <-ended; actors.CodeOf(err) != messages.Code_CODE_FAILED || errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the blocked turn: %v; want a failure", err)
	}
	if got := add(t, n, "a", 1); got != 6 {
		t.Errorf("the actor has %d afterwards, want 6", got)
	}
}
