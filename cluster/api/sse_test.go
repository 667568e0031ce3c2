package api_test

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// sseEvent is one event of a stream, or a comment.
type sseEvent struct{ id, name, data, comment string }

// events reads a stream.
type events struct {
	t    *testing.T
	in   *bufio.Scanner
	stop func()
}

func (n *node) watch(path string, headers ...string) *events {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), 20*time.Second)
	n.t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.addr+path, nil)
	if err != nil {
		n.t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Add(headers[i], headers[i+1])
	}
	resp, err := n.client.Do(req)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { resp.Body.Close() })
	if resp.StatusCode != http.StatusOK || !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		n.t.Fatalf("watch %s: %d %v", path, resp.StatusCode, resp.Header)
	}
	e := &events{t: n.t, in: bufio.NewScanner(resp.Body), stop: cancel}
	e.in.Buffer(nil, 1<<20)
	if first := e.next(); first.comment != "watching" || first.id == "" {
		n.t.Fatalf("the first is %+v", first)
	}
	return e
}

// next returns the next event, comments and keepalives included; nil at the end.
func (e *events) next() *sseEvent {
	e.t.Helper()
	var got sseEvent
	some := false
	for e.in.Scan() {
		line := e.in.Text()
		if line == "" && some {
			return &got
		}
		name, value, _ := strings.Cut(line, ": ")
		switch name {
		case "id":
			got.id = value
		case "event":
			got.name = value
		case "data":
			got.data = value
		case "":
			got.comment = value
		}
		some = true
	}
	return nil
}

// event returns the next event that is not a comment.
func (e *events) event() *sseEvent {
	e.t.Helper()
	for {
		got := e.next()
		if got == nil {
			e.t.Fatalf("the stream ended: %v", e.in.Err())
		}
		if got.name != "" {
			return got
		}
	}
}

// typeOfCount is the full name of the message that the tests emit.
func typeOfCount() string { return string((&counterpb.Count{}).ProtoReflect().Descriptor().FullName()) }

func TestWatchActor(t *testing.T) {
	n := start(t)
	payload, err := proto.Marshal(&counterpb.Count{Value: 1})
	if err != nil {
		t.Fatal(err)
	}
	emit := func(key string) { n.engine.feeds.emit("counter", key, typeOfCount(), payload) }
	emit("alice")
	emit("bob")
	all := n.watch("/v1/actors/counter/alice/watch?from=start")
	first := all.event()
	want := `{"kind":"counter","key":"alice","type":"` + typeOfCount() + `","time":"2023-11-14T22:13:20Z","event":{"value":"1"}}`
	if first.name != typeOfCount() || first.data != want || first.id == "" {
		t.Errorf("got %+v\nwant %s", first, want)
	}
	now := n.watch("/v1/actors/counter/alice/watch")
	emit("alice")
	second := all.event()
	if got := now.event(); got.data != second.data || got.id != second.id {
		t.Errorf("from now: %+v, from the start: %+v", got, second)
	}
	all.stop()
	emit("bob")
	emit("alice")
	// A client that resumes misses no event. The header takes precedence over the URL.
	back := n.watch("/v1/actors/counter/alice/watch?from=start", "Last-Event-ID", second.id)
	third := back.event()
	if third.id == second.id || third.id == first.id {
		t.Errorf("back: %+v", third)
	}
	if got := n.watch("/v1/actors/counter/alice/watch?from=" + first.id).event(); got.id != second.id {
		t.Errorf("behind the first: %+v", got)
	}
	// A position is valid only for the same watch.
	for _, path := range []string{"/v1/actors/counter/watch?from=", otherActor("alice") + "?from="} {
		if got := n.do(http.MethodGet, path+first.id, ""); got.status != 400 || !strings.Contains(n.problem(got).Message, "another watch") {
			t.Errorf("%s: %+v", path, got)
		}
	}
}

// otherActor returns the path of the watch of an actor in another partition.
func otherActor(key string) string {
	for i := 0; ; i++ {
		if other := fmt.Sprint("other", i); partition("counter", other) != partition("counter", key) {
			return "/v1/actors/counter/" + other + "/watch"
		}
	}
}

func TestWatchKind(t *testing.T) {
	n := start(t)
	w := n.watch("/v1/actors/counter/watch")
	want := map[string]bool{}
	for i := range 30 {
		key := fmt.Sprint("k", i)
		n.engine.feeds.emit("counter", key, typeOfCount(), nil)
		n.engine.feeds.emit("register", key, typeOfCount(), nil)
		want[key] = true
	}
	var last *sseEvent
	for range 17 {
		last = w.event()
		n.forget(want, last)
	}
	w.stop()
	back := n.watch("/v1/actors/counter/watch", "Last-Event-ID", last.id)
	for range 13 {
		n.forget(want, back.event())
	}
	if len(want) > 0 {
		t.Errorf("missed %v", want)
	}
}

func (n *node) forget(want map[string]bool, e *sseEvent) {
	n.t.Helper()
	_, rest, _ := strings.Cut(e.data, `"key":"`)
	key, _, _ := strings.Cut(rest, `"`)
	if !want[key] || !strings.Contains(e.data, `"kind":"counter"`) {
		n.t.Errorf("an unexpected or repeated event: %+v", e)
	}
	delete(want, key)
}

