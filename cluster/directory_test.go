package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/examples/counter"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// The contract of "feed": an actor that tells of each number it is given, and keeps
// it in a bucket and in a timer.
var (
	say     = actors.NewCommand[*pb.AddRequest, *pb.Count]("feed", "Say")
	numbers = actors.NewBucket[*pb.Count]("numbers")
)

func feed() *actors.Behavior {
	return actors.Define("feed", actors.On(say, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
		if m.GetDelta() < 0 {
			return nil, actors.Reject("negative", "%d is below 0", m.GetDelta())
		}
		tx.State.Value += m.GetDelta()
		said := &pb.Count{Value: m.GetDelta()}
		numbers.Put(tx, fmt.Sprint(m.GetDelta()), said)
		say.Send(tx, tx.Actor().Key, m, actors.In(time.Hour), actors.Named("again"))
		tx.Emit(said)
		return &pb.Count{Value: tx.State.Value}, nil
	}))
}

// startFeed runs three nodes that have the kind, and a client of them.
func startFeed(t *testing.T, nodes int) (*Local, *client.Client) {
	t.Helper()
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, feed())
	l := startLocal(t, nodes, cfg)
	c, err := client.Dial(within(t, patience), l.Addrs())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return l, c
}

func tell(t *testing.T, c actors.Client, key string, n int64) {
	t.Helper()
	if _, err := say.Call(within(t, patience), c, key, &pb.AddRequest{Delta: n}); err != nil {
		t.Fatalf("say %d to %s: %v", n, key, err)
	}
}

func TestDirectoryOfActors(t *testing.T) {
	inVirtualTime(t, testDirectoryOfActors)
}

func testDirectoryOfActors(t *testing.T) {
	l, remote := startFeed(t, 3)
	var want []string
	for i := range 30 {
		key := fmt.Sprintf("k%02d", i)
		want = append(want, key)
		tell(t, remote, key, int64(i)+1)
	}
	tell(t, remote, "other", 1)
	ctx := within(t, patience)
	for name, c := range map[string]*client.Client{"by a link": remote, "within a node": l.Node("n2").Client()} {
		var got []string
		for a, err := range actors.List(ctx, c, "feed", "k") {
			if err != nil {
				t.Fatalf("%s: list: %v", name, err)
			}
			got = append(got, a.GetKey())
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: list (-want +got):\n%s", name, diff)
		}
		if n, err := actors.Count(ctx, c, "feed", ""); n != 31 || err != nil {
			t.Errorf("%s: counted %d, %v", name, n, err)
		}
		state, actor, err := actors.Inspect[*pb.Counter](ctx, c, "feed", "k07")
		if err != nil || state.GetValue() != 8 || actor.GetVersion() != 1 || len(actor.GetTimers()) != 1 ||
			len(actor.GetBuckets()) != 1 || actor.GetBuckets()[0].GetEntries() != 1 {
			t.Errorf("%s: inspect: %v, %v, %v", name, state, actor, err)
		}
		if _, _, err := actors.Inspect[*pb.Counter](ctx, c, "feed", "nobody"); actors.CodeOf(err) != messages.Code_CODE_NOT_FOUND {
			t.Errorf("%s: inspect nobody: %v", name, err)
		}
		if err := actors.Delete(ctx, c, "feed", "nobody"); err != nil {
			t.Errorf("%s: delete nobody: %v", name, err)
		}
	}
	for range 2 {
		if err := actors.Delete(ctx, remote, "feed", "k07"); err != nil {
			t.Errorf("delete: %v", err)
		}
	}
	if _, actor, err := actors.Inspect[*pb.Counter](ctx, remote, "feed", "k07"); actors.CodeOf(err) != messages.Code_CODE_NOT_FOUND {
		t.Errorf("after the delete: %v, %v", actor, err)
	}
	if n, err := actors.Count(ctx, remote, "feed", "k"); n != 29 || err != nil {
		t.Errorf("after the delete: %d, %v", n, err)
	}
	_, err := remote.CountActors(ctx, "fede", "")
	if actors.CodeOf(err) != messages.Code_CODE_NOT_FOUND {
		t.Errorf("count of no kind: %v", err)
	}
}

func TestOutcomesOfRequests(t *testing.T) {
	inVirtualTime(t, testOutcomesOfRequests)
}

