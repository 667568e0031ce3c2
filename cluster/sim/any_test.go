package sim

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// packedOrder has the same content each time, in the order that anypb.New picks.
func packedOrder() *anypb.Any {
	fields, _ := structpb.NewStruct(map[string]any{"item": "tea", "count": 3, "city": "Oslo", "gift": true, "cents": 900})
	packed, _ := anypb.New(fields)
	return packed
}

// Handlers and clients pack the same content again and again. Neither the engine nor the simulation's checks see a difference.
func TestAnyEqualsItself(t *testing.T) {
	type (
		packed = *anypb.Any
		number = *wrapperspb.Int64Value
	)
	var (
		post   = actors.NewCommand[packed, number]("inbox", "Post")
		relay  = actors.NewCommand[packed, packed]("inbox", "Relay")
		latest = actors.NewQuery[packed, packed]("inbox", "Latest")
		repack = actors.NewCommand[packed, packed]("safe", "Repack")
		kept   = actors.NewQuery[packed, packed]("safe", "Kept")
		review = workflow.New[packed, packed]("review")
		check  = actors.NewTask[packed, packed]("review", "Check")
		orders = actors.NewBucket[packed]("orders")
	)
	behaviors := []*actors.Behavior{
		actors.Define("inbox",
			actors.On(post, func(tx *actors.Tx[number], _ packed) (number, error) {
				tx.State.Value++
				orders.Put(tx, "last", packedOrder())
				return tx.State, nil
			}),
			actors.On(relay, func(tx *actors.Tx[number], _ packed) (packed, error) {
				kept.Ask(tx, "a", packedOrder()).Get()
				repack.Send(tx, "b", packedOrder())
				return packedOrder(), nil
			}),
			actors.Read(latest, func(v actors.View[number], _ packed) (packed, error) {
				if v.State.GetValue() > 20 {
					return nil, nil
				}
				return packedOrder(), nil
			})),
		actors.Define("safe",
			actors.On(repack, func(tx *actors.Tx[packed], _ packed) (packed, error) {
				tx.State = packedOrder()
				return nil, nil
			}),
			actors.Read(kept, func(v actors.View[packed], _ packed) (packed, error) { return v.State, nil })),
		workflow.Define(review, func(r *workflow.Run, _ packed) (packed, error) {
			for i := range 8 {
				if _, err := workflow.Task(r, fmt.Sprint("check ", i), check, packedOrder()).Get(); err != nil {
					return nil, err
				}
			}
			_, err := workflow.Map(r, "all", check, []packed{packedOrder(), packedOrder(), packedOrder()})
			return packedOrder(), err
		}, actors.Do(check, func(context.Context, packed) (packed, error) { return packedOrder(), nil })),
	}
	body := func(w *World) {
		c := w.Client()
		ctx := c.Context()
		w.Sleep(5 * time.Second)
		for range 10 {
			if n, err := post.Call(ctx, c, "a", packedOrder(), actors.Idempotent("order")); err != nil || n.GetValue() != 1 {
				t.Errorf("a retry got %v, %v", n, err)
			}
			if _, err := review.Start(ctx, c, "a", packedOrder()); err != nil {
				t.Errorf("a repeated start got %v", err)
			}
			if _, err := relay.Call(ctx, c, "a", nil); err != nil {
				t.Errorf("a turn that asks got %v", err)
			}
		}
		other := testkit.PackedMap("x")
		if _, err := post.Call(ctx, c, "a", other, actors.Idempotent("order")); actors.CodeOf(err) != actors.CodeConflict {
			t.Errorf("another request with the same key got %v", err)
		}
		if _, err := review.Start(ctx, c, "a", other); actors.RejectionOf(err).GetCode() != workflow.CodeAlreadyStarted {
			t.Errorf("a start with another input got %v", err)
		}
		w.Sleep(time.Minute)
		if info, err := review.Start(ctx, c, "a", packedOrder()); info.GetStatus() != workflow.StatusCompleted {
			t.Errorf("the run is %v, %v", info, err)
		}

		values := 0
		for got, err := range latest.Live(ctx, c, "live", nil) {
			values++
			if err != nil || got.GetTypeUrl() == "" {
				break
			}
			w.Go(func(writer *Client) {
				for range 21 {
					writer.Sleep(time.Second)
					_, _ = post.Call(writer.Context(), writer, "live", nil)
				}
			})
		}
		if values != 2 {
			t.Errorf("a live query had %d values, want 2", values)
		}
	}
	cfg := Config{Seed: 1, Behaviors: behaviors}
	first := Test(t, cfg, body)
	if second := Run(cfg, body); first.Trace != second.Trace {
		t.Error("the same seed gave another run")
	}
}
