package cluster

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

const diaries = "/v1/actors/diary/"

// submitCall sends a call as it is.
func submitCall(t *testing.T, c *client.Client, call *messages.Call) *messages.Reply {
	t.Helper()
	replies := make(chan *messages.Reply, 1)
	c.Go(call, func(r *messages.Reply) { replies <- r })
	return await(t, "the reply", replies)
}

func TestAccessFileOverridesDebugTrustCallers(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testAccessFileOverridesDebugTrustCallers)
}

func testAccessFileOverridesDebugTrustCallers(t *testing.T) {
	s := startSite(t, 1, func(c *Config) { c.AllowChaos, c.DebugTrustCallers = true, true })
	call := &messages.Call{Kind: "diary", Key: "shared", Method: "Who", Query: true, Caller: "admin", Claims: &messages.CallerClaims{}}
	if reply := submitCall(t, s.dial(s.login("alice", nil)), call); !bytes.Contains(reply.GetPayload(), []byte("{alice true")) {
		t.Errorf("got %v", reply)
	}
}

func TestHandlersSeeTheirCaller(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testHandlersSeeTheirCaller)
}

func testHandlersSeeTheirCaller(t *testing.T) {
	s := startSite(t, 3, nil)
	alice := s.login("alice", map[string]any{"org": "acme", "phone": "1"})
	const want = "{alice true map[org:[acme]]}"
	for node := range 3 { // two of them pass the calls on
		for _, r := range []siteRequest{
			httpRequest("POST "+diaries+"shared/Who", `""`), httpRequest("POST "+diaries+"shared/Who", `""`, "Read", "stale; max-lag=10s"),
			httpRequest("GET "+diaries+"shared/Who/live?request=%22%22", ""),
		} {
			r.node = node
			defer s.open(s.login("bob", nil), r).Body.Close() // alice must not share his evaluation
			s.expect(alice, r, http.StatusOK, want)
			s.expect("backend", r, http.StatusOK, "{backend false map[]}")
		}
	}
	forged := &messages.CallerClaims{Claims: []*messages.CallerClaim{{Name: "org", Values: []string{"other"}}}}
	reply := submitCall(t, s.dial(alice),
		&messages.Call{Kind: "diary", Key: "shared", Method: "Who", Query: true, Caller: "admin", Claims: forged})
	if !bytes.Contains(reply.GetPayload(), []byte(want)) {
		t.Errorf("over a link: %v", reply)
	}
	if got, err := diaryWho.Call(within(t, patience), s.Nodes()[0].Client(), "shared", nil); got.GetValue() != "{ false map[]}" {
		t.Errorf("within the process: %v, %v", got, err)
	}
	// The nodes have no certificates, and recognize each other nevertheless.
	s.expect("admin", httpRequest("GET /v1/keyring", ""), http.StatusOK, `"n3"`)
	if _, text := s.do("admin", httpRequest("GET /v1/history", "")); strings.Contains(text, `"missing":["`) {
		t.Errorf("nodes reject each other: %s", text)
	}
	s.expect("", httpRequest("GET /v1/status", ""), http.StatusUnauthorized, "")
}

func TestAccessFileWithoutTLSNeedsLoopback(t *testing.T) {
	for _, change := range []func(*Config){func(c *Config) { c.Insecure = true }, func(c *Config) { c.Listen = "0.0.0.0:0" }} {
		cfg := testConfig(t)
		cfg.AccessFile = filepath.Join(t.TempDir(), "access.yaml")
		change(&cfg)
		if _, err := Start(t.Context(), cfg); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "clear text") {
			t.Errorf("got %v", err)
		}
	}
}

func TestEndUsersGetOnlyWhatIsGranted(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testEndUsersGetOnlyWhatIsGranted)
}

