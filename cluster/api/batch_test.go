package api_test

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

const batchService = "/ringmaster.batch.BatchService/"

func (n *node) batch(calls []string, headers ...string) apitypes.BatchView {
	n.t.Helper()
	got := n.do(http.MethodPost, "/v1/batch", `{"calls":[`+strings.Join(calls, ",")+`]}`, headers...)
	var view apitypes.BatchView
	if err := json.Unmarshal([]byte(got.body), &view); err != nil || got.status != http.StatusOK || len(view.Results) != len(calls) {
		n.t.Fatalf("got %+v, %v", got, err)
	}
	return view
}

func statuses(v apitypes.BatchView) (list []int) {
	for _, r := range v.Results {
		list = append(list, r.Status)
	}
	return list
}

// Clients compute a key's partition by the formula in the manual.
func TestBatchNamesTheNumberOfPartitions(t *testing.T) {
	got := start(t).do(http.MethodPost, "/v1/batch", `{"calls":[{"kind":"counter","key":"a","method":"Get"}]}`)
	count, err := strconv.ParseUint(got.header.Get(apitypes.HeaderPartitions), 10, 32)
	if err != nil || count == 0 {
		t.Fatalf("got %+v, %v", got, err)
	}
	for key, tag := range map[string]string{"alice": "alice", "bob": "bob", "order/{carol}-1": "carol"} {
		if high, _ := bits.Mul64(xxhash.Sum64String(tag), count); 1+high != ring.Partition("counter", key, uint32(count)) {
			t.Errorf("the formula gives partition %d for %s", 1+high, key)
		}
	}
}

// Each call gets the status and the body that it gets alone.
func TestBatchAnswersLikeSingleCalls(t *testing.T) {
	alone := start(t)
	together := start(t)
	tests := []struct{ kind, key, method, request, idempotencyKey string }{
		{"counter", "a", "Add", `{"delta":1}`, "k"},
		{"counter", "a", "Add", `{"delta":1}`, `"k"`},
		{"counter", "a", "Add", `{"delta":2}`, "k"},
		{"counter", "a", "Add", `{"delta":"9223372036854775807"}`, ""},
		{"counter", "a", "Add", `{"delt":1}`, ""},
		{"counter", "a", "Add", `{}`, strings.Repeat("k", 257)},
		{"counter", "a", "Get", `{}`, "k"},
		{"counter", "a", "Ad", `{}`, ""},
		{"countr", "a", "Add", `{}`, ""},
		{"counter", strings.Repeat("a", 2000), "Add", `{}`, ""},
		{"faulty", "a", "Fail", `{}`, ""},
	}
	var calls []string
	for i, c := range tests {
		call := fmt.Sprintf(`{"id":%d,"kind":%q,"key":%q,"method":%q,"request":%s`, i, c.kind, c.key, c.method, c.request)
		if c.idempotencyKey != "" {
			call += fmt.Sprintf(`,"idempotency_key":%q`, c.idempotencyKey)
		}
		calls = append(calls, call+"}")
	}
	view := together.batch(calls)
	if view.Failed != 8 {
		t.Errorf("%d calls failed: %v", view.Failed, statuses(view))
	}
	for i, c := range tests {
		var headers []string
		if c.idempotencyKey != "" {
			headers = []string{"Idempotency-Key", c.idempotencyKey}
		}
		want := alone.do(http.MethodPost, "/v1/actors/"+c.kind+"/"+c.key+"/"+c.method, c.request, headers...)
		got := view.Results[i]
		body, wantBody := string(got.Reply), want.body
		if got.Error != nil {
			p := alone.problem(want)
			p.Partition = nil // a result has it beside the error
			text, _ := json.Marshal(got.Error)
			wantText, _ := json.Marshal(p)
			body, wantBody = string(text), string(wantText)
		}
		if got.Status != want.status || body != wantBody || string(got.ID) != fmt.Sprint(i) ||
			got.Node != want.header.Get(api.HeaderNode) || got.Replayed != (want.header.Get(api.HeaderReplayed) != "") {
			t.Errorf("%s:\ngot  %+v %s\nwant %+v", calls[i], got, body, want)
		}
	}
	// An idempotency key is the same in every protocol.
	if got := together.do(http.MethodPost,
		"/v1/actors/counter/a/Add", `{"delta":1}`, "Idempotency-Key", "k"); got.header.Get(api.HeaderReplayed) == "" {
		t.Errorf("a single retry: %+v", got)
	}
	metrics := together.do(http.MethodGet, "/metrics", "").body
	for _, want := range []string{
		`ringmaster_calls_total{code="rejected",kind="counter",method="Add"} 1`, "ringmaster_batch_calls_sum 11",
	} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
}

