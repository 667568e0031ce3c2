package cluster

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/messages"
)

// The states and events of other users contain secretText. No request names hiddenKey.
const (
	secretText = "S3CRETS3CRET"
	hiddenKey  = "H1DDENH1DDEN"
)

// othersKeys are the keys of other users. Most resemble alice's.
var othersKeys = []string{"bob", "bob/alice", "alice2", "alic", "Alice", "alice ", "alice%2F1", "alice\\1", "/alice", "*", "{sub}", "watch"}

// closedPaths are the paths that no end user may use, with any HTTP method.
const closedPaths = `/ /metrics /openapi.json /readyz?verbose /v1/kinds /v1/schema /v1/descriptors /v1/tickets /v1/indexes /v1/status /v1/ring /v1/audit
	/grpc.reflection.v1.ServerReflection/ServerReflectionInfo /grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo
	/v1/counts /v1/actors/{kind} /v1/actors/{kind}?where /v1/actors/{kind}/watch /ringmaster.ActorService/List /ringmaster.ActorService/Find
	/v1/actors/{kind}?states /ringmaster.ActorService/Search /ringmaster.ActorService/Page /v1/actors/{kind}/{key}?bucket
	/v1/members /v1/members/{name}/{decision} /v1/members/{name}/drain /v1/members/{name}/undrain /v1/members/{name}/decommission
	/v1/members/{name}/recommission /v1/events /v1/events/watch /v1/history /v1/history/node /v1/masterships /v1/dashboard/watch
	/v1/load /v1/load/node /v1/releases /v1/releases/node /v1/stop/node /v1/samples/watch
	/v1/dashboard/node /v1/rebalance /v1/rebalance/plan /v1/rebalance/apply /v1/rebalance/cancel /v1/upgrade /v1/upgrade/finalize
	/v1/recover /v1/recover/copy /v1/recover/copies /v1/chaos /v1/chaos/nodes /v1/chaos/nodes/{name}/{fault} /v1/tasks /v1/tasks/node
	/v1/erasures /v1/topics /v1/backup/program /v1/types
	/v1/failing /v1/failing/retry /v1/failing/discard /v1/backup/hold /v1/backup/release /v1/backup/rows /v1/restore /v1/restore/chunk
	/v1/restore/state /v1/access/file /v1/certificates /v1/join-tokens /v1/join-tokens/revoke /v1/subscriptions /v1/subscriptions/show
	/v1/access/sync /v1/certificates/sync /v1/certificates/sync/node /v1/backup/revocations /v1/restore/revocations
	/v1/work/pause /v1/work/resume /v1/dev/advance /v1/recover/transactions
	/v1/subscriptions/create /v1/subscriptions/update /v1/subscriptions/pause /v1/subscriptions/resume /v1/subscriptions/delete
	/v1/subscriptions/skip /v1/subscriptions/resend /v1/keyring /v1/keyring/add /v1/keyring/use /v1/keyring/remove /v1/keyring/node
	/v1/backups /v1/backups/schedule /v1/backups/run /v1/backups/node /v1/backups/node/check /v1/backups/node/sweep
	/v1/workflows /v1/workflows/{kind} /ringmaster.workflow.WorkflowService/ListRuns`

// harmlessRoutes answer end users, but concern no actor.
var harmlessRoutes = []string{
	"GET /healthz", "GET /readyz", "POST /grpc.health.v1.Health/Check", "POST /grpc.health.v1.Health/Watch",
	"GET /v1/access", "GET /v1/link", "GET /v1/join", "POST /v1/join",
}