func testOutcomesOfRequests(t *testing.T) {
	_, c := startFeed(t, 3)
	ctx := within(t, patience)
	named := func(key, name string) *actors.Request {
		id := wire.KeyRequestID("feed", key, name)
		return &actors.Request{Kind: "feed", Key: key, Method: "Say", Client: id.GetClient(), Made: time.Now()}
	}
	for range 2 {
		got, err := say.Call(ctx, c, "a", &pb.AddRequest{Delta: 5}, actors.Idempotent("one"))
		if err != nil || got.GetValue() != 5 {
			t.Errorf("say: %v, %v", got, err)
		}
	}
	if got, err := say.Outcome(ctx, c, named("a", "one")); err != nil || got.GetValue() != 5 {
		t.Errorf("outcome: %v, %v", got, err)
	}
	if _, err := say.Call(ctx, c, "a", &pb.AddRequest{Delta: -5}, actors.Idempotent("two")); actors.RejectionOf(err) == nil {
		t.Errorf("say: %v", err)
	}
	if _, err := say.Outcome(ctx, c, named("a", "two")); actors.RejectionOf(err).GetCode() != "negative" {
		t.Errorf("outcome of the rejected: %v", err)
	}
	for range 2 {
		if _, err := say.Outcome(ctx, c, named("a", "three")); actors.CodeOf(err) != messages.Code_CODE_FENCED {
			t.Errorf("outcome of what never came: %v", err)
		}
	}
	if _, err := say.Call(ctx, c, "a", &pb.AddRequest{Delta: 9},
		actors.Idempotent("three")); actors.CodeOf(err) != messages.Code_CODE_FENCED {
		t.Errorf("the fenced command: %v", err)
	}
	old := named("a", "four")
	old.Made = time.Now().Add(-365 * 24 * time.Hour)
	if _, err := say.Outcome(ctx, c, old); actors.CodeOf(err) != messages.Code_CODE_SESSION_EXPIRED {
		t.Errorf("outcome of long ago: %v", err)
	}
	if _, err := counter.Add.Outcome(ctx, c, named("a", "one")); actors.CodeOf(err) != messages.Code_CODE_INVALID {
		t.Errorf("outcome of another method: %v", err)
	}
	if state, _, err := actors.Inspect[*pb.Counter](ctx, c, "feed", "a"); state.GetValue() != 5 || err != nil {
		t.Errorf("the actor has %v, %v", state, err)
	}
}

func TestStaleQueriesGoForward(t *testing.T) {
	inVirtualTime(t, testStaleQueriesGoForward)
}

func testStaleQueriesGoForward(t *testing.T) {
	l, c := startFeed(t, 3)
	ctx := within(t, patience)
	var info actors.ReadInfo
	lags := 0
	for i := range int64(60) {
		if _, err := counter.Add.Call(ctx, c, "a", &pb.AddRequest{Delta: 1}); err != nil {
			t.Fatal(err)
		}
		started := time.Now()
		got, err := counter.Get.Call(ctx, c, "a", &pb.GetRequest{}, actors.MaxLag(time.Second), actors.WithReadInfo(&info))
		if err != nil || got.GetValue() != i+1 || info.Lag > time.Second+time.Since(started) || info.Index == 0 {
			t.Fatalf("after %d: %v, %v, %+v", i+1, got, err, info)
		}
		if info.Lag > 0 {
			lags++
		}
	}
	t.Logf("%d of 60 answers were stale", lags)
	// Where no majority is left, a copy still answers whoever has not seen more than it
	// has.
	local := l.Node("n1").Client()
	waitFor(t, "n1 to apply the last command", func() bool {
		partition := ring.Partition("counter", "a", l.Node("n1").engine.Route().GetPartitionCount())
		return slices.ContainsFunc(statusOfNode(t, l.Node("n1")).Partitions, func(p api.PartitionStatus) bool {
			return p.ID == partition && p.Applied >= info.Index
		})
	})
	before, err := counter.Get.Call(ctx, local, "a", &pb.GetRequest{}, actors.MaxLag(time.Millisecond), actors.WithReadInfo(&info))
	if err != nil || before.GetValue() != 60 {
		t.Fatalf("at one node: %v, %v", before, err)
	}
	if err := l.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	if got, err := counter.Get.Call(ctx, local, "a", &pb.GetRequest{}, actors.MaxLag(time.Hour),
		actors.WithReadInfo(&info)); err != nil || got.GetValue() != 60 {
		t.Errorf("one node is left: %v, %v", got, err)
	}
}

