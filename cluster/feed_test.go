package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/remains"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/messages"
)

// feedInbox is the endpoint of a change feed.
type feedInbox struct {
	*httptest.Server
	t      *testing.T
	secret webhook.Secret
	// status is the status of a failure; 0: requests succeed.
	status atomic.Int32

	// refuse, if set before the feed exists, returns the status of a batch's failure, or 0.
	refuse func([]*webhook.Event) int
	// loseResponse fails the next request that stores a change.
	loseResponse atomic.Bool

	mu                  sync.Mutex
	newest, checkpoints map[uint64]string
	// lines describes the changes that await has not taken yet, without repeats.
	lines []string
}

func newFeedInbox(t *testing.T) *feedInbox {
	in := &feedInbox{t: t, secret: webhook.NewSecret(), newest: map[uint64]string{}, checkpoints: map[uint64]string{}}
	in.Server = testnodes.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		events, err := webhook.ReceiveBatch(r, in.secret)
		if status := in.status.Load(); status != 0 || err != nil {
			w.WriteHeader(max(int(status), http.StatusBadRequest))
			return
		}
		if in.refuse != nil && in.refuse(events) != 0 {
			w.Header().Set(webhook.ErrorHeader, "not wanted")
			w.WriteHeader(in.refuse(events))
			return
		}
		in.store(w, events)
	}))
	t.Cleanup(in.Close)
	return in
}

func (in *feedInbox) store(w http.ResponseWriter, events []*webhook.Event) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, e := range events {
		var c webhook.Change
		err := json.Unmarshal(e.Data, &c)
		if stored := in.checkpoints[c.Partition]; stored != "" && c.PreviousCheckpoint != "" && c.PreviousCheckpoint != stored {
			w.Header().Set(webhook.CheckpointHeader, stored)
			w.WriteHeader(http.StatusPreconditionFailed)
			return
		}
		if err != nil || c.Previous > in.newest[c.Partition] {
			in.t.Errorf("got %s after %s: %v", e.Data, in.newest[c.Partition], err)
		}
		if c.Version <= in.newest[c.Partition] {
			continue
		}
		in.newest[c.Partition], in.checkpoints[c.Partition] = c.Version, c.Checkpoint
		in.lines = append(in.lines, strings.TrimSpace(strings.TrimPrefix(e.Type, "ringmaster.")+" "+e.Subject))
		if in.loseResponse.Swap(false) {
			w.WriteHeader(http.StatusBadGateway)
		}
	}
}

func (in *feedInbox) creation(kind string) string {
	return fmt.Sprintf(`{"kind":%q,"url":%q,"secret":%q,"changes":true}`, kind, in.URL, in.secret.Text())
}

// await checks the next changes.
func (in *feedInbox) await(want ...string) {
	in.t.Helper()
	var got []string
	waitFor(in.t, fmt.Sprintf("the changes %q", want), func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		if len(in.lines) < len(want) {
			return false
		}
		got, in.lines = in.lines[:len(want)], in.lines[len(want):]
		return true
	})
	if fmt.Sprint(got) != fmt.Sprint(want) {
		in.t.Fatalf("got the changes %q, want %q", got, want)
	}
}

const createChat = delivery.Path + "/create?name=chat"

func TestFeedCopiesAndFollows(t *testing.T) {
	inVirtualTime(t, testFeedCopiesAndFollows)
}