// actorRequests returns the requests of each route that concerns one actor.
func actorRequests(key string) map[string][]siteRequest {
	path := "diary/" + strings.ReplaceAll(url.PathEscape(key), "watch", "%77atch")
	at, service := "/v1/actors/"+path, "/ringmaster.ActorService/"
	named := func(more string) string { return fmt.Sprintf(`{"kind":"diary","key":%q%s}`, key, more) }
	customer := fmt.Sprintf(`{"customer":%q}`, key)
	return map[string][]siteRequest{
		"GET /v1/actors/{kind}/{key}":         {httpRequest("GET "+at, ""), httpRequest("HEAD "+at, "")},
		"GET /v1/actors/{kind}/{key}/watch":   {httpRequest("GET "+at+"/watch?from=start", "")},
		"GET /v1/actors/{kind}/{key}/history": {httpRequest("GET "+at+"/history", ""), {line: "GET " + at + "/history", node: 1}},
		"POST /v1/actors/{kind}/{key}/{method}": {
			httpRequest("POST "+at+"/Write", `"x"`), httpRequest("POST "+at+"/Read", `""`, "Read", "stale; max-lag=10s"),
			httpRequest("POST "+at+"/Read?until=value!%3D1", `""`),
		},
		"GET /v1/actors/{kind}/{key}/{method}/live": {httpRequest("GET "+at+"/Read/live?request=%22%22", "")},
		"DELETE /v1/actors/{kind}/{key}":            {httpRequest("DELETE "+at, "")},
		"POST /v1/outcome/{kind}/{key}":             {httpRequest("POST /v1/outcome/"+path, "", "Idempotency-Key", "first")},
		"POST /{service}/{method}": {
			rpcRequest("/shop.CartService/GetCart", customer), streamRequest("/shop.CartService/LiveCart", customer),
			rpcRequest("/shop.CartService/AddItem", fmt.Sprintf(`{"customer":%q,"product":"tea","quantity":1}`, key),
				"Idempotency-Key", "tea"),
			rpcRequest("/shop.CartService/AddItem", customer, "Idempotency-Key", "tea", "Outcome", "resolve"),
		},
		"POST " + service + "Invoke": {
			rpcRequest(service+"Invoke", named(`,"method":"Read"`)), rpcRequest(service+"Invoke", named(`,"method":"Write"`)),
		},
		"POST " + service + "Live":    {streamRequest(service+"Live", named(`,"method":"Read"`))},
		"POST " + service + "Delete":  {rpcRequest(service+"Delete", named(""))},
		"POST " + service + "Outcome": {rpcRequest(service+"Outcome", named(`,"idempotencyKey":"first"`))},
		"POST " + service + "Read":    {rpcRequest(service+"Read", named(""))},
		"POST " + service + "Watch":   {streamRequest(service+"Watch", named(`,"from":"start"`))},

		"POST /v1/read-together": {togetherRequest(named(`,"method":"Read","request":""`))},
		"POST " + togetherRPC:    {rpcRequest(togetherRPC, `{"calls":[`+named(`,"method":"Read"`)+`]}`)},
	}
}

// oddRequests spell paths in ways that a guard and a handler could read differently.
func oddRequests() (list []siteRequest) {
	for path := range strings.FieldsSeq(`diary/alice/../bob diary/alice%2F..%2Fbob diary/alice/%2E%2E/bob diary/./bob diary//bob /diary/bob
		diary/%62ob %64iary/bob diary%2Fbob diary/alice%00 diary/alice;bob diary/alice/bob diary/alice/watch/bob diary/ diary diary/watch
		diary/%77atch ring/table ringmaster-subscription/alice product/alice diar/alice`) {
		for _, end := range []string{"", "/", "/Read", "/Read/live", "/watch", "/history", "?key=bob", "?prefix=b", "?states=true"} {
			for _, method := range []string{"GET", "POST", "DELETE"} {
				list = append(list, httpRequest(method+" /v1/actors/"+path+end, ""))
			}
		}
		list = append(list, httpRequest("POST /v1/outcome/"+path, "", "Idempotency-Key", "first"))
	}
	admin := `{"name":"admin","roles":["admin"]}`
	return append(list,
		httpRequest("GET /v1/nothing", ""), httpRequest("GET //v1/actors/diary/bob", ""), httpRequest("GET /v1/actors", ""),
		httpRequest("GET /v1/actors/diary/bob", "", access.HeaderIdentity, admin, "Ringmaster-Passed-On-To", "n2"),
		rpcRequest("/shop.CartService/GetCart", `{}`, "Actor-Key", "bob"),
		rpcRequest("/shop.CartService/GetCart", `{"customer":"bob"}`, "Actor-Key", "alice"),
		rpcRequest("/shop.CartService/GetCart", `{"customer":"alice"}`, "Actor-Key", "bob"),
		rpcRequest("/shop.CartServic%65/GetCart", `{"customer":"bob"}`),
		rpcRequest("/shop.ProductService/GetSales", `{}`, "Product-Id", "alice"),
		rpcRequest("/ringmaster.ActorService/Read", `{"kind":"diary"}`),
		rpcRequest("/ringmaster.ActorService/Read", `{"kind":"diar","key":"alice"}`),
		streamRequest("/ringmaster.ActorService/Watch", `{"kind":"diary","from":"start"}`),
	)
}

