package api_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// add calls Add of a counter.
func (n *node) add(key, delta string, headers ...string) answer {
	n.t.Helper()
	return n.do(http.MethodPost, "/v1/actors/counter/"+key+"/Add", `{"delta":`+delta+`}`, headers...)
}

func TestReadActor(t *testing.T) {
	n := start(t)
	n.add("alice", "3")
	got := n.do(http.MethodGet, "/v1/actors/counter/alice", "")
	want := `{"kind":"counter","key":"alice","partition":` + got.header.Get(api.HeaderPartition) +
		`,"version":1,"behavior_version":1,"state_bytes":2,` +
		`"state":{"value":"3"},"timers":[{"name":"t","due":"2023-11-14T22:13:20Z",` +
		`"method":"Add","every":"1m0s","policy":"skip","request":{"delta":"5"}}],` +
		`"buckets":[{"bucket":"b","entries":1000,"more":true}],` +
		`"sends":[{"to":"register/a/b","method":"Write","since":"2023-11-14T22:13:20Z",` +
		`"attempts":3,"error":"it panicked"}],"sends_total":101}`
	if got.status != 200 || got.body != want || got.header.Get(api.HeaderVersion) != "1" ||
		got.header.Get(api.HeaderNode) != "n1" || got.header.Get(api.HeaderLag) != "" {
		t.Errorf("got %d %s %v\nwant %s", got.status, got.body, got.header, want)
	}
	if got := n.do(http.MethodGet, "/v1/actors/counter/bob", ""); got.status != 404 || n.problem(got).Code != "not_found" {
		t.Errorf("nobody: %+v", got)
	}
	got = n.do(http.MethodGet, "/v1/actors/counter/alice", "", "Read", "stale; max-lag=500ms; min-index=9")
	if got.status != 200 || got.header.Get(api.HeaderLag) != "12ms" {
		t.Errorf("stale: %+v", got)
	}
	if c := n.lastAsked(); c.GetMaxLagMs() != 500 || c.GetMinIndex() != 9 || c.GetQuestion().GetRead() == nil {
		t.Errorf("asked %v", c)
	}
	// An actor whose key equals a path segment.
	n.add("watch", "7")
	if got := n.do(http.MethodGet, "/v1/actors/counter/%77atch", ""); !strings.Contains(got.body, `"key":"watch"`) {
		t.Errorf("the actor watch: %+v", got)
	}
}

func (n *node) lastAsked() *messages.Call {
	n.engine.mu.Lock()
	defer n.engine.mu.Unlock()
	return n.engine.asked[len(n.engine.asked)-1]
}

func TestListActors(t *testing.T) {
	n := start(t)
	var want []string
	for i := range 37 {
		key := fmt.Sprintf("k%02d", i)
		want = append(want, key)
		n.add(key, "1")
	}
	n.add("other", "1")
	for _, limit := range []int{1, 5, 37, 100} {
		var got []string
		after, pages := "", 0
		for {
			var page api.ListView
			a := n.do(http.MethodGet, fmt.Sprintf("/v1/actors/counter?prefix=k&limit=%d&after=%s", limit, after), "")
			if err := json.Unmarshal([]byte(a.body), &page); err != nil || a.status != 200 || len(page.Actors) > limit {
				t.Fatalf("limit %d: %+v %v", limit, a, err)
			}
			for _, l := range page.Actors {
				got = append(got, l.Key)
				if l.Version != 1 || l.StateBytes != 2 {
					t.Errorf("listed %+v", l)
				}
			}
			pages++
			after = page.Next
			if after == "" {
				break
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("limit %d, %d pages: %s", limit, pages, diff)
		}
	}
	if got := n.do(http.MethodGet, "/v1/actors/counter?count=true", "").body; got != `{"kind":"counter","prefix":"","count":38}` {
		t.Errorf("count: %s", got)
	}
	if got := n.do(http.MethodGet, "/v1/actors/counter/?count=1&prefix=o", "", "Read",
		"stale; max-lag=1s"); got.body != `{"kind":"counter","prefix":"o","count":1}` || got.header.Get(api.HeaderLag) != "12ms" {
		t.Errorf("count of a prefix: %+v", got)
	}
	if got := n.do(http.MethodGet, "/v1/actors/register", "").body; got != `{"kind":"register","actors":[],"next":""}` {
		t.Errorf("none: %s", got)
	}
	if got := n.do(http.MethodGet, "/v1/counts", "").body; !strings.Contains(got, `{"kind":"counter","count":38,"precision":"exact"}`) ||
		!strings.Contains(got, `"register","count":0,`) {
		t.Errorf("counts: %s", got)
	}
	if got := n.do(http.MethodGet,
		"/v1/counts?kind=counter&prefix=o", "").body; got != `{"counts":[{"kind":"counter","count":1,"precision":"exact"}]}` {
		t.Errorf("counts of a prefix: %s", got)
	}
	// The list fails if one partition does not answer.
	n.engine.hold = func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetPartition() != 3 {
			return false
		}
		done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority", Partition: 3, Missing: []string{"n2"}})
		return true
	}
	got := n.do(http.MethodGet, "/v1/actors/counter", "")
	if p := n.problem(got); got.status != 503 || p.Code != "unavailable" || *p.Partition != 3 || len(p.Missing) != 1 {
		t.Errorf("partition 3 is out of reach: %+v", got)
	}
}

