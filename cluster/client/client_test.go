package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/messages"
)

// within returns a context that ends when the test should have ended long ago.
func within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// addOne adds 1 to a counter and returns the new value.
func addOne(ctx context.Context, c actors.Client, key string) (int64, error) {
	reply, err := counter.Add.Call(ctx, c, key, &pb.AddRequest{Delta: 1})
	return reply.GetValue(), err
}

func valueOf(t *testing.T, c actors.Client, key string) int64 {
	t.Helper()
	reply, err := counter.Get.Call(within(t, 20*time.Second), c, key, &pb.GetRequest{})
	if err != nil {
		t.Fatalf("read %s: %v", key, err)
	}
	return reply.GetValue()
}

// The route has the masters, so even first calls go to the right node.
func TestClientFindsMasters(t *testing.T) {
	w := newFakeCluster(t, 3)
	c := w.dial()
	awaitThat(t, "links to all nodes", func() bool {
		up := 0
		for _, p := range *c.peers.Load() {
			if p.up() {
				up++
			}
		}
		return up == 3
	})
	var misrouted atomic.Int64
	for _, n := range w.nodes {
		n.on(func(call *messages.Call) *messages.Reply {
			if n.route.Load().GetMasters()[c.partitionOf(call)] != n.id {
				misrouted.Add(1)
			}
			return nil
		})
	}
	for i := range 200 {
		key := fmt.Sprint(i % 20)
		if got, err := addOne(within(t, 10*time.Second), c, key); err != nil || got != int64(i/20)+1 {
			t.Fatalf("call %d: %d, %v", i, got, err)
		}
	}
	if n := misrouted.Load(); n > 0 {
		t.Errorf("%d calls went to a node that is not the master", n)
	}
}

// awaitThat polls until a condition holds.
var awaitThat = testkit.Poll{Every: 2 * time.Millisecond, Within: 20 * time.Second}.Until

// The client learns the other members from the one node that Dial was given.
func TestClientLearnsMembers(t *testing.T) {
	w := newFakeCluster(t, 3)
	c, err := Dial(within(t, 10*time.Second), w.addrs()[:1])
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	awaitThat(t, "links to all nodes", func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, n := range w.nodes {
			if p := c.byNode[n.id]; p == nil || !p.up() {
				return false
			}
		}
		return len(*c.peers.Load()) == 3
	})
	// The client forgets a removed member once its link is down.
	w.form(w.nodes[:2])
	w.nodes[2].stop()
	awaitThat(t, "the third node to be forgotten", func() bool { return len(*c.peers.Load()) == 2 })
	if _, err := addOne(within(t, 10*time.Second), c, "a"); err != nil {
		t.Error(err)
	}
}

// Nodes are killed and restarted under load: no call fails or runs twice.
func TestClientSurvivesNodes(t *testing.T) {
	testnodes.InVirtualTime(t, testClientSurvivesNodes)
}

func testClientSurvivesNodes(t *testing.T) {
	w := newFakeCluster(t, 3)
	c := w.dial()
	const callers, keys = 32, 8
	var acked [keys]atomic.Int64
	stop := make(chan struct{})
	var running sync.WaitGroup
	for i := range callers {
		running.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(i)))
			for {
				select {
				case <-stop:
					return
				default:
				}
				key := random.IntN(keys)
				if _, err := addOne(t.Context(), c, fmt.Sprint(key)); err != nil {
					t.Errorf("caller %d: %v", i, err)
					return
				}
				acked[key].Add(1)
			}
		})
	}
	for round := range 20 {
		n := w.nodes[round%3]
		before := c.acks(&acked)
		n.stop()
		awaitThat(t, "calls to go on without a node", func() bool { return c.acks(&acked) > before+100 })
		n.restart()
		before = c.acks(&acked)
		awaitThat(t, "calls to go on with it", func() bool { return c.acks(&acked) > before+100 })
	}
	close(stop)
	running.Wait()
	for key := range keys {
		got := valueOf(t, c, fmt.Sprint(key))
		if want := acked[key].Load(); got != want {
			t.Errorf("counter %d is %d, and %d were acknowledged", key, got, want)
		}
	}
}

