package api_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

func (n *node) alwaysReply(r *messages.Reply) {
	n.engine.setHold(func(_ *messages.Call, done func(*messages.Reply)) bool {
		done(r)
		return true
	})
}

func (n *node) dial() *client.Client {
	n.t.Helper()
	c, err := client.Dial(n.t.Context(), []string{n.addr})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(c.Close)
	return c
}

func TestCommittedCommandWithoutReply(t *testing.T) {
	for name, reply := range map[string]*messages.Reply{
		"undecodable": {Code: actors.CodeOK, Index: 7, Payload: []byte{0xff}},
		"dropped":     {Code: actors.CodeOK, Index: 7, Replayed: true, ReplyDropped: true},
		"dropped by the last release": {
			Code: actors.CodeOK, Index: 7, Replayed: true,
			Message: "the request had already run; its reply was too large to be stored for retries",
		},
		"dropped by the first release": {
			Code: actors.CodeOK, Index: 7, Replayed: true,
			Message: "the request was done before; its reply was too large to be kept for a retry",
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := start(t, withShop)
			n.alwaysReply(reply)
			got := n.do("POST", "/v1/actors/cart/c1/AddItem", oneTea)
			if p := n.problem(got); p.Code != "outcome_unknown" || !p.Committed ||
				p.Explain != api.ErrorIDReplyMissing || got.header.Get(api.HeaderIndex) != "7" {
				t.Errorf("HTTP: %+v", got)
			}
			for _, protocol := range []connect.ClientOption{connect.WithSendGzip(), connect.WithGRPC(), connect.WithGRPCWeb()} {
				_, h := callCart(n, connect.WithClientOptions(protocol, connect.WithProtoJSON()),
					addItemPath, &shoppb.AddItemRequest{Customer: "c1"})
				if h.Get(api.HeaderCode) != "outcome_unknown" || h.Get(api.HeaderCommitted) != "true" || h.Get(api.HeaderIndex) != "7" {
					t.Errorf("service: %v", h)
				}
			}
			var receipt actors.Receipt
			_, err := counter.Add.Call(t.Context(), n.dial(), "a", &counterpb.AddRequest{}, actors.WithReceipt(&receipt))
			if r := actors.ToReply(err); r.GetCode() != actors.CodeOutcomeUnknown || !r.GetReplyDropped() || receipt.Index != 7 {
				t.Errorf("Go client: %v, %+v", err, receipt)
			}
		})
	}
}

func TestQueryWithoutReplyFails(t *testing.T) {
	n := start(t, withShop)
	n.alwaysReply(&messages.Reply{Code: actors.CodeOK, Payload: []byte{0xff}})
	for _, path := range []string{"/v1/actors/cart/c1/GetCart", getCartPath} {
		got := n.do("POST", path, `{"customer":"c1"}`)
		if !strings.Contains(got.body, "failed") || got.header.Get(api.HeaderCommitted) != "" {
			t.Errorf("%s: %+v", path, got)
		}
	}
}

func TestLinkKeepsResultOfUnencodableReply(t *testing.T) {
	n := start(t)
	n.alwaysReply(&messages.Reply{Code: actors.CodeOK, Replayed: true, Message: "\xff"})
	if _, err := counter.Add.Call(t.Context(), n.dial(), "a", &counterpb.AddRequest{}); err != nil {
		t.Errorf("got %v, want the success", err)
	}
}

func TestPanicDoesNotClaimThatNothingChanged(t *testing.T) {
	n := start(t, withShop)
	n.engine.setHold(func(*messages.Call, func(*messages.Reply)) bool { panic("planted") })
	got := n.do("POST", addItemPath, oneTea)
	if !strings.Contains(got.body, `"code":"unknown"`) || got.header.Get(api.HeaderCode) != api.CodeInternal {
		t.Errorf("got %+v", got)
	}
}

func TestOutcomeBelongsToItsMethod(t *testing.T) {
	g := startGuarded(t)
	rules, err := os.ReadFile(g.file)
	if err != nil {
		t.Fatal(err)
	}
	for _, method := range []string{"AddItem", "Checkout", "GetCart"} {
		rules = append(rules, "  - {name: "+strings.ToLower(method)+", hash: \""+
			access.HashOf(method).String()+"\", role: caller, kinds: [cart], methods: ["+method+"]}\n"...)
	}
	if err := os.WriteFile(g.file, rules, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := g.policy.Reload(); err != nil {
		t.Fatal(err)
	}
	n := start(t, withShop, func(c *api.Config) { c.Access = g.policy })
	post := func(token, path, body string, headers ...string) answer {
		return n.do("POST", path, body,
			append(headers, "Authorization", "Bearer "+token, api.HeaderIdempotencyKey, "z", "Content-Type", "application/json")...)
	}
	post("caller", addItemPath, oneTea)
	const (
		outcome, checkout = "/v1/outcome/cart/c1", "/shop.CartService/Checkout"
		rpc, rpcBody      = "/ringmaster.ActorService/Outcome", `{"kind":"cart","key":"c1","idempotencyKey":"z"}`
	)
	for _, test := range []struct {
		token, path, body string
		want              int
	}{
		{"AddItem", addItemPath, oneTea, http.StatusOK},
		{"AddItem", outcome, "", http.StatusOK},
		{"AddItem", rpc, rpcBody, http.StatusOK},
		{"caller", checkout, `{"customer":"c1"}`, http.StatusConflict},
		{"caller", outcome + "?method=Checkout", "", http.StatusConflict},
		{"Checkout", checkout, `{"customer":"c1"}`, http.StatusConflict},
		{"Checkout", outcome, "", http.StatusForbidden},
		{"Checkout", outcome + "?method=AddItem", "", http.StatusForbidden},
		{"Checkout", rpc, rpcBody, http.StatusForbidden},
		{"GetCart", "/v1/outcome/cart/unused", "", http.StatusForbidden},
	} {
		if got := post(test.token, test.path, test.body, api.HeaderOutcome, "resolve"); got.status != test.want {
			t.Errorf("%+v: got %d %s", test, got.status, got.body)
		}
	}
	for _, s := range n.engine.done {
		s.method = "" // as an earlier release stored it
	}
	for token, want := range map[string]int{"caller": http.StatusOK, "Checkout": http.StatusForbidden} {
		if got := post(token, outcome, ""); got.status != want {
			t.Errorf("%s, a key without its method: got %d %s", token, got.status, got.body)
		}
	}
}
