package node

import (
	"cmp"
	"fmt"
	"math"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// With a hundred times as much stored or waiting work of any sort, idle ticks, an unrelated call, a failover and a restart cost the
// same. No pass of a loop reads more than a page, and draining is linear.
func TestBacklogsHaveNoCliffs(t *testing.T) {
	testkit.Slow(t)
	for _, c := range append(sendCases(), backlogCases...) {
		t.Run(c.name, func(t *testing.T) {
			n := 100 * cmp.Or(c.small, 200)
			small := c.run(t, n/100)
			large := c.run(t, n)
			t.Logf("%d items: %+v\n%d items: %+v", n/100, small, n, large)
			within := func(what string, got, limit cost) {
				if got.rows > limit.rows || got.bytes > limit.bytes || got.commits > limit.commits {
					t.Errorf("%s with %d items: %+v, want at most %+v", what, n, got, limit)
				}
			}
			within("idle ticks", large.idle, small.idle.withSlack(10))
			within("an unrelated call", large.call, small.call.withSlack(10))
			// The election decides whether the new master's first background work precedes the first answer.
			within("a failover", large.failover, small.failover.withSlack(1000))
			within("a restart", large.restart, small.restart.withSlack(10))
			page := cmp.Or(c.page, 2000)
			within("the largest pass", large.largestPass, cost{rows: page, bytes: page * rowBytes})
			// Each of three replicas may read an item a few times. Items must share their commits.
			within("draining", large.drain, cost{rows: 12 * n, bytes: 12 * n * rowBytes, commits: n / 4})
		})
	}
}

// rowBytes exceeds the average row of each case.
const rowBytes = 100

// withSlack allows some more rows for what depends on timing, such as the tick at which rows are written.
func (c cost) withSlack(extra int) cost {
	return cost{rows: c.rows + extra, bytes: c.bytes + extra*rowBytes, commits: c.commits + 2}
}

// backlogCase is one sort of stored or waiting work.
type backlogCase struct {
	name string
	// small is the size of the small backlog, which must fill the windows of its sort. Default: 200.
	small int
	// page is the most rows that a pass may read. Default: 2000.
	page   int
	limits func(*replica.Limits)
	fill   func(*backlog)
	// release, if set, lets the work run or expire. drained replaces the check that all items are consumed.
	release func(*backlog)
	drained func(*backlog) bool
}

var backlogCases = []backlogCase{
	{
		name: "timers", page: 4200, // a load of hints
		fill:    atManyActors(func(_ *backlog, tx itemTurn, i int) { consume.Schedule(tx, itemOf(i), actors.In(time.Hour)) }),
		limits:  func(l *replica.Limits) { l.ActivationBytes = 1 << 20 },
		release: func(b *backlog) { b.skip(time.Hour) },
	},
	{
		name: "tasks",
		fill: atOneActor(func(_ *backlog, tx itemTurn, i int) { compute.Go(tx, itemOf(i), consume) }),
	},
	{
		// A new master reads all prepared turns. But a master refuses further ones once those of a second are stalled.
		name: "prepared turns", small: 400,
		fill: func(b *backlog) {
			b.pause = b.hold(there)
			b.effect = func(tx itemTurn, i int) { consume.Send(tx, b.key(there, i), itemOf(i), actors.Atomic()) }
			for i := range b.n {
				b.submit(b.masterOf(there), b.command(b.key(here, 1+i), "Produce", i))
				if i < 400 && i%15 == 0 { // the first 400 take more than a second
					b.ticks(1)
				} else if i%100 == 0 {
					b.settle()
				}
			}
			b.ticks(200)
			if prepared := b.stored(preparedSpan); prepared < 300 {
				b.t.Fatalf("only %d turns are prepared", prepared)
			}
		},
		release: func(b *backlog) { b.release(b.masterOf(there), there, b.pause) },
		drained: func(b *backlog) bool { return b.stored(preparedSpan) == 0 },
	},
	{
		name: "sessions",
		fill: func(b *backlog) {
			b.callEach(b.n, func(i int) *messages.Call {
				c := b.command(b.key(here, 1), "Touch", i)
				c.Request = &messages.RequestID{Client: fmt.Appendf(nil, "%016d", i)}
				return c
			})
		},
		// An erasure and an early sweep read all sessions and change none. The last sweep deletes them.
		release: func(b *backlog) {
			b.run(b.key(here, 2), func(tx itemTurn) { tx.Erase() })
			for _, d := range []time.Duration{10 * time.Minute, 3 * time.Hour} {
				b.ticks(50)
				b.skip(d)
			}
		},
		drained: func(b *backlog) bool { return b.stored(rows.SessionSpan) < 10 }, // those of sends stay
	},
	{
		name:    "subscribers of a topic",
		fill:    atManyActors(func(_ *backlog, tx itemTurn, _ int) { news.Subscribe(tx, consume) }),
		release: func(b *backlog) { b.run(b.key(here, 0), func(tx itemTurn) { news.Publish(tx, itemOf(0)) }) },
	},
	{
		name:    "topics",
		fill:    atManyActors(func(_ *backlog, tx itemTurn, i int) { news.For(fmt.Sprint(i)).Subscribe(tx, consume) }),
		release: atManyActors(func(_ *backlog, tx itemTurn, i int) { news.For(fmt.Sprint(i)).Publish(tx, itemOf(i)) }),
	},
	{
		name: "messages of a topic",
		fill: func(b *backlog) {
			b.run(b.key(there, 0), func(tx itemTurn) { news.Subscribe(tx, consume) })
			b.run(b.key(there, 1), func(tx itemTurn) { news.Subscribe(tx, touch) }) // a topic without a fast subscriber pushes back
			atOneActor(func(_ *backlog, tx itemTurn, i int) { news.Publish(tx, itemOf(i)) })(b)
		},
	},
	{
		name: "watches", page: 4200, // a window of notices
		fill: func(b *backlog) {
			b.callEach(b.n/100, func(i int) *messages.Call { return b.command(b.key(there, i), "Touch", 0) })
			atManyActors(func(b *backlog, tx itemTurn, i int) {
				tx.Watch(actors.ActorID{Kind: "worker", Key: b.key(there, i/100)}, noticed)
			})(b)
		},
		release: func(b *backlog) {
			for i := range b.n / 100 {
				b.run(b.key(there, i), func(tx itemTurn) { tx.Delete() })
			}
		},
	},
	{name: "members of one actor", fill: joinEach(math.MaxInt), release: endLease},
	{name: "members of many actors", fill: joinEach(10), release: endLease, page: 6000}, // a window of timers
	{
		name: "events", small: 1000, page: 10_100, // those that one write of rows removes
		fill:    atOneActor(func(_ *backlog, tx itemTurn, i int) { tx.Emit(itemOf(i)) }),
		release: func(b *backlog) { b.skip(25 * time.Hour) },
		drained: func(b *backlog) bool {
			b.unrelatedCall() // only writes remove events
			return b.stored(rows.EventSpan) == 0
		},
	},
}

// sendCases combines the shapes of a backlog of sends with its destinations and with budgets of memory.
func sendCases() (cases []backlogCase) {
	for _, to := range []struct {
		name      string
		partition uint64
	}{{"within a group", here}, {"across groups", there}} {
		toOne := func(b *backlog, tx itemTurn, i int) { consume.Send(tx, b.key(to.partition, 2), itemOf(i)) }
		toMany := func(b *backlog, tx itemTurn, i int) { consume.Send(tx, b.key(to.partition, 2+i), itemOf(i)) }
		for _, c := range []backlogCase{
			{name: "sends of one stream", fill: atOneActor(toOne)},
			{name: "sends of many senders", fill: atManyActors(toOne)},
			{name: "sends to many receivers", fill: atOneActor(toMany)},
		} {
			c.small = 300 // up to 16 windows of sends fail at a time
			c.name += " " + to.name
			c.limits = func(l *replica.Limits) { l.SendWindow = 16 }
			cases = append(cases, c)
			c.name += " with little memory"
			c.limits = func(l *replica.Limits) { l.SendWindow, l.SendBytes = 16, 64<<10 }
			cases = append(cases, c)
		}
	}
	return cases
}

// joinEach makes some clients join each actor.
func joinEach(perActor int) func(*backlog) {
	return func(b *backlog) {
		b.holdLease(1)
		b.callEach(b.n, func(i int) *messages.Call {
			c := b.command(b.key(here, 1+i/perActor), "Joined", i)
			c.Claims = &messages.CallerClaims{Attachment: &messages.Attachment{Client: fmt.Sprint(i), Lease: 1, Number: uint64(i + 1)}}
			return c
		})
	}
}

func endLease(b *backlog) { b.beforeTick = nil }

func itemOf(i int) item { return wrapperspb.Int64(int64(i)) }

func preparedSpan(space uint64) (from, to []byte) {
	from = rows.Key(space, []byte{protocol.PreparedRow})
	return from, rows.PrefixEnd(from)
}

// backlogCosts are the costs of one backlog. largestPass covers all steps after the fill.
type backlogCosts struct{ idle, call, failover, restart, drain, largestPass cost }

func (c backlogCase) run(t *testing.T, n int) (costs backlogCosts) {
	limits := backlogLimits()
	if c.limits != nil {
		c.limits(&limits)
	}
	b := newBacklog(t, limits, n)
	c.fill(b)
	b.ticks(100)
	b.largestPass = cost{}
	costs.idle = b.measure(func() { b.ticks(100) })
	costs.call = b.unrelatedCall()
	b.ticks(50)

	victim := b.masterOf(here)
	b.down(victim)
	costs.failover = b.unrelatedCall()
	b.ticks(50)
	costs.restart = b.measure(func() {
		b.start(victim, 3)
		b.up(victim)
		b.settle()
	})

	drained := c.drained
	if drained == nil {
		drained = func(b *backlog) bool { return len(b.consumed) == n }
	}
	costs.drain = b.measure(func() {
		b.blocked = false
		if c.release != nil {
			c.release(b)
		}
		b.drain(func() bool { return drained(b) })
	})
	costs.largestPass = b.largestPass
	return costs
}

// A turn that cancels a task waits until a new master has read the stored tasks, and the loop does not wait with it.
func TestCancellationsWaitForStoredTasks(t *testing.T) {
	const n = 1000
	for name, cancel := range map[string]func(tx itemTurn){
		"cancellation": func(tx itemTurn) { compute.Cancel(tx, "last") },
		"same label":   func(tx itemTurn) { compute.Go(tx, itemOf(1), touch, actors.Labeled("last")) },
		"erasure":      func(tx itemTurn) { tx.Erase() },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBacklog(t, backlogLimits(), n)
			atOneActor(func(_ *backlog, tx itemTurn, i int) { compute.Go(tx, itemOf(i), consume) })(b)
			key := b.key(here, 2)
			b.run(key, func(tx itemTurn) { compute.Go(tx, itemOf(0), consume, actors.Labeled("last")) })
			b.ticks(50)
			b.down(b.masterOf(here))
			b.largestPass = cost{}
			b.unrelatedCall()

			var seen []int64
			b.effect = func(tx itemTurn, i int) {
				seen = append(seen, tx.State.GetValue())
				if i == 0 {
					cancel(tx)
				}
			}
			first := b.submit(b.masterOf(there), b.command(key, "Produce", 0))
			second := b.submit(b.masterOf(there), b.command(key, "Produce", 1))
			b.unrelatedCall()
			if first.Reply != nil || second.Reply != nil {
				t.Fatalf("before the tasks are read, the replies are %v and %v", first, second)
			}
			b.await(second)
			if first.GetCode() != messages.Code_CODE_OK || first.GetIndex() > second.GetIndex() {
				t.Fatalf("the replies are %v and %v", first, second)
			}
			if again := seen[len(seen)-2]; again != seen[0] {
				t.Errorf("the handlers saw the states %v: the discarded run had an effect", seen)
			}
			if b.largestPass.rows > n/2 {
				t.Errorf("a pass read %d rows", b.largestPass.rows)
			}
			b.blocked = false
			b.drain(func() bool { return b.stored(rows.WorkSpan) == 0 })
			if len(b.consumed) != n {
				t.Errorf("%d tasks have a result, want all but the canceled one", len(b.consumed))
			}
		})
	}
}
