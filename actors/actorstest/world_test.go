package actorstest_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestCallsAndTheirErrors(t *testing.T) {
	b := newBench(t)
	ctx := t.Context()
	if _, err := add.Call(ctx, b, "a", one(2)); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	nobody := actors.NewCommand[*pb.AddRequest, *pb.Count]("nobody", "Add")
	noMethod := actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Ad")
	for _, test := range []struct {
		name string
		call func() (*pb.Count, error)
		code messages.Code
		text string
	}{
		{
			"rejected", func() (*pb.Count, error) { return refuse.Call(ctx, b, "a", one(3)) },
			messages.Code_CODE_REJECTED, "rejected (no): not 3",
		},
		{
			"failed", func() (*pb.Count, error) { return fail.Call(ctx, b, "a", one(3)) },
			messages.Code_CODE_FAILED, "failed: Fail of toy/a: out of order",
		},
		{
			"panicked", func() (*pb.Count, error) { return boom.Call(ctx, b, "a", one(3)) },
			messages.Code_CODE_FAILED, "failed: Boom of toy/a panicked: boom; nothing was changed",
		},
		{
			"kind", func() (*pb.Count, error) { return nobody.Call(ctx, b, "a", one(3)) },
			messages.Code_CODE_NOT_FOUND, `no behavior of kind "nobody"`,
		},
		{
			"method", func() (*pb.Count, error) { return noMethod.Call(ctx, b, "a", one(3)) },
			messages.Code_CODE_NOT_FOUND, `toy has no method "Ad"`,
		},
		{"key", func() (*pb.Count, error) { return add.Call(ctx, b, "", one(3)) }, messages.Code_CODE_INVALID, "the key is empty"},
		{
			"context", func() (*pb.Count, error) { return add.Call(ended, b, "a", one(3)) },
			messages.Code_CODE_UNAVAILABLE, "context canceled",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			reply, err := test.call()
			var e *actors.Error
			if !errors.As(err, &e) || e.Code != test.code || !strings.Contains(err.Error(), test.text) {
				t.Errorf("got %v, %v, want %v with %q", reply, err, test.code, test.text)
			}
			if (e.Code == messages.Code_CODE_REJECTED) != (e.Rejection != nil) {
				t.Errorf("got code %v with rejection %v", e.Code, e.Rejection)
			}
			b.want("a", 2)
		})
	}
}

func TestHandlersCannotCall(t *testing.T) {
	b := newBench(t)
	var got error
	b.in("a", func(toyTx) { _, got = add.Call(t.Context(), b, "b", one(1)) })
	if actors.CodeOf(got) != messages.Code_CODE_INVALID || !strings.Contains(got.Error(), "use Send") {
		t.Errorf("got %v, want an error that says what to do", got)
	}
	b.want("b", 0)
}

func TestActivationFromStoredState(t *testing.T) {
	b := newBench(t)
	kept := new(pb.Counter)
	b.in("a", func(tx toyTx) {
		tx.State.Value = 7
		kept = tx.State // not allowed; the next activation has another state
		rows.Put(tx, "x", &pb.Count{Value: 1})
		add.Send(tx, "a", one(1), actors.In(second))
	})
	b.Passivate(id("a"))
	kept.Value = 99
	b.want("a", 7)
	if b.toy.passivated != 1 {
		t.Errorf("passivated %d times, want once", b.toy.passivated)
	}
	b.in("a", func(tx toyTx) {
		if v, ok := rows.Get(tx, "x"); !ok || v.GetValue() != 1 {
			t.Errorf("the bucket has %v, %t", v, ok)
		}
	})
	b.Restart()
	b.Advance(second)
	b.want("a", 8)
	if b.toy.passivated != 1 {
		t.Error("OnPassivate ran at a restart")
	}
	b.Passivate(id("nobody")) // nothing to do
}

func TestPutUpgradesOldStates(t *testing.T) {
	b := newBench(t, actors.Version(3), actors.Upgrade(3, func(s *pb.Counter) error { s.Value *= 10; return nil }))
	b.Put(id("old"), &pb.Counter{Value: 2}, 1)
	b.Put(id("new"), &pb.Counter{Value: 2}, 3)
	b.want("old", 20)
	b.want("new", 2)
	if got := actorstest.State[*pb.Counter](b.World, id("old")); got.GetValue() != 2 {
		t.Errorf("a query stored the upgraded state %v", got)
	}
	if _, err := add.Call(t.Context(), b, "old", one(0)); err != nil {
		t.Fatal(err)
	}
	if got := actorstest.State[*pb.Counter](b.World, id("old")); got.GetValue() != 20 {
		t.Errorf("a command stored %v, want 20", got)
	}
	if got := actorstest.State[*pb.Counter](b.World, id("none")); got.GetValue() != 0 {
		t.Errorf("who was never called has %v", got)
	}
}