// linkCalls returns the calls of each route on a link. With "" they concern a whole kind.
func linkCalls(key string, partitions uint32) map[string][]*messages.Call {
	ask := func(q *messages.Question) *messages.Call {
		return &messages.Call{Partition: ring.Partition("diary", key, partitions), Question: q, Query: true}
	}
	read := func() *messages.Call { return &messages.Call{Kind: "diary", Key: key, Method: "Read", Query: true} }
	stale := read()
	live := read()
	stale.MaxLagMs, live.Follow = 10_000, &messages.Follow{}
	queries := []*messages.ActorQuery{{Kind: "diary", Key: "alice", Method: "Read"}, {Kind: "diary", Key: key, Method: "Read"}}
	together := ask(&messages.Question{Question: &messages.Question_Together{Together: &messages.ReadTogether{Queries: queries}}})
	return map[string][]*messages.Call{
		access.RouteLinkCall: {
			read(), stale, live, together, {Kind: "diary", Key: key, Method: "Write"}, {Kind: "diary", Key: key, Delete: true},
		},
		access.RouteLinkRead: {
			ask(&messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "diary", Key: key}}}),
			ask(&messages.Question{Question: &messages.Question_Find{Find: &messages.FindActors{Kind: "diary"}}}),
			ask(&messages.Question{Question: &messages.Question_Page{Page: &messages.ReadPage{
				Selection: &messages.ReadPage_List{List: &messages.ListActors{Kind: "diary", Prefix: key}}, States: true, StateBytes: 1000,
			}}}),
			ask(&messages.Question{Question: &messages.Question_Failing{Failing: &messages.AskFailing{}}}),
			ask(&messages.Question{Question: &messages.Question_Erasures{Erasures: &messages.AskErasures{}}}),
			ask(&messages.Question{Question: &messages.Question_Permits{Permits: &messages.AskPermits{}}}),
			ask(&messages.Question{Question: &messages.Question_Changes{Changes: &messages.ReadChanges{}}}),
			ask(&messages.Question{Question: &messages.Question_Hurry{Hurry: &messages.Hurry{}}}),
			ask(&messages.Question{Question: &messages.Question_EnterGate{EnterGate: &messages.EnterGate{}}}),
			ask(&messages.Question{Question: &messages.Question_LeaveGate{LeaveGate: &messages.LeaveGate{}}}),
			ask(&messages.Question{Question: &messages.Question_Unlock{Unlock: &messages.ReadUnlock{
				Actor: &messages.ActorName{Kind: "diary", Key: key},
			}}}),
		},
		access.RouteLinkWatch: {
			ask(&messages.Question{Question: &messages.Question_Watch{Watch: &messages.WatchEvents{Kind: "diary", Key: key}}}),
		},
		access.RouteLinkList: {
			ask(&messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "diary", Prefix: key}}}),
			ask(&messages.Question{Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: "diar"}}}),
		},
		access.RouteLinkOutcome: {
			ask(&messages.Question{
				Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: wire.KeyRequestID("diary", key, "first")}},
			}),
		},
	}
}

// walk tries the routes with one credential of alice.
type walk struct {
	*site
	token string
	link  *client.Client
	// kinds are those of which alice may do everything with her own actor.
	kinds string
}

// inspect fails if a response has data of another actor, as text or in base64.
func (w *walk) inspect(request, response string) {
	w.t.Helper()
	for _, secret := range []string{secretText, hiddenKey} {
		forms := []string{secret}
		for shift := range 3 {
			forms = append(forms, base64.StdEncoding.EncodeToString([]byte(secret[shift:shift+9])))
		}
		if slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(response, form) }) {
			w.t.Errorf("%s reveals %s: %s", request, secret, response)
		}
	}
}