func (c *Client) acks(acked *[8]atomic.Int64) (sum int64) {
	for i := range acked {
		sum += acked[i].Load()
	}
	return sum
}

// The client retries refused calls, on another node if that helps.
func TestClientRetries(t *testing.T) {
	testnodes.InVirtualTime(t, testClientRetries)
}

func testClientRetries(t *testing.T) {
	for _, refusal := range []*messages.Reply{
		{Code: messages.Code_CODE_NOT_MASTER, MasterNode: "node-2"},
		{Code: messages.Code_CODE_UNAVAILABLE, Message: "no master"},
		{Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 5},
		{Code: messages.Code_CODE_OUTCOME_UNKNOWN},
	} {
		w := newFakeCluster(t, 2)
		c := w.dial()
		var refused atomic.Int64
		for _, n := range w.nodes {
			n.on(func(*messages.Call) *messages.Reply {
				if refused.Add(1) <= 3 {
					return refusal
				}
				return nil
			})
		}
		if got, err := addOne(within(t, 20*time.Second), c, "a"); err != nil || got != 1 {
			t.Errorf("%v: got %d, %v", refusal, got, err)
		}
		if refused.Load() < 4 {
			t.Errorf("%v: the node refused no call", refusal)
		}
	}
}

// After a refusal for overload, an attempt gets all of the caller's time, and none starts at the last moment.
func TestAttemptsAfterOverload(t *testing.T) {
	testnodes.InVirtualTime(t, func(t *testing.T) {
		w := newFakeCluster(t, 1)
		c := w.dial()
		var shortest, longest atomic.Uint32
		w.nodes[0].on(func(call *messages.Call) *messages.Reply {
			shortest.Store(call.GetTimeoutMs())
			longest.Store(max(longest.Load(), call.GetTimeoutMs()))
			return &messages.Reply{Code: messages.Code_CODE_OVERLOADED}
		})
		for range 20 { // the pauses are random
			if _, err := addOne(within(t, 10*time.Second), c, "a"); actors.CodeOf(err) != actors.CodeUnavailable {
				t.Fatalf("got %v, want a call that did not run", err)
			}
			if got := time.Duration(shortest.Load()) * time.Millisecond; got < lastAttemptTime-2*sweepInterval {
				t.Fatalf("the last attempt had %v, want %v", got, lastAttemptTime)
			}
		}
		if got := time.Duration(longest.Load()) * time.Millisecond; got < 9*time.Second {
			t.Errorf("the longest attempt had %v, want nearly the call's 10 s", got)
		}
	})
}

// Elsewhere in a call means that the client can retry on another node, so the node need
// not wait for a master that is cut off. It needs a second node, and a client that
// retries.
func TestClientAnnouncesAlternatives(t *testing.T) {
	for _, c := range []struct {
		nodes int
		opts  []Option
		want  bool
	}{{2, nil, true}, {1, nil, false}, {2, []Option{WithFailFast()}, false}} {
		w := newFakeCluster(t, c.nodes)
		var announced atomic.Int64
		for _, n := range w.nodes {
			n.on(func(call *messages.Call) *messages.Reply {
				if call.GetElsewhere() {
					announced.Add(1)
				}
				return nil
			})
		}
		client := w.dial(c.opts...)
		awaitThat(t, "links", func() bool {
			return !slices.ContainsFunc(*client.peers.Load(), func(p *peer) bool { return !p.up() }) && len(*client.peers.Load()) == c.nodes
		})
		if _, err := addOne(within(t, 20*time.Second), client, "a"); err != nil {
			t.Error(err)
		}
		if got := announced.Load() > 0; got != c.want {
			t.Errorf("with %d nodes and %d options, Elsewhere is %t", c.nodes, len(c.opts), got)
		}
	}
}