func testEndUsersGetOnlyWhatIsGranted(t *testing.T) {
	s := startSite(t, 1, nil)
	for _, token := range []string{s.login("alice", nil), s.ticket("alice", "alice", 0)} {
		s.expect(token, httpRequest("POST "+diaries+"alice/Write", `"`+secretText+`"`), http.StatusOK, "")
		s.expect(token, httpRequest("DELETE "+diaries+"alice", ""), http.StatusForbidden, "permission to delete")
		for _, path := range []string{"alice", "alice/watch", "alice/history"} {
			s.expect(token, httpRequest("GET "+diaries+path, ""), http.StatusForbidden, "read_state")
		}
		link := s.dial(token)
		if err := link.DeleteActor(t.Context(), actors.ActorID{Kind: "diary", Key: "alice"}); actors.CodeOf(err) != actors.CodeForbidden {
			t.Errorf("a deletion over a link: %v", err)
		}

		// The errors of handlers can quote the state.
		_, called := diaryFail.Call(t.Context(), link, "alice", nil)
		_, waited := diaryFail.WaitUntil(t.Context(), link, "alice", nil, func(diaryText) bool { return true })
		texts := []string{fmt.Sprint(called), fmt.Sprint(waited)}
		for _, r := range []siteRequest{
			httpRequest("POST "+diaries+"alice/Fail", `""`), httpRequest("POST "+diaries+"alice/Fail?until=value!%3D1", `""`),
			httpRequest("GET "+diaries+"alice/Fail/live?request=%22%22", ""),
		} {
			_, text := s.do(token, r)
			texts = append(texts, text)
			s.expect("backend", r, http.StatusInternalServerError, secretText)
		}
		for _, text := range texts {
			if strings.Contains(text, secretText) || !strings.Contains(text, "the handler failed") {
				t.Errorf("got %s", text)
			}
		}
	}
}

func TestEndUsersHaveTheirOwnRequestIDs(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testEndUsersHaveTheirOwnRequestIDs)
}

func testEndUsersHaveTheirOwnRequestIDs(t *testing.T) {
	s := startSite(t, 1, nil)
	alice := s.login("alice", nil)
	bob := s.ticket("bob", "shared", 0)
	write := func(key string) siteRequest {
		return httpRequest("POST "+diaries+"shared/Write", `"x"`, "Idempotency-Key", key)
	}
	outcome := func(key string) siteRequest {
		return httpRequest("POST /v1/outcome/diary/shared", "", "Idempotency-Key", key)
	}

	// Bob fences only his own request, and learns nothing about those of others.
	s.expect(alice, write("1"), http.StatusOK, `"alice:x "`)
	s.expect(bob, outcome("1"), http.StatusOK, "fenced")
	s.expect(bob, outcome("2"), http.StatusOK, "fenced")
	s.expect(alice, write("2"), http.StatusOK, `"alice:x alice:x "`)
	s.expect("backend", write("2"), http.StatusOK, `"alice:x alice:x backend:x "`)
	s.expect(alice, outcome(`"1"`), http.StatusOK, "committed")

	// A retry counts once, also with a new ticket or token, and over a link.
	s.expect(bob, write("3"), http.StatusOK, `backend:x bob:x "`)
	s.expect(s.ticket("bob", "shared", time.Hour), write("3"), http.StatusOK, `backend:x bob:x "`)
	links := []*client.Client{s.dial(s.login("alice", map[string]any{"org": "new"})), s.dial(bob)}
	if got, err := diaryWrite.Call(t.Context(), links[0], "shared", wrapperspb.String("x"),
		actors.Idempotent("1")); got.GetValue() != "alice:x " {
		t.Errorf("a retry over a link: %v, %v", got, err)
	}

	// A known session is of no use to another user either.
	session := bytes.Repeat([]byte{7}, 16)
	call := func(sequence uint64) *messages.Call {
		return &messages.Call{
			Kind: "diary", Key: "shared", Method: "Write", Request: &messages.RequestID{Client: session, Sequence: sequence, LowWater: 1},
		}
	}
	state := func(c *client.Client, sequence uint64) messages.OutcomeState {
		o, err := c.Outcome(t.Context(),
			actors.Request{Kind: "diary", Key: "shared", Client: session, Sequence: sequence, LowWater: 1, Made: time.Now()})
		s.must(err)
		return o.GetState()
	}
	submitCall(t, links[0], call(1))
	got := fmt.Sprint(state(links[1], 1), state(links[1], 2), submitCall(t, links[0], call(2)).GetCode(), state(links[0], 1))
	//nolint:dupword // a list of values
	if want := "OUTCOME_STATE_FENCED OUTCOME_STATE_FENCED CODE_OK OUTCOME_STATE_COMMITTED"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTicketsOverHTTP(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTicketsOverHTTP)
}

