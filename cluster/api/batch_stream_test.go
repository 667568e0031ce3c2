package api_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// callStream is a client's stream of calls over gRPC.
type callStream struct {
	*connect.BidiStreamForClient[batchpb.StreamRequest, batchpb.StreamResponse]
	t       *testing.T
	cancel  func()
	pending []*batchpb.Result
}

func (n *node) callStream(headers ...string) *callStream {
	ctx, cancel := context.WithCancel(n.t.Context())
	c := connect.NewClient[batchpb.StreamRequest, batchpb.StreamResponse](n.h2c(),
		"http://"+n.addr+batchService+"Stream", connect.WithGRPC())
	s := &callStream{BidiStreamForClient: c.CallBidiStream(ctx), t: n.t}
	s.cancel = func() {
		cancel()
		s.CloseRequest()
		s.CloseResponse()
	}
	n.t.Cleanup(s.cancel)
	for i := 0; i < len(headers); i += 2 {
		s.RequestHeader().Set(headers[i], headers[i+1])
	}
	s.send()
	return s
}

func batchAdd(id uint64, key string) *batchpb.Call {
	return &batchpb.Call{Id: id, Kind: "counter", Key: key, Method: "Add"}
}

// send ignores errors: Receive reports why the stream has ended.
func (s *callStream) send(calls ...*batchpb.Call) { s.Send(&batchpb.StreamRequest{Calls: calls}) }

func (s *callStream) next() *batchpb.Result {
	s.t.Helper()
	for len(s.pending) == 0 {
		message, err := s.Receive()
		if err != nil {
			s.t.Fatalf("the stream ended: %v", err)
		}
		s.pending = message.GetResults()
	}
	r := s.pending[0]
	s.pending = s.pending[1:]
	return r
}

// expect checks the next result. Success has the code "".
func (s *callStream) expect(id uint64, code string) {
	s.t.Helper()
	if r := s.next(); r.GetId() != id || r.GetError().GetCode() != code {
		s.t.Fatalf("got %v, want ID %d and code %q", r, id, code)
	}
}

// expectEnd checks that the node ends the stream in order, with a status; 0 is OK.
func (s *callStream) expectEnd(code connect.Code, part string) {
	s.t.Helper()
	message, err := s.Receive()
	matches := errors.Is(err, io.EOF)
	if code != 0 {
		matches = connect.CodeOf(err) == code && strings.Contains(err.Error(), part)
	}
	if err == nil || !matches || len(s.pending) > 0 || s.ResponseTrailer().Get("Actor-Drained") != "true" {
		s.t.Fatalf("got %v, %v and the trailer %v; want %v %q", message, err, s.ResponseTrailer(), code, part)
	}
}

// holdSlow keeps the calls to the key "slow" in the engine. Each element finishes one.
func (n *node) holdSlow() <-chan func() {
	held := make(chan func(), 100)
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetKey() == "slow" {
			held <- func() { done(&messages.Reply{Code: messages.Code_CODE_OK}) }
		}
		return c.GetKey() == "slow"
	})
	return held
}

// awaitMetric requests the metrics until they have a line.
func (n *node) awaitMetric(line string) {
	n.t.Helper()
	for deadline := time.Now().Add(time.Minute); !strings.Contains(n.do(http.MethodGet, "/metrics", "").body+"\n", "\n"+line+"\n"); {
		if time.Now().After(deadline) {
			n.t.Fatalf("the metrics lack %s", line)
		}
	}
}

func TestStreamSendsResultsAsTheyFinish(t *testing.T) {
	n := start(t)
	held := n.holdSlow()
	s := n.callStream()
	s.send(batchAdd(1, "slow"), batchAdd(2, "a"), batchAdd(3, ""))
	s.expect(2, "")
	s.expect(3, "invalid")
	s.send(batchAdd(4, "a"))
	s.expect(4, "")
	s.CloseRequest()
	(<-held)()
	s.expect(1, "")
	s.expectEnd(0, "")
	n.awaitMetric("ringmaster_call_streams 0")
}

