package subscription

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// virtualNode is an Environment with real cursors and a virtual clock.
type virtualNode struct {
	fixture
	deliverer *Deliverer
	now       time.Duration
	timers    []timer
	events    map[uint64][]*messages.Event
	// endpoint returns how long a post takes, and its result.
	endpoint func(key string) (time.Duration, error)
	// posts has the key and number of each post, such as "a1".
	posts      []string
	open, peak int
}

type timer struct {
	at time.Duration
	f  func()
}

func newVirtualNode(t *testing.T, partitions int, endpoint func(key string) (time.Duration, error)) *virtualNode {
	n := &virtualNode{fixture: fixture{actorstest.New(t, Behavior()), t}, events: map[uint64][]*messages.Event{}, endpoint: endpoint}
	run(n.fixture, Create, CatalogKey, &messages.CreateSubscription{
		Subscription: &messages.Subscription{Name: "s", ClusterId: "first", Url: "http://old"},
		Starts:       slices.Repeat([]*messages.EventPosition{{}}, partitions),
	})
	n.deliverer = NewDeliverer(n, slog.New(slog.DiscardHandler), nil)
	return n
}

func (n *virtualNode) Route() *messages.Route { return &messages.Route{ClusterId: "first"} }
func (n *virtualNode) Steady() time.Duration  { return n.now }

func (n *virtualNode) After(d time.Duration, f func()) {
	i, _ := slices.BinarySearchFunc(n.timers, n.now+d+1, func(t timer, at time.Duration) int { return cmp.Compare(t.at, at) })
	n.timers = slices.Insert(n.timers, i, timer{n.now + d, f})
}

func (n *virtualNode) Submit(c *messages.Call, done func(*messages.Reply)) {
	var payload []byte
	var err error
	wait := time.Millisecond
	if w := c.GetQuestion().GetWatch(); w != nil {
		all := n.events[c.GetPartition()]
		list := &messages.EventList{Events: all[w.GetAfter().GetIndex():], Next: &messages.EventPosition{Index: uint64(len(all))}}
		if len(list.GetEvents()) == 0 {
			wait = min(time.Duration(w.GetWaitMs()+1)*time.Millisecond, 100*time.Millisecond)
		}
		payload, err = proto.Marshal(list)
	} else {
		payload, err = n.Invoke(n.t.Context(), actors.Invocation{
			Actor: actors.ActorID{Kind: kind, Key: c.GetKey()}, Method: c.GetMethod(), Payload: c.GetPayload(), Query: c.GetQuery(),
		})
		n.Settle()
	}
	reply := actors.ToReply(err)
	reply.Payload = payload
	n.After(wait, func() { done(reply) })
}

func (n *virtualNode) Post(_ *messages.Subscription, e *messages.OutboundEvent, done func(error)) {
	n.posts = append(n.posts, e.GetEvent().GetKey()+e.GetEvent().GetType())
	n.open++
	n.peak = max(n.peak, n.open)
	d, err := n.endpoint(e.GetEvent().GetKey())
	n.After(d, func() {
		n.open--
		done(err)
	})
}

// emit adds events, each a key and a number such as "a/1".
func (n *virtualNode) emit(partition uint64, events ...string) {
	if n.events[partition] == nil {
		n.deliverer.Wake(ring.CursorKey(partition, "s"))
	}
	for _, e := range events {
		key, number, _ := strings.Cut(e, "/")
		at := &messages.EventPosition{Index: uint64(len(n.events[partition]) + 1)}
		n.events[partition] = append(n.events[partition], &messages.Event{Position: at, Event: &messages.EventRow{Key: key, Type: number}})
	}
}

func (n *virtualNode) pass(d time.Duration) {
	end := n.now + d
	n.After(d, func() {})
	for len(n.timers) > 0 && n.timers[0].at <= end {
		next := n.timers[0]
		n.timers = n.timers[1:]
		n.Advance(next.at - n.now)
		n.now = next.at
		next.f()
	}
}

func (n *virtualNode) wantPosts(want string) {
	n.t.Helper()
	if got := strings.Join(n.posts, " "); got != want {
		n.t.Errorf("after %v: posted %q, want %q", n.now, got, want)
	}
}