func TestDeleteActor(t *testing.T) {
	n := start(t)
	n.add("alice", "3")
	got := n.do(http.MethodDelete, "/v1/actors/counter/alice", "", "Idempotency-Key", "d1")
	if got.status != 200 || got.body != `{"kind":"counter","key":"alice","deleted":true}` || got.header.Get(api.HeaderIndex) == "" {
		t.Errorf("got %+v", got)
	}
	if c := n.lastAsked(); !c.GetDelete() || !c.GetIdempotencyKey() || c.GetMethod() != "" || len(c.GetRequest().GetClient()) != 16 {
		t.Errorf("asked %v", c)
	}
	if got := n.do(http.MethodGet, "/v1/actors/counter/alice", ""); got.status != 404 {
		t.Errorf("the actor still exists: %+v", got)
	}
	n.add("alice", "1")
	if got := n.do(http.MethodDelete,
		"/v1/actors/counter/alice", "", "Idempotency-Key", "d1"); got.header.Get(api.HeaderReplayed) != "true" {
		t.Errorf("again: %+v", got)
	}
	if got := n.do(http.MethodPost, "/v1/actors/counter/alice/Get", ""); got.body != `{"value":"1"}` {
		t.Errorf("a repeated delete deleted again: %+v", got)
	}
}

func TestStaleQuery(t *testing.T) {
	n := start(t)
	n.add("alice", "3")
	got := n.do(http.MethodPost, "/v1/actors/counter/alice/Get", "", "Read", "stale; max-lag=2s")
	if got.status != 200 || got.header.Get(api.HeaderLag) != "12ms" || n.lastAsked().GetMaxLagMs() != 2000 {
		t.Errorf("got %+v", got)
	}
	got = n.do(http.MethodPost, "/v1/actors/counter/alice/Get", "", "Read", "linearizable")
	if got.status != 200 || got.header.Get(api.HeaderLag) != "" || n.lastAsked().GetMaxLagMs() != 0 {
		t.Errorf("got %+v", got)
	}
	if got := n.do(http.MethodGet, "/metrics", "").body; !strings.Contains(got, `ringmaster_stale_reads_total{kind="counter"} 1`) {
		t.Error("the stale read is not counted")
	}
}

func TestOutcome(t *testing.T) {
	n := start(t)
	ask := func(key, query string) answer {
		return n.do(http.MethodPost, "/v1/outcome/counter/max"+query, "", "Idempotency-Key", key)
	}
	n.add("max", `"9223372036854775807"`, "Idempotency-Key", "first")
	n.add("max", "1", "Idempotency-Key", "second")
	for _, test := range []struct{ key, query, want string }{
		{"first", "?method=Add", `{"state":"committed","reply":{"value":"9223372036854775807"}}`},
		{"first", "", `{"state":"committed","payload":"CP//////////fw==","note":"add ?method=... to get the reply as JSON"}`},
		{"second", "?method=Add", `{"state":"rejected","rejection":{"code":"overflow","message":"`},
		{"third", "?method=Add", `{"state":"fenced"`},
		{"old", "?method=Add&age=48h", `{"state":"forgotten"`},
	} {
		if got := ask(test.key, test.query); got.status != 200 || !strings.HasPrefix(got.body, test.want) {
			t.Errorf("%s%s: got %+v, want %s", test.key, test.query, got, test.want)
		}
	}
	// A fenced command never runs.
	if got := n.add("max", "-1", "Idempotency-Key", "third"); got.status != 409 || n.problem(got).Code != "fenced" {
		t.Errorf("a fenced command: %+v", got)
	}
}