// A master that cannot serve gets no more attempts than the other nodes.
func TestClientSpreadsRetries(t *testing.T) {
	testnodes.InVirtualTime(t, testClientSpreadsRetries)
}

func testClientSpreadsRetries(t *testing.T) {
	w := newFakeCluster(t, 3)
	c := w.dial()
	awaitThat(t, "links", func() bool {
		return !slices.ContainsFunc(*c.peers.Load(), func(p *peer) bool { return !p.up() }) && len(*c.peers.Load()) == 3
	})
	const refusals = 12
	var asked [3]atomic.Int64
	var all atomic.Int64
	for i, n := range w.nodes {
		n.on(func(*messages.Call) *messages.Reply {
			if all.Add(1) > refusals {
				return nil
			}
			asked[i].Add(1)
			return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no master"}
		})
	}
	if _, err := addOne(within(t, 20*time.Second), c, "a"); err != nil {
		t.Error(err)
	}
	for i := range asked {
		if n := asked[i].Load(); n > refusals/2-1 {
			t.Errorf("node-%d got %d of %d attempts", i+1, n, refusals)
		}
	}
}

// With WithFailFast, the first refusal ends the call.
func TestClientFailsFast(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial(WithFailFast())
	w.nodes[0].on(func(*messages.Call) *messages.Reply {
		return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "partition 3: n2 is missing", Missing: []string{"n2"}}
	})
	_, err := addOne(within(t, 20*time.Second), c, "a")
	var e *actors.Error
	if !errors.As(err, &e) || e.Code != messages.Code_CODE_UNAVAILABLE || e.Message != "partition 3: n2 is missing" || len(e.Missing) != 1 {
		t.Errorf("got %v", err)
	}
}

// A call that no node accepted is unavailable. One that may have run has an unknown
// outcome, which its request ID resolves.
func TestClientReportsOutcomes(t *testing.T) {
	testnodes.InVirtualTime(t, testClientReportsOutcomes)
}

