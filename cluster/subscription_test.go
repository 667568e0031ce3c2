package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

// inbox is an endpoint. It redirects the events of one room, which must count as a failure.
type inbox struct {
	*httptest.Server
	secret webhook.Secret

	mu      sync.Mutex
	refused string
	// texts are the posts of each room, without duplicates; ids are those of all requests.
	texts map[string]string
	ids   []string
	gaps  int
}

func newInbox(t *testing.T) *inbox {
	in := &inbox{secret: webhook.NewSecret(), texts: map[string]string{}}
	in.Server = testnodes.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var post struct{ Text string }
		e, err := webhook.Receive(r, in.secret)
		in.mu.Lock()
		defer in.mu.Unlock()
		switch {
		case r.URL.Path != "/":
			t.Error("a redirect was followed")
		case err != nil || json.Unmarshal(e.Data, &post) != nil:
			w.WriteHeader(http.StatusUnauthorized)
		case e.Type == subscription.GapType:
			in.gaps++
		case e.Subject == in.refused:
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
		default:
			if !slices.Contains(in.ids, e.ID) {
				in.texts[e.Subject] += post.Text
			}
			in.ids = append(in.ids, e.ID)
		}
	}))
	t.Cleanup(in.Close)
	return in
}

func (in *inbox) refuse(key string) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.refused = key
}

func (in *inbox) await(t *testing.T, key, want string) {
	t.Helper()
	waitFor(t, "the posts "+want+" of "+key, func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		return in.texts[key] == want
	})
}

// subscriber operates the subscription "chat" in a cluster of one node.
type subscriber struct {
	*Local
	t *testing.T
}

func startSubscriber(t *testing.T, change func(*Config)) subscriber {
	cfg := testConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, room.Behavior())
	cfg.Partitions = 1
	cfg.ReplicaLimits.FlushTicks, cfg.ReplicaLimits.SnapshotChunkBytes = 1, 200
	if change != nil {
		change(&cfg)
	}
	return subscriber{startLocal(t, 1, cfg), t}
}

func (s subscriber) request(method, path, body string, want int) string {
	s.t.Helper()
	w := httptest.NewRecorder()
	s.Nodes()[0].server.ServeHTTP(w,
		httptest.NewRequestWithContext(s.t.Context(), method, "http://localhost"+path, strings.NewReader(body)))
	if w.Code != want {
		s.t.Fatalf("%s %s %s: status %d, want %d: %s", method, path, body, w.Code, want, w.Body)
	}
	return w.Body.String()
}

func (s subscriber) do(action, event string) {
	s.t.Helper()
	s.request(http.MethodPost, delivery.Path+"/"+action+"?name=chat&event="+event, "", http.StatusOK)
}

func (s subscriber) create(in *inbox, want int) string {
	s.t.Helper()
	return s.request(http.MethodPost, delivery.Path+"/create?name=chat",
		fmt.Sprintf(`{"kind":"room","url":"%s/?token=hidden","secret":%q}`, in.URL, in.secret.Text()), want)
}

// post posts each letter of a text.
func (s subscriber) post(key, text string) {
	s.t.Helper()
	c := s.Nodes()[0].Client()
	_, err := room.Join.Call(s.t.Context(), c, key, &roompb.JoinRequest{Member: "a"})
	for i := 0; i < len(text) && err == nil; i++ {
		_, err = room.Say.Call(s.t.Context(), c, key, &roompb.PostRequest{Author: "a", Text: text[i : i+1]})
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s subscriber) await(what string, ok func(*delivery.Status) bool) (v *delivery.Status) {
	s.t.Helper()
	waitFor(s.t, what, func() bool {
		v = &delivery.Status{}
		return json.Unmarshal([]byte(s.request(http.MethodGet, delivery.Path+"/show?name=chat", "", http.StatusOK)), v) == nil && ok(v)
	})
	return v
}

func (s subscriber) awaitMetric(sample string) {
	s.t.Helper()
	waitFor(s.t, sample, func() bool {
		return strings.Contains(s.request(http.MethodGet, "/metrics", "", http.StatusOK), "ringmaster_subscription_"+sample)
	})
}

func (s subscriber) pause() {
	s.t.Helper()
	s.do("pause", "")
	s.awaitMetric(`stopped_partitions{subscription="chat"} 1`)
}

// copyTo restores a backup into another cluster.
func (s subscriber) copyTo(to subscriber) error {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), "backup")
	if _, err := operatorOf(s.t, s.Local).Backup(s.t.Context(), BackupConfig{Path: path}); err != nil {
		s.t.Fatal(err)
	}
	_, err := operatorOf(s.t, to.Local).Restore(s.t.Context(), RestoreConfig{Path: path})
	return err
}