func TestRandomNumbersRepeat(t *testing.T) {
	rolls := func(seed uint64) (got []int64) {
		b := newBench(t)
		if seed > 0 {
			b.Seed(seed)
		}
		for range 3 {
			n, err := roll.Call(t.Context(), b, "a", &pb.GetRequest{})
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, n.GetValue())
		}
		return got
	}
	if diff := cmp.Diff(rolls(0), rolls(1)); diff != "" {
		t.Errorf("two worlds of seed 1:\n%s", diff)
	}
	if slices.Equal(rolls(1), rolls(2)) || rolls(1)[0] == rolls(1)[1] {
		t.Error("seeds or turns draw the same numbers")
	}
}

func TestIdempotencyKeys(t *testing.T) {
	b := newBench(t)
	key := actors.Idempotent("k")
	for range 2 {
		if n, err := add.Call(t.Context(), b, "a", one(5), key); err != nil || n.GetValue() != 5 {
			t.Errorf("got %v, %v, want 5 both times", n, err)
		}
	}
	if _, err := add.Call(t.Context(), b, "a", one(6), key); actors.CodeOf(err) != messages.Code_CODE_CONFLICT {
		t.Errorf("another request under the key: got %v", err)
	}
	if n, err := add.Call(t.Context(), b, "b", one(6), key); err != nil || n.GetValue() != 6 {
		t.Errorf("another actor: got %v, %v", n, err)
	}
	// A failure is not stored: the command can be retried.
	for range 2 {
		if _, err := fail.Call(t.Context(), b, "c", one(1), key); actors.CodeOf(err) != messages.Code_CODE_FAILED {
			t.Errorf("got %v, want the failure", err)
		}
	}
	for range 2 {
		if _, err := refuse.Call(t.Context(), b, "d", one(1), key); actors.RejectionOf(err).GetCode() != "no" {
			t.Errorf("got %v, want the rejection", err)
		}
	}
}

func TestDirectory(t *testing.T) {
	b := newBench(t)
	ctx := t.Context()
	const many = 1203
	for i := range many {
		if _, err := add.Call(ctx, b, fmt.Sprintf("k%04d", i), one(1)); err != nil {
			t.Fatal(err)
		}
	}
	_ = b.value("silent") // asked, never changed
	var keys []string
	for a, err := range actors.List(ctx, b, "toy", "k") {
		if err != nil {
			t.Fatal(err)
		}
		keys = append(keys, a.GetKey())
	}
	if len(keys) != many || !slices.IsSorted(keys) {
		t.Errorf("listed %d, want %d in order", len(keys), many)
	}
	if n, err := actors.Count(ctx, b, "toy", "k00"); err != nil || n != 100 {
		t.Errorf("counted %d, %v, want 100", n, err)
	}
	state, stored, err := actors.Inspect[*pb.Counter](ctx, b, "toy", "k0007")
	if err != nil || state.GetValue() != 1 || stored.GetVersion() != 1 {
		t.Errorf("inspected %v, %v, %v", state, stored, err)
	}
	if _, _, err := actors.Inspect[*pb.Counter](ctx, b, "toy", "silent"); actors.CodeOf(err) != messages.Code_CODE_NOT_FOUND {
		t.Errorf("who was never changed: got %v", err)
	}
	for _, err := range actors.List(ctx, b, "nobody", "") {
		if actors.CodeOf(err) != messages.Code_CODE_NOT_FOUND {
			t.Errorf("an unknown kind: got %v", err)
		}
	}
}

func TestDelete(t *testing.T) {
	b := newBench(t)
	fill := func() {
		b.in("a", func(tx toyTx) {
			tx.State.Value = 4
			rows.Put(tx, "x", &pb.Count{Value: 1})
			add.Send(tx, "a", one(1), actors.In(second))
		})
	}
	for name, end := range map[string]func() error{
		"by a client":  func() error { return actors.Delete(t.Context(), b, "toy", "a") },
		"by a handler": func() error { _, err := vanish.Call(t.Context(), b, "a", &pb.GetRequest{}); return err },
	} {
		fill()
		if err := end(); err != nil {
			t.Fatal(err)
		}
		if n, err := actors.Count(t.Context(), b, "toy", ""); err != nil || n != 0 {
			t.Errorf("%s: there are still %d, %v", name, n, err)
		}
		b.Advance(2 * second)
		b.want("a", 0)
		b.in("a", func(tx toyTx) {
			if rows.Has(tx, "x") {
				t.Errorf("%s: the bucket is still there", name)
			}
		})
		if err := end(); err != nil {
			t.Errorf("%s: deleting it again: %v", name, err)
		}
	}
}