func TestHangingPostBlocksOnlyItsActor(t *testing.T) {
	for _, result := range []error{nil, errors.New("timeout")} {
		hangs := true
		n := newVirtualNode(t, 1, func(key string) (time.Duration, error) {
			if key == "h" && hangs {
				hangs = false
				return 15 * time.Second, result
			}
			return time.Millisecond, nil
		})
		n.emit(1, "h/1", "h/2")
		n.pass(100 * time.Millisecond)
		n.emit(1, "h/3", "a/1")
		n.pass(2 * time.Second)
		n.wantPosts("h1 a1")
		n.pass(20 * time.Second)
		if result == nil {
			n.wantPosts("h1 a1 h2 h3")
		} else {
			n.wantPosts("h1 a1 h1 h2 h3")
		}
		if c := n.due().GetCursor(); c.GetDelivered() != 4 || len(c.GetQueues()) > 0 {
			t.Errorf("the cursor is %v, want 4 delivered events", c)
		}
	}
}

func TestManyHangingPostsLeaveRoom(t *testing.T) {
	n := newVirtualNode(t, 1, func(key string) (time.Duration, error) {
		if key == "a" {
			return time.Millisecond, nil
		}
		return 15 * time.Second, errors.New("timeout")
	})
	for i := range 12 {
		n.emit(1, fmt.Sprint(i))
	}
	n.emit(1, "a")
	n.pass(5 * time.Second)
	if !slices.Contains(n.posts, "a") {
		t.Errorf("posted %q, want a too", n.posts)
	}
}

func TestBacklogIsPaced(t *testing.T) {
	const partitions, each = 32, 8
	for latency, most := range map[time.Duration]int{200 * time.Millisecond: windowMax, 5 * time.Second: unansweredMax} {
		n := newVirtualNode(t, partitions, func(string) (time.Duration, error) { return latency, nil })
		for i := range partitions * each {
			n.emit(uint64(i%partitions+1), fmt.Sprint(i))
		}
		n.pass(latency / 20)
		if n.peak != windowFirst {
			t.Errorf("%d posts at the start, want %d", n.peak, windowFirst)
		}
		n.pass(15 * latency)
		if n.peak != most || len(n.posts) != partitions*each {
			t.Errorf("latency %v: %d posts, %d at once; want each event once, and %d at once", latency, len(n.posts), n.peak, most)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	limited := map[string]bool{"x": true}
	n := newVirtualNode(t, 1, func(key string) (time.Duration, error) {
		if limited[key] {
			return time.Millisecond, &EndpointError{RateLimited: true, RetryAfter: 30 * time.Second}
		}
		return time.Millisecond, nil
	})
	n.emit(1, "x")
	n.pass(10 * time.Second)
	n.emit(1, "a")
	n.pass(19 * time.Second)
	n.wantPosts("x a")

	limited["y"] = true
	n.pass(2 * time.Second)
	n.emit(1, "y")
	n.pass(time.Second)
	n.emit(1, "b")
	n.pass(28 * time.Second)
	n.wantPosts("x a x y") // two actors in a row stop all posts
	clear(limited)
	n.pass(5 * time.Second)
	if n.due().GetCursor().GetDelivered() != 4 {
		t.Errorf("posted %q, want all events delivered", n.posts)
	}
}

func TestGonePausesTheSubscription(t *testing.T) {
	n := newVirtualNode(t, 1, func(string) (time.Duration, error) { return time.Millisecond, &EndpointError{Gone: true} })
	n.emit(1, "a")
	n.pass(time.Minute)
	n.wantPosts("a")
	if c := n.due().GetCursor(); !c.GetSubscription().GetGone() || len(c.GetQueues()) != 1 {
		t.Errorf("the cursor is %v, want it paused with its event", c)
	}
	run(n.fixture, Update, CatalogKey, &messages.UpdateSubscription{Name: "s", Url: "http://new", ClusterId: new("first")})
	run(n.fixture, Update, CatalogKey, &messages.UpdateSubscription{Name: "s", GoneUrl: "http://old", ClusterId: new("")})
	c, err := List.Call(t.Context(), n, CatalogKey, &emptypb.Empty{})
	if s, _ := Find(c, "s"); err != nil || s.GetGone() || s.GetClusterId() == "" {
		t.Errorf("a late 410 of the old URL left %v, %v", s, err)
	}
}
