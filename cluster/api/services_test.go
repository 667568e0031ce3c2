package api_test

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpcreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	addItemPath  = "/shop.CartService/AddItem"
	getCartPath  = "/shop.CartService/GetCart"
	getSalesPath = "/shop.ProductService/GetSales"
	oneTea       = `{"customer":"c1","product":"tea","quantity":1}`
)

func withShop(c *api.Config) {
	e := c.Engine.(*engine)
	e.behaviors = append(e.behaviors, shop.Cart(), shop.Product())
}

func (e *engine) newestCall() *messages.Call {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.asked[len(e.asked)-1]
}

var serviceProtocols = map[string]connect.ClientOption{
	"Connect": connect.WithSendGzip(), "Connect JSON": connect.WithProtoJSON(),
	"gRPC": connect.WithGRPC(), "gRPC-Web": connect.WithGRPCWeb(),
}

// callCart returns the quantity of tea in the reply, and the headers of the reply or error.
func callCart[Req any](n *node, protocol connect.ClientOption, path string, m *Req, headers ...string) (int32, http.Header) {
	ctx, cancel := context.WithTimeout(n.t.Context(), 100*time.Second)
	defer cancel()
	request := connect.NewRequest(m)
	for pair := range slices.Chunk(headers, 2) {
		request.Header().Add(pair[0], pair[1])
	}
	response, err := connect.NewClient[Req, shoppb.Cart](n.h2c(), "http://"+n.addr+path, protocol).CallUnary(ctx, request)
	if e, ok := errors.AsType[*connect.Error](err); ok {
		return 0, e.Meta()
	}
	return response.Msg.Items["tea"], response.Header()
}

func TestServiceOverEveryProtocol(t *testing.T) {
	for name, protocol := range serviceProtocols {
		t.Run(name, func(t *testing.T) {
			n := start(t, withShop)
			for _, step := range []struct {
				key, outcome   string
				quantity, want int32
				header, value  string
			}{
				{"a", "", 2, 2, api.HeaderVersion, "1"},
				{"a", "", 2, 2, api.HeaderReplayed, "true"},
				{"a", "", 3, 0, api.HeaderCode, "conflict"},
				{"a", "resolve", 0, 2, api.HeaderReplayed, "true"},
				{"b", "Resolve; age = 1s", 2, 0, api.HeaderCode, "fenced"},
				{"b", "", 2, 0, api.HeaderCode, "fenced"},
				{"c", "", -1, 0, api.HeaderRejection, "bad_quantity"},
				{"c", "resolve", 1, 0, api.HeaderRejection, "bad_quantity"},
			} {
				headers := []string{api.HeaderIdempotencyKey, step.key}
				if step.outcome != "" {
					headers = append(headers, api.HeaderOutcome, step.outcome)
				}
				got, h := callCart(n, protocol, addItemPath,
					&shoppb.AddItemRequest{Customer: "c1", Product: "tea", Quantity: step.quantity}, headers...)
				if got != step.want || h.Get(step.header) != step.value {
					t.Errorf("%+v: got %d, %v", step, got, h)
				}
			}
			got, h := callCart(n, protocol, getCartPath, &shoppb.GetCartRequest{}, "Actor-Key", "c%31",
				api.HeaderRead, "stale; max-lag=2s; min-index=1")
			c := n.engine.newestCall()
			if got != 2 || h.Get(api.HeaderLag) != "12ms" || c.MaxLagMs != 2000 || c.MinIndex != 1 {
				t.Errorf("stale read: got %d, %v from %v", got, h, c)
			}
			if c.TimeoutMs <= 5000 || c.TimeoutMs > 99_800 {
				t.Errorf("the timeout is %d ms, want a little less than the caller's 100 s", c.TimeoutMs)
			}
			callCart(n, protocol, getCartPath, &shoppb.GetCartRequest{Customer: "c1"}, api.HeaderRequestTimeout, "7s")
			if got := n.engine.newestCall().TimeoutMs; got != 7000 {
				t.Errorf("the timeout is %d ms, want the shorter one of the header", got)
			}
		})
	}
}

func TestServiceRetryInAnotherEncoding(t *testing.T) {
	n := start(t, withShop)
	n.do("POST", "/v1/actors/cart/c1/AddItem", oneTea, api.HeaderIdempotencyKey, "a")
	for contentType, body := range map[string]string{
		"application/proto":                 "\x18\x01\x12\x03tea\x0a\x02c1", // the fields in reverse order
		"application/x-www-form-urlencoded": "\xef\xbb\xbf" + oneTea + "\r\n",
		"Application/JSON;charset=UTF-8":    oneTea,
	} {
		got := n.do("POST", addItemPath, body, api.HeaderIdempotencyKey, "a", "Content-Type", contentType)
		if got.status != 200 || got.header.Get(api.HeaderReplayed) == "" {
			t.Errorf("%s: %+v", contentType, got)
		}
	}
}