func TestBatchOptions(t *testing.T) {
	n := start(t)
	n.engine.elsewhere = map[string][]string{"newer": {"n2"}}
	view := n.batch([]string{
		`{"kind":"counter","key":"a","method":"Add","request":{"delta":1},"timeout_ms":70}`,
		`{"kind":"counter","key":"a","method":"Get","max_lag_ms":500,"min_index":3}`,
		`{"kind":"counter","key":"a","delete":true,"timeout_ms":4000000000}`,
		`{"kind":"counter","key":"a","method":"Add","max_lag_ms":500}`,
		`{"kind":"counter","key":"a","method":"Add","delete":true}`,
		`{"kind":"counter","key":"a","method":"Add","idempotency_key":""}`,
		`{"kind":"newer","key":"a","method":"Add"}`,
		`null`,
	}, "Request-Timeout", "9s")
	want := []int{200, 200, 200, 400, 400, 400, 404, 404}
	if got := statuses(view); !slices.Equal(got, want) {
		t.Fatalf("got %v, want %v", got, want)
	}
	asked := n.engine.asked
	if len(asked) != 3 || asked[0].TimeoutMs != 70 || asked[1].TimeoutMs != 9000 || asked[2].TimeoutMs != 120_000 ||
		asked[1].MinIndex != 3 || view.Results[1].LagMillis != 12 || len(n.engine.states) != 0 {
		t.Errorf("calls %v, results %+v", asked, view.Results)
	}
	if message := view.Results[6].Error.Message; !strings.Contains(message, "n2") {
		t.Errorf("a kind of another node: %s", message)
	}
	n.batch(nil)
}

func TestMalformedBatchRunsNothing(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BatchCalls, c.Limits.BodyBytes = 2, 1000 })
	const add = `{"kind":"counter","key":"a","method":"Add"}`
	for _, test := range []struct{ body, header, want string }{
		{``, "", "the body must be"},
		{`[` + add + `]`, "", "the body must be"},
		{`{"calls":[` + add, "", "the body must be"},
		{`{"calls":[` + add + `],"atomic":true}`, "", "the body must be"},
		{`{"calls":[` + add + `]}{}`, "", "the body must be"},
		{`{"calls":[` + add + `,{"idempotencyKey":"k"}]}`, "", `calls[1]: unknown field "idempotencyKey"`},
		{`{"calls":[` + add + `,{"key":7}]}`, "", "calls[1]: key: expected string, got number"},
		{`{"calls":[` + add + `,7]}`, "", "calls[1]: expected an object"},
		{`{"calls":[` + add + ",{\"key\":\"\xff\"}]}", "", "UTF-8"},
		{`{"calls":[` + add + `,{"key":"a\ud83d"}]}`, "", `calls[1]: \ud83d is only half of a character`},
		{`{"calls":[{"idempotency_key":"\ude00"}]}`, "", `calls[0]: \ude00 is only half of a character`},
		{`{"calls":[` + add + `,{},{}]}`, "", "more than 2 calls"},
		{`{"calls":[` + add + strings.Repeat(" ", 1000) + `]}`, "", "more than 1000 bytes"},
		{`{"calls":[` + add + `]}`, "Idempotency-Key", "set idempotency_key in each command"},
		{`{"calls":[` + add + `]}`, "Outcome", "does not apply"},
	} {
		var headers []string
		if test.header != "" {
			headers = []string{test.header, "resolve"}
		}
		if p := n.problem(n.do(http.MethodPost, "/v1/batch", test.body, headers...)); !strings.Contains(p.Message, test.want) {
			t.Errorf("%.100s: got %q, want %q", test.body, p.Message, test.want)
		}
	}
	if len(n.engine.asked) > 0 {
		t.Errorf("calls ran: %v", n.engine.asked)
	}
}

func TestBatchOverEveryProtocol(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BatchCalls = 2 })
	// The fake engine answers the first call last.
	var first func()
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetKey() == `{"first"{` {
			first = func() {
				done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: []byte("one"), MasterNode: "01NODE", Index: 5})
			}
			return true
		}
		done(&messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: "no", Message: "\xff"}})
		first()
		return true
	})
	for name, options := range map[string][]connect.ClientOption{
		"connect": nil, "connect json": {connect.WithProtoJSON()}, "grpc": {connect.WithGRPC()}, "grpc-web": {connect.WithGRPCWeb()},
	} {
		c := connect.NewClient[batchpb.InvokeRequest, batchpb.InvokeResponse](n.h2c(), "http://"+n.addr+batchService+"Invoke", options...)
		calls := []*batchpb.Call{batchAdd(7, `{"first"{`), batchAdd(3, "second")}
		got, err := c.CallUnary(t.Context(), connect.NewRequest(&batchpb.InvokeRequest{Calls: calls}))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		r := got.Msg.GetResults()
		if len(r) != 2 || r[0].Id != 7 || string(r[0].Payload) != "one" || r[0].Error != nil || r[0].Node != "n1" || r[0].Index != 5 ||
			r[1].Id != 3 || r[1].Error.GetCode() != "rejected" || r[1].Error.Rejection.GetCode() != "no" || r[1].Error.Explain == "" {
			t.Errorf("%s: %v", name, r)
		}
		_, err = c.CallUnary(t.Context(), connect.NewRequest(&batchpb.InvokeRequest{Calls: append(calls, &batchpb.Call{})}))
		if connect.CodeOf(err) != connect.CodeInvalidArgument || !strings.Contains(err.Error(), "more than 2 calls") {
			t.Errorf("%s: too many calls: %v", name, err)
		}
	}
}

