package cluster

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

var quantity = flag.Int("quantity", 10_000, "TestQuantity: how many actors, and how many timers, a node has")

const (
	// paperBytes is the size of an actor's state, liveBytes the most memory that an active
	// actor may use, as replica.Limits documents it.
	paperBytes = 512
	liveBytes  = 3<<10 + 3*paperBytes
	// liveMax is the number of actors to activate.
	liveMax = 100_000
	// goroutinesMax limits the goroutines of a node, whatever the number of its actors.
	goroutinesMax = 200
	// timersEach is the largest number of timers that an actor can have.
	timersEach = 1000
	// manyCallers is the number of concurrent calls if each is small.
	manyCallers = 512
)

var (
	fill   = actors.NewCommand[*wrapperspb.BytesValue, *emptypb.Empty]("paper", "Fill")
	peek   = actors.NewQuery[*emptypb.Empty, *wrapperspb.UInt64Value]("paper", "Peek")
	remind = actors.NewCommand[*wrapperspb.UInt64Value, *emptypb.Empty]("reminder", "Remind")
	due    = actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("reminder", "Due")
	rang   = actors.NewQuery[*emptypb.Empty, *wrapperspb.UInt64Value]("reminder", "Rang")
)

// papers are actors with a state of half a KiB; reminders have timers, of which the
// first is due in five seconds, and the others in an hour.
func papers() []*actors.Behavior {
	return []*actors.Behavior{
		actors.Define("paper",
			actors.On(fill, func(tx *actors.Tx[*wrapperspb.BytesValue], m *wrapperspb.BytesValue) (*emptypb.Empty, error) {
				tx.State.Value = m.GetValue()
				return &emptypb.Empty{}, nil
			}),
			actors.Read(peek, func(v actors.View[*wrapperspb.BytesValue], _ *emptypb.Empty) (*wrapperspb.UInt64Value, error) {
				return wrapperspb.UInt64(uint64(len(v.State.GetValue()))), nil
			})),
		actors.Define("reminder",
			actors.On(remind, func(tx *actors.Tx[*wrapperspb.UInt64Value], m *wrapperspb.UInt64Value) (*emptypb.Empty, error) {
				for i := range m.GetValue() {
					in := time.Hour
					if i == 0 {
						in = 5 * time.Second
					}
					due.Send(tx, tx.Actor().Key, &emptypb.Empty{}, actors.In(in), actors.Named(fmt.Sprint(i)))
				}
				return &emptypb.Empty{}, nil
			}),
			actors.On(due, func(tx *actors.Tx[*wrapperspb.UInt64Value], _ *emptypb.Empty) (*emptypb.Empty, error) {
				tx.State.Value++
				return &emptypb.Empty{}, nil
			}),
			actors.Read(rang, func(v actors.View[*wrapperspb.UInt64Value], _ *emptypb.Empty) (*wrapperspb.UInt64Value, error) {
				return wrapperspb.UInt64(v.State.GetValue()), nil
			})),
	}
}

// TestQuantity stores many actors and timers on one node, and activates up to 100,000 of the
// actors. None of them needs a goroutine. Passivated actors need no memory, active ones no
// more than docs/scale.md states.
func TestQuantity(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("writes many actors to disk")
	}
	cfg := testConfig(t)
	cfg.Behaviors = papers()
	cfg.Partitions = DefaultPartitions
	cfg.Dir = t.TempDir()
	cfg.Logger = slog.New(slog.DiscardHandler)
	empty := settledHeap()
	goroutines := runtime.NumGoroutine()
	reminders := *quantity / timersEach
	fillNode(t, cfg, reminders)

	began := time.Now()
	n := startReady(t, cfg)
	defer func() { _ = n.Kill() }() // what matters was looked at
	t.Logf("ready %.1f s after the start", time.Since(began).Seconds())
	rest := settledHeap()
	t.Logf("heap: %d MiB with all at rest, %d MiB before there was a node", rest>>20, empty>>20)
	awaitRung(t, n, reminders)
	t.Logf("all timers that were due had fired %.1f s after the start", time.Since(began).Seconds())

	before := settledHeap()
	live := min(*quantity, liveMax)
	began = time.Now()
	callAll(t, n, "paper", "Peek", live, manyCallers, &emptypb.Empty{})
	after := settledHeap()
	each := (int64(after) - int64(before)) / int64(live)
	t.Logf("%d actors came alive in %.1f s: %d bytes each, %d MiB in all", live, time.Since(began).Seconds(), each, after>>20)
	if each > liveBytes {
		t.Errorf("an active actor takes %d bytes, more than the documented %d", each, liveBytes)
	}
	if more := runtime.NumGoroutine() - goroutines; more > goroutinesMax {
		t.Errorf("a node with that many actors and timers has %d goroutines", more)
	}
}

// fillNode creates the actors and the timers, and stops the node.
func fillNode(t *testing.T, cfg Config, reminders int) {
	t.Helper()
	n := startReady(t, cfg)
	began := time.Now()
	callAll(t, n, "paper", "Fill", *quantity, manyCallers, wrapperspb.Bytes(make([]byte, paperBytes)))
	t.Logf("%d actors written in %.1f s", *quantity, time.Since(began).Seconds())
	began = time.Now()
	callAll(t, n, "reminder", "Remind", reminders, 8, wrapperspb.UInt64(timersEach))
	t.Logf("%d timers set in %.1f s", reminders*timersEach, time.Since(began).Seconds())
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
}

// startReady does not stop the node at the end of the test, because a cleanup function would keep
// its memory alive until then.
func startReady(t *testing.T, cfg Config) *Node {
	t.Helper()
	n, err := Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-n.Ready():
	case <-time.After(patience):
		t.Fatal("the node is not ready in time")
	}
	return n
}

// settledHeap returns the heap in use after a garbage collection.
func settledHeap() uint64 {
	runtime.GC()
	runtime.GC() // what pools held goes with the second one
	return heapBytes()
}

// callAll calls a method of count actors once, with a limited number of concurrent calls.
func callAll(t *testing.T, n *Node, kind, method string, count, callers int, request proto.Message) {
	t.Helper()
	payload, err := proto.Marshal(request)
	if err != nil {
		t.Fatal(err)
	}
	var next, failed atomic.Int64
	client := n.Client()
	ended := make(chan struct{}, callers)
	var call func()
	call = func() {
		i := next.Add(1)
		if i > int64(count) {
			ended <- struct{}{}
			return
		}
		m := &messages.Call{Kind: kind, Key: fmt.Sprintf("k%d", i), Method: method, Payload: payload}
		client.Go(m, func(r *messages.Reply) {
			if r.GetCode() != messages.Code_CODE_OK && failed.Add(1) == 1 {
				t.Errorf("%s.%s: %v", kind, method, r)
			}
			call()
		})
	}
	for range callers {
		call()
	}
	for range callers {
		<-ended
	}
}

// awaitRung waits until the first timer of each reminder has fired, and sees that no
// other one has.
func awaitRung(t *testing.T, n *Node, reminders int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for i := 1; i <= reminders; {
		got, err := rang.Call(ctx, n.Client(), fmt.Sprintf("k%d", i), &emptypb.Empty{})
		switch {
		case err != nil:
			t.Fatal(err)
		case got.GetValue() > 1:
			t.Fatalf("%d timers of reminder %d have fired, and one was due", got.GetValue(), i)
		case got.GetValue() == 1:
			i++
		}
	}
}