func testTicketsOverHTTP(t *testing.T) {
	s := startSite(t, 3, func(c *Config) { c.AllowOrigins = []string{"http://localhost:8080"} })
	issue := func(fields string) siteRequest {
		return httpRequest("POST /v1/tickets", `{"kind":"diary","key":"a/1","subject":"alice","methods":["Who"]`+fields+`}`)
	}
	var issued struct {
		Ticket  string
		Expires time.Time
	}
	s.must(json.NewDecoder(s.open("backend", issue(`,"claims":{"org":"acme","groups":["a","b"]},"lifetime":"1h"`)).Body).Decode(&issued))
	if left := time.Until(issued.Expires); left > time.Hour || left < time.Hour/2 {
		t.Errorf("it expires at %v", issued.Expires)
	}
	s.must(s.Kill("n1"))
	s.must(s.Restart(t.Context(), "n1"))
	ready(t, s.Local)
	for node := range 3 {
		live := httpRequest("GET "+diaries+"a%2F1/Who/live?ticket="+issued.Ticket+"&request=%22%22",
			"", "Accept", "text/event-stream", "Origin", "http://localhost:8080")
		live.node = node
		s.expect("", live, http.StatusOK, "{alice true map[groups:[a b] org:[acme]]}")
		s.expect("", live, http.StatusOK, "Access-Control-Allow-Origin:[http://localhost:8080]")
	}
	s.expect(issued.Ticket, httpRequest("POST "+diaries+"a%2F1/Write", `""`), http.StatusForbidden, `the method \"Write\"`)
	s.expect(issued.Ticket, issue(""), http.StatusForbidden, "end user")
	s.expect("backend", issue(`,"kind":"cart"`), http.StatusForbidden, `the kind \"cart\"`)
	s.expect("backend", issue(`,"read_state":true`), http.StatusForbidden, "read_state")
	s.expect("backend", issue(`,"methods":["Wo"]`), http.StatusNotFound, `Did you mean \"Who\"`)
	s.expect("backend", issue(`,"methods":["Lock"]`), http.StatusBadRequest, "diary.Lock is internal")
	s.expect("backend", issue(`,"lifetime":"2d"`), http.StatusBadRequest, "24h")
	s.expect("backend", issue(`,"subject":"a\ud83d"`), http.StatusBadRequest, "half of a character")
	s.expect("backend", issue(`,"method":"Who"`), http.StatusBadRequest, "unknown field")
	s.expect("", httpRequest("GET /v1/access?ticket=backend", ""), http.StatusBadRequest, "not a ticket")
	s.expect("admin", httpRequest("POST "+diaries+"alice/Who?ticket=42", `""`), http.StatusOK, "admin")
	s.expect("", httpRequest("POST "+diaries+"alice/Who?ticket=admin", `""`), http.StatusUnauthorized, "")
	s.expect("admin", httpRequest("GET /v1/access?ticket="+issued.Ticket, ""), http.StatusBadRequest, "only one")
	s.reload(access.AddToken(s.file,
		access.Token{Name: "web", Hash: access.HashOf("web"), Roles: access.RoleList{"caller"}}))
	s.expect("web", issue(""), http.StatusForbidden, "--tickets")
}

// A node that lacks a kind forwards its requests, and the other node checks them.
func TestForwardedEndUsers(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testForwardedEndUsers)
}

func testForwardedEndUsers(t *testing.T) {
	s := startSite(t, 2, nil)
	s.must(s.Stop(within(t, patience), "n1"))
	s.nodes[0].cfg.Behaviors = []*actors.Behavior{shop.Cart(), shop.Product()}
	s.must(s.Restart(t.Context(), "n1"))
	waitFor(t, "a forwarded call", func() bool {
		status, _ := s.do("admin", httpRequest("POST "+diaries+"bob/Write", `"`+secretText+`"`))
		return status == http.StatusOK
	})
	alice := s.ticket("alice", "alice", 0)
	s.expect("", httpRequest("GET "+diaries+"alice/Who/live?request=%22%22&ticket="+alice, ""), http.StatusOK, "{alice true map[]}")
	for _, token := range []string{alice, s.login("alice", map[string]any{"groups": "members"})} {
		for route, requests := range actorRequests("bob") {
			if strings.Contains(route, "/v1/actors/") {
				s.expect(token, requests[0], http.StatusForbidden, "")
			}
		}
		// A proxy removes the headers that Connection names. The request must stay the user's, and not become the node's own.
		s.expect(token, httpRequest("POST "+diaries+"bob/Read", `""`, "Connection", "Authorization"), http.StatusForbidden, "alice needs")
	}
}

// diaryStreams returns one request for each protocol of streams. The wait comes last.
func diaryStreams() []siteRequest {
	return []siteRequest{
		httpRequest("GET "+diaries+"alice/watch", ""),
		streamRequest("/ringmaster.ActorService/Watch", `{"kind":"diary","key":"alice"}`),
		httpRequest("GET "+diaries+"alice/Read/live?request=%22%22", ""),
		streamRequest("/ringmaster.ActorService/Live", `{"kind":"diary","key":"alice","method":"Read"}`),
		httpRequest("POST "+diaries+"alice/Read?until=value%3Dnever", `""`, "Request-Timeout", "1m"),
	}
}

