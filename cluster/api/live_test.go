package api_test

import (
	"bufio"
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

// The engine of these tests ignores Call.follow, like a master of an earlier release. Package
// cluster tests live queries with real nodes.

const (
	livePath    = "/v1/actors/counter/a/Get/live"
	liveRPCPath = "/ringmaster.ActorService/Live"
)

// live opens a stream, and skips its retry field.
func live(t *testing.T, client *http.Client, url string, headers ...string) *events {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Add(headers[i], headers[i+1])
	}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { resp.Body.Close() })
	if resp.StatusCode != http.StatusOK || !strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		t.Fatalf("%s: %d %v", url, resp.StatusCode, resp.Header)
	}
	e := &events{t: t, in: bufio.NewScanner(resp.Body), stop: cancel}
	if !e.in.Scan() || !strings.HasPrefix(e.in.Text(), "retry: ") {
		t.Fatalf("the stream begins with %q", e.in.Text())
	}
	return e
}

// expect checks the next event with data.
func (e *events) expect(name, data string) *sseEvent {
	e.t.Helper()
	got := e.next()
	for got != nil && got.data == "" {
		got = e.next()
	}
	if got == nil || got.name != name || !strings.Contains(got.data, data) {
		e.t.Fatalf("got %+v (%v), want the event %q with %s", got, e.in.Err(), name, data)
	}
	return got
}

func (n *node) addOne() { n.do("POST", "/v1/actors/counter/a/Add", `{"delta":1}`) }

func TestLiveQueryOverServerSentEvents(t *testing.T) {
	for _, server := range []string{"HTTP/1.1", "HTTP/2", "another server"} {
		t.Run(server, func(t *testing.T) {
			t.Parallel()
			n := start(t, func(c *api.Config) { c.Limits.Heartbeat = 10 * time.Millisecond })
			client, url := n.client, "http://"+n.addr+livePath
			switch server {
			case "HTTP/2":
				client = n.h2c()
			case "another server":
				other := httptest.NewServer(n.server)
				t.Cleanup(other.Close)
				url = other.URL + livePath
			}
			stream := live(t, client, url)
			until := live(t, client, url+"?until=value%3D1")
			known := stream.expect("", `{"value":"0"}`).id
			if got := stream.next(); got.comment != "alive" {
				t.Errorf("got %+v, want a keepalive", got)
			}
			resumed := live(t, client, url, "Last-Event-ID", known)
			n.addOne()
			known = stream.expect("", `{"value":"1"}`).id
			resumed.expect("", `{"value":"1"}`)
			until.expect("", `{"value":"0"}`)
			until.expect(api.EventDone, `{"value":"1"}`)
			if got := until.next(); got != nil {
				t.Errorf("after the condition was met: %+v", got)
			}
			live(t, client, url+"?until=value%3D1", "Last-Event-ID", known).expect(api.EventDone, `{"value":"1"}`)

			if err := n.server.Shutdown(t.Context()); err != nil {
				t.Fatal(err)
			}
			for got := stream.next(); got != nil; got = stream.next() {
				if got.comment == "" && !strings.Contains(got.data, "shutting down") {
					t.Errorf("at the end: %+v", got)
				}
			}
			if err := stream.in.Err(); err != nil {
				t.Errorf("the stream did not end: %v", err)
			}
		})
	}
}

func TestInvalidLiveQueriesAndWaits(t *testing.T) {
	n := start(t, withShop)
	for _, test := range []struct {
		method, path string
		status       int
		want         string
	}{
		{"GET", "/v1/actors/counter/a/Add/live", 400, "counter.Add is a command"},
		{"GET", "/v1/actors/counter/a/Gte/live", 404, "Did you mean"},
		{"POST", livePath, 405, "use GET"},
		{"GET", livePath + "?reqest={}", 400, "Did you mean"},
		{"GET", livePath + "?request=" + url.QueryEscape(`{"a":1}`), 400, "invalid"},
		{"GET", livePath + "?until=valeu%3D1", 400, "are (value)"},
		{"POST", "/v1/actors/counter/a/Add?until=value%3D1", 400, "It did not run"},
		{"POST", "/v1/actors/counter/a/Get?until=", 400, "ends too early"},
		{"POST", "/v1/actors/counter/a/Get?until=value=100%", 400, "invalid encoding"},
		{"POST", getCartPath + "?until=orders%3D1", 400, "use POST /v1/actors/cart/{key}/GetCart"},
	} {
		if got := n.do(test.method, test.path, "{}"); got.status != test.status || !strings.Contains(got.body, test.want) {
			t.Errorf("%s %s: %d %s", test.method, test.path, got.status, got.body)
		}
	}
	if got := n.do("GET", livePath, "", "Origin", "https://other.example"); got.status != http.StatusForbidden {
		t.Errorf("from a page of another origin: %+v", got)
	}
	if got := n.do("POST", "/v1/actors/counter/a/Get", ""); got.body != `{"value":"0"}` {
		t.Errorf("a command ran: %s", got.body)
	}
}