func TestInvalidDirectoryRequests(t *testing.T) {
	n := start(t)
	for _, test := range []struct {
		name, method, path string
		headers            []string
		status             int
		says               string
	}{
		{"unknown kind", "GET", "/v1/actors/conter", nil, 404, `Did you mean "counter"?`},
		{"unknown kind", "GET", "/v1/actors/conter/a", nil, 404, `Did you mean "counter"?`},
		{"unknown kind", "DELETE", "/v1/actors/conter/a", nil, 404, `Did you mean "counter"?`},
		{"unknown kind", "GET", "/v1/actors/conter/watch", nil, 404, `Did you mean "counter"?`},
		{"unknown kind", "POST", "/v1/outcome/conter/a", nil, 404, `Did you mean "counter"?`},
		{"kind of the system", "GET", "/v1/actors/ring/table", nil, 404, "there is no kind"},
		{"kind of the system", "DELETE", "/v1/actors/ring/table", nil, 404, "there is no kind"},
		{"PUT of an actor", "PUT", "/v1/actors/counter/a", nil, 405, "GET, DELETE"},
		{"DELETE of a kind", "DELETE", "/v1/actors/counter", nil, 405, "GET"},
		{"DELETE of a method", "DELETE", "/v1/actors/counter/a/Add", nil, 405, "POST"},
		{"POST to a watch", "POST", "/v1/actors/counter/a/watch", nil, 405, "GET"},
		{"GET of an outcome", "GET", "/v1/outcome/counter/a", nil, 405, "POST"},
		{"bad key", "GET", "/v1/actors/counter/a%0Ab", nil, 400, "control character"},
		{"bad key", "DELETE", "/v1/actors/counter/a%0Ab", nil, 400, "control character"},
		{"bad key", "GET", "/v1/actors/counter/a%0Ab/watch", nil, 400, "control character"},
		{"bad parameter", "GET", "/v1/actors/counter?prefx=a", nil, 400, `Did you mean "prefix"?`},
		{"bad limit", "GET", "/v1/actors/counter?limit=1001", nil, 400, "1 to 1000"},
		{"bad count", "GET", "/v1/actors/counter?count=yes", nil, 400, "true nor false"},
		{"two prefixes", "GET", "/v1/actors/counter?prefix=a&prefix=b", nil, 400, "2 times"},
		{"bad read", "GET", "/v1/actors/counter/a", []string{"Read", "eventual"}, 400, "max-lag"},
		{"no lag", "GET", "/v1/actors/counter/a", []string{"Read", "stale"}, 400, "max-lag"},
		{"bad lag", "GET", "/v1/actors/counter/a", []string{"Read", "stale; max-lag=soon"}, 400, "duration"},
		{"long lag", "GET", "/v1/actors/counter/a", []string{"Read", "stale; max-lag=25h"}, 400, "24h"},
		{"bad part", "GET", "/v1/actors/counter/a", []string{"Read", "stale; maxlag=1s"}, 400, "max-lag"},
		{"stale command", "POST", "/v1/actors/counter/a/Add", []string{"Read", "stale; max-lag=1s"}, 400, "is a command"},
		{"bad position", "GET", "/v1/actors/counter/watch?from=yesterday", nil, 400, "start, now"},
		{"no key of an outcome", "POST", "/v1/outcome/counter/a?method=Add", nil, 400, "Idempotency-Key is missing"},
		{"outcome of a query", "POST", "/v1/outcome/counter/a?method=Get", []string{"Idempotency-Key", "k"}, 400, "is a query"},
		{"outcome of no method", "POST", "/v1/outcome/counter/a?method=Ad", []string{"Idempotency-Key", "k"}, 404, `Did you mean "Add"?`},
		{"bad age", "POST", "/v1/outcome/counter/a?age=old", []string{"Idempotency-Key", "k"}, 400, "duration"},
		{"outcome of a kind", "POST", "/v1/outcome/counter", nil, 404, "{kind}/{key}"},
	} {
		got := n.do(test.method, test.path, "", test.headers...)
		if p := n.problem(got); got.status != test.status || !strings.Contains(p.Message, test.says) {
			t.Errorf("%s: %s %s: got %d %s, want %d with %q",
				test.name, test.method, test.path, got.status, got.body, test.status, test.says)
		}
		if test.status == http.StatusMethodNotAllowed && got.header.Get("Allow") == "" {
			t.Errorf("%s: no Allow header", test.name)
		}
	}
}

