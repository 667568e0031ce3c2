package cluster

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func (s subscriber) awaitFeed(gaps uint64) *delivery.Status {
	s.t.Helper()
	v := s.await("an active feed", func(v *delivery.Status) bool { return v.State == delivery.StateActive && v.BacklogBytes == 0 })
	if v.Gaps != gaps {
		s.t.Fatalf("the feed has %d gaps, want %d: %s", v.Gaps, gaps, v.LastGapCause)
	}
	return v
}

// restart calls a function while the node is down.
func (s subscriber) restart(whileDown func() error) {
	s.t.Helper()
	must := func(err error) {
		s.t.Helper()
		if err != nil {
			s.t.Fatal(err)
		}
	}
	must(s.Kill("n1"))
	must(whileDown())
	must(s.Restart(s.t.Context(), "n1"))
	must(s.Ready(s.t.Context()))
}

func TestFeedSplitsBatchesThatAreTooLarge(t *testing.T) {
	inVirtualTime(t, testFeedSplitsBatchesThatAreTooLarge)
}

func testFeedSplitsBatchesThatAreTooLarge(t *testing.T) {
	s := startSubscriber(t, nil)
	in := newFeedInbox(t)
	in.refuse = func(events []*webhook.Event) int {
		if len(events) > 1 {
			return http.StatusRequestEntityTooLarge
		}
		return 0
	}
	s.post("old", "a")
	s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
	in.await("copy.started", "state.put old", "entry.put old", "copy.ended")
	s.post("new", "a")
	in.await("state.put new", "state.put new", "entry.put new")
	s.awaitFeed(0)
}

func TestFeedNamesTheFailingActor(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testFeedNamesTheFailingActor)
}

func testFeedNamesTheFailingActor(t *testing.T) {
	s := startSubscriber(t, nil)
	in := newFeedInbox(t)
	in.refuse = func(events []*webhook.Event) int {
		if slices.ContainsFunc(events, func(e *webhook.Event) bool { return e.Subject == "bad" }) {
			return http.StatusInternalServerError
		}
		return 0
	}
	for _, key := range []string{"ann", "bad", "cy"} {
		s.post(key, "")
	}
	s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
	in.await("copy.started", "state.put ann")
	s.await("the failing actor and the reason", func(v *delivery.Status) bool {
		return len(v.Events) == 1 && v.Events[0].Key == "bad" && strings.HasSuffix(v.Error, ": not wanted")
	})
	if err := actors.Delete(t.Context(), s.Nodes()[0].Client(), "room", "bad"); err != nil {
		t.Fatal(err)
	}
	s.do("skip", "failing")
	in.await("copy.started", "state.put ann", "state.put cy", "copy.ended")
}

func TestFeedContinuesAfterLostResponseAndRestart(t *testing.T) {
	inVirtualTime(t, testFeedContinuesAfterLostResponseAndRestart)
}

func testFeedContinuesAfterLostResponseAndRestart(t *testing.T) {
	s := startSubscriber(t, nil)
	in := newFeedInbox(t)
	s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
	in.await("copy.started", "copy.ended")
	in.loseResponse.Store(true)
	s.post("ann", "")
	in.await("state.put ann")
	s.restart(func() error { return nil })
	s.post("bob", "")
	in.await("state.put bob")
	s.awaitFeed(0)
}

func TestFeedCopiesAfterRollback(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for name, keys := range map[string][]string{"idle": nil, "behind": {"a"}, "level": {"a", "b"}, "ahead": {"a", "b", "c"}} {
		runInVirtualTime(t, name, func(t *testing.T) {
			root := t.TempDir()
			dir := filepath.Join(root, "n1")
			s := startSubscriber(t, func(c *Config) { c.Dir = root })
			in := newFeedInbox(t)
			s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
			in.await("copy.started", "copy.ended")
			s.awaitFeed(0)
			s.restart(func() error { return os.CopyFS(dir+".snapshot", os.DirFS(dir)) })
			s.post("x", "")
			s.post("y", "")
			in.await("state.put x", "state.put y")
			in.status.Store(http.StatusBadGateway)
			s.restart(func() error {
				if err := os.RemoveAll(dir); err != nil {
					return err
				}
				return os.Rename(dir+".snapshot", dir)
			})
			want := []string{"copy.started"}
			for _, key := range keys {
				s.post(key, "")
				want = append(want, "state.put "+key)
			}
			in.status.Store(0)
			in.await(append(want, "copy.ended")...)
			if cause := s.awaitFeed(1).LastGapCause; !strings.Contains(cause, "another history") {
				t.Errorf("the cause of the copy is %q", cause)
			}
		})
	}
}

func TestFeedStopsForAnotherSender(t *testing.T) {
	inVirtualTime(t, testFeedStopsForAnotherSender)
}

