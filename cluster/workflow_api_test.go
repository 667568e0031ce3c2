package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

const reviews = "/v1/workflows/review/"

var (
	review       = workflow.New[diaryText, diaryText]("review")
	reviewDecide = workflow.NewSignal[diaryText]("review", "Decide")
	reviewCheck  = actors.NewTask[diaryText, diaryText]("review", "Check")
)

// reviewBehavior checks a text, and returns the first decision about it. The text "quick" needs
// none, "spam" is rejected, "error" fails the check, and "panic" parks the run.
func reviewBehavior() *actors.Behavior {
	run := func(r *workflow.Run, text diaryText) (diaryText, error) {
		r.SetAttribute("text", text.GetValue())
		r.SetAttribute("desk", "a=1")
		switch _, err := workflow.Task(r, "check", reviewCheck, text).Get(); {
		case err != nil:
			return nil, err
		case text.GetValue() == "quick":
			return wrapperspb.String("fine"), nil
		case text.GetValue() == "panic":
			panic(secretText)
		}
		decision, _ := reviewDecide.Receive(r, "decision", 0)
		return decision, nil
	}
	return workflow.Define(review, run, workflow.Accept(reviewDecide),
		actors.DoWith(reviewCheck, actors.TaskPolicy{MaxAttempts: 1}, func(_ context.Context, text diaryText) (diaryText, error) {
			switch text.GetValue() {
			case "spam":
				return nil, actors.Reject("spam", "no advertising")
			case "error":
				return nil, errors.New(secretText)
			}
			return text, nil
		}))
}

// awaitRun waits until the status of a run contains a text.
func (s *site) awaitRun(id, part string) {
	s.t.Helper()
	waitFor(s.t, id+" to have "+part, func() bool {
		_, text := s.do("admin", httpRequest("GET "+reviews+id, ""))
		return strings.Contains(text, part)
	})
}

// awaitWaiters waits until a node's hub has followers, which a wait becomes after its first poll.
func (s *site) awaitWaiters(node, count int) {
	s.t.Helper()
	waitFor(s.t, "the waits", func() bool {
		_, text := s.do("admin", siteRequest{line: "GET /metrics", node: node})
		return strings.Contains(text, fmt.Sprintf("ringmaster_live_queries %d\n", count))
	})
}

// openLater sends a request whose response takes a while.
func (s *site) openLater(token string, r siteRequest) <-chan string {
	done := make(chan string, 1)
	go func() {
		defer close(done)
		status, text := s.do(token, r)
		done <- fmt.Sprint(status, " ", text)
	}()
	return done
}

