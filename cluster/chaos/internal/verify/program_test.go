package verify

import (
	"context"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/sched"
)

type text = wrapperspb.StringValue

// A shop's state lists what has happened to it. Each purchase has two sends, a timer and a task.
var (
	buy     = actors.NewCommand[*text, *text]("shop", "Buy")
	history = actors.NewQuery[*emptypb.Empty, *text]("shop", "History")
	note    = actors.NewInternalCommand[*text, *text]("shop", "Note")
	pay     = actors.NewTask[*text, *text]("shop", "Pay")
	take    = actors.NewInternalCommand[*text, *text]("depot", "Take")

	trip = workflow.New[*text, *text]("trip")
	book = actors.NewTask[*text, *text]("trip", "Book")
)

// program returns the behaviors. Buy adds the result of extra to the state.
func program(extra func() string) []*actors.Behavior {
	add := func(tx *actors.Tx[*text], m *text) (*text, error) {
		tx.State.Value += m.GetValue() + ";"
		return wrapperspb.String(tx.State.GetValue()), nil
	}
	paid := func(context.Context, *text) (*text, error) { return wrapperspb.String("paid"), nil }
	shop := actors.Define("shop", actors.On(note, add), actors.Do(pay, paid),
		actors.On(buy, func(tx *actors.Tx[*text], m *text) (*text, error) {
			take.Send(tx, "d", wrapperspb.String("some"), actors.IfRejected(note, m))
			take.Send(tx, "d", wrapperspb.String("all"), actors.IfRejected(note, wrapperspb.String("refused")))
			note.Schedule(tx, wrapperspb.String("rang"), actors.In(time.Millisecond), actors.Named(m.GetValue()))
			pay.Go(tx, m, note)
			return add(tx, wrapperspb.String(m.GetValue()+extra()))
		}),
		actors.Read(history, func(v actors.View[*text], _ *emptypb.Empty) (*text, error) {
			return wrapperspb.String(v.State.GetValue()), nil
		}))
	depot := actors.Define("depot", actors.On(take, func(tx *actors.Tx[*text], m *text) (*text, error) {
		if m.GetValue() == "all" {
			return nil, actors.Reject("too_much", "take less")
		}
		return add(tx, m)
	}))
	trips := workflow.Define(trip, func(r *workflow.Run, m *text) (*text, error) {
		if m.GetValue() == "nowhere" {
			panic("no such place")
		}
		return workflow.Task(r, "book", book, m).Get()
	}, actors.Do(book, paid))
	return []*actors.Behavior{shop, depot, trips}
}

func correct() []*actors.Behavior { return program(func() string { return "" }) }

// shopping buys twice, waits for all that follows, makes a stale read, and takes a trip.
func shopping(ctx context.Context, c actors.Directory) error {
	for i, item := range []string{"tea", "jam"} {
		if _, err := buy.Call(ctx, c, "s", wrapperspb.String(item)); err != nil {
			return err
		}
		for h, err := range history.Live(ctx, c, "s", &emptypb.Empty{}) {
			if err != nil {
				return err
			}
			if strings.Count(h.GetValue(), ";") >= 4*(i+1) {
				break
			}
		}
		if _, err := history.Call(ctx, c, "s", &emptypb.Empty{}); err != nil {
			return err
		}
	}
	if _, err := history.Call(ctx, c, "s", &emptypb.Empty{}, actors.MaxLag(time.Minute)); err != nil {
		return err
	}
	if _, err := c.ReadActor(ctx, actors.ActorID{Kind: "shop", Key: "s"}); err != nil {
		return err
	}
	_, err := trip.Execute(ctx, c, "t", wrapperspb.String("Rome"))
	if err == nil {
		_, err = trip.Start(ctx, c, "t", wrapperspb.String("Rome")) // a turn of a run that has ended
	}
	return err
}

// defect plants one defect in the engine.
type defect string

func (defect) Here(string)                {}
func (defect) Fails(string) bool          { return false }
func (defect) Reached(string)             {}
func (d defect) Planted(name string) bool { return name == string(d) }

// open returns a checker that passes its violations to found.
func open(t *testing.T, file string, behaviors []*actors.Behavior, found func(string)) *Checker {
	t.Helper()
	c, err := Open(partitions, Config{
		File: file, Behaviors: behaviors, Start: time.Now(), Violation: found, Committed: func(*committed.Turn, *consistency.ActorState) {},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// run runs a script against a real node until it ends, or until the first violation.
func run(
	t *testing.T, behaviors []*actors.Behavior, planted defect, script func(context.Context, actors.Directory) error,
) (file string, violations []string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "record")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := open(t, file, behaviors, func(text string) {
		violations = append(violations, text)
		cancel()
	})
	local, err := cluster.StartLocal(ctx, 1, cluster.Config{
		Listen: "127.0.0.1:0", Behaviors: behaviors, Partitions: partitions, Replicas: 1, TickInterval: 10 * time.Millisecond,
		AllowChaos: true, DebugRecord: file, Faults: planted, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = local.Kill(local.Names()...) }()
	if err := local.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() {
		defer cancel()
		done <- script(ctx, c.Client(local.Nodes()[0].Client(), 1))
	}()
	for c.CatchUp() == nil && ctx.Err() == nil {
		_ = sched.Sleep(ctx, checkPause)
	}
	failure := <-done
	if err := c.CatchUp(); err != nil || (failure != nil && len(violations) == 0) {
		t.Fatalf("the script ends with %v, the checks with %v", failure, err)
	}
	return file, violations
}

const (
	checkPause = 5 * time.Millisecond
	// partitions exceeds the node's groups, so that one entry has parts of several partitions.
	partitions = 16
)
