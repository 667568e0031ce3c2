package actorstest_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// The toy is a counter with effects of each type.
var (
	add    = actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Add")
	get    = actors.NewQuery[*pb.GetRequest, *pb.Count]("toy", "Get")
	boom   = actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Boom")
	refuse = actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Refuse")
	fail   = actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Fail")
	back   = actors.NewCommand[*pb.AddRequest, *pb.Count]("toy", "Back")
	roll   = actors.NewCommand[*pb.GetRequest, *pb.Count]("toy", "Roll")
	vanish = actors.NewCommand[*pb.GetRequest, *pb.Count]("toy", "Vanish")
	// replied records the replies.
	replied = actors.NewCommand[*pb.Count, *pb.Count]("toy", "Replied")
	// do runs the test's job.
	do   = actors.NewCommand[*pb.GetRequest, *pb.Count]("toy", "Do")
	ask  = actors.NewTask[*pb.AddRequest, *pb.AddRequest]("toy", "Ask")
	rows = actors.NewBucket[*pb.Count]("rows")
)

type toyTx = *actors.Tx[*pb.Counter]

type toy struct {
	job        func(tx toyTx)
	answer     func(m *pb.AddRequest) (*pb.AddRequest, error)
	passivated int
	replies    []string
}

func (y *toy) behavior(options ...actors.Option) *actors.Behavior {
	sum := func(tx toyTx, m *pb.AddRequest) (*pb.Count, error) {
		tx.State.Value += m.GetDelta()
		return &pb.Count{Value: tx.State.GetValue()}, nil
	}
	return actors.Define("toy", append(options,
		actors.On(add, sum),
		actors.On(back, sum),
		actors.On(replied, func(tx toyTx, m *pb.Count) (*pb.Count, error) {
			y.replies = append(y.replies, fmt.Sprintf("%s %q %d", tx.From(), tx.CorrelationID(), m.GetValue()))
			return nil, nil
		}),
		actors.Read(get, func(v actors.View[*pb.Counter], _ *pb.GetRequest) (*pb.Count, error) {
			return &pb.Count{Value: v.State.GetValue()}, nil
		}),
		actors.On(boom, func(tx toyTx, m *pb.AddRequest) (*pb.Count, error) {
			_, _ = sum(tx, m)
			panic("boom")
		}),
		actors.On(refuse, func(tx toyTx, m *pb.AddRequest) (*pb.Count, error) {
			_, _ = sum(tx, m)
			return nil, actors.Reject("no", "not %d", m.GetDelta())
		}),
		actors.On(fail, func(tx toyTx, m *pb.AddRequest) (*pb.Count, error) {
			_, _ = sum(tx, m)
			return nil, errors.New("out of order")
		}),
		actors.On(roll, func(tx toyTx, _ *pb.GetRequest) (*pb.Count, error) {
			return &pb.Count{Value: tx.Rand().Int64()}, nil
		}),
		actors.On(vanish, func(tx toyTx, _ *pb.GetRequest) (*pb.Count, error) {
			tx.Delete()
			return nil, nil
		}),
		actors.On(do, func(tx toyTx, _ *pb.GetRequest) (*pb.Count, error) {
			y.job(tx)
			return nil, nil
		}),
		actors.Do(ask, func(_ context.Context, m *pb.AddRequest) (*pb.AddRequest, error) { return y.answer(m) }),
		actors.OnPassivate(func(actors.View[*pb.Counter]) { y.passivated++ }),
	)...)
}

// bench is a World with toys, and their client.
type bench struct {
	*actorstest.World
	t   *testing.T
	toy *toy
}

func newBench(t *testing.T, options ...actors.Option) *bench {
	t.Helper()
	y := &toy{}
	return &bench{actorstest.New(t, y.behavior(options...)), t, y}
}

func id(key string) actors.ActorID { return actors.ActorID{Kind: "toy", Key: key} }

// in runs a function in a turn of an actor.
func (b *bench) in(key string, job func(tx toyTx)) {
	b.t.Helper()
	b.toy.job = job
	if _, err := do.Call(b.t.Context(), b, key, &pb.GetRequest{}); err != nil {
		b.t.Fatal(err)
	}
}

// failsIn checks that a function fails the turn of an actor, and that the turn has no effect.
func (b *bench) failsIn(key, want string, job func(tx toyTx)) {
	b.t.Helper()
	value := b.value(key)
	sends := len(b.Sent())
	b.toy.job = func(tx toyTx) {
		tx.State.Value++
		job(tx)
	}
	if _, err := do.Call(b.t.Context(), b, key, &pb.GetRequest{}); err == nil || !strings.Contains(err.Error(), want) {
		b.t.Errorf("got the error %v, want %q", err, want)
	}
	if b.value(key) != value || len(b.Sent()) != sends {
		b.t.Errorf("the turn that failed with %q has effects", want)
	}
}

func (b *bench) set(key string, value int64) {
	b.t.Helper()
	b.in(key, func(tx toyTx) { tx.State.Value = value })
}

func (b *bench) value(key string) int64 {
	b.t.Helper()
	n, err := get.Call(b.t.Context(), b, key, &pb.GetRequest{})
	if err != nil {
		b.t.Fatal(err)
	}
	return n.GetValue()
}

func (b *bench) want(key string, want int64) {
	b.t.Helper()
	if got := b.value(key); got != want {
		b.t.Errorf("%s has %d, want %d", key, got, want)
	}
}

func one(n int64) *pb.AddRequest { return &pb.AddRequest{Delta: n} }

// stopped is the panic of a strict test.
type stopped struct{ text string }

// strict is a test whose Fatalf panics with the message.
type strict struct{ testing.TB }

func (s strict) Helper() {}

func (s strict) Fatalf(format string, args ...any) { panic(stopped{fmt.Sprintf(format, args...)}) }

// fails checks that f fails the test of its World with this message.
func fails(t *testing.T, want string, f func(b *bench)) {
	t.Helper()
	y := &toy{}
	b := &bench{actorstest.New(strict{t}, y.behavior()), t, y}
	defer func() {
		t.Helper()
		s, ok := recover().(stopped)
		if !ok || !strings.Contains(s.text, want) {
			t.Errorf("the test was failed with %q, want %q", s.text, want)
		}
	}()
	f(b)
}

const second = time.Second

// seedsOf returns the seeds of the turns in a World with this seed.
func seedsOf(seed uint64) func() uint64 { return rand.New(rand.NewPCG(seed, 0)).Uint64 }