func TestServiceRejectsBadRequests(t *testing.T) {
	n := start(t, withShop, func(c *api.Config) { c.Limits.BodyBytes = 1000 })
	n.engine.setHold(func(c *messages.Call, _ func(*messages.Reply)) bool {
		t.Errorf("the engine got %v", c)
		return false
	})
	for _, test := range []struct {
		path, body, want string
		headers          []string
	}{
		{addItemPath, `{}`, "set the field customer", nil},
		{addItemPath, ``, "the body is empty", []string{"Actor-Key", "c1"}},
		{addItemPath, `{"custmer":"c1"}`, "Did you mean", nil},
		{addItemPath, `{"customer":"a\n"}`, "control character", nil},
		{addItemPath, "\xff\xfe{\x00", "UTF-16", nil},
		{addItemPath, "\xff", "not a shop.AddItemRequest", []string{"Content-Type", "application/proto"}},
		{addItemPath, oneTea, "takes Content-Type", []string{"Content-Type", "text/xml"}},
		{addItemPath, oneTea + strings.Repeat(" ", 1000), "larger than configured max 1000", nil},
		{addItemPath, oneTea, "give one of them", []string{"Actor-Key", "c2"}},
		{addItemPath, oneTea, "only queries", []string{"Read", "stale; max-lag=1s"}},
		{addItemPath, oneTea, "1 to 256", []string{"Idempotency-Key", strings.Repeat("k", 257)}},
		{addItemPath, oneTea, "Idempotency-Key is missing", []string{"Outcome", "resolve"}},
		{addItemPath, oneTea, "is neither", []string{"Outcome", "", "Idempotency-Key", "a"}},
		{addItemPath, oneTea, "the unit is missing", []string{"Outcome", "resolve; age=5", "Idempotency-Key", "a"}},
		{addItemPath, oneTea, "--allow-origin", []string{"Origin", "https://app.example", "Content-Type", "text/plain"}},
		{"/v1/actors/cart/c1/AddItem", oneTea, "only services accept", []string{"Outcome", "resolve"}},
		{"/shop.CartService/addItem", oneTea, "Did you mean " + addItemPath, nil},
		{getSalesPath, ``, "set the header Product-Id", []string{"Actor-Key", "tea"}},
		{getSalesPath, `{}`, "write % as %25", []string{"Product-Id", "100%"}},
		{getSalesPath, `{}`, "give it once", []string{"Product-Id", "a", "Product-Id", "b"}},
		{getSalesPath, `{}`, "has no outcome", []string{"Product-Id", "a", "Outcome", "resolve"}},
	} {
		if got := n.do("POST", test.path, test.body, test.headers...); got.status/100 != 4 || !strings.Contains(got.body, test.want) {
			t.Errorf("want %q, got %d %s", test.want, got.status, got.body)
		}
	}
}

func TestServiceErrorHeaders(t *testing.T) {
	n := start(t, withShop)
	for _, test := range []struct {
		reply         *messages.Reply
		status        int
		header, value string
	}{
		{&messages.Reply{Code: actors.CodeOutcomeUnknown}, 504, api.HeaderCode, "outcome_unknown"},
		{&messages.Reply{Code: actors.CodeOverloaded, RetryAfterMs: 1500}, 429, "Retry-After", "2"},
		{&messages.Reply{Code: actors.CodeOK, Replayed: true, Message: "the reply was too large"}, 504, api.HeaderReplayed, "true"},
		{actors.ToReply(actors.Reject("é\r\n", "no")), 400, api.HeaderRejection, "%C3%A9%0D%0A"},
	} {
		n.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
			done(test.reply)
			return true
		})
		if got := n.do("POST", addItemPath, oneTea); got.status != test.status || got.header.Get(test.header) != test.value {
			t.Errorf("%v: got %+v", test.reply, got)
		}
	}
}

