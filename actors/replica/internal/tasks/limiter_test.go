package tasks

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

// limitedCluster is a limiter with the nodes "a" and "b", and one task.
type limitedCluster struct {
	*Limiter
	t               *testing.T
	now             time.Duration
	sequence        uint64
	limit, keyLimit *messages.PermitLimit
}

func newLimitedCluster(t *testing.T, limit, keyLimit *messages.PermitLimit) *limitedCluster {
	t.Helper()
	table := &messages.Table{Members: []*messages.Member{{NodeId: "a"}, {NodeId: "b"}}}
	node := shared.NewNode(shared.Config{
		Clock: func() int64 { return 0 }, Rand: rand.New(rand.NewPCG(1, 2)), Table: func() *messages.Table { return table },
	})
	c := &limitedCluster{Limiter: NewLimiter(node), t: t, limit: limit, keyLimit: keyLimit}
	c.Answer(&messages.AskPermits{}, 0)
	return c
}

// request returns a request for 50 permits for each key.
func (c *limitedCluster) request(node string, held *messages.HeldPermits, keys ...uint64) *messages.AskPermits {
	c.sequence++
	return &messages.AskPermits{
		NodeId: node, Holder: uint64(node[0]), Sequence: c.sequence, Limiter: c.id, Held: []*messages.HeldPermits{held},
		Wanted: []*messages.WantedPermits{
			{Limit: c.limit, KeyLimit: c.keyLimit, Room: 100, Keys: keys, Counts: slices.Repeat([]uint32{50}, len(keys))},
		},
	}
}

// expect reports a node's permits without a key, and checks how many more it gets.
func (c *limitedCluster) expect(why, node string, running, starting, want uint32) {
	c.t.Helper()
	answer := c.Answer(c.request(node, &messages.HeldPermits{Running: running, Starting: starting}, 0), int64(c.now))
	if got := answer.GetCounts()[0]; got != want {
		c.t.Fatalf("%s: %s got %d permits, want %d", why, node, got, want)
	}
}

func TestLimiterCountsConcurrency(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 3}, nil)
	c.expect("b may have permits of a predecessor", "a", 0, 0, 0)
	c.expect("all nodes have reported", "b", 1, 0, 2)
	c.expect("all permits are in use", "a", 0, 0, 0)
	c.expect("b has waited longest, and a is owed a permit", "b", 1, 0, 1)
	c.expect("a has waited longest", "b", 2, 0, 0)
	c.expect("a is owed a permit", "a", 0, 0, 1)
	c.now += holderTime - time.Second
	c.expect("b may still run attempts", "a", 1, 0, 0)
	c.now += time.Second
	c.expect("b is dead", "a", 1, 0, 2)
}

func TestNewLimiterWaitsForASilentNode(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 3}, nil)
	stale := c.request("b", nil, 0)
	stale.Limiter++
	c.Answer(stale, 0)
	c.expect("b may still take a predecessor's answer", "a", 0, 0, 0)
	c.now += holderTime
	c.expect("b is dead", "a", 0, 0, 3)
}

func TestLateStartsCauseNoBurst(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Rate: 20, Per: int64(time.Second)}, nil)
	c.expect("a predecessor's permits may be in use", "a", 0, 0, 0)
	c.now += 2 * time.Second
	for held := uint32(0); held < 18; held += 3 {
		c.expect("permits are paced", "a", held, held, 3)
		c.now += 200 * time.Millisecond
	}
	c.expect("the rate is used up", "a", 18, 18, 2)
	c.now += 3 * time.Second
	c.expect("no attempt has begun", "a", 20, 20, 0)
	c.expect("all attempts have just begun", "a", 20, 0, 0)
	c.now += time.Second - 1
	c.expect("their period has not ended", "a", 0, 0, 0)
	c.now++
	c.expect("their period has ended", "a", 0, 0, 3)
}

func TestKeysTakeTurnsAndAreForgotten(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 7}, &messages.PermitLimit{Concurrency: 3})
	c.Answer(c.request("b", &messages.HeldPermits{Key: 1, Running: 3}), 0)
	ask := c.request("a", nil, 1, 2, 3)
	for range 2 { // a repetition gets the same answer
		if got := c.Answer(ask, 0).GetCounts(); !slices.Equal(got, []uint32{0, 2, 2}) {
			t.Fatalf("the keys got %v permits", got)
		}
	}
	c.Answer(c.request("a", nil), int64(holderTime))
	if left := len(c.tasks[0].byKey); left > 0 {
		t.Errorf("%d idle keys have counters", left)
	}
}

func TestOldestOfAKey(t *testing.T) {
	var q queue
	const count = 4 * blockMax
	for id := range uint64(count) {
		q.add(entry{hash: 1 + id%2*2, id: id, since: uint32(id * 7 % count)})
	}
	if e, found := q.oldestOf(2); found {
		t.Errorf("a key without entries has %+v", e)
	}
	for since := uint32(1); since < count; since += 2 {
		e, found := q.oldestOf(3)
		if !found || e.since != since || !q.isReady(e) {
			t.Fatalf("got %+v (%v), want the entry since %d", e, found, since)
		}
		q.remove(e)
	}
}

func TestNewLimiterWaitsForAllLoopsOfANode(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 3}, nil)
	report := func(holder uint64) {
		c.sequence++
		c.Answer(&messages.AskPermits{
			NodeId: "b", Holder: holder, OtherHolders: 1, Sequence: c.sequence, Limiter: c.id, Held: []*messages.HeldPermits{{Running: 1}},
		}, 0)
	}
	report(1)
	report(1)
	c.expect("b's second loop may have permits", "a", 0, 0, 0)
	report(2)
	c.expect("each loop of b has one permit", "a", 0, 0, 1)
}

// Limiters before the upgrade have recorded nothing. Their successors wait for one interval in all, not for one each.
func TestSlowRateAfterAnUpgrade(t *testing.T) {
	var stored []ringstore.Grant
	var sessionTime int64
	for i, want := range []uint32{0, 0, 1, 0, 1} {
		c := newLimitedCluster(t, &messages.PermitLimit{Rate: 1, Per: int64(time.Hour)}, nil)
		c.node.Table().Level = ring.Level5
		ask := func() uint32 {
			request := c.request("a", nil, 0)
			request.Wanted[0].Task = 1
			return c.Answer(request, 0).GetCounts()[0]
		}
		if ask() > 0 || !c.NeedsGrants() {
			t.Fatalf("limiter %d does not wait for the stored grants", i)
		}
		c.Inherit(stored, sessionTime)
		c.Inherit(nil, sessionTime)
		if got := ask(); got != want {
			t.Fatalf("limiter %d granted %d permits, want %d", i, got, want)
		}
		stored = append(stored, c.TakeUnsaved(sessionTime)...)
		sessionTime += int64(40 * time.Minute)
	}
}