func TestWatchOutlivesMasters(t *testing.T) {
	inVirtualTime(t, testWatchOutlivesMasters)
}

func testWatchOutlivesMasters(t *testing.T) {
	l, c := startFeed(t, 3)
	ctx, stop := context.WithCancel(within(t, 4*patience)) // two elections, on a busy machine
	defer stop()
	type heard struct {
		key string
		n   int64
	}
	got := make(chan heard, 1000)
	begun := make(chan struct{})
	ended := make(chan error, 1)
	go func() {
		var last error
		first := true
		for e, err := range actors.Watch(ctx, c, "feed", "", actors.FromStart) {
			last = err
			if err != nil {
				break
			}
			m, err := e.Message()
			said, ok := m.(*pb.Count)
			if err != nil || !ok || e.Position == "" || e.Time.IsZero() {
				t.Errorf("event %+v: %v, %v", e, m, err)
			}
			got <- heard{e.Actor.Key, said.GetValue()}
			if first {
				close(begun)
			}
			first = false
		}
		ended <- last
	}()
	tell(t, c, "k0", 0)
	<-begun
	for round, kill := range []string{"n2", "n3"} {
		for i := range int64(20) {
			tell(t, c, fmt.Sprint("k", i%5), int64(round)*20+i+1)
		}
		if err := l.Kill(kill); err != nil {
			t.Fatal(err)
		}
		for i := range int64(20) {
			tell(t, c, fmt.Sprint("k", i%5), 100+int64(round)*20+i)
		}
		if err := l.Restart(t.Context(), kill); err != nil {
			t.Fatal(err)
		}
		ready(t, l)
	}
	of := map[string][]int64{}
	for range 81 {
		select {
		case h := <-got:
			of[h.key] = append(of[h.key], h.n)
		case err := <-ended:
			t.Fatalf("heard %v, and then %v", of, err)
		}
	}
	want := map[string][]int64{}
	want["k0"] = append(want["k0"], 0)
	for round := range int64(2) {
		for i := range int64(20) {
			want[fmt.Sprint("k", i%5)] = append(want[fmt.Sprint("k", i%5)], round*20+i+1)
		}
		for i := range int64(20) {
			want[fmt.Sprint("k", i%5)] = append(want[fmt.Sprint("k", i%5)], 100+round*20+i)
		}
	}
	if diff := cmp.Diff(want, of); diff != "" {
		t.Errorf("heard (-want +got):\n%s", diff)
	}
	stop()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the watch ended with %v", err)
	}
}

// A watch goes on behind the event that a program saw last.
func TestWatchResumes(t *testing.T) {
	inVirtualTime(t, testWatchResumes)
}

func testWatchResumes(t *testing.T) {
	_, c := startFeed(t, 1)
	for i := range int64(10) {
		tell(t, c, "a", i)
		tell(t, c, fmt.Sprint("b", i), 100+i)
	}
	for _, key := range []string{"a", ""} {
		count := 10
		if key == "" {
			count = 20
		}
		var got []int64
		at := actors.FromStart
		for len(got) < count {
			for e, err := range actors.Watch(within(t, patience), c, "feed", key, at) {
				if err != nil {
					t.Fatal(err)
				}
				var said pb.Count
				if err := e.Decode(&said); err != nil {
					t.Fatal(err)
				}
				got = append(got, said.GetValue())
				at = e.Position
				break
			}
		}
		slices.Sort(got)
		if len(slices.Compact(slices.Clone(got))) != count {
			t.Errorf("key %q: heard %v", key, got)
		}
	}
	for _, wrong := range []actors.Position{"yesterday", "AQ"} {
		for _, err := range actors.Watch(within(t, patience), c, "feed", "a", wrong) {
			if actors.CodeOf(err) != messages.Code_CODE_INVALID {
				t.Errorf("from %q: %v", wrong, err)
			}
		}
	}
	for _, err := range actors.Watch(within(t, patience), c, "fede", "", actors.FromNow) {
		if actors.CodeOf(err) != messages.Code_CODE_NOT_FOUND {
			t.Errorf("watch of no kind: %v", err)
		}
	}
}