// gRPC has the same requests.
func TestDirectoryOverRPC(t *testing.T) {
	n := start(t)
	for i := range 5 {
		n.add(fmt.Sprintf("k%d", i), "1", "Idempotency-Key", "key")
	}
	const service = "/ringmaster.ActorService/"
	h2c := n.h2c()
	list := connect.NewClient[messages.ListRequest, messages.ListResponse](h2c, "http://"+n.addr+service+"List", connect.WithGRPC())
	page, err := list.CallUnary(t.Context(), connect.NewRequest(&messages.ListRequest{Kind: "counter", Limit: 3, MaxLagMs: 100}))
	if err != nil || len(page.Msg.GetActors()) != 3 || page.Msg.GetNext() != "k2" || page.Msg.GetLagMs() != 12 {
		t.Errorf("list: %v %v", page, err)
	}
	read := connect.NewClient[messages.ReadRequest, messages.ReadResponse](h2c, "http://"+n.addr+service+"Read", connect.WithGRPC())
	actor, err := read.CallUnary(t.Context(), connect.NewRequest(&messages.ReadRequest{Kind: "counter", Key: "k1"}))
	if err != nil || string(actor.Msg.GetActor().GetState()) != "\x08\x01" ||
		!strings.HasSuffix(actor.Msg.GetStateType(), ".Counter") || actor.Msg.GetNode() != "n1" {
		t.Errorf("read: %v %v", actor, err)
	}
	outcome := connect.NewClient[messages.OutcomeRequest, messages.OutcomeResponse](h2c,
		"http://"+n.addr+service+"Outcome", connect.WithGRPC())
	became, err := outcome.CallUnary(t.Context(),
		connect.NewRequest(&messages.OutcomeRequest{Kind: "counter", Key: "k1", IdempotencyKey: "key"}))
	if err != nil || became.Msg.GetState() != messages.OutcomeState_OUTCOME_STATE_COMMITTED ||
		string(became.Msg.GetPayload()) != "\x08\x01" {
		t.Errorf("outcome: %v %v", became, err)
	}
	remove := connect.NewClient[messages.DeleteRequest, messages.DeleteResponse](h2c, "http://"+n.addr+service+"Delete", connect.WithGRPC())
	for range 2 {
		gone, err := remove.CallUnary(t.Context(), connect.NewRequest(&messages.DeleteRequest{Kind: "counter", Key: "k1"}))
		if err != nil || gone.Msg.GetNode() != "n1" {
			t.Errorf("delete: %v %v", gone, err)
		}
	}
	_, err = read.CallUnary(t.Context(), connect.NewRequest(&messages.ReadRequest{Kind: "counter", Key: "k1"}))
	if connect.CodeOf(err) != connect.CodeNotFound {
		t.Errorf("read what is gone: %v", err)
	}
	for what, err := range map[string]error{
		"kind":   second(list.CallUnary(t.Context(), connect.NewRequest(&messages.ListRequest{Kind: "conter"}))),
		"limit":  second(list.CallUnary(t.Context(), connect.NewRequest(&messages.ListRequest{Kind: "counter", Limit: 1001}))),
		"key":    second(read.CallUnary(t.Context(), connect.NewRequest(&messages.ReadRequest{Kind: "counter"}))),
		"number": second(outcome.CallUnary(t.Context(), connect.NewRequest(&messages.OutcomeRequest{Kind: "counter", Key: "k"}))),
		"session": second(outcome.CallUnary(t.Context(), connect.NewRequest(&messages.OutcomeRequest{
			Kind: "counter", Key: "k", Session: []byte("send\x00\x00\x00\x00\x00\x00\x00\x01"), Sequence: 1,
		}))),
	} {
		want := connect.CodeInvalidArgument
		if what == "kind" {
			want = connect.CodeNotFound
		}
		if connect.CodeOf(err) != want {
			t.Errorf("bad %s: %v", what, err)
		}
	}
}

func second[T any](_ T, err error) error { return err }