func testFeedStopsForAnotherSender(t *testing.T) {
	first := startSubscriber(t, nil)
	second := startSubscriber(t, nil)
	in := newFeedInbox(t)
	for _, s := range []subscriber{first, second} {
		s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
		in.await("copy.started", "copy.ended")
		s.awaitFeed(0)
	}
	// A change of the definition makes an idle feed check its endpoint.
	for _, s := range []subscriber{first, second} {
		s.do("resume", "")
		in.await("copy.started", "copy.ended")
		s.awaitFeed(1)
	}
	first.post("ann", "")
	waitFor(t, "the alert", func() bool { return reportsAlert(t, first.Nodes()[0], "subscription_conflict") })
	second.pause()
	first.do("resend", "all")
	in.await("copy.started", "state.put ann", "copy.ended")
	first.awaitFeed(2)
}

func TestFeedCopiesResetPartition(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testFeedCopiesResetPartition)
}

func testFeedCopiesResetPartition(t *testing.T) {
	cfg := vaultConfig(t)
	in := newFeedInbox(t)
	cfg.Partitions, cfg.Replicas = 8, 1
	cfg.JoinStable = movesConfig(t).JoinStable
	s := subscriber{startLocal(t, 3, cfg), t}
	s.request(http.MethodPost, createChat, in.creation("account"), http.StatusOK)
	s.awaitFeed(0)
	// The victim has neither the ring owner nor the catalog.
	nodes := s.Nodes()
	table := s.Nodes()[0].members.Table()
	victim := nodes[slices.IndexFunc(nodes, func(n *Node) bool { return slices.Min(ring.PartitionsOn(table, n.ID())) > 1 })]
	if err := s.Kill(victim.Name()); err != nil {
		t.Fatal(err)
	}
	o := operatorOf(t, s.Local)
	plan := func() (p *RecoverPlan) {
		waitFor(t, "a plan without obstacles", func() bool {
			var err error
			p, err = o.PlanRecovery(t.Context())
			return err == nil && len(p.Obstacles) == 0
		})
		return p
	}
	if _, err := o.Recover(t.Context(), plan().Confirm); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the alert", func() bool { return reportsAlert(t, s.Nodes()[0], "partitions_lost") })
	if _, err := o.Reset(t.Context(), plan().ConfirmReset); err != nil {
		t.Fatal(err)
	}
	s.awaitFeed(0)
}

func TestFeedRemovesFewDeliveredChanges(t *testing.T) {
	inVirtualTime(t, testFeedRemovesFewDeliveredChanges)
}

func testFeedRemovesFewDeliveredChanges(t *testing.T) {
	s := startSubscriber(t, nil)
	in := newFeedInbox(t)
	s.request(http.MethodPost, createChat, in.creation("room"), http.StatusOK)
	in.await("copy.started", "copy.ended")
	backlog := func() (n int) {
		from := rows.Key(rows.Space(0, 1), []byte{protocol.ChangeRow})
		count := func(_, _ []byte) error {
			n++
			return nil
		}
		if err := s.Nodes()[0].store.Scan(from, rows.PrefixEnd(from), count); err != nil {
			t.Fatal(err)
		}
		return n
	}
	s.pause()
	s.post("ann", "")
	waitFor(t, "a stored change", func() bool { return backlog() == 1 })
	s.do("resume", "")
	in.await("state.put ann")
	waitFor(t, "an empty backlog", func() bool { return backlog() == 0 })
}

func noteOf[S proto.Message]() *actors.Behavior {
	return actors.Define("note", actors.On(writeNote[S](), func(tx *actors.Tx[S], m S) (S, error) {
		tx.State = m
		return m, nil
	}))
}

func writeNote[S proto.Message]() actors.Command[S, S] {
	return actors.NewCommand[S, S]("note", "Write")
}

func TestFeedCopiesAfterFieldsChange(t *testing.T) {
	inVirtualTime(t, testFeedCopiesAfterFieldsChange)
}

func testFeedCopiesAfterFieldsChange(t *testing.T) {
	s := startSubscriber(t, func(c *Config) { c.Behaviors = append(c.Behaviors, noteOf[*wrapperspb.Int32Value]()) })
	in := newFeedInbox(t)
	s.request(http.MethodPost, createChat, in.creation("note"), http.StatusOK)
	in.await("copy.started", "copy.ended")
	s.awaitFeed(0)
	s.pause()
	if _, err := writeNote[*wrapperspb.Int32Value]().Call(t.Context(), s.Nodes()[0].Client(), "a", wrapperspb.Int32(1)); err != nil {
		t.Fatal(err)
	}
	s.setBehaviors("n1", noteOf[*wrapperspb.Int64Value]())
	s.restart(func() error { return nil })
	s.do("resume", "")
	in.await("state.put a", "copy.started", "state.put a", "copy.ended")
	if cause := s.awaitFeed(1).LastGapCause; !strings.Contains(cause, "fields") {
		t.Errorf("the cause of the copy is %q", cause)
	}
}