func testClientReportsOutcomes(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial()
	w.nodes[0].on(func(*messages.Call) *messages.Reply {
		return &messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority"}
	})
	var err error
	awaitThat(t, "a deadline between two attempts", func() bool { // during one, the outcome is unknown
		_, err = addOne(within(t, 50*time.Millisecond), c, "a")
		return actors.CodeOf(err) != messages.Code_CODE_OUTCOME_UNKNOWN
	})
	if actors.CodeOf(err) != messages.Code_CODE_UNAVAILABLE || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("refused: %v", err)
	}

	w.nodes[0].on(func(*messages.Call) *messages.Reply { return lostReply })
	_, err = addOne(within(t, time.Second), c, "a")
	var unknown *actors.Error
	if !errors.As(err, &unknown) || unknown.Code != messages.Code_CODE_OUTCOME_UNKNOWN || unknown.Request == nil {
		t.Fatalf("no reply: %v", err)
	}
	w.nodes[0].on(func(*messages.Call) *messages.Reply { return nil })
	// Later commands do not make the partition forget it.
	for range 3 {
		if _, err := addOne(within(t, 20*time.Second), c, "a"); err != nil {
			t.Fatal(err)
		}
	}
	payload, err := proto.Marshal(&pb.AddRequest{Delta: 1})
	if err != nil {
		t.Fatal(err)
	}
	settled := make(chan *messages.Reply, 1)
	c.Go(&messages.Call{Kind: "counter", Key: "a", Method: "Add", Payload: payload, Request: unknown.Request.Number()},
		func(r *messages.Reply) { settled <- r })
	if r := <-settled; r.GetCode() != messages.Code_CODE_OK || !r.GetReplayed() {
		t.Errorf("asked again: %v", r)
	}
	if got := valueOf(t, c, "a"); got != 4 {
		t.Errorf("the counter is %d, want 4", got)
	}

	w.nodes[0].stop()
	awaitThat(t, "the client to notice", func() bool { return !(*c.peers.Load())[0].up() })
	_, err = addOne(within(t, 50*time.Millisecond), c, "b")
	if actors.CodeOf(err) != messages.Code_CODE_UNAVAILABLE {
		t.Errorf("nobody there: %v", err)
	}
	_, err = counter.Get.Call(within(t, 50*time.Millisecond), c, "b", &pb.GetRequest{})
	if actors.CodeOf(err) != messages.Code_CODE_UNAVAILABLE {
		t.Errorf("query, nobody there: %v", err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = addOne(ended, c, "b")
	if !errors.Is(err, context.Canceled) || actors.CodeOf(err) != messages.Code_CODE_UNAVAILABLE {
		t.Errorf("canceled before: %v", err)
	}
}

// A command gets a new session when the partition forgot the old one, unless an earlier
// attempt may have run.
func TestClientOpensNewSessions(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial()
	for want := int64(1); want < 4; want++ {
		if got, err := addOne(within(t, 20*time.Second), c, "a"); err != nil || got != want {
			t.Fatalf("got %d, %v; want %d", got, err, want)
		}
		w.mu.Lock()
		clear(w.sessions)
		w.mu.Unlock()
	}
	var received atomic.Int64
	w.nodes[0].on(func(*messages.Call) *messages.Reply {
		if received.Add(1) == 1 {
			return &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
		}
		return &messages.Reply{Code: messages.Code_CODE_SESSION_EXPIRED, Message: "forgotten"}
	})
	if _, err := addOne(within(t, 20*time.Second), c, "a"); actors.CodeOf(err) != messages.Code_CODE_SESSION_EXPIRED {
		t.Errorf("got %v", err)
	}
}

// Close ends calls in flight, and later calls fail.
func TestClientClose(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial()
	w.nodes[0].on(func(*messages.Call) *messages.Reply { return noReply })
	replies := make(chan *messages.Reply, 3)
	call := func(query bool) *messages.Call {
		method := "Add"
		if query {
			method = "Get"
		}
		return &messages.Call{Kind: "counter", Key: "a", Method: method, Query: query}
	}
	c.Go(call(false), func(r *messages.Reply) { replies <- r })
	awaitThat(t, "the call to arrive", func() bool { return w.nodes[0].received.Load() == 1 })
	c.Close()
	if r := <-replies; r.GetCode() != messages.Code_CODE_OUTCOME_UNKNOWN {
		t.Errorf("while pending: %v", r)
	}
	c.Go(call(false), func(r *messages.Reply) { replies <- r })
	c.Go(call(true), func(r *messages.Reply) { replies <- r })
	for range 2 {
		if r := <-replies; r.GetCode() != messages.Code_CODE_UNAVAILABLE {
			t.Errorf("after the end: %v", r)
		}
	}
}

func TestCanceledCallHasNotTimedOut(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial()
	ctx, cancel := context.WithCancel(t.Context())
	w.nodes[0].on(func(*messages.Call) *messages.Reply {
		cancel()
		return noReply
	})
	if _, err := addOne(ctx, c, "a"); actors.CodeOf(err) != actors.CodeOutcomeUnknown || !strings.Contains(err.Error(), "was canceled") {
		t.Errorf("got %v, want an unknown outcome of a canceled call", err)
	}
}

// The client can't know of earlier calls with a key, and must not claim that one of its own attempts was lost.
func TestFailureWithAnIdempotencyKey(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial()
	w.nodes[0].on(func(*messages.Call) *messages.Reply {
		return &messages.Reply{Code: messages.Code_CODE_FAILED, Message: "the handler is broken"}
	})
	_, err := counter.Add.Call(within(t, 20*time.Second), c, "a", &pb.AddRequest{}, actors.Idempotent("order-7"))
	const want = "an earlier call with the same idempotency key may still take effect; last answer: the handler is broken"
	if actors.CodeOf(err) != actors.CodeOutcomeUnknown || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an unknown outcome with %q", err, want)
	}
}