// Only partitions make calls for sends, timers and tasks. A client can set neither the cause
// nor the request ID of one.
func TestClientsCannotSendForActors(t *testing.T) {
	n := start(t)
	cause := &messages.Cause{
		Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{Source: 1, Sequence: 1, FromKind: "bank", FromKey: "rich"}},
	}
	stream := append([]byte("send"), 0, 0, 0, 0, 0, 0, 0, 1)
	l := n.link()
	for name, c := range map[string]*messages.Call{
		"cause":             {Kind: "counter", Key: "a", Method: "Add", Cause: cause},
		"cause of a query":  {Kind: "counter", Key: "a", Method: "Get", Query: true, Cause: cause},
		"cause of a delete": {Kind: "counter", Key: "a", Delete: true, Cause: cause},
		"empty cause":       {Kind: "counter", Key: "a", Method: "Add", Cause: &messages.Cause{}},
		"fired": {
			Kind: "counter", Key: "a", Method: "Add",
			Cause: &messages.Cause{Cause: &messages.Cause_Fired{Fired: &messages.Fired{Name: "t"}}},
		},
		"a stream's number": {Kind: "counter", Key: "a", Method: "Add", Request: &messages.RequestID{Client: stream, Sequence: 1}},
		"cause of a question": {Partition: 1, Cause: cause, Question: &messages.Question{
			Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "counter", Key: "a"}},
		}},
		"outcome of a send": {Partition: 1, Question: &messages.Question{
			Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: &messages.RequestID{Client: stream, Sequence: 1}}},
		}},
		"system partition": {Partition: 0, Question: &messages.Question{
			Question: &messages.Question_List{List: &messages.ListActors{Kind: "counter"}},
		}},
		"no such partition": {Partition: 9, Question: &messages.Question{
			Question: &messages.Question_List{List: &messages.ListActors{Kind: "counter"}},
		}},
		"empty question": {Partition: 1, Question: &messages.Question{}},
		"question and actor": {
			Partition: 1, Kind: "counter", Key: "a",
			Question: &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "counter"}}},
		},
		"delete of a method": {Kind: "counter", Key: "a", Method: "Add", Delete: true},
		"stale command":      {Kind: "counter", Key: "a", Method: "Add", MaxLagMs: 10},
	} {
		if r := l.ask(c); r.GetCode() != messages.Code_CODE_INVALID {
			t.Errorf("%s: %v", name, r)
		}
	}
	for name, c := range map[string]*messages.Call{
		"question about the ring": {
			Partition: 1, Question: &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "ring"}}},
		},
		"delete of the table": {Kind: "ring", Key: "table", Delete: true},
	} {
		if r := l.ask(c); r.GetCode() != messages.Code_CODE_NOT_FOUND {
			t.Errorf("%s: %v", name, r)
		}
	}
	n.engine.mu.Lock()
	defer n.engine.mu.Unlock()
	if len(n.engine.asked) > 0 {
		t.Errorf("the engine got %v", n.engine.asked)
	}
	_, err := connect.NewClient[messages.InvokeRequest, messages.InvokeResponse](n.client,
		"http://"+n.addr+"/ringmaster.ActorService/Invoke").
		CallUnary(context.WithoutCancel(t.Context()),
			connect.NewRequest(&messages.InvokeRequest{Kind: "counter", Key: "a", Method: "Add", Session: stream, Sequence: 1}))
	if connect.CodeOf(err) != connect.CodeInvalidArgument {
		t.Errorf("a send's request ID over Connect: %v", err)
	}
}

// ask sends one call and waits for its reply.
func (l *testLink) ask(c *messages.Call) *messages.Reply {
	l.t.Helper()
	c.Id = 1
	l.send(c)
	return l.receive(1)[1]
}

// No request message of Connect and gRPC has a field for a cause.
func TestRPCMessagesHaveNoCause(t *testing.T) {
	file := (&messages.InvokeRequest{}).ProtoReflect().Descriptor().ParentFile()
	for i := range file.Messages().Len() {
		md := file.Messages().Get(i)
		for j := range md.Fields().Len() {
			if f := md.Fields().Get(j); f.Message() != nil &&
				slices.Contains([]string{"Cause", "Call", "Turn", "Delivery"}, string(f.Message().Name())) {
				t.Errorf("%s.%s lets a client set a cause", md.Name(), f.Name())
			}
		}
	}
}