func TestLimitsOfEndUsers(t *testing.T) {
	testkit.Slow(t)
	t.Run("streams", func(t *testing.T) {
		s := startSite(t, 1, func(c *Config) { c.APILimits.UserStreams = 2 })
		alice := s.login("alice", map[string]any{"groups": "members"})
		link := s.dial(alice)
		first := s.open(alice, diaryStreams()[2])
		for _, r := range append(diaryStreams(), httpRequest("GET /v1/link", "", "Connection", "Upgrade", "Upgrade", wire.LinkProtocol)) {
			s.expect(alice, r, http.StatusTooManyRequests, "--user-streams")
			s.expect(alice, r, http.StatusTooManyRequests, "Retry-After")
		}
		for _, poll := range []*messages.Call{
			linkCalls("alice", 8)[access.RouteLinkCall][2], linkCalls("alice", 8)[access.RouteLinkWatch][0],
		} {
			poll.TimeoutMs = 500
			if !strings.Contains(submitCall(t, link, poll).GetMessage(), "--user-streams") {
				t.Errorf("%v was not limited", poll)
			}
		}
		s.expect(alice, httpRequest("POST "+diaries+"alice/Read", `""`), http.StatusOK, "")
		s.expect(s.ticket("bob", "alice", 0), diaryStreams()[2], http.StatusOK, "")
		first.Body.Close()
		waitFor(t, "room for a stream", func() bool { status, _ := s.do(alice, diaryStreams()[0]); return status == http.StatusOK })
	})
	t.Run("rate", func(t *testing.T) {
		s := startSite(t, 1, func(c *Config) { c.APILimits.UserRate = 1 })
		link := s.dial(s.ticket("alice", "alice", 0))
		for want, r := range map[string]siteRequest{
			"Retry-After:[1]":    httpRequest("POST "+diaries+"alice/Read", `""`),
			"resource_exhausted": rpcRequest("/ringmaster.ActorService/Invoke", `{"kind":"diary","key":"alice","method":"Read"}`),
			"Grpc-Status:[8]":    httpRequest("POST /ringmaster.ActorService/Invoke", "", "Content-Type", "application/grpc-web+proto"),
			"retry: 1":           httpRequest("GET "+diaries+"alice/Read/live", "", "Accept", "text/event-stream"),
		} {
			waitFor(t, want, func() bool {
				_, text := s.do(s.ticket("alice", "alice", 0), r) // a new ticket does not help
				return strings.Contains(text, want) && strings.Contains(text, "--user-rate") && strings.Contains(text, "Retry-After")
			})
		}
		waitFor(t, "a limited call on the link", func() bool {
			reply := submitCall(t, link, &messages.Call{Kind: "diary", Key: "alice", Method: "Read", Query: true, TimeoutMs: 100})
			return strings.Contains(reply.GetMessage(), "--user-rate") && reply.GetRetryAfterMs() > 0
		})
		s.expect(s.login("alice", nil), httpRequest("POST "+diaries+"alice/Read", `""`), http.StatusOK, "")
		for range 10 {
			s.expect("backend", httpRequest("POST "+diaries+"alice/Read", `""`), http.StatusOK, "")
		}
		if _, text := s.do("admin", httpRequest("GET /metrics", "")); strings.Contains(text, `limited_total{limit="rate"} 0`) ||
			!strings.Contains(text, `limited_total{limit="rate"}`) {
			t.Error("the metric has not counted the rejections")
		}
	})
}

func TestStreamsEndWithTheirCredentials(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testStreamsEndWithTheirCredentials)
}

func testStreamsEndWithTheirCredentials(t *testing.T) {
	s := startSite(t, 1, func(c *Config) { c.APILimits.UserStreams = 100 })
	issue := func(subject string, lifetime time.Duration) string {
		text, err := ticket.Issue("admin", ticket.Ticket{
			Actor: actors.ActorID{Kind: "diary", Key: "alice"}, Methods: []string{"Read"},
			ReadState: true, Subject: subject, Lifetime: lifetime,
		})
		s.must(err)
		return text
	}
	for _, test := range []struct {
		token func() string
		end   func()
		want  string
	}{
		{func() string { return issue("carol", 4*time.Second) }, func() {}, "has expired"},
		{
			func() string { return s.login("alice", map[string]any{"groups": "members"}) },
			func() { s.reload(access.RevokeUser(s.file, "alice")) }, "was revoked",
		},
		{func() string { return issue("bob", 0) }, func() { _, err := access.Revoke(s.file, "admin"); s.reload(err) }, "was revoked"},
	} {
		token := test.token()
		ends := make(chan string, 10)
		link := s.dial(token)
		requests := diaryStreams()
		for _, r := range requests[:len(requests)-1] {
			response := s.open(token, r)
			go func() { ends <- response.rest() }()
		}
		go func() { ends <- s.open(token, requests[len(requests)-1]).rest() }()
		go func() {
			_, err := diaryRead.WaitUntil(within(t, patience), link, "alice", nil, func(diaryText) bool { return false })
			ends <- fmt.Sprint("link: ", err)
		}()
		go func() {
			for _, err := range link.WatchEvents(within(t, patience), "diary", "alice", "") {
				ends <- fmt.Sprint("link: ", err)
				return
			}
		}()
		test.end()
		said := 0
		for range len(requests) + 2 {
			text := await(t, "the end of a stream", ends)
			if !strings.Contains(text, "unauthenticated") {
				t.Errorf("a stream ended with %q", text)
			}
			if strings.Contains(text, test.want) {
				said++
			}
		}
		// The wait may not have begun, and the Go client reports that it cannot connect again.
		if said < len(requests)-1 {
			t.Errorf("%d streams said %q", said, test.want)
		}
	}
}