// Events of unknown types appear as base64, and gaps are reported.
func TestWatchUnknownTypesAndGaps(t *testing.T) {
	n := start(t)
	n.engine.feeds.emit("counter", "a", "chat.Said", []byte{1, 2})
	n.engine.feeds.emit("counter", "a", "chat.Said", []byte{3, 4})
	n.engine.feeds.cut[partition("counter", "a")] = 1
	w := n.watch("/v1/actors/counter/a/watch?from=start")
	if got := w.event(); got.name != api.EventGap || !strings.Contains(got.data, "were deleted") || got.id == "" {
		t.Errorf("gap: %+v", got)
	}
	if got := w.event(); got.name != "chat.Said" ||
		!strings.Contains(got.data, `"payload":"AwQ=","note":"this node does not know the type chat.Said`) {
		t.Errorf("unknown type: %+v", got)
	}
}

// Without events, keepalives advance the position.
func TestWatchSendsKeepalives(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.Heartbeat = time.Millisecond })
	w := n.watch("/v1/actors/counter/a/watch")
	if got := w.next(); got.comment != "alive" || got.id == "" {
		t.Errorf("got %+v", got)
	}
	if got := n.do(http.MethodGet, "/metrics", "").body; !strings.Contains(got, "ringmaster_watches 1") {
		t.Error("the watch is not counted")
	}
	w.stop()
}

// A watch reports an unreachable partition and waits for it.
func TestWatchWaitsForPartitions(t *testing.T) {
	n := start(t)
	w := n.watch("/v1/actors/counter/a/watch")
	n.engine.feeds.awaitWatch(partition("counter", "a"))
	refused := make(chan struct{})
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetQuestion().GetWatch().GetWaitMs() == 0 {
			return false
		}
		n.engine.setHold(nil)
		done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority"})
		close(refused)
		return true
	})
	n.engine.feeds.emit("counter", "a", "chat.Said", nil) // answers the question under way
	if got := w.event(); got.name != "chat.Said" {
		t.Errorf("got %+v", got)
	}
	<-refused
	if got := w.next(); !strings.Contains(got.comment, "no majority") {
		t.Errorf("got %+v", got)
	}
	n.engine.feeds.emit("counter", "a", "chat.Left", nil)
	if got := w.event(); got.name != "chat.Left" {
		t.Errorf("got %+v", got)
	}
	// At the start of a watch, an unreachable partition is an error.
	n.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
		done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority"})
		return true
	})
	if got := n.do(http.MethodGet, "/v1/actors/counter/a/watch", ""); got.status != 503 || n.problem(got).Code != "unavailable" {
		t.Errorf("got %+v", got)
	}
}

func TestNumberOfWatchesIsLimited(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.Watches = 1 })
	n.watch("/v1/actors/counter/a/watch")
	got := n.do(http.MethodGet, "/v1/actors/counter/a/watch", "")
	if got.status != 429 || n.problem(got).Code != "overloaded" || got.header.Get("Retry-After") == "" {
		t.Errorf("got %+v", got)
	}
}

// Shutdown ends the watches of all protocols without waiting for further events.
func TestShutdownEndsWatches(t *testing.T) {
	n := start(t)
	w := n.watch("/v1/actors/counter/watch")
	l := n.link()
	l.send(&messages.Call{Id: 5, Partition: 1, Question: &messages.Question{
		Question: &messages.Question_Watch{Watch: &messages.WatchEvents{Kind: "counter", WaitMs: 15000}},
	}})
	// The node has the poll once it has answered a later call.
	l.send(&messages.Call{Id: 6, Kind: "counter", Key: "a", Method: "Get"})
	l.receive(1)
	client := connect.NewClient[messages.WatchRequest, messages.WatchResponse](n.h2c(),
		"http://"+n.addr+"/ringmaster.ActorService/Watch", connect.WithGRPC())
	stream, err := client.CallServerStream(t.Context(), connect.NewRequest(&messages.WatchRequest{Kind: "counter", Key: "a"}))
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	if !stream.Receive() || stream.Msg().GetPosition() == "" || stream.Msg().GetEvent() != nil {
		t.Fatalf("the first is %v, %v", stream.Msg(), stream.Err())
	}
	n.engine.feeds.emit("counter", "a", "chat.Said", []byte{7})
	if !stream.Receive() || stream.Msg().GetEvent().GetType() != "chat.Said" {
		t.Fatalf("the event is %v, %v", stream.Msg(), stream.Err())
	}
	if got := w.event(); got.name != "chat.Said" {
		t.Errorf("the event came as %+v", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if err := n.server.Shutdown(ctx); err != nil {
		t.Errorf("shutdown: %v", err)
	}
	if got := w.next(); got == nil || !strings.Contains(got.comment, "shutting down") {
		t.Errorf("the last event is %+v", got)
	}
	if got := w.next(); got != nil {
		t.Errorf("more: %+v", got)
	}
	for _, r := range l.receive(1) {
		if r.GetId() != 5 || r.GetCode() != messages.Code_CODE_UNAVAILABLE {
			t.Errorf("the long poll on the link: %v", r)
		}
	}
	for stream.Receive() {
		t.Errorf("more: %v", stream.Msg())
	}
	if connect.CodeOf(stream.Err()) != connect.CodeUnavailable {
		t.Errorf("the stream ended with %v", stream.Err())
	}
}