func TestEvents(t *testing.T) {
	b := newBench(t)
	emit := func(key string, n int64) {
		b.in(key, func(tx toyTx) { tx.Emit(&pb.Count{Value: n}) })
		b.Advance(second)
	}
	emit("a", 1)
	emit("b", 2)
	emit("a", 3)
	if _, err := boom.Call(t.Context(), b, "a", one(1)); err == nil {
		t.Fatal("no panic")
	}
	values := func(key string, from actors.Position) (got []int64, last actors.Position) {
		for e, err := range actors.Watch(t.Context(), b, "toy", key, from) {
			var n pb.Count
			if err := errors.Join(err, e.Decode(&n)); err != nil {
				t.Fatal(err)
			}
			got = append(got, n.GetValue())
			last = e.Position
		}
		return got, last
	}
	if got, _ := values("", actors.FromStart); !slices.Equal(got, []int64{1, 2, 3}) {
		t.Errorf("all: got %v", got)
	}
	got, last := values("a", actors.FromStart)
	if !slices.Equal(got, []int64{1, 3}) {
		t.Errorf("of a: got %v", got)
	}
	if got, _ := values("a", last); got != nil {
		t.Errorf("behind the last: got %v", got)
	}
	if got, _ := values("", actors.FromNow); got != nil {
		t.Errorf("from now on: got %v", got)
	}
	events := b.Events()
	if want := actorstest.Start.Add(second); len(events) != 3 || !events[1].Time.Equal(want) || events[1].Actor != id("b") {
		t.Errorf("got %+v, want 3, the second at %v of b", events, want)
	}
	for _, err := range actors.Watch(t.Context(), b, "toy", "", "elsewhere") {
		if actors.CodeOf(err) != messages.Code_CODE_INVALID {
			t.Errorf("a foreign position: got %v", err)
		}
	}
}

func TestOutcome(t *testing.T) {
	b := newBench(t)
	_, err := add.Outcome(t.Context(), b, &actors.Request{Kind: "toy", Key: "a", Method: "Add"})
	if actors.CodeOf(err) != messages.Code_CODE_FENCED {
		t.Errorf("got %v, want that it was never made", err)
	}
}

func TestStart(t *testing.T) {
	b := newBench(t)
	var now time.Time
	b.in("a", func(tx toyTx) { now = tx.Now() })
	if !now.Equal(actorstest.Start) || !b.Now().Equal(now) {
		t.Errorf("got %v and %v, want %v", now, b.Now(), actorstest.Start)
	}
}

// Wrong use of a World fails the test with a reason.
func TestMisuse(t *testing.T) {
	fails(t, `no behavior of kind "nobody"`, func(b *bench) { b.Put(actors.ActorID{Kind: "nobody", Key: "a"}, &pb.Counter{}, 1) })
	fails(t, `two behaviors have the kind "toy"`, func(b *bench) {
		actorstest.New(strict{t}, b.toy.behavior(), b.toy.behavior())
	})
	fails(t, "has already ended", func(b *bench) {
		b.in("a", func(tx toyTx) { add.Send(tx, "b", one(1)) })
		s := b.Sent()[0]
		b.Settle()
		b.Reject(s)
	})
	fails(t, "has already ended", func(b *bench) {
		b.in("a", func(tx toyTx) { ask.Go(tx, one(1), add) })
		k := b.Tasks()[0]
		b.Finish(k, one(1))
		b.Finish(k, one(1))
	})
	fails(t, "send to each other forever", func(b *bench) {
		b.toy.job = func(tx toyTx) { do.Send(tx, "a", &pb.GetRequest{}) }
		b.in("a", b.toy.job)
		b.Settle()
	})
}

func TestShelf(t *testing.T) {
	b := newBench(t)
	b.in("a", func(tx toyTx) {
		for i := range 10 {
			rows.Put(tx, fmt.Sprint(i), &pb.Count{Value: int64(i)})
		}
	})
	b.in("a", func(tx toyTx) {
		rows.Delete(tx, "4")
		var up, down []string
		for k := range rows.Range(tx, "2", "7") {
			up = append(up, k)
		}
		for k, v := range rows.Backward(tx, "2", "7") {
			down = append(down, k)
			if fmt.Sprint(v.GetValue()) != k {
				t.Errorf("%s has %v", k, v)
			}
		}
		slices.Reverse(down)
		if want := []string{"2", "3", "5", "6"}; !slices.Equal(up, want) || !slices.Equal(down, want) {
			t.Errorf("up %v, down %v, want %v", up, down, want)
		}
	})
	stored, err := b.ReadActor(t.Context(), id("a"))
	if err != nil {
		t.Fatal(err)
	}
	want := &messages.ActorState{Buckets: []*messages.BucketSize{{Bucket: "rows", Entries: 9}}}
	if !proto.Equal(stored, want) {
		t.Errorf("got %v, want %v", stored, want)
	}
}