// lockedLog is a log that several goroutines write.
type lockedLog struct {
	sync.Mutex
	text strings.Builder
}

func (l *lockedLog) Write(p []byte) (int, error) {
	l.Lock()
	defer l.Unlock()
	return l.text.Write(p)
}

func TestTicketsAreNeverRecorded(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTicketsAreNeverRecorded)
}

func testTicketsAreNeverRecorded(t *testing.T) {
	traces := receiveTraces(t)
	log := &lockedLog{}
	dir := t.TempDir()
	s := startSite(t, 2, func(c *Config) {
		c.Dir = dir
		c.TraceEndpoint = traces.server.URL
		c.TraceSample = 1
		c.TraceKeys = true
		c.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	good, err := ticket.Issue("admin", ticket.Ticket{
		Actor: actors.ActorID{Kind: "diary", Key: "a"}, Methods: []string{"Write", "Fail"}, ReadState: true, Subject: "alice",
	})
	s.must(err)
	parts := strings.Split(good, ".")
	recorded := map[string]string{}
	for _, text := range []string{good[:len(good)-4] + "AAAA", "x" + good, good + "&ticket=" + good, good} {
		for _, line := range []string{
			"POST " + diaries + "a/Write?", "POST " + diaries + "a/Fail?", "POST " + diaries + "b/Write?", "GET " + diaries + "a/history?",
			"GET " + diaries + "a/history?limit=%zz&", "GET " + diaries + "a/watch?from=x&",
			"POST /v1/members/n1/drain?", "GET /v1/nothing?", "GET /assets?",
			"GET /assets/?", "GET /?",
		} {
			for i, name := range []string{"ticket=", "%74icket="} { // history is forwarded from one of the nodes
				_, response := s.do("", siteRequest{
					line: line + name + text, body: `"x"`, headers: []string{"Accept", "text/html"}, node: i,
				})
				recorded["responses"] += response
			}
		}
	}
	// The node that a request is forwarded to would reject the parameter.
	for node := range 2 {
		s.expect("", siteRequest{line: "GET " + diaries + "a/history?ticket=" + good, node: node}, http.StatusOK, `"caller":"alice"`)
	}
	s.do("admin", httpRequest("POST /v1/rebalance/cancel?ticket="+good, ""))
	s.do("admin", httpRequest("POST /v1/tickets", `{"kind":"diary","key":"a","subject":"alice","methods":["Who"]}`))
	// A debug bundle has these responses, and the log.
	for _, path := range []string{"/metrics", "/v1/status", "/v1/audit", "/v1/history", "/v1/events", "/v1/failing", "/v1/dashboard/node"} {
		_, recorded[path] = s.do("admin", httpRequest("GET "+path, ""))
	}
	s.must(s.Stop(within(t, patience)))
	audit, err := os.ReadFile(filepath.Join(dir, "n1", auditFile))
	s.must(err)
	log.Lock()
	defer log.Unlock()
	traces.mu.Lock()
	defer traces.mu.Unlock()
	recorded["audit log"] = string(audit)
	recorded["log"] = log.text.String()
	recorded["traces"] = fmt.Sprint(traces.spans)
	if !strings.Contains(recorded["audit log"], "signature is wrong") || !strings.Contains(recorded["traces"], "Write") {
		t.Fatalf("the requests were not recorded:\n%s\n%.500s", audit, recorded["traces"])
	}
	for place, text := range recorded {
		for _, part := range parts {
			if strings.Contains(text, part[:24]) {
				t.Errorf("%s: a ticket appears in %s", place, text)
			}
		}
	}
}
