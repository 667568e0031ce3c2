package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

var (
	spyStart   = actors.NewCommand[diaryText, diaryText]("spy", "Start")
	spyPanic   = actors.NewCommand[diaryText, diaryText]("spy", "Panic")
	spyNoticed = actors.NewInternalCommand[*actors.Notice, diaryText]("spy", "Noticed")
	spyTask    = actors.NewTask[diaryText, diaryText]("spy", "Report")
	spyNews    = actors.NewTopic[diaryText]("news")
)

// spy leaves its key in topics, tasks, failing work, and the relations and history of lounge/eu.
func spy() *actors.Behavior {
	return actors.Define("spy",
		actors.On(spyStart, func(tx *actors.Tx[diaryText], m diaryText) (diaryText, error) {
			tx.State.Value = secretText
			spyNews.Subscribe(tx, spyPanic)
			spyNews.For(tx.Actor().Key).Subscribe(tx, spyPanic)
			tx.Watch(actors.ActorID{Kind: "lounge", Key: "eu"}, spyNoticed)
			loungeDo.Send(tx, "eu", wrapperspb.String("say hello"))
			spyTask.Go(tx, m, spyPanic)
			spyPanic.Send(tx, tx.Actor().Key+"2", m)
			return m, nil
		}),
		actors.On(spyPanic, func(*actors.Tx[diaryText], diaryText) (diaryText, error) { panic(secretText) }),
		actors.On(spyNoticed, func(*actors.Tx[diaryText], *actors.Notice) (diaryText, error) { return nil, nil }),
		actors.DoWith(spyTask, actors.TaskPolicy{MaxAttempts: actors.UnlimitedAttempts},
			func(context.Context, diaryText) (diaryText, error) { return nil, errors.New(secretText) }),
	)
}

// startLimited starts a node with a token that may do all that an operator and a caller may, but only with lounges.
func startLimited(t *testing.T) (w *walk, auditLog string) {
	auditLog = filepath.Join(t.TempDir(), "audit.log")
	s := startSite(t, 1, func(c *Config) {
		c.Behaviors = append(c.Behaviors, lounge(time.Hour), spy())
		c.AuditLog = auditLog
	})
	rules, err := os.ReadFile(s.file)
	s.must(err)
	limited := fmt.Sprintf("revision: 9\ntokens:\n"+
		"  - {name: limited, hash: %q, role: [operator, caller], kinds: [lounge], read_state: true}", access.HashOf("limited"))
	s.reload(os.WriteFile(s.file, []byte(strings.Replace(string(rules), "revision: 1\ntokens:", limited, 1)), 0o600))
	return &walk{site: s, token: "limited", link: s.dial("limited")}, auditLog
}

func TestTokenForOneKindOnEveryRoute(t *testing.T) {
	inVirtualTime(t, testTokenForOneKindOnEveryRoute)
}

func testTokenForOneKindOnEveryRoute(t *testing.T) {
	w, _ := startLimited(t)
	_, err := w.joinWith("admin", "eu", "")
	w.must(err)
	_, err = spyStart.Call(within(t, patience), w.dial("admin"), "a, "+hiddenKey, wrapperspb.String(secretText))
	w.must(err)
	w.expect("admin", httpRequest("POST /v1/actors/diary/"+hiddenKey+"/Write", `"x"`), http.StatusOK, "")
	w.do("admin", httpRequest("DELETE /v1/actors/diary/"+hiddenKey, ""))
	w.do("admin", httpRequest("POST /v1/failing/retry?all=true&kind=spy&key="+hiddenKey, ""))
	for path := range strings.FieldsSeq(`topics topics?name=news tasks tasks/node status dashboard/node dashboard/watch audit history
		history/node actors/lounge/eu/history`) {
		r := httpRequest("GET /v1/"+path, "")
		waitFor(t, "the key in "+path, func() bool {
			_, text := w.do("admin", r)
			return strings.Contains(text, hiddenKey)
		})
		w.expect(w.token, r, http.StatusOK, "/(hidden)")
		w.try(r)
	}
	for _, line := range []string{
		"GET /v1/tasks?kind=spy", "GET /v1/tasks?key=a", "GET /v1/recover/transactions?group=1&from=1",
		"POST /v1/failing/discard?all=true", "POST /v1/failing/retry?all=true&kind=spy",
		"GET /v1/topics?name=news/a", "GET /v1/topics?name=lounge%2Fa&kind=lounge",
	} {
		w.expect(w.token, httpRequest(line, ""), http.StatusForbidden, "needs access to")
	}
	w.expect(w.token, httpRequest("POST /v1/failing/retry?all=true&kind=lounge", ""), http.StatusOK, "")

	for _, rule := range access.Rules() {
		for _, r := range slices.Concat(actorRequests("bob")[rule.Route], runRequests("bob")[rule.Route]) {
			r.node = 0
			w.expect(w.token, r, http.StatusForbidden, "")
		}
		for _, c := range linkCalls("bob", 1)[rule.Route] {
			if code := w.submit(c); code != actors.CodeForbidden && code != actors.CodeInvalid && code != actors.CodeNotFound {
				t.Errorf("%v: %v", c, code)
			}
		}
		if strings.Contains(rule.Route, " /") {
			w.tryWithKinds(rule.Route)
		}
	}
}