func TestStreamFinishesItsCallsAtShutdown(t *testing.T) {
	// A stream has room for one call.
	n := start(t, func(c *api.Config) { c.Limits.BatchBytes = 4 * 2048 })
	held := n.holdSlow()
	busy := n.callStream()
	idle := n.callStream()
	busy.send(batchAdd(1, "slow"), batchAdd(2, "waiting"))
	finish := <-held
	n.awaitMetric("ringmaster_call_streams 2")
	stopped := make(chan error)
	go func() { stopped <- n.server.Shutdown(t.Context()) }()
	idle.expectEnd(connect.CodeUnavailable, "shutting down")
	finish()
	busy.expect(1, "")
	busy.expectEnd(connect.CodeUnavailable, "shutting down")
	if err := <-stopped; err != nil || len(n.engine.asked) > 0 {
		t.Errorf("shutdown: %v; calls without a result ran: %v", err, n.engine.asked)
	}
}

func TestBrokenStreamPromisesNothing(t *testing.T) {
	n := start(t)
	held := n.holdSlow()
	s := n.callStream()
	s.send(batchAdd(1, "slow"))
	defer (<-held)()
	n.server.Close()
	if _, err := s.Receive(); err == nil || errors.Is(err, io.EOF) || s.ResponseTrailer().Get("Actor-Drained") != "" {
		t.Errorf("got %v and the trailer %v", err, s.ResponseTrailer())
	}
}

func TestStreamsWaitForRoom(t *testing.T) {
	// A stream has room for two calls, and the node for eight.
	n := start(t, func(c *api.Config) { c.Limits.BatchBytes = 8 * 2048 })
	held := n.holdSlow()
	var streams []*callStream
	var finish []func()
	for range 4 {
		s := n.callStream()
		s.send(batchAdd(1, "slow"), batchAdd(2, "slow"), batchAdd(3, "a"))
		streams = append(streams, s)
		finish = append(finish, <-held, <-held)
	}
	last := n.callStream()
	last.send(batchAdd(9, "a"))
	if r := n.batch([]string{`{"kind":"counter","key":"a","method":"Add"}`}).Results[0]; r.Status != http.StatusTooManyRequests {
		t.Errorf("a batch at a full node: %+v", r)
	}
	n.awaitMetric("ringmaster_batch_calls_count 6")
	n.engine.mu.Lock()
	if len(n.engine.asked) > 0 {
		t.Errorf("calls beyond the limit ran: %v", n.engine.asked)
	}
	n.engine.mu.Unlock()
	for i, s := range streams {
		finish[2*i]()
		s.expect(1, "")
		s.expect(3, "")
		finish[2*i+1]()
		s.expect(2, "")
	}
	last.expect(9, "")
}

func TestVanishedClientFreesItsRoom(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BatchBytes, c.Limits.CallStreams = 4*2048, 1 })
	held := n.holdSlow()
	for range 6 {
		s := n.callStream()
		s.send(batchAdd(1, "slow"), batchAdd(2, "waiting"))
		finish := <-held
		n.callStream().expectEnd(connect.CodeResourceExhausted, "1 streams of calls")
		s.cancel()
		n.awaitMetric("ringmaster_call_streams 0")
		finish()
	}
	if len(n.engine.asked) > 0 {
		t.Errorf("calls ran after their stream: %v", n.engine.asked)
	}
}

func TestStreamEndsIfNobodyReads(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.WriteTimeout, c.Limits.BatchBytes = 50*time.Millisecond, 8<<20 })
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: make([]byte, 512<<10)}
	started := make(chan struct{}, 1000)
	n.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
		started <- struct{}{}
		done(reply)
		return true
	})
	n.callStream().send(slices.Repeat([]*batchpb.Call{batchAdd(1, "a")}, 1000)...)
	<-started
	n.awaitMetric("ringmaster_call_streams 0")
	// Only the buffers of HTTP/2 took replies, and the node waited instead of dropping any.
	if len(started) > 100 {
		t.Errorf("%d calls ran", len(started))
	}
	n.awaitMetric("ringmaster_batch_replies_dropped_total 0")
}