func (s subscriber) restored() subscriber {
	s.t.Helper()
	to := startSubscriber(s.t, nil)
	if err := s.copyTo(to); err != nil {
		s.t.Fatal(err)
	}
	return to
}

func TestFailingEventBlocksOnlyItsActor(t *testing.T) {
	inVirtualTime(t, testFailingEventBlocksOnlyItsActor)
}

func testFailingEventBlocksOnlyItsActor(t *testing.T) {
	in := newInbox(t)
	s := startSubscriber(t, nil)
	s.post("good", "0") // before the subscription
	s.create(in, http.StatusOK)
	in.refuse("bad")
	s.post("bad", "abc")
	s.post("good", "xyz")
	in.await(t, "good", "xyz")
	e := s.await("a queue", func(v *delivery.Status) bool { return v.Queued == 3 && v.State == delivery.StateFailing }).Events[0]
	if e.Key != "bad" || !strings.Contains(e.Error, "307") {
		t.Errorf("the failing event is %+v", e)
	}
	var list delivery.List
	if err := json.Unmarshal([]byte(s.request(http.MethodGet, delivery.Path, "", http.StatusOK)), &list); err != nil {
		t.Fatal(err)
	}
	if v := list.Subscriptions[0]; v.Error != e.Error || !v.OldestPending.Equal(e.Time) || v.Events != nil {
		t.Errorf("the list has %+v, and the failing event is %+v", v, e)
	}
	s.awaitMetric(`failing_events{subscription="chat"} 1`)
	s.awaitMetric(`attempts_total{result="failed",subscription="chat"}`)
	s.do("skip", e.ID)
	if err := errors.Join(s.Kill(), s.Restart(t.Context(), "n1")); err != nil {
		t.Fatal(err)
	}
	ready(t, s.Local)
	in.refuse("")
	in.await(t, "bad", "bc")
	s.do("resend", e.ID)
	in.await(t, "bad", "bca")
	s.await("no lag", func(v *delivery.Status) bool { return v.OldestPending.IsZero() && v.Error == "" })
	s.pause()
	s.post("good", "!")
	s.await("the lag of an unread event", func(v *delivery.Status) bool { return v.OldestPending.After(e.Time) })
}

func TestRestoredSubscriptionContinues(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRestoredSubscriptionContinues)
}

func testRestoredSubscriptionContinues(t *testing.T) {
	in := newInbox(t)
	s := startSubscriber(t, nil)
	s.create(in, http.StatusOK)
	in.refuse("bad")
	s.post("bad", "q")
	s.post("hall", "abcdefg")
	s.await("deliveries", func(v *delivery.Status) bool { return v.Delivered == 7 })
	s.restored().await("a paused copy", func(v *delivery.Status) bool { return v.Paused })
	s.pause()
	s.post("hall", "hij")
	second := s.restored().restored()
	s.do("resume", "")
	s.post("hall", "k")
	in.await(t, "hall", "abcdefghijk")
	if err := s.Kill(); err != nil {
		t.Fatal(err)
	}
	in.refuse("")
	second.post("hall", "l")
	second.do("resume", "")
	in.await(t, "hall", "abcdefghijkl") // hij came again, with the same IDs
	in.await(t, "bad", "q")
	second.await("no earlier event to be sent again", func(v *delivery.Status) bool { return v.Delivered == 12 && v.Gaps == 0 })
}