func TestTokenForOneKindSeesNoOtherKeysInItsHistory(t *testing.T) {
	inVirtualTime(t, testTokenForOneKindSeesNoOtherKeysInItsHistory)
}

func testTokenForOneKindSeesNoOtherKeysInItsHistory(t *testing.T) {
	w, _ := startLimited(t)
	w.reload(access.PutToken(w.file, access.Token{
		Name: "spies", Hash: access.HashOf("spies"), Kinds: []string{"spy"}, ReadState: true,
	}))
	_, err := spyStart.Call(within(t, patience), w.dial("admin"), "a", wrapperspb.String(""))
	w.must(err)
	_, text := w.do("spies", httpRequest("GET /v1/actors/spy/a/history?show=states", ""))
	if !strings.Contains(text, "news/(hidden)") || strings.Contains(text, "news/a") || strings.Contains(text, "lounge/eu") {
		t.Errorf("got %s", text)
	}
}

// tryWithKinds sends the plainest request of a route, for the token's own kind and for another.
func (w *walk) tryWithKinds(route string) {
	if strings.HasSuffix(route, "/watch") && !strings.Contains(route, "dashboard") {
		route += "?from=start"
	}
	for _, kind := range []string{"lounge", "spy"} {
		line := strings.NewReplacer("{kind}", kind, "{key}", "eu", "{method}", "Log", "{", "", "}", "").Replace(route)
		r := httpRequest(line, "", "Content-Type", "application/json")
		if strings.HasPrefix(line, "POST /ringmaster.") {
			r.body = fmt.Sprintf(`{"kind":%q}`, kind)
		}
		_, text := w.do(w.token, r)
		w.inspect(line, text)
	}
}

func TestEveryPathAuditsItsRejections(t *testing.T) {
	inVirtualTime(t, testEveryPathAuditsItsRejections)
}

func testEveryPathAuditsItsRejections(t *testing.T) {
	w, file := startLimited(t)
	// The log takes ten rejections per second, so a request may need a repetition.
	audited := func(action string, send func()) {
		t.Helper()
		waitFor(t, "an entry for "+action, func() bool {
			send()
			text, err := os.ReadFile(file)
			w.must(err)
			return slices.ContainsFunc(strings.Split(string(text), "\n"), func(line string) bool {
				return strings.Contains(line, `"action":"`+action+`"`) && strings.Contains(line, `"result":"rejected"`) &&
					strings.Contains(line, `"address":"127.0.0.1:`)
			})
		})
	}
	user := w.login("alice", map[string]any{"groups": "members"})
	for route, requests := range actorRequests("bob") {
		audited(route, func() { w.do(user, requests[0]) })
	}
	for _, route := range []string{batchRoute, batchInvokeRoute, batchStreamRoute} {
		audited(route+`","target":"diary.Read`, func() {
			w.batchResults(route, []*batchpb.Call{{Kind: "diary", Key: "a", Method: "Read"}})
		})
	}
	for _, r := range []siteRequest{
		rpcRequest("/v1/live", `{"calls":[{"kind":"diary","key":"a","method":"Read"}]}`), rpcRequest("/v1/tickets", "{}"),
		httpRequest("GET /v1/socket", "", "Origin", "https://other.test"),
	} {
		audited(r.line, func() { w.do(w.token, r) })
	}
	sk := w.guest("n1", "ann")
	for what, fields := range map[string]string{
		"call": `"method":"Log"`, "live": `"method":"Log"`, "join": `"request":""`, "events": `"types":["` + textEvent + `"]`,
	} {
		audited("socket "+what, func() { sk.expect(sk.request(what, "lounge/us/1", "%s", fields), "forbidden") })
	}
	id := sk.join(`"request":""`)
	audited(`socket broadcast","target":"lounge.Notice`, func() {
		sk.broadcast(id, "Notice", "hi")
		sk.expect(id, "forbidden")
	})
}

func TestGrantWithReadStateShowsErrors(t *testing.T) {
	inVirtualTime(t, testGrantWithReadStateShowsErrors)
}

func testGrantWithReadStateShowsErrors(t *testing.T) {
	s := startSite(t, 1, nil)
	token := s.issue("admin", ticket.Ticket{Subject: "ann", Grants: []ticket.Grant{
		{Kind: "diary", Keys: []string{"own"}, Methods: []string{"Fail"}, ReadState: true},
		{Kind: "diary", Keys: []string{"shared"}, Methods: []string{"Fail"}},
	}})
	sk := openSocket(t, s.Addrs()[0]).hello(token)
	for key, want := range map[string]string{"own": "cannot read", "shared": "only with read_state"} {
		for _, r := range []siteRequest{
			httpRequest("POST /v1/actors/diary/"+key+"/Fail", `""`), httpRequest("GET /v1/actors/diary/"+key+"/Fail/live", ""),
			togetherRequest(`{"kind":"diary","key":"` + key + `","method":"Fail","request":""}`),
		} {
			if _, text := s.do(token, r); !strings.Contains(text, want) {
				t.Errorf("%s: got %s, want %q", r.line, text, want)
			}
		}
		sk.expect(sk.request("call", "diary/"+key, `"method":"Fail"`), want)
		sk.expect(sk.request("live", "diary/"+key, `"method":"Fail"`), want)
		if _, err := diaryFail.Call(within(t, patience), s.dial(token), key, nil); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("over a link: got %v, want %q", err, want)
		}
	}
}
