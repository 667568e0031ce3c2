package cluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A parcel's state is the number of its last finished shipment. Ship finishes it through another
// actor, after the command's reply.
var (
	parcelShip   = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("parcel", "Ship")
	parcelCarry  = actors.NewInternalCommand[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("parcel", "Carry")
	parcelArrive = actors.NewCommand[*wrapperspb.Int64Value, *emptypb.Empty]("parcel", "Arrive")
	parcelNote   = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("parcel", "Note")
	parcelStatus = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("parcel", "Status")
	parcelNotes  = actors.NewQuery[*emptypb.Empty, *wrapperspb.StringValue]("parcel", "Notes")
	parcelAge    = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("parcel", "Age")
	// parcelPlus takes as many microseconds as it adds to the state.
	parcelPlus = actors.NewQuery[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("parcel", "Plus")

	parcelLog = actors.NewBucket[*emptypb.Empty]("log")
)

func parcelConfig(t testing.TB) Config {
	type (
		number = *wrapperspb.Int64Value
		tx     = *actors.Tx[number]
		view   = actors.View[number]
		empty  = *emptypb.Empty
	)
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{actors.Define("parcel",
		actors.On(parcelShip, func(tx tx, n number) (empty, error) {
			parcelCarry.Send(tx, "van of "+tx.Actor().Key, n, actors.ReplyTo(parcelArrive))
			return nil, nil
		}),
		actors.On(parcelCarry, func(_ tx, n number) (number, error) { return n, nil }),
		actors.On(parcelArrive, func(tx tx, n number) (empty, error) {
			tx.State.Value = n.GetValue()
			return nil, nil
		}),
		actors.On(parcelNote, func(tx tx, note *wrapperspb.StringValue) (empty, error) {
			parcelLog.Put(tx, note.GetValue(), &emptypb.Empty{})
			return nil, nil
		}),
		actors.Read(parcelStatus, func(v view, _ empty) (number, error) {
			if v.State.GetValue() < 0 {
				panic("negative")
			}
			if v.State.GetValue() == 0 {
				return nil, actors.Reject("not_shipped", "nothing has arrived")
			}
			return v.State, nil
		}),
		actors.Read(parcelNotes, func(v view, _ empty) (*wrapperspb.StringValue, error) {
			all := ""
			for note := range parcelLog.All(v) {
				all += note
			}
			return wrapperspb.String(all), nil
		}),
		actors.Read(parcelAge, func(v view, _ empty) (number, error) { return wrapperspb.Int64(v.Now().UnixNano()), nil }),
		actors.Read(parcelPlus, func(v view, n number) (number, error) {
			for began := time.Now(); time.Since(began).Microseconds() < n.GetValue(); {
				runtime.Gosched()
			}
			return wrapperspb.Int64(v.State.GetValue() + n.GetValue()), nil
		}),
	)}
	return cfg
}

func dialParcels(t testing.TB, addrs []string, options ...client.Option) *client.Client {
	t.Helper()
	c, err := client.Dial(t.Context(), addrs, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func arrive(t testing.TB, c actors.Client, key string, n int64) {
	t.Helper()
	if _, err := parcelArrive.Call(t.Context(), c, key, wrapperspb.Int64(n)); err != nil {
		t.Fatal(err)
	}
}

// pull returns a function that takes the next element of a live query.
func pull[Rep any](t *testing.T, replies iter.Seq2[Rep, error]) func() (Rep, error) {
	next, stop := iter.Pull2(replies)
	t.Cleanup(stop)
	return func() (Rep, error) {
		t.Helper()
		rep, err, ok := next()
		if !ok {
			t.Fatal("the live query has ended")
		}
		return rep, err
	}
}

func TestLiveQueryFollowsChanges(t *testing.T) {
	inVirtualTime(t, testLiveQueryFollowsChanges)
}

func testLiveQueryFollowsChanges(t *testing.T) {
	n := startNode(t, parcelConfig(t))
	await(t, "the node to be ready", n.Ready())
	for key, c := range map[string]*client.Client{"local": n.Client(), "remote": dialParcels(t, []string{n.Addr()})} {
		ctx := within(t, patience)
		status := pull(t, parcelStatus.Live(ctx, c, key, nil))
		notes := pull(t, parcelNotes.Live(ctx, c, key, nil))
		if _, err := status(); actors.RejectionOf(err).GetCode() != "not_shipped" {
			t.Fatalf("%s: got %v, want the rejection", key, err)
		}
		for n := range int64(3) {
			arrive(t, c, key, n+1)
		}
		// A hub may still have an earlier value.
		for last := int64(0); last < 3; {
			got, err := status()
			if err != nil || got.GetValue() <= last {
				t.Fatalf("%s: got %v, %v after %d", key, got, err, last)
			}
			last = got.GetValue()
		}
		for _, want := range []string{"", "a", "aa"} {
			if got, err := notes(); err != nil || got.GetValue() != strings.Repeat("a", len(want)*(len(want)+1)/2) {
				t.Fatalf("%s: notes are %v, %v after the note %q", key, got, err, want)
			}
			if _, err := parcelNote.Call(ctx, c, key, wrapperspb.String(want+"a")); err != nil {
				t.Fatal(err)
			}
		}
		if err := actors.Delete(ctx, c, "parcel", key); err != nil {
			t.Fatal(err)
		}
		if _, err := status(); actors.CodeOf(err) != actors.CodeRejected {
			t.Errorf("%s: after the deletion: got %v, want the rejection", key, err)
		}
		arrive(t, c, key, -1)
		if _, err := status(); actors.CodeOf(err) != actors.CodeFailed {
			t.Errorf("%s: after a panic: got %v, want a failure", key, err)
		}
	}
}

func TestWaitUntilEnds(t *testing.T) {
	inVirtualTime(t, testWaitUntilEnds)
}

func testWaitUntilEnds(t *testing.T) {
	n := startNode(t, parcelConfig(t))
	await(t, "the node to be ready", n.Ready())
	c := dialParcels(t, []string{n.Addr()})
	arrive(t, c, "a", 7)

	ctx, cancel := context.WithCancel(t.Context())
	last, err := parcelStatus.WaitUntil(ctx, c, "a", nil, func(*wrapperspb.Int64Value) bool { cancel(); return false })
	if last.GetValue() != 7 || !errors.Is(err, context.Canceled) ||
		!strings.Contains(err.Error(), "Status of parcel/a has not met the condition") {
		t.Errorf("canceled: got %v, %v", last, err)
	}
	unknown := actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("parcel", "Missing")
	if _, err := unknown.WaitUntil(t.Context(), c, "a", nil, nil); actors.CodeOf(err) != actors.CodeNotFound {
		t.Errorf("an unknown query: got %v", err)
	}
	_, err = parcelStatus.WaitUntil(within(t, patience), c, "a", nil, func(*wrapperspb.Int64Value) bool { c.Close(); return false })
	if err == nil || !strings.Contains(err.Error(), "the client was closed") {
		t.Errorf("a closed client: got %v", err)
	}
}

// The interceptor's deadlines shorten the polls. They don't end the live query, and each end of a
// wait refreshes a reply that depends on the time.
func TestLiveQueryOutlastsDeadlinesOfInterceptors(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	n := startNode(t, parcelConfig(t))
	await(t, "the node to be ready", n.Ready())
	expired := make(chan struct{}, 1)
	c := client.InProcess(n.calls(), client.WithInterceptor(func(next client.Invoker) client.Invoker {
		return func(ctx context.Context, inv actors.Invocation) ([]byte, error) {
			if len(inv.Live.Digest) > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, 400*time.Millisecond)
				defer cancel()
			}
			reply, err := next(ctx, inv)
			if errors.Is(err, context.DeadlineExceeded) && len(expired) == 0 {
				expired <- struct{}{}
			}
			return reply, err
		}
	}))
	defer c.Close()
	ended := make(chan error, 1)
	go func() {
		_, err := parcelStatus.WaitUntil(t.Context(), c, "a", nil, func(*wrapperspb.Int64Value) bool { return true })
		ended <- err
	}()
	await(t, "a deadline", expired)
	arrive(t, n.Client(), "a", 1)
	if err := await(t, "the wait", ended); err != nil {
		t.Error(err)
	}
	age := pull(t, parcelAge.Live(within(t, patience), c, "a", nil))
	first, _ := age()
	if second, err := age(); err != nil || second.GetValue() <= first.GetValue() {
		t.Errorf("got %v, %v after %v", second, err, first)
	}
}

// One client has more iterators than its link has room for calls. They follow one query, one actor
// with a request each, an actor each, and a query that is slow enough for the workers.
func TestTenThousandLiveQueries(t *testing.T) {
	testkit.Slow(t)
	const followers, slowFollowers = 10_000, 50
	cfg := parcelConfig(t)
	cfg.Partitions = 1
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	for name, c := range map[string]*client.Client{"local": n.Client(), "remote": dialParcels(t, []string{n.Addr()})} {
		for shape, target := range map[string]func(i int64) (key string, plus int64){
			"one query": func(int64) (string, int64) { return "", 0 },
			"one actor": func(i int64) (string, int64) { return "", -i },
			"many":      func(i int64) (string, int64) { return fmt.Sprint(i), 0 },
			"slow":      func(i int64) (string, int64) { return "", 2000 + i%slowFollowers },
		} {
			// Under the race detector, a shape can need more than a minute of a busy machine.
			ctx := within(t, 15*patience)
			keys := map[string]bool{}
			var joined, done sync.WaitGroup
			for i := range int64(followers) {
				key, plus := target(i)
				key = name + shape + key
				keys[key] = true
				joined.Add(1)
				done.Go(func() {
					join := sync.OnceFunc(joined.Done)
					defer join()
					_, err := parcelPlus.WaitUntil(ctx, c, key, wrapperspb.Int64(plus), func(sum *wrapperspb.Int64Value) bool {
						join()
						return sum.GetValue() == plus+2
					})
					if err != nil {
						t.Errorf("%s: %v", key, err)
					}
				})
			}
			joined.Wait()
			for key := range keys {
				done.Go(func() {
					for n := range int64(2) {
						if _, err := parcelArrive.Call(ctx, c, key, wrapperspb.Int64(n+1)); err != nil {
							t.Errorf("%s: %v", key, err)
						}
					}
				})
			}
			done.Wait()
			if t.Failed() {
				return
			}
		}
	}
}

// Each round runs a command and waits for its result, which arrives through another actor. Nodes are
// killed and stopped in turn while the rounds continue.
func TestNoWaitMissesItsEnd(t *testing.T) {
	testkit.Slow(t)
	const callers = 20
	rounds, failovers := int64(10_000), int64(2)
	if os.Getenv("LONG") != "" {
		failovers = 12
	}
	cfg := parcelConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 3, cfg)
	c := dialParcels(t, l.Addrs())
	ctx := within(t, 15*patience)

	// Each failover allows a share of the rounds, and happens in the middle of it.
	permits := make(chan struct{}, rounds)
	share := rounds/failovers + 1
	var finished atomic.Int64
	var callersDone, followersDone sync.WaitGroup
	for i := range callers {
		key := fmt.Sprint(i)
		callersDone.Go(func() {
			n := int64(0)
			for range permits {
				n++
				_, err := parcelShip.Call(ctx, c, key, wrapperspb.Int64(n))
				if err == nil {
					_, err = parcelStatus.WaitUntil(ctx, c, key, nil, func(s *wrapperspb.Int64Value) bool { return s.GetValue() == n })
				}
				finished.Add(1)
				if err != nil {
					t.Errorf("round %d of %s: %v", n, key, err)
				}
			}
			if _, err := parcelArrive.Call(ctx, c, key, wrapperspb.Int64(rounds+1)); err != nil {
				t.Error(err)
			}
		})
		followersDone.Go(func() {
			newest := int64(0)
			_, err := parcelStatus.WaitUntil(ctx, c, key, nil, func(s *wrapperspb.Int64Value) bool {
				if s.GetValue() <= newest {
					t.Errorf("the follower of %s got %d after %d", key, s.GetValue(), newest)
				}
				newest = s.GetValue()
				return newest > rounds
			})
			if err != nil {
				t.Errorf("the follower of %s: %v", key, err)
			}
		})
	}
	for i := range failovers {
		for range share {
			permits <- struct{}{}
		}
		waitFor(t, "the first rounds", func() bool { return finished.Load() >= i*share+share/10 })
		name := l.Names()[i%3]
		end := func() error { return l.Kill(name) }
		if i%2 == 1 {
			end = func() error { return l.Stop(ctx, name) }
		}
		if err := end(); err != nil {
			t.Error(err)
		}
		t.Logf("%s ended after %d rounds", name, finished.Load())
		waitFor(t, "the other rounds", func() bool { return finished.Load() == (i+1)*share })
		if i == failovers-1 {
			break
		}
		if err := l.Restart(ctx, name); err != nil {
			t.Error(err)
		}
		ready(t, l)
	}
	close(permits)
	callersDone.Wait()
	followersDone.Wait()
}