func TestExpiredEventsAreReported(t *testing.T) {
	inVirtualTime(t, testExpiredEventsAreReported)
}

func testExpiredEventsAreReported(t *testing.T) {
	in := newInbox(t)
	s := startSubscriber(t, func(c *Config) { c.ReplicaLimits.EventsKept = 3 })
	s.create(in, http.StatusOK)
	s.pause()
	s.post("hall", "abcd")
	s.await("the gap", func(v *delivery.Status) bool { return v.Gaps == 1 })
	for i, c := range []subscriber{s.restored(), s} {
		c.do("resume", "")
		waitFor(t, "a gap event", func() bool {
			in.mu.Lock()
			defer in.mu.Unlock()
			return in.gaps > i
		})
		in.await(t, "hall", "bcd")
		c.awaitMetric(`gaps{subscription="chat"} 1`)
	}
}

func TestSubscriptionsNeedFinalizedUpgrade(t *testing.T) {
	inVirtualTime(t, testSubscriptionsNeedFinalizedUpgrade)
}

func testSubscriptionsNeedFinalizedUpgrade(t *testing.T) {
	in := newInbox(t)
	s := startSubscriber(t, nil)
	old := startSubscriber(t, func(c *Config) { c.level = new(uint32(ring.FirstLevel)) })
	if got := old.create(in, http.StatusUnprocessableEntity); !strings.Contains(got, "upgrade finalize") {
		t.Errorf("create: %s", got)
	}
	s.create(in, http.StatusOK)
	if err := s.copyTo(old); err == nil || !strings.Contains(err.Error(), "has subscriptions") {
		t.Errorf("restore: %v", err)
	}
}

func TestSubscriptionRoutes(t *testing.T) {
	inVirtualTime(t, testSubscriptionRoutes)
}

func testSubscriptionRoutes(t *testing.T) {
	in := newInbox(t)
	s := startSubscriber(t, nil)
	shown := s.create(in, http.StatusOK) + s.create(in, http.StatusUnprocessableEntity)
	for _, path := range []string{delivery.Path, delivery.Path + "/show?name=Chat", "/v1/audit"} {
		shown += s.request(http.MethodGet, path, "", http.StatusOK)
	}
	if strings.Contains(shown, strings.TrimPrefix(in.secret.Text(), "whsec_")) ||
		strings.Contains(shown, "hidden") || !strings.Contains(shown, "create subscription") {
		t.Errorf("want an audit entry and no secrets: %s", shown)
	}
	s.request(http.MethodGet, "/v1/actors/"+actors.SubscriptionKind+"/"+subscription.CatalogKey, "", http.StatusNotFound)
	for route := range s.Nodes()[0].delivery.Routes() {
		if rule, _ := access.RuleOf(route); rule.Needs != access.Admin || (strings.HasPrefix(route, "POST") && rule.Action == "") {
			t.Errorf("%s has the rule %+v", route, rule)
		}
	}
	host := in.Listener.Addr().String()
	for _, address := range []string{
		"", host, "ftp://" + host, "http://a:b@" + host, in.URL + "00", in.URL + "/" + strings.Repeat("x", 2048),
	} {
		s.request(http.MethodPost, delivery.Path+"/update?name=chat", fmt.Sprintf(`{"url":%q}`, address), http.StatusBadRequest)
	}
	s.request(http.MethodPost, delivery.Path+"/skip?name=chat&event=9-1", "", http.StatusNotFound)
	s.do("delete", "")
	s.request(http.MethodPost, delivery.Path+"/pause?name=chat", "", http.StatusNotFound)
	s.post("hall", "a")
	s.create(in, http.StatusOK)
	s.post("hall", "b")
	in.await(t, "hall", "b")
}
