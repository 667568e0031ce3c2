package counter_test

import (
	"math"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/counter"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// live is a counter in memory, without a cluster.
type live struct {
	t     *testing.T
	world *actorstest.World
}

const key = "page-42"

func start(t *testing.T, state *pb.Counter) *live {
	w := actorstest.New(t, counter.Behavior())
	if state != nil {
		w.Put(actors.ActorID{Kind: "counter", Key: key}, state, 1)
	}
	return &live{t, w}
}

// count returns the value in a reply, or the code of the rejection.
func (l *live) count(reply *pb.Count, err error) (int64, string) {
	l.t.Helper()
	rejection := actors.RejectionOf(err)
	if err != nil && rejection == nil {
		l.t.Fatal(err)
	}
	return reply.GetValue(), rejection.GetCode()
}

func (l *live) adds(delta int64) (int64, string) {
	l.t.Helper()
	return l.count(counter.Add.Call(l.t.Context(), l.world, key, &pb.AddRequest{Delta: delta}))
}

func (l *live) value() int64 {
	l.t.Helper()
	value, _ := l.count(counter.Get.Call(l.t.Context(), l.world, key, &pb.GetRequest{}))
	return value
}

func TestCounterCounts(t *testing.T) {
	c := start(t, nil)
	if got := c.value(); got != 0 {
		t.Errorf("a new counter has %d, want 0", got)
	}
	var want int64
	for _, delta := range []int64{1, 41, -50, 0} {
		want += delta
		if got, code := c.adds(delta); got != want || code != "" {
			t.Errorf("Add %d: got %d %q, want %d", delta, got, code, want)
		}
		if got := c.value(); got != want {
			t.Errorf("Get after Add %d: got %d, want %d", delta, got, want)
		}
	}
}

func TestCounterDoesNotOverflow(t *testing.T) {
	for _, test := range []struct {
		value, delta int64
		overflow     bool
	}{
		{math.MaxInt64, 1, true},
		{math.MaxInt64, 0, false},
		{math.MaxInt64, -1, false},
		{math.MaxInt64 - 5, 5, false},
		{math.MaxInt64 - 5, 6, true},
		{1, math.MaxInt64, true},
		{-1, math.MaxInt64, false},
		{math.MinInt64, -1, true},
		{math.MinInt64, math.MinInt64, true},
		{math.MinInt64, math.MaxInt64, false},
		{-1, math.MinInt64, true},
		{0, math.MinInt64, false},
		{math.MaxInt64, math.MinInt64, false},
	} {
		c := start(t, &pb.Counter{Value: test.value})
		got, code := c.adds(test.delta)
		if test.overflow {
			if code != "overflow" || c.value() != test.value {
				t.Errorf("%d + %d: got %d %q, then %d, want a rejection", test.value, test.delta, got, code, c.value())
			}
			continue
		}
		if want := test.value + test.delta; code != "" || got != want || c.value() != want {
			t.Errorf("%d + %d: got %d %q, want %d", test.value, test.delta, got, code, want)
		}
	}
}