func TestRolesOverServices(t *testing.T) {
	g := startGuarded(t)
	rules, err := os.ReadFile(g.file)
	if err != nil {
		t.Fatal(err)
	}
	rules = append(rules,
		"  - {name: reader, hash: \""+access.HashOf("reader").String()+"\", role: caller, kinds: [cart], methods: [GetCart]}\n"...)
	if err := os.WriteFile(g.file, rules, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := g.policy.Reload(); err != nil {
		t.Fatal(err)
	}
	n := start(t, withShop, func(c *api.Config) { c.Access = g.policy })
	for name, protocol := range serviceProtocols {
		for _, test := range []struct{ token, path, want string }{
			{"reader", getCartPath, ""},
			{"reader", addItemPath, "forbidden"},
			{"caller", addItemPath, "rejected"},
			{"web", getCartPath, "forbidden"},
			{"viewer", getCartPath, "forbidden"},
			{"nobody", getCartPath, "unauthenticated"},
		} {
			_, h := callCart(n, protocol, test.path, &shoppb.GetCartRequest{Customer: "c1"}, "Authorization", "Bearer "+test.token)
			if h.Get(api.HeaderCode) != test.want {
				t.Errorf("%s, %+v: got %v", name, test, h)
			}
		}
	}
	if got := n.engine.newestCall().Caller; got != "caller" {
		t.Errorf("the call names the caller %q", got)
	}
	if got := n.do("GET", "/openapi.json", ""); got.status != http.StatusUnauthorized {
		t.Errorf("the document without a token: status %d", got.status)
	}
	if got := n.do("GET", "/openapi.json", "", "Authorization", "Bearer reader"); !strings.Contains(got.body, `"scheme":"bearer"`) {
		t.Errorf("the document has no security scheme: status %d", got.status)
	}
}

// echoTracer passes the header Tracestate through a call.
type echoTracer struct{ spans chan string }

func (echoTracer) Extract(h http.Header) *messages.TraceContext {
	return &messages.TraceContext{State: h.Get("Tracestate")}
}

func (echoTracer) Inject(c *messages.TraceContext, h http.Header) { h.Set("Tracestate", c.State) }

func (e echoTracer) StartSpan(parent *messages.TraceContext, _ actors.SpanKind, name string, _ ...any) actors.TraceSpan {
	e.spans <- parent.GetState() + " " + name
	return nil
}

func TestServiceCallsAreTracedAndCounted(t *testing.T) {
	tracer := echoTracer{spans: make(chan string, 1)}
	n := start(t, withShop, func(c *api.Config) { c.Tracer = tracer })
	for code, body := range map[string]string{"ok": oneTea, "rejected": `{"customer":"c1"}`} {
		got := n.do("POST", addItemPath, body, "Tracestate", "a=1")
		if got.header.Get("Tracestate") != "a=1" || len(tracer.spans) == 0 || <-tracer.spans != "a=1 cart.AddItem" {
			t.Fatalf("%s: the call is not traced: %+v", code, got)
		}
		want := `ringmaster_calls_total{code="` + code + `",kind="cart",method="AddItem"} 1`
		if !strings.Contains(n.do("GET", "/metrics", "").body, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

func TestServiceDiscovery(t *testing.T) {
	n := start(t, withShop)
	stream := grpcreflect.NewClient(n.h2c(), "http://"+n.addr, connect.WithGRPC()).NewStream(t.Context())
	defer stream.Close()
	if names, err := stream.ListServices(); !slices.Contains(names, "shop.CartService") {
		t.Errorf("services: %v, %v", names, err)
	}
	if files, err := stream.FileContainingSymbol("shop.CartService"); len(files) != 3 {
		t.Errorf("got %d files, %v; want shop.proto and its two imports", len(files), err)
	}
	for service, want := range map[string]string{"shop.CartService": "STATUS_SERVING", "shop.Cart": "not_found"} {
		got := n.do("POST", "/grpc.health.v1.Health/Check", `{"service":"`+service+`"}`, "Content-Type", "application/json")
		if !strings.Contains(got.body, want) {
			t.Errorf("health of %s: %s", service, got.body)
		}
	}
	if _, h := callCart(n, connect.WithGRPC(), getCartPath+"s", &shoppb.GetCartRequest{}); h.Get(api.HeaderCode) != "not_found" {
		t.Errorf("an unknown method over gRPC: %v", h)
	}
	document := n.do("GET", "/openapi.json", "").body
	for text, want := range map[string]bool{
		addItemPath: true, `"Product-Id"`: true, "/v1/actors/counter/{key}/Add": true,
		`"/v1/actors/cart":{"get"`: true, "RecordSale": false, "bearer": false,
	} {
		if strings.Contains(document, text) != want {
			t.Errorf("the document has %s: %t", text, !want)
		}
	}
}