func TestWorkflowsOverHTTP(t *testing.T) {
	testkit.Slow(t)
	s := startSite(t, 1, nil)
	for _, step := range []struct {
		line, body string
		status     int
		part       string
	}{
		{"GET /v1/workflows", "", 200, `"workflows":[{"kind":"review","input":"google.protobuf.StringValue"`},
		{"POST a?wait=1m", `"quick"`, 200, `StringValue","value":"fine"}`},
		{"POST a", `"quick"`, 200, `"status":"completed"`},
		{"POST a", `"other"`, 422, `"rejection":{"code":"already_started"`},
		{"POST b?wait=1m", `"spam"`, 422, `{"code":"run_failed","message":"the run review/b failed at step \"check\": no advertising"`},
		{"GET b?wait=0", "", 422, `"run":{"id":"b","status":"failed"`},
		{"GET b", "", 200, `"failure":{"code":"spam"`},
		{"POST c%2Flive", `"text"`, 202, `"id":"c/live","status":"running"`},
		{"GET c%2Flive?wait=10ms", "", 202, `"status":"running"`},
		{"POST c%2Flive/signal/Decide", `"yes"`, 200, `"id":"c/live"`},
		{"GET c%2Flive?wait=100d", "", 200, `"value":"yes"`},
		{"GET c%2Flive/timeline?offset=1", "", 200, `"steps":[{"name":"decision"`},
		{"GET c%2Flive/live", "", 200, "event: done"},
		{"POST c%2Flive/signal/Decide", `"late"`, 422, `"rejection":{"code":"ended"`},
		{"POST watch", `"text"`, 202, ""},
		{"POST watch/cancel", `{"reason":"obsolete"}`, 200, "obsolete"},
		{"GET watch?wait=1m", "", 422, `"status":"canceled"`},
		{"POST a/retry", "", 422, `"code":"rejected"`},
		{"GET /v1/workflows?count=true&status=completed,parked", "", 200, `"counts":{"completed":2,"parked":0}`},
		{"GET /openapi.json", "", 200, `"/v1/workflows/review/{id}/signal/Decide":{"post"`},

		{"GET none?wait=1m", "", 422, `"rejection":{"code":"no_run"`},
		{"POST d", "", 400, "the body is empty"},
		{"POST d", "{", 400, `"code":"invalid"`},
		{"POST d?wait=30", `"text"`, 400, "the unit is missing"},
		{"POST d?wiat=30s", `"text"`, 400, `Did you mean \"wait\"`},
		{"GET d", "", 422, "no_run"},
		{"POST a/signal/Cancel", "{}", 404, "review has Decide"},
		{"POST a/signal/Wake", "{}", 404, "review has Decide"},
		{"POST a/cancle", "", 404, `"did_you_mean":"cancel"`},
		{"GET a/cancel", "", 405, "use POST"},
		{"DELETE a", "", 405, "use GET, POST"},
		{"POST ", `"text"`, 405, "start a run with"},
		{"GET a/timeline?offset=-1", "", 400, "nextOffset"},
		{"GET /v1/workflows/diary/a", "", 404, `there is no workflow \"diary\"; this node has review`},
		{"GET ?status=done", "", 400, "there is no status"},
		{"GET ?attribute=text", "", 400, "NAME=VALUE"},
		{"GET ?limit=1001", "", 400, "1 to 1000"},
	} {
		if !strings.Contains(step.line, " /") {
			step.line = strings.Replace(step.line, " ", " "+reviews, 1)
		}
		s.expect("admin", httpRequest(step.line, step.body), step.status, step.part)
	}
	for query, want := range map[string]string{
		"limit=1": "watch c/live b a", "limit=3&since=1h": "watch c/live b a",
		"status=completed,failed&limit=2": "c/live b a", "before=1h": "", "status=open": "",
		"attribute=text=text&attribute=desk=a=1&limit=1": "watch c/live", "attribute=text=text&status=completed": "c/live",
	} {
		if got := s.listRuns(query); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	var ids []string
	for info, err := range review.List(within(t, patience), s.dial("admin"),
		workflow.Filter{Statuses: []string{workflow.StatusCompleted}}) {
		s.must(err)
		result, err := review.Result(info)
		s.must(err)
		ids = append(ids, info.GetId()+" "+result.GetValue())
	}
	if want := []string{"c/live yes", "a fine"}; !slices.Equal(ids, want) {
		t.Errorf("List: got %q, want %q", ids, want)
	}

	t.Run("a repeated signal counts once", func(*testing.T) {
		s.expect("admin", httpRequest("POST "+reviews+"e", `"text"`), 202, "")
		events := s.open("admin", httpRequest("GET "+reviews+"e/live", ""))
		signal := httpRequest("POST "+reviews+"e/signal/Decide", `"yes"`, "Idempotency-Key", "click-1")
		s.expect("admin", signal, 200, "")
		if text := events.rest(); !strings.Contains(text, `"status":"running"`) || !strings.Contains(text, "event: done") {
			t.Errorf("events: %s", text)
		}
		s.expect("admin", signal, 200, "Actor-Replayed")
	})
}

// listRuns returns the IDs on all pages of a list.
func (s *site) listRuns(query string) string {
	s.t.Helper()
	var ids []string
	for after := ""; ; {
		var page api.RunsView
		s.must(json.NewDecoder(s.open("admin", httpRequest("GET /v1/workflows/review?"+query+"&after="+after, "")).Body).Decode(&page))
		for _, text := range page.Runs {
			info := &runpb.Info{}
			s.must(protojson.Unmarshal(text, info))
			if info.GetResult() != nil || info.GetEndTime() == nil {
				s.t.Errorf("a row has a result, or lacks details: %s", text)
			}
			ids = append(ids, info.GetId())
		}
		after = page.Next
		if after == "" {
			return strings.Join(ids, " ")
		}
	}
}

func TestPermissionsForRuns(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testPermissionsForRuns)
}