// try sends a request and returns its status. Only harmless routes may name other kinds.
func (w *walk) try(r siteRequest) int {
	w.t.Helper()
	status, text := w.do(w.token, r)
	w.inspect(r.line+" "+r.body, text)
	if status >= 400 && strings.Contains(text, "product") && !strings.Contains(strings.ToLower(r.line), "product") {
		w.t.Errorf("%s lists other kinds: %s", r.line, text)
	}
	return status
}

func (w *walk) submit(c *messages.Call) messages.Code {
	w.t.Helper()
	request := c.String()
	replies := make(chan *messages.Reply, 1)
	w.link.Go(c, func(r *messages.Reply) { replies <- r })
	reply := await(w.t, request, replies)
	text, err := proto.Marshal(reply)
	w.must(err)
	w.inspect(request, string(text))
	return reply.GetCode()
}

// route tries one row of the table. It reports whether it knows the route.
func (w *walk) route(route string) bool {
	method, path, _ := strings.Cut(route, " ")
	switch {
	case actorRequests("")[route] != nil:
		w.actorRoute(route)
	case route == batchRoute || route == batchInvokeRoute || route == batchStreamRoute:
		w.batchRoute(route)
	case route == liveRoute:
		w.liveRoute()
	case route == "GET /v1/socket": // see TestSocketCallsAndLiveQueries
	case linkCalls("", 1)[route] != nil:
		w.linkRoute(route)
	case slices.Contains(harmlessRoutes, route):
		w.try(httpRequest(route, ""))
	case slices.Contains(strings.Fields(closedPaths), path):
		path = strings.NewReplacer(
			"{kind}", "diary", "{key}", "alice", "{name}", "n2", "{decision}", "drain", "{fault}", "pause").Replace(path)
		r := httpRequest(method+" "+path,
			`{"kind":"diary","key":"alice","methods":["Read"],"subject":"bob"}`, "Content-Type", "application/json")
		if status := w.try(r); status != http.StatusForbidden {
			w.t.Errorf("%s: status %d", r.line, status)
		}
	case runRequests("")[route] != nil:
		w.runRoute(route)
	case route == access.RouteKnown:
		for _, r := range oddRequests() {
			w.try(r)
		}
	case route == routes.Relay:
		for _, path := range []string{"/v1/status", "/v1/actors/diary/alice", "/v1/link"} {
			if status := w.try(httpRequest("GET /v1/nodes/another"+path, "")); status != http.StatusForbidden {
				w.t.Errorf("relay of %s: status %d", path, status)
			}
		}
	case route == access.RouteDebug:
		w.debugRoute()
	default:
		return route == access.RouteForward // see TestForwardedEndUsers
	}
	return true
}

// writeOwn creates her diary, which she may have deleted.
func (w *walk) writeOwn() {
	_, err := diaryWrite.Call(within(w.t, patience), w.Nodes()[0].Client(), "alice", wrapperspb.String("own"))
	w.must(err)
}

func (w *walk) actorRoute(route string) {
	for _, key := range othersKeys {
		for _, r := range actorRequests(key)[route] {
			if status := w.try(r); status != http.StatusForbidden {
				w.t.Errorf("%s %q: status %d", r.line, r.body, status)
			}
		}
	}
	// The same requests work for her own actor, so it is the key that the guard has rejected.
	for _, r := range actorRequests("alice")[route] {
		kind := "diary"
		if strings.Contains(r.line, "/shop.") {
			kind = "cart"
		}
		w.writeOwn()
		if status := w.try(r); status != map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[strings.Contains(w.kinds, kind)] {
			_, text := w.do(w.token, r)
			w.t.Errorf("%s %q: status %d for her own actor: %s", r.line, r.body, status, text)
		}
	}
}

func (w *walk) linkRoute(route string) {
	partitions := w.Nodes()[0].engine.Route().GetPartitionCount()
	for _, key := range append([]string{""}, othersKeys...) {
		for _, c := range linkCalls(key, partitions)[route] {
			if code := w.submit(c); code != messages.Code_CODE_FORBIDDEN {
				w.t.Errorf("%v: %v", c, code)
			}
		}
	}
	for _, c := range linkCalls("alice", partitions)[route] {
		q := c.GetQuestion()
		want := messages.Code_CODE_FORBIDDEN
		if strings.Contains(w.kinds, "diary") && (q == nil || q.GetRead() != nil || q.GetWatch() != nil || q.GetTogether() != nil) {
			want = messages.Code_CODE_OK
		}
		w.writeOwn()
		if code := w.submit(c); code != want {
			w.t.Errorf("%v: %v for her own actor", c, code)
		}
	}
}