// The request ID of a call without a reply resolves its outcome.
func TestOutcomeOfALostReply(t *testing.T) {
	testnodes.InVirtualTime(t, testOutcomeOfALostReply)
}

func testOutcomeOfALostReply(t *testing.T) {
	w := newFakeCluster(t, 1)
	c := w.dial()
	w.nodes[0].on(func(*messages.Call) *messages.Reply { return noReply })
	_, err := addOne(within(t, time.Second), c, "a")
	unknown, ok := errors.AsType[*actors.Error](err)
	if !ok || unknown.Request == nil || unknown.Request.Kind != "counter" ||
		unknown.Request.Method != "Add" || unknown.Request.Made.IsZero() {
		t.Fatalf("no reply: %v", err)
	}
	asked := make(chan *messages.Call, 1)
	w.nodes[0].on(func(c *messages.Call) *messages.Reply {
		asked <- c
		return &messages.Reply{Code: messages.Code_CODE_OK} // an outcome of no state
	})
	if _, err := counter.Add.Outcome(within(t, 20*time.Second), c, unknown.Request); actors.CodeOf(err) != messages.Code_CODE_FAILED {
		t.Errorf("an invalid outcome: %v", err)
	}
	got := (<-asked).GetQuestion().GetOutcome()
	if id := got.GetRequest(); string(id.GetClient()) != string(unknown.Request.Client) || id.GetSequence() != unknown.Request.Sequence {
		t.Errorf("asked for %v, want %v", id, unknown.Request)
	}
}

func TestTimeoutTellsARefusedAttemptFromALostOne(t *testing.T) {
	testnodes.InVirtualTime(t, func(t *testing.T) {
		w := newFakeCluster(t, 1)
		w.nodes[0].on(func(*messages.Call) *messages.Reply {
			if w.nodes[0].received.Load() == 1 {
				return &messages.Reply{Code: actors.CodeOutcomeUnknown}
			}
			return &messages.Reply{Code: actors.CodeOverloaded, Message: "it did not run"}
		})
		_, err := addOne(within(t, 20*time.Second), w.dial(), "a")
		if actors.CodeOf(err) != actors.CodeOutcomeUnknown || !strings.Contains(err.Error(), "it did not run; but another attempt may") {
			t.Errorf("got %v", err)
		}
	})
}

// A node that refuses a retry cannot speak for an attempt that another node accepted.
func TestRefusalAfterLostAttempt(t *testing.T) {
	testnodes.InVirtualTime(t, testRefusalAfterLostAttempt)
}

func testRefusalAfterLostAttempt(t *testing.T) {
	for _, code := range []actors.Code{actors.CodeInvalid, actors.CodeNotFound, actors.CodeFailed} {
		w := newFakeCluster(t, 1)
		w.nodes[0].on(func(*messages.Call) *messages.Reply {
			if w.nodes[0].received.Load() == 1 {
				return &messages.Reply{Code: actors.CodeOutcomeUnknown}
			}
			return &messages.Reply{Code: code}
		})
		c := w.dial()
		if _, err := addOne(within(t, 20*time.Second), c, "a"); actors.CodeOf(err) != actors.CodeOutcomeUnknown {
			t.Errorf("%v after a lost attempt: %v", code, err)
		}
		if _, err := addOne(within(t, 20*time.Second), c, "a"); actors.CodeOf(err) != code {
			t.Errorf("%v at the first attempt: %v", code, err)
		}
	}
}

func TestSeenIndexFollowsALogThatWentBack(t *testing.T) {
	c := &Client{ready: make(chan struct{})}
	c.learnPartitions(&messages.Route{PartitionCount: 1})
	for _, reply := range []struct{ index, minIndex, want uint64 }{{90, 0, 90}, {80, 70, 90}, {20, 90, 20}, {25, 0, 25}, {21, 90, 25}} {
		c.sawIndex(1, reply.index, reply.minIndex)
		if got := (*c.seen.Load())[1].Load(); got != reply.want {
			t.Errorf("after %+v, the client has seen %d", reply, got)
		}
	}
}