func testPermissionsForRuns(t *testing.T) {
	s := startSite(t, 1, nil)
	for name, grant := range map[string]access.Grant{
		"viewer": {Roles: []string{"viewer"}}, "support": {Roles: []string{"viewer"}, ReadState: true},
		"operator": {Roles: []string{"operator"}},
		"starter":  {Roles: []string{"caller"}, Methods: []string{"Start"}},
		"neighbor": {Roles: []string{"operator"}, Kinds: []string{"diary"}, ReadState: true},
	} {
		s.reload(access.AddToken(s.file, access.Token{Name: name, Hash: access.HashOf(name), Grant: grant}))
	}
	s.expect("starter", httpRequest("POST "+reviews+"p?wait=1s", `"panic"`), 403, "Status")
	s.expect("admin", httpRequest("GET "+reviews+"p", ""), 422, "no_run")
	s.expect("starter", httpRequest("POST "+reviews+"p", `"panic"`), 202, "")
	s.awaitRun("p", `"status":"parked"`)
	s.expect("admin", httpRequest("POST "+reviews+"e?wait=1m", `"error"`), 422, secretText)
	s.expect("viewer", httpRequest("GET "+reviews+"p/timeline", ""), 403,
		"needs permission to read actor states (read_state), or the role caller")
	s.expect("viewer", httpRequest("POST "+reviews+"p/cancel", ""), 403, "needs the role operator, or the role caller")
	s.expect("neighbor", httpRequest("GET "+reviews+"p", ""), 403, `not only diary"`)
	for _, test := range []struct{ line, allowed, seeCause string }{
		{"GET ", "viewer support operator", "support"},
		{"GET ?attribute=text=panic", "support", "support"},
		{"GET p", "support", "support"},
		{"GET p?wait=1ms", "support", "support"},
		{"GET p/live", "support", "support"},
		{"GET p/timeline", "support", "support"},
		{"POST p/retry", "operator", ""},
		{"POST p/cancel", "operator", ""},
		{"POST p/signal/Decide", "", ""},
	} {
		for _, token := range []string{"viewer", "support", "operator", "starter", "neighbor"} {
			status, text := s.do(token, httpRequest(strings.Replace(test.line, " ", " "+reviews, 1), ""))
			if allowed := strings.Contains(test.allowed, token); allowed != (status < 300) || (!allowed && status != 403) ||
				strings.Contains(text, secretText) != (token == test.seeCause) {
				t.Errorf("%s as %s: %d %s", test.line, token, status, text)
			}
		}
	}
	s.expect("admin", httpRequest("GET /v1/audit", ""), 200, `"action":"cancel run","target":"review/p"`)
	s.expect("neighbor", httpRequest("GET /v1/workflows?count=true", ""), 200, `"workflows":[]`)

	// End users see that their run is parked or has failed, but not the text of the panic or error.
	for _, run := range []struct{ id, input, want string }{{"p", `"panic"`, `"code":"panic"`}, {"e", `"error"`, `"status":"failed"`}} {
		user, err := ticket.Issue("admin", ticket.Ticket{
			Actor: actors.ActorID{Kind: "review", Key: run.id}, Methods: []string{"Start", "Status", "Timeline"}, Subject: "alice",
		})
		s.must(err)
		at := reviews + run.id
		for _, r := range []siteRequest{
			httpRequest("POST "+at+"?ticket="+user, run.input), httpRequest("GET "+at+"?wait=1ms&ticket="+user, ""),
			httpRequest("GET "+at+"/live?ticket="+user, ""), httpRequest("GET "+at+"/timeline?ticket="+user, ""),
			httpRequest("POST /v1/actors/review/"+run.id+"/Status", "", "Authorization", "Bearer "+user),
		} {
			if _, text := s.do("", r); !strings.Contains(text, run.want) || strings.Contains(text, secretText) {
				t.Errorf("%s: %s", r.line, text)
			}
		}
		s.expect(user, httpRequest("POST "+at+"/cancel", ""), 403, "Cancel")
	}
}

// Waits outlast their first poll and the loss of a node, and reach a workflow through a node that lacks it.
func TestWaitsForRunsInACluster(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testWaitsForRunsInACluster)
}

func testWaitsForRunsInACluster(t *testing.T) {
	const runs = 6
	s := startSite(t, 3, nil)
	var waits []<-chan string
	for i := range runs {
		waits = append(waits, s.openLater("admin", httpRequest(fmt.Sprint("POST ", reviews, i, "?wait=1m"), `"text"`)))
	}
	s.awaitWaiters(0, runs)
	last := s.openLater("admin", siteRequest{line: "POST " + reviews + "last?wait=1m", body: `"text"`, node: 2})
	s.awaitWaiters(2, 1)
	s.must(s.Stop(within(t, patience), "n3"))
	if got := await(t, "the wait at a node that stops", last); !strings.HasPrefix(got, "202 ") {
		t.Errorf("the start took effect, but got %s", got)
	}
	for i, wait := range waits {
		_, err := reviewDecide.Call(within(t, patience), s.Nodes()[1].Client(), fmt.Sprint(i), wrapperspb.String("yes"))
		s.must(err)
		if got := await(t, "the wait", wait); !strings.HasPrefix(got, "200 ") || !strings.Contains(got, `"value":"yes"`) {
			t.Errorf("run %d: %s", i, got)
		}
	}

	s.nodes[2].cfg.Behaviors = []*actors.Behavior{diary()}
	s.must(s.Restart(t.Context(), "n3"))
	waitFor(t, "a forwarded start", func() bool {
		status, _ := s.do("admin", siteRequest{line: "POST " + reviews + "forwarded?wait=1s", body: `"quick"`, node: 2})
		return status == http.StatusOK
	})
	get := rpcRequest(workflowService+"GetRun", `{"kind":"review","id":"forwarded"}`)
	get.node = 2
	s.expect("admin", get, http.StatusServiceUnavailable, "send the request to n1 or n2")
}