func (w *walk) debugRoute() {
	request := httptest.NewRequest(http.MethodGet, "/debug/pprof/heap", nil)
	response := httptest.NewRecorder()
	request.Header.Set("Authorization", "Bearer "+w.token)
	w.Nodes()[0].server.Guarded(access.RouteDebug, http.NotFoundHandler()).ServeHTTP(response, request)
	if response.Code != http.StatusForbidden {
		w.t.Errorf("the debug listener: status %d", response.Code)
	}
}

// othersData returns the states and histories of the other users' actors.
func (s *site) othersData() (data string) {
	for _, key := range append([]string{hiddenKey}, othersKeys...) {
		for _, path := range []string{"diary/%s", "diary/%s/history", "cart/%s", "cart/%s/history"} {
			response := s.open("admin",
				httpRequest("GET /v1/actors/"+fmt.Sprintf(path, strings.ReplaceAll(url.PathEscape(key), "watch", "%77atch")), ""))
			var view struct {
				Version, State any
				Turns          []struct{ Index, Result any }
			}
			s.must(json.NewDecoder(response.Body).Decode(&view))
			if response.StatusCode != http.StatusOK {
				s.t.Fatalf("%s of %s: %s", path, key, response.Status)
			}
			data += fmt.Sprintln(key, view)
		}
	}
	return data
}

// End users try every route of the table, and every request on a link.
func TestEndUsersOnEveryRoute(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testEndUsersOnEveryRoute)
}

func testEndUsersOnEveryRoute(t *testing.T) {
	s := startSite(t, 2, func(c *Config) { c.AllowChaos = true })
	for _, key := range append([]string{hiddenKey}, othersKeys...) {
		_, err := diaryWrite.Call(within(t, patience), s.Nodes()[0].Client(),
			key, wrapperspb.String(secretText), actors.Idempotent("first"))
		s.must(err)
		s.expect("admin", rpcRequest("/shop.CartService/AddItem", fmt.Sprintf(`{"customer":%q,"product":%q,"quantity":1}`,
			key, secretText)), http.StatusOK, secretText)
	}
	before := s.othersData()
	ticketFor := func(kind string, methods ...string) string {
		text, err := ticket.Issue("admin", ticket.Ticket{
			Actor: actors.ActorID{Kind: kind, Key: "alice"}, Methods: methods, ReadState: true, Subject: "alice",
		})
		s.must(err)
		return text
	}
	for _, w := range []*walk{
		{token: s.login("alice", map[string]any{"groups": "members"}), kinds: "diary cart review"},
		{token: ticketFor("diary", "Write", "Read", "(delete)"), kinds: "diary"},
		{token: ticketFor("cart", "AddItem", "GetCart"), kinds: "cart"},
	} {
		w.site = s
		w.link = s.dial(w.token)
		for _, rule := range access.Rules() {
			if !w.route(rule.Route) {
				t.Errorf("this test does not know the route %q; add it to closedPaths, or its requests to actorRequests or runRequests",
					rule.Route)
			}
		}
	}
	if after := s.othersData(); after != before || !strings.Contains(before, secretText) {
		t.Errorf("the other actors before:\n%s\nafter:\n%s", before, after)
	}
}

func TestEndUsersAreTestedWithEveryQuestion(t *testing.T) {
	tried := map[protoreflect.Name]bool{}
	oneof := new(messages.Question).ProtoReflect().Descriptor().Oneofs().ByName("question")
	for _, calls := range linkCalls("a", 1) {
		for _, c := range calls {
			if q := c.GetQuestion(); q != nil {
				tried[q.ProtoReflect().WhichOneof(oneof).Name()] = true
			}
		}
	}
	for i := range oneof.Fields().Len() {
		if name := oneof.Fields().Get(i).Name(); !tried[name] {
			t.Errorf("linkCalls lacks the question %s", name)
		}
	}
}