func TestWaitTimesOutWithTheLastReply(t *testing.T) {
	t.Parallel()
	n := start(t, func(c *api.Config) { c.Limits.CallTimeoutMax = time.Millisecond }) // does not apply to waits
	n.addOne()
	got := n.do("POST", "/v1/actors/counter/a/Get?until=value>1", "", api.HeaderRequestTimeout, "500ms")
	if p := n.problem(got); got.status != http.StatusGatewayTimeout || p.Code != api.CodeConditionNotMet ||
		string(p.LastReply) != `{"value":"1"}` || !strings.Contains(p.Message, "within 500ms") {
		t.Errorf("got %d %s", got.status, got.body)
	}
	n.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
		done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no master"})
		return true
	})
	if got := n.do("POST", "/v1/actors/counter/b/Get?until=value>1", "", api.HeaderRequestTimeout,
		"100ms"); got.status != http.StatusServiceUnavailable {
		t.Errorf("without a master: %d %s", got.status, got.body)
	}
}

func TestLimitOfLiveQueries(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.LiveQueries, c.Limits.Heartbeat = 1, time.Hour })
	first := live(t, n.client, "http://"+n.addr+livePath)
	for path, method := range map[string]string{livePath: "GET", "/v1/actors/counter/a/Get?until=value=0": "POST"} {
		if got := n.do(method, path, ""); got.status != http.StatusTooManyRequests ||
			got.header.Get("Retry-After") != "1" || !strings.Contains(got.body, "--live-queries") {
			t.Errorf("%s: %+v", path, got)
		}
	}
	live(t, n.client, "http://"+n.addr+livePath, "Accept", "text/event-stream").expect(api.EventProblem, `"code":"overloaded"`)
	if got := n.do("GET", "/metrics", "").body; !strings.Contains(got, "\nringmaster_live_queries 1\n") ||
		!strings.Contains(got, "\nringmaster_live_rejected_total 3\n") {
		t.Errorf("metrics: %s", got)
	}
	// The node notices a disconnect without writing.
	first.stop()
	for began := time.Now(); n.do("POST", "/v1/actors/counter/a/Get?until=value=0", "").status != http.StatusOK; {
		if time.Since(began) > time.Minute {
			t.Fatal("the closed stream still counts")
		}
	}
}

func TestLiveQueryEndsWithItsToken(t *testing.T) {
	g := startGuarded(t)
	for _, token := range []string{"web", "viewer"} { // web may only call Add
		if got := g.do("GET", livePath, "", "Authorization", "Bearer "+token); got.status != http.StatusForbidden {
			t.Errorf("%s: %+v", token, got)
		}
	}
	stream := live(t, g.client, "http://"+g.addr+livePath, "Authorization", "Bearer caller")
	stream.expect("", `{"value":"0"}`)
	if got := g.engine.newestCall().GetCaller(); got != "caller" {
		t.Errorf("the query ran for %q", got)
	}
	if _, err := access.Revoke(g.file, "caller"); err != nil {
		t.Fatal(err)
	}
	if _, err := g.policy.Reload(); err != nil {
		t.Fatal(err)
	}
	stream.expect(api.EventProblem, `"code":"unauthenticated"`)
	if got := stream.next(); got != nil {
		t.Errorf("after the end: %+v", got)
	}
}

func TestLiveQueryOverEveryProtocol(t *testing.T) {
	for name, protocol := range serviceProtocols {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := start(t, withShop, func(c *api.Config) { c.Limits.Heartbeat = 10 * time.Millisecond })
			typed, err := connect.NewClient[shoppb.GetCartRequest, shoppb.Cart](n.h2c(),
				"http://"+n.addr+"/shop.CartService/LiveCart", protocol).
				CallServerStream(t.Context(), connect.NewRequest(&shoppb.GetCartRequest{Customer: "c1"}))
			if err != nil {
				t.Fatal(err)
			}
			defer typed.Close()
			open := func(method string) *connect.ServerStreamForClient[messages.LiveResponse] {
				stream, err := connect.NewClient[messages.LiveRequest, messages.LiveResponse](n.h2c(),
					"http://"+n.addr+liveRPCPath, protocol).
					CallServerStream(t.Context(),
						connect.NewRequest(&messages.LiveRequest{Kind: "counter", Key: "a", Method: method, KeepAlive: true}))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { stream.Close() })
				return stream
			}
			if command := open("Add"); command.Receive() || connect.CodeOf(command.Err()) != connect.CodeInvalidArgument {
				t.Errorf("a command: %v", command.Err())
			}
			generic := open("Get")
			if !generic.Receive() || generic.Msg().GetKeepAlive() || !generic.Receive() || !generic.Msg().GetKeepAlive() {
				t.Fatalf("want a reply and a keepalive: %v", generic.Err())
			}
			if !typed.Receive() || len(typed.Msg().GetItems()) != 0 {
				t.Fatalf("want an empty cart: %v", typed.Err())
			}
			n.addOne()
			n.do("POST", addItemPath, oneTea)
			for generic.Receive() && generic.Msg().GetKeepAlive() {
			}
			var count counterpb.Count
			if err := proto.Unmarshal(generic.Msg().GetPayload(), &count); err != nil || count.GetValue() != 1 {
				t.Errorf("got %v, %v", &count, generic.Err())
			}
			if !typed.Receive() || typed.Msg().GetItems()["tea"] != 1 {
				t.Errorf("want one tea: %v", typed.Err())
			}
			go n.server.Shutdown(t.Context())
			for generic.Receive() {
			}
			if typed.Receive() || connect.CodeOf(typed.Err()) != connect.CodeUnavailable ||
				connect.CodeOf(generic.Err()) != connect.CodeUnavailable {
				t.Errorf("at the shutdown: %v and %v", typed.Err(), generic.Err())
			}
		})
	}
}