func TestStreamSplitsLargeResults(t *testing.T) {
	n := start(t)
	var finish []func(*messages.Reply)
	n.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
		finish = append(finish, done)
		if len(finish) == 50 {
			for _, done := range finish {
				done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: make([]byte, 100<<10)})
			}
		}
		return true
	})
	s := n.callStream()
	s.send(slices.Repeat([]*batchpb.Call{batchAdd(1, "a")}, 50)...)
	for range 50 {
		if r := s.next(); len(r.GetPayload()) != 100<<10 || len(s.pending) > 1 {
			t.Fatalf("%v, with %d more results in its message", r.GetError(), len(s.pending))
		}
	}
}

func TestStreamEndsAfterABadMessage(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BatchCalls, c.Limits.BodyBytes = 2, 1000 })
	held := n.holdSlow()
	for part, calls := range map[string][]*batchpb.Call{
		"more than 2 calls": {batchAdd(2, "a"), batchAdd(3, "a"), batchAdd(4, "a")},
		"larger than":       {batchAdd(2, "a"), {Payload: make([]byte, 20_000)}},
	} {
		s := n.callStream()
		s.send(batchAdd(1, "slow"))
		s.send(calls...)
		s.send(batchAdd(5, "a"))
		(<-held)()
		s.expect(1, "")
		s.expectEnd(connect.CodeInvalidArgument, part)
	}
	if len(n.engine.asked) > 0 {
		t.Errorf("calls ran: %v", n.engine.asked)
	}
}

func TestIdleStreamEnds(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.IdleTimeout = 200 * time.Millisecond })
	n.callStream().expectEnd(connect.CodeUnavailable, "idle")
}

func TestStreamFollowsPermissions(t *testing.T) {
	g := startGuarded(t)
	token := `tokens: [{name: a, hash: "` + access.HashOf("a").String() + `", role: caller, kinds: [KIND]}]`
	g.reload(t, strings.Replace(token, "KIND", "counter", 1))
	held := g.holdSlow()
	s := g.callStream("Authorization", "Bearer a")
	s.send(batchAdd(1, "slow"), &batchpb.Call{Id: 2, Kind: "register", Key: "a", Method: "Read"})
	s.expect(2, "forbidden")
	g.reload(t, strings.Replace(token, "KIND", "register", 1))
	for code := ""; code != "forbidden"; code = s.next().GetError().GetCode() {
		s.send(batchAdd(3, "a"))
	}
	s.send(&batchpb.Call{Id: 4, Kind: "register", Key: "a", Method: "Read"})
	s.expect(4, "")
	g.rules(t, "caller")
	if _, err := g.policy.Reload(); err != nil {
		t.Fatal(err)
	}
	(<-held)()
	s.expect(1, "")
	s.expectEnd(connect.CodeUnauthenticated, "revoked")
}

func TestStreamEndsWithItsTicket(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	g := startGuarded(t, func(c *api.Config) { c.Limits.UserStreams = 1 })
	s := g.callStream("Authorization", "Bearer "+g.aliceTicket(t, 3*time.Second))
	s.send(batchAdd(1, "a"), batchAdd(2, "b"))
	s.expect(1, "")
	s.expect(2, "forbidden")
	g.callStream("Authorization", "Bearer "+g.aliceTicket(t, time.Hour)).expectEnd(connect.CodeResourceExhausted, "--user-streams")
	s.expectEnd(connect.CodeUnauthenticated, "expired")
}

func TestStreamAnswersForAStuckEngine(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	n := start(t)
	held := n.holdSlow()
	s := n.callStream()
	command := batchAdd(1, "slow")
	query := &batchpb.Call{Id: 2, Kind: "counter", Key: "slow", Method: "Get", TimeoutMs: 1}
	command.TimeoutMs = 1
	s.send(command, query)
	codes := map[uint64]string{}
	for range 2 {
		r := s.next()
		codes[r.GetId()] = r.GetError().GetCode()
	}
	if codes[1] != "outcome_unknown" || codes[2] != "unavailable" {
		t.Errorf("got %v", codes)
	}
	// Late replies add no second result.
	(<-held)()
	(<-held)()
	s.CloseRequest()
	s.expectEnd(0, "")
}