func TestBatchDropsRepliesWithoutRoom(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BatchBytes = 4 * 25_000 })
	value := strings.Repeat("x", 10_000)
	payload, _ := proto.Marshal(&registerpb.ReadReply{Value: value})
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: payload}
		if c.GetKey() == "rejects" {
			reply = &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: "no", Message: value}}
		}
		done(reply)
		return true
	})
	const read, write = `{"kind":"register","key":"a","method":"Read"}`, `{"kind":"register","key":"a","method":"Write"}`
	// More rounds than fit into the node's limit: each returns its room.
	for range 6 {
		view := n.batch([]string{read, read, read, write, strings.Replace(write, `"a"`, `"rejects"`, 1)})
		want := []int{200, 200, 429, 504, 422}
		if got := statuses(view); !slices.Equal(got, want) {
			t.Fatalf("got %v, want %v", got, want)
		}
		if r := view.Results; !r[3].Error.Committed || r[4].Error.Rejection.Code != "no" || len(r[4].Error.Rejection.Message) > 256 {
			t.Fatalf("got %+v and %+v", r[3].Error, r[4].Error)
		}
	}
}

func TestBatchChecksEachCall(t *testing.T) {
	g := startGuarded(t, func(c *api.Config) { c.Limits.UserRate = 2 })
	calls := []string{
		`{"kind":"counter","key":"a","method":"Add"}`, `{"kind":"counter","key":"b","method":"Add"}`,
		`{"kind":"counter","key":"a","method":"Get"}`,
		`{"kind":"counter","key":"a","delete":true}`, `{"kind":"register","key":"a","method":"Add"}`,
		`{"kind":"nothing","key":"a","method":"Add"}`,
	}
	want := []int{200, 200, 403, 403, 403, 403}
	if got := statuses(g.batch(calls, "Authorization", "Bearer web")); !slices.Equal(got, want) {
		t.Errorf("a token for counter.Add: got %v, want %v", got, want)
	}
	if caller := g.engine.asked[0].GetCaller(); caller != "web" {
		t.Errorf("the handler's caller is %q", caller)
	}
	for token, want := range map[string]int{"viewer": http.StatusForbidden, "nobody": http.StatusUnauthorized} {
		if got := g.do(http.MethodPost, "/v1/batch", `{"calls":[]}`, "Authorization", "Bearer "+token); got.status != want {
			t.Errorf("%s: %+v", token, got)
		}
	}
	// The burst of four covers the request and three calls.
	got := statuses(g.batch(append(calls[:3:3], slices.Repeat(calls[:1], 500)...), "Authorization", "Bearer "+g.aliceTicket(t, time.Hour)))
	if !slices.Equal(got[:3], []int{200, 403, 403}) || !slices.Contains(got, http.StatusTooManyRequests) {
		t.Errorf("a ticket: got %v", got)
	}
}

// aliceTicket makes the token "caller" an issuer, and returns its ticket for Add of counter/a.
func (g *guardedNode) aliceTicket(t *testing.T, lifetime time.Duration) string {
	t.Helper()
	g.reload(t, fmt.Sprintf("tokens: [{name: caller, role: caller, hash: %q, ticket_key: %q}]",
		access.HashOf("caller"), access.TicketKeyOf("caller")))
	text, err := ticket.Issue("caller", ticket.Ticket{
		Actor: actors.ActorID{Kind: "counter", Key: "a"}, Methods: []string{"Add"}, Subject: "alice", Lifetime: lifetime,
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// headerTracer passes spans on without recording any. Its trace ID is the text of the header.
type headerTracer struct{ actors.Tracer }

func (headerTracer) StartSpan(*messages.TraceContext, actors.SpanKind, string, ...any) actors.TraceSpan {
	return nil
}

func (headerTracer) Extract(h http.Header) *messages.TraceContext {
	return &messages.TraceContext{TraceId: []byte(h.Get("Traceparent")), State: h.Get("Tracestate")}
}

func (headerTracer) Inject(c *messages.TraceContext, h http.Header) {
	h.Set("Traceparent", string(c.GetTraceId())+c.GetState())
}

func TestBatchPassesSpansOn(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Tracer = headerTracer{} })
	r := n.batch([]string{
		`{"kind":"counter","key":"a","method":"Get"}`,
		`{"kind":"counter","key":"a","method":"Get","traceparent":"own","tracestate":" state"}`,
	}, "Traceparent", "shared").Results
	if r[0].Traceparent != "shared" || r[1].Traceparent != "own state" || string(n.engine.asked[1].GetTrace().GetTraceId()) != "own" {
		t.Errorf("got %+v", r)
	}
}
