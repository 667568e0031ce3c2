package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const liveRoute = "POST /v1/live"

func liveRequest(queries ...string) siteRequest {
	return httpRequest(liveRoute, `{"calls":[`+strings.Join(queries, ",")+`]}`)
}

func diaryQuery(key, method, digest string) string {
	return fmt.Sprintf(`{"kind":"diary","key":%q,"method":%q,"request":"","digest":%q}`, key, method, digest)
}

type liveEvent struct {
	Call   int
	Digest string
	Reply  *string
	Error  apitypes.Problem
}

// liveEvents reads some events of POST /v1/live, and returns the last one for each query.
func (s *site) liveEvents(r *siteResponse, count int) map[int]liveEvent {
	s.t.Helper()
	events := map[int]liveEvent{}
	for count > 0 {
		line, err := r.in.ReadString('\n')
		if err != nil {
			s.t.Fatalf("%s: %q: %v", r.Status, line, err)
		}
		if data, ok := strings.CutPrefix(line, "data: "); ok {
			var e liveEvent
			s.must(json.Unmarshal([]byte(data), &e))
			events[e.Call] = e
			count--
		}
	}
	return events
}

// liveRoute follows other users' actors together with her own.
func (w *walk) liveRoute() {
	queries := []string{diaryQuery("alice", "Read", "")}
	for _, key := range append([]string{""}, othersKeys...) {
		queries = append(queries, diaryQuery(key, "Read", ""))
	}
	response := w.open(w.token, liveRequest(queries...))
	defer response.Body.Close()
	for i, e := range w.liveEvents(response, len(queries)) {
		if own := i == 0 && strings.Contains(w.kinds, "diary"); own != (e.Reply != nil) || (!own && e.Error.Code != "forbidden") {
			w.t.Errorf("%s: %+v", queries[i], e)
		}
	}
}

func TestLiveQueriesShareAStream(t *testing.T) {
	inVirtualTime(t, testLiveQueriesShareAStream)
}

func testLiveQueriesShareAStream(t *testing.T) {
	s := startSite(t, 1, nil)
	write := func(key, text string) {
		_, err := diaryWrite.Call(within(t, patience), s.Nodes()[0].Client(), key, wrapperspb.String(text))
		s.must(err)
	}
	large := strings.Repeat("x", 100_000)
	write("alice/large", large)
	write("alice", secretText)
	alice := s.login("alice", nil)
	stream := s.open(alice, liveRequest(
		diaryQuery("alice/1", "Read", ""), diaryQuery("alice/large", "Read", ""), diaryQuery("alice/1", "Who", ""),
		diaryQuery("bob", "Read", ""), diaryQuery("alice", "Write", ""), diaryQuery("alice", "Fail", ""), diaryQuery("alice", "Red", ""),
	))
	first := s.liveEvents(stream, 7)
	for i, want := range []string{"", ":" + large + " ", "{alice true map[]}"} {
		if got := first[i].Reply; got == nil || *got != want {
			t.Errorf("query %d: %.200v", i, first[i])
		}
	}
	for i, want := range map[int]string{3: "forbidden", 4: "invalid", 5: "failed", 6: "not_found"} {
		if e := first[i]; e.Error.Code != want || e.Error.Explain == "" || e.Digest != "" || strings.Contains(e.Error.Message, secretText) {
			t.Errorf("query %d: got %+v, want %s", i, e, want)
		}
	}
	write("alice/1", "new")
	if e := s.liveEvents(stream, 1)[0]; e.Reply == nil || *e.Reply != ":new " {
		t.Errorf("after a change: %+v", e)
	}

	again := s.open(alice, liveRequest(diaryQuery("alice/1", "Read", first[0].Digest), diaryQuery("alice/large", "Read", first[1].Digest)))
	if e := s.liveEvents(again, 2); e[0].Reply == nil || e[1].Reply != nil || e[1].Digest != first[1].Digest {
		t.Errorf("the second stream must have only the reply that has changed: %.300v", e)
	}
	if rest := s.open(alice, liveRequest(diaryQuery("bob", "Read", ""))).rest(); !strings.Contains(rest, "forbidden") {
		t.Errorf("a stream without queries left: %s", rest)
	}
	s.expect(alice, liveRequest(), http.StatusBadRequest, "at least one")
	s.expect("", liveRequest(diaryQuery("alice", "Read", "")), http.StatusUnauthorized, "")

	s.reload(access.RevokeUser(s.file, "alice"))
	rest := stream.rest()
	if strings.Count(rest, "data:") != 1 || !strings.Contains(rest, "event: problem\ndata: {\"code\":\"unauthenticated\"") {
		t.Errorf("after the revocation: %s", rest)
	}
}

func TestSharedStreamsCountTowardAUsersLimits(t *testing.T) {
	inVirtualTime(t, testSharedStreamsCountTowardAUsersLimits)
}

func testSharedStreamsCountTowardAUsersLimits(t *testing.T) {
	s := startSite(t, 1, func(c *Config) { c.APILimits.UserRate, c.APILimits.UserStreams = 4, 3 })
	var queries []string
	for i := range 31 {
		queries = append(queries, diaryQuery(fmt.Sprint("alice/", i), "Read", ""))
	}
	s.expect(s.login("bob", nil), liveRequest(queries...), http.StatusTooManyRequests, "--user-streams")
	// Another client makes the node follow ten of the queries.
	s.liveEvents(s.open("admin", liveRequest(queries[:10]...)), 10)
	stream := s.open(s.login("alice", nil), liveRequest(queries[:30]...))
	refused := 0
	for i, e := range s.liveEvents(stream, 30) {
		switch {
		case e.Error.Code == "overloaded" && i >= 10:
			refused++
		case e.Reply == nil:
			t.Errorf("query %d: %+v", i, e)
		}
	}
	if refused == 0 {
		t.Error("new live queries did not count toward the rate")
	}
}