func testFeedCopiesAndFollows(t *testing.T) {
	s := startSubscriber(t, nil)
	in := newFeedInbox(t)
	s.post("old", "a")
	s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
	wholeCopy := []string{"copy.started", "state.put old", "entry.put old", "copy.ended"}
	in.await(wholeCopy...)
	s.post("new", "ab")
	if err := actors.Delete(t.Context(), s.Nodes()[0].Client(), "room", "new"); err != nil {
		t.Fatal(err)
	}
	in.await("state.put new", "state.put new", "entry.put new", "state.put new", "entry.put new", "actor.deleted new")
	s.await("all changes", func(v *delivery.Status) bool {
		return v.State == delivery.StateActive && v.Delivered == 8 && v.BacklogBytes == 0 && v.Gaps == 0
	})

	in.status.Store(http.StatusInternalServerError)
	if _, err := room.Join.Call(t.Context(), s.Nodes()[0].Client(), "old", &roompb.JoinRequest{Member: "b"}); err != nil {
		t.Fatal(err)
	}
	s.await("a failing batch", func(v *delivery.Status) bool {
		return v.State == delivery.StateFailing && v.BacklogBytes > 0 && strings.Contains(v.Error, "HTTP 500")
	})
	s.pause()
	s.do("skip", "failing")
	in.status.Store(0)
	s.do("resume", "")
	in.await(wholeCopy...)

	s.pause()
	restored := s.restored()
	restored.do("resume", "")
	in.await(wholeCopy...)
}

// A feed copies an older state as it is stored, and delivers its upgrade once that is stored.
func TestFeedDeliversUpgrades(t *testing.T) {
	inVirtualTime(t, testFeedDeliversUpgrades)
}

func testFeedDeliversUpgrades(t *testing.T) {
	s := startSubscriber(t, func(c *Config) { c.Behaviors = []*actors.Behavior{profile("profile")} })
	if _, err := setProfile("profile").Call(t.Context(), s.Nodes()[0].Client(), "ann", &userspb.User{Age: 1}); err != nil {
		t.Fatal(err)
	}
	if err := s.Stop(within(t, patience), "n1"); err != nil {
		t.Fatal(err)
	}
	inMonths := actors.Upgrade(2, func(u *userspb.User) error {
		u.Age *= 12
		return nil
	})
	s.setBehaviors("n1", profile("profile", actors.Version(2), inMonths))
	if err := s.Restart(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	ready(t, s.Local)

	in := newFeedInbox(t)
	var newest atomic.Value
	in.refuse = func(events []*webhook.Event) int {
		for _, e := range events {
			if e.Subject == "ann" {
				newest.Store(string(e.Data))
			}
		}
		return 0
	}
	expectAge := func(age string) {
		t.Helper()
		if data, _ := newest.Load().(string); !regexp.MustCompile(`"age":"?` + age + `\b`).MatchString(data) {
			t.Errorf("the newest change is %s, want the age %s", data, age)
		}
	}
	s.request(http.MethodPost, createChat, in.creation("profile"), http.StatusOK)
	in.await("copy.started", "state.put ann", "copy.ended")
	expectAge("1")
	step, err := proto.Marshal(&messages.PutStep{BehaviorVersion: 2})
	if err != nil {
		t.Fatal(err)
	}
	upgrade := actors.Invocation{Actor: actors.ActorID{Kind: "profile", Key: "ann"}, Method: messages.MethodUpgrade, Payload: step}
	if _, err := s.Nodes()[0].Client().Invoke(t.Context(), upgrade); err != nil {
		t.Fatal(err)
	}
	in.await("state.put ann")
	expectAge("12")
}

func TestFeedDeliversExpiry(t *testing.T) {
	inVirtualTime(t, testFeedDeliversExpiry)
}

func testFeedDeliversExpiry(t *testing.T) {
	type text = *wrapperspb.StringValue
	write := actors.NewCommand[text, text]("note", "Write")
	notes := actors.Define("note", actors.ExpireAfter(time.Second), actors.On(write, func(tx *actors.Tx[text], m text) (text, error) {
		tx.State = m
		return m, nil
	}))
	s := startSubscriber(t, func(c *Config) { c.Behaviors = append(c.Behaviors, notes) })
	in := newFeedInbox(t)
	s.request(http.MethodPost, createChat, in.creation("note"), http.StatusOK)
	in.await("copy.started", "copy.ended")
	if _, err := write.Call(t.Context(), s.Nodes()[0].Client(), "a", wrapperspb.String("text")); err != nil {
		t.Fatal(err)
	}
	in.await("state.put a", "actor.deleted a")
}

func TestFeedRejectsBadRequests(t *testing.T) {
	inVirtualTime(t, testFeedRejectsBadRequests)
}

func testFeedRejectsBadRequests(t *testing.T) {
	s := startSubscriber(t, func(c *Config) { c.level = new(uint32(ring.Level3)) })
	for fields, want := range map[string]struct {
		status int
		text   string
	}{
		`"changes":true`:                        {http.StatusUnprocessableEntity, "upgrade finalize"},
		`"changes":true,"from":"now"`:           {http.StatusBadRequest, "starts with a copy"},
		`"changes":true,"backlog_bytes_max":-1`: {http.StatusBadRequest, "from 1 to 256 MiB"},
		`"backlog_bytes_max":2000000`:           {http.StatusBadRequest, "only a change feed"},
	} {
		got := s.request(http.MethodPost, createChat, `{"kind":"room","url":"http://127.0.0.1:1",`+fields+"}", want.status)
		if !strings.Contains(got, want.text) {
			t.Errorf("%s: got %s, want %q", fields, got, want.text)
		}
	}
	s.create(newInbox(t), http.StatusOK)
	s.request(http.MethodPost, delivery.Path+"/resend?name=chat&event=all", "", http.StatusBadRequest)
}

// The data leaves the files although the endpoint is down. The key leaves them once the endpoint has the erasure.
func TestFeedForgetsErasedData(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testFeedForgetsErasedData)
}

func testFeedForgetsErasedData(t *testing.T) {
	e := startEraser(t, 1, func(c *Config) { c.Partitions = 1 })
	in := newFeedInbox(t)
	e.request(http.MethodPost, createChat, in.creation("person"), http.StatusOK, nil)
	in.await("copy.started", "copy.ended")
	const data = marker + "-data"
	_, err := e.save(marker, data+"-delivered", 100)
	e.must(err)
	in.await("state.put "+marker, "entry.put "+marker)
	e.request(http.MethodPost, delivery.Path+"/pause?name=chat", "", http.StatusOK, nil)
	_, err = e.save(marker, data+"-undelivered", 100_000)
	e.must(err)
	e.erase(marker)
	e.awaitPending()
	if paths, err := remains.Find(nil, filepath.Join(e.cfg.Dir, "n1"), data); err != nil || len(paths) > 0 {
		t.Errorf("the data is in %v: %v", paths, err)
	}
	e.request(http.MethodPost, delivery.Path+"/resume?name=chat", "", http.StatusOK, nil)
	in.await("actor.erased " + marker)
	waitFor(t, "files without the key", func() bool {
		e.awaitPending()
		return len(e.found("n1")) == 0
	})
}

// A recovery can lose changes that the endpoint has.
func TestFeedCopiesAfterRecovery(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testFeedCopiesAfterRecovery)
}

func testFeedCopiesAfterRecovery(t *testing.T) {
	cfg := testConfig(t)
	in := newFeedInbox(t)
	cfg.Behaviors = append(cfg.Behaviors, room.Behavior())
	cfg.Partitions = 1
	s := subscriber{startLocal(t, 3, cfg), t}
	s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
	in.await("copy.started", "copy.ended")
	events := newInbox(t)
	s.request(http.MethodPost, delivery.Path+"/create?name=events",
		fmt.Sprintf(`{"kind":"room","url":"%s/","secret":%q}`, events.URL, events.secret.Text()), http.StatusOK)
	v := &vault{t: t}
	v.until("every copy has all", func() string { return lagging(s.Local, t) })
	if err := s.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	o := NewOperator(Operator{Addrs: []string{s.Node("n1").Addr()}, Say: t.Logf})
	t.Cleanup(o.Close)
	v.until("the recovery", func() string {
		p, err := o.PlanRecovery(t.Context())
		if err == nil && len(p.Partitions) == cfg.Partitions+1 {
			_, err = o.Recover(t.Context(), p.Confirm)
			if err == nil {
				return ""
			}
		}
		return fmt.Sprint("no complete plan, or ", err)
	})
	in.await("copy.started", "copy.ended")
	waitFor(t, "a gap event", func() bool {
		events.mu.Lock()
		defer events.mu.Unlock()
		return events.gaps > 0
	})
}
