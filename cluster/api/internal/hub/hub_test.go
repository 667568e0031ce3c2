package hub

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// bench is a hub whose calls the test answers by hand, in virtual time.
type bench struct {
	*Hub
	t     *testing.T
	mu    sync.Mutex
	calls []submitted
}

type submitted struct {
	*messages.Call
	done func(*messages.Reply)
}

func run(t *testing.T, test func(*testing.T, *bench)) {
	synctest.Test(t, func(t *testing.T) {
		b := &bench{t: t}
		b.Hub = New(Config{
			Max: 4, HeapMax: 1 << 20, BytesMax: 256 << 20, Timeout: time.Second,
			Wait: 15 * time.Second, Metrics: NewMetrics(), Submit: func(c *messages.Call, done func(*messages.Reply)) {
				b.mu.Lock()
				defer b.mu.Unlock()
				b.calls = append(b.calls, submitted{c, done})
			},
		})
		defer b.Close()
		test(t, b)
	})
}

// callOf returns the query of a caller, written as "name" or "name/tenant".
func callOf(who string) *messages.Call {
	name, tenant, has := strings.Cut(who, "/")
	c := &messages.Call{Kind: "cart", Key: "a", Method: "Get", Caller: name}
	if has {
		c.Claims = &messages.CallerClaims{Claims: []*messages.CallerClaim{{Name: "tenant", Values: []string{tenant}}}}
	}
	return c
}

func (b *bench) subscribe(who string) *Subscriber {
	b.t.Helper()
	sub, err := b.Subscribe(callOf(who))
	if err != nil {
		b.t.Fatal(err)
	}
	return sub
}

// expect checks that exactly these calls are new, such as "read ann", and returns them in that order.
func (b *bench) expect(want ...string) (calls []submitted) {
	b.t.Helper()
	synctest.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	byName := map[string]submitted{}
	for _, c := range b.calls {
		name := "read " + c.GetCaller()
		if protocol.LiveWait(c.Call) > 0 {
			name = "poll " + c.GetCaller()
		}
		for _, claim := range c.GetClaims().GetClaims() {
			name += "/" + claim.GetValues()[0]
		}
		byName[name] = c
	}
	for _, name := range want {
		if byName[name].Call != nil {
			calls = append(calls, byName[name])
		}
	}
	if len(b.calls) != len(want) || len(calls) != len(want) {
		b.t.Fatalf("got the calls %v, want %q", b.calls, want)
	}
	b.calls = nil
	return calls
}

func (b *bench) one(want string) submitted {
	b.t.Helper()
	return b.expect(want)[0]
}

func (s submitted) answer(r *messages.Reply) {
	s.done(r)
	synctest.Wait()
}

func value(text string, index uint64) *messages.Reply {
	r := &messages.Reply{Code: messages.Code_CODE_OK, Payload: []byte(text), Index: index}
	r.DependsOnCaller = strings.HasPrefix(text, "for ")
	r.Digest = protocol.LiveDigest(r)
	return r
}

// has checks what subscribers take next: a value, the name of an error's code, or "" for nothing.
func (b *bench) has(want string, subscribers ...*Subscriber) {
	b.t.Helper()
	for i, sub := range subscribers {
		got := ""
		if v, err := sub.Take(func() {}); err != nil {
			got = actors.CodeName(err.Code)
		} else if v != nil {
			got = string(v.Reply.GetPayload())
		}
		if got != want {
			b.t.Fatalf("subscriber %d takes %q, want %q", i, got, want)
		}
	}
}

// started returns a subscriber that has the value "1" at index 1, and its long poll.
func (b *bench) started(who string) (*Subscriber, submitted) {
	b.t.Helper()
	sub := b.subscribe(who)
	b.one("read " + who).answer(value("1", 1))
	b.has("1", sub)
	b.expect() // nobody waits for a change yet
	b.has("", sub)
	return sub, b.one("poll " + who)
}

func TestJoinersShareAReadThatBeganAfterThem(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann := b.subscribe("ann")
		first := b.one("read ann")
		bob := b.subscribe("bob")
		eve := b.subscribe("eve")
		first.answer(value("1", 1))
		b.has("1", ann)
		b.has("", bob, eve)
		b.one("read ann").answer(value("2", 2))
		b.has("2", ann, bob, eve)
		b.has("", ann, bob)
		b.one("poll ann").answer(value("3", 3))
		b.has("3", ann)
		b.has("", ann)
		b.one("poll ann").answer(value("4", 4))
		b.has("4", ann, bob, eve) // the slow ones skip a value
	})
}

func TestLatePollNeverGoesBack(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann, longPoll := b.started("ann")
		bob := b.subscribe("bob")
		b.one("read ann").answer(value("1", 3)) // it was "2" in between
		b.has("1", bob)
		b.expect() // the long poll stays
		longPoll.answer(value("2", 2))
		b.has("", ann, bob)

		longPoll = b.one("poll ann")
		eve := b.subscribe("eve")
		read := b.one("read ann")
		longPoll.answer(value("5", 5))
		read.answer(value("4", 4))
		b.has("4", ann, bob, eve)
	})
}

func TestPollDoesNotReplaceAFailedRead(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		_, longPoll := b.started("ann")
		bob := b.subscribe("bob")
		b.one("read ann").answer(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
		longPoll.answer(value("from a former master", 2))
		b.has("", bob)
		time.Sleep(retryMax)
		b.one("read ann").answer(value("3", 3))
		b.has("3", bob)
	})
}

func TestValueOfOneCallerReachesNoOther(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann, longPoll := b.started("ann/x")
		tab := b.subscribe("ann/x")
		namesake := b.subscribe("ann/y")
		bob := b.subscribe("bob")
		b.one("read ann/x").answer(value("1", 1))
		b.one("read ann/x").answer(value("1", 1))
		b.has("1", tab, namesake, bob)

		longPoll.answer(value("for ann/x", 2))
		b.has("", namesake, bob)
		reads := b.expect("read ann/y", "read bob")
		b.has("for ann/x", ann, tab)
		reads[0].answer(value("for ann/y", 2))
		reads[1].answer(value("for bob", 2))
		b.has("for ann/y", namesake)
		b.has("for bob", bob)

		// They share again once the handler ignores them.
		b.has("", ann, namesake, bob)
		polls := b.expect("poll ann/x", "poll ann/y", "poll bob")
		polls[2].answer(value("3", 3))
		polls[0].answer(value("4", 4))
		b.has("", ann, tab) // bob's variant is behind them
		b.one("read bob").answer(value("4", 4))
		polls[1].answer(value("4", 4))
		b.one("read bob").answer(value("4", 4))
		b.has("4", ann, tab, namesake, bob)
		b.has("", ann, tab, namesake, bob)
		b.one("poll bob")
	})
}

func TestHandlerErrorReachesOnlyItsCaller(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann, longPoll := b.started("ann")
		bob := b.subscribe("bob")
		b.one("read ann").answer(value("1", 1))
		longPoll.answer(&messages.Reply{Code: messages.Code_CODE_FAILED, Message: "a panic about ann"})
		b.has("failed", ann)
		b.one("read bob").answer(value("for bob", 2))
		b.has("for bob", bob)
	})
}

func TestVariantRetriesThenGivesUp(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann, call := b.started("ann")
		for range failuresMax {
			b.has("", ann)
			call.answer(&messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN})
			b.expect()
			time.Sleep(retryMax)
			if ann.variant != nil {
				call = b.one("read ann")
			}
		}
		b.has("unavailable", ann)
	})
}

func TestReadsWaitLongerForASlowMaster(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		b.subscribe("ann")
		for _, want := range []uint32{1000, 2000, 4000, 4000} {
			read := b.one("read ann")
			if read.GetTimeoutMs() != want {
				t.Errorf("a read has %d ms, want %d", read.GetTimeoutMs(), want)
			}
			read.answer(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
			time.Sleep(retryMax)
		}
	})
	for ofClient, want := range map[uint32]uint32{600: 1000, 3500: 3000, 60_000: 4000} {
		run(t, func(t *testing.T, b *bench) {
			call := callOf("ann")
			call.TimeoutMs = ofClient
			call.Follow = &messages.Follow{WaitMs: 500, Digest: protocol.EmptyDigest}
			b.LongPoll(call, func(*messages.Reply) {})
			if got := b.one("read ann").GetTimeoutMs(); got != want {
				t.Errorf("the read for a client with %d ms has %d, want %d", ofClient, got, want)
			}
		})
	}
}

func TestMasterOfEarlierReleaseIsReadWithPauses(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann, longPoll := b.started("ann")
		longPoll.answer(&messages.Reply{Code: messages.Code_CODE_OK, Payload: []byte("1")})
		for _, step := range [][2]string{{"1", ""}, {"2", "2"}, {"2", ""}} {
			b.has("", ann)
			b.expect()
			time.Sleep(protocol.LivePause)
			b.one("read ann").answer(&messages.Reply{Code: messages.Code_CODE_OK, Payload: []byte(step[0])})
			b.has(step[1], ann)
		}
	})
}

func TestPollsOfClients(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		replies := make(chan *messages.Reply, 1)
		longPoll := func(has *messages.Reply) {
			c := callOf("bob")
			(&protocol.LiveCursor{Digest: has.GetDigest(), Index: has.GetIndex()}).Prepare(c, 5*time.Second)
			b.LongPoll(c, func(r *messages.Reply) { replies <- r })
		}
		got := func(want string) {
			t.Helper()
			if r := <-replies; fmt.Sprintf("%s %q %d %t", actors.CodeName(r.Code), r.Payload, r.Index, r.Unchanged) != want {
				t.Fatalf("got %v, want %s", r, want)
			}
		}
		_, shared := b.started("ann")
		longPoll(value("1", 1))
		b.expect()
		shared.answer(value("2", 2))
		got(`ok "2" 2 false`)
		longPoll(value("1", 1)) // a client that is behind
		got(`ok "2" 2 false`)

		longPoll(value("3", 3)) // a client that comes from a node that is ahead
		b.one("read ann").answer(value("3", 3))
		shared = b.one("poll ann")
		time.Sleep(5 * time.Second)
		b.one("read ann").answer(value("3", 4))
		got(`ok "" 4 true`)

		longPoll(value("3", 4))
		shared.answer(&messages.Reply{Code: messages.Code_CODE_NOT_MASTER})
		got(`unavailable "" 0 false`)
	})
}

func TestLimitAndCleanup(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		first, longPoll := b.started("ann")
		all := []*Subscriber{first, b.subscribe("ann"), b.subscribe("ann"), b.subscribe("ann")}
		if _, err := b.Subscribe(callOf("ann")); err == nil || err.Code != actors.CodeOverloaded {
			t.Fatalf("above the limit: %v", err)
		}
		for _, sub := range all {
			sub.Close()
			sub.Close()
		}
		b.one("read ann").answer(value("1", 1))
		longPoll.answer(value("2", 2))
		time.Sleep(linger)
		b.expect()
		if ts := b.registry; len(ts.byKey) != 0 || ts.subscribers != 0 || ts.bytes != 0 {
			t.Fatalf("left: %+v", ts)
		}
		last := b.subscribe("ann")
		b.Close()
		b.has("unavailable", last)
	})
}

// An abandoned long poll stays at its master until its wait ends, so the limit of streams does not bound
// what an end user's requests occupy there.
func TestEndUserCannotSubscribeToLargeRequests(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		c := callOf("ann")
		c.Payload = make([]byte, userRequestBytesMax+1)
		c.Claims = &messages.CallerClaims{EndUser: true}
		if _, err := b.Subscribe(c); err == nil || err.Code != actors.CodeInvalid {
			t.Errorf("a stream: %v", err)
		}
		var reply *messages.Reply
		b.LongPoll(c, func(r *messages.Reply) { reply = r })
		if reply.GetCode() != messages.Code_CODE_INVALID {
			t.Errorf("a poll: %v", reply)
		}
		b.expect()
		for _, c := range []*messages.Call{{Payload: c.GetPayload()}, {Payload: c.GetPayload()[1:], Claims: c.GetClaims()}} {
			if _, err := b.Subscribe(c); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestAbandonedVariantFreesItsValue(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		ann, longPoll := b.started("ann")
		vr := ann.variant
		ann.Close()
		time.Sleep(linger)
		b.expect()
		if vr.value != nil {
			t.Error("the value stays until the poll ends")
		}
		bob := b.subscribe("bob")
		read := b.one("read ann")
		if len(read.GetFollow().GetDigest()) > 0 {
			t.Error("the read does not ask for the value")
		}
		read.answer(value("1", 2))
		b.has("1", bob)
		b.has("", bob)
		b.expect() // the long poll stays
		longPoll.answer(value("3", 3))
		b.has("3", bob)
	})
}

// Each wait of a Go client ends with a read. A master that runs the handler for it never passivates
// the actor.
func TestReadOnlyConfirmsAKnownValue(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		ann, _ := b.started("ann")
		bob := b.subscribe("bob")
		read := b.one("read ann")
		known := value("1", 1).GetDigest()
		if !bytes.Equal(read.GetFollow().GetDigest(), known) {
			t.Fatalf("the read is %v", read.Call)
		}
		read.answer(&messages.Reply{Code: messages.Code_CODE_OK, Unchanged: true, Digest: known, Index: 2, Term: 2, MasterNode: "n2"})
		if v, _ := bob.Take(func() {}); string(v.Reply.GetPayload()) != "1" || v.Reply.GetMasterNode() != "n2" {
			t.Errorf("after a failover: %v", v.Reply)
		}
		b.has("", ann, bob)
		b.expect()
	})
}

// After a recovery from a replica that was behind, the master's indexes are lower than before.
func TestVariantFollowsAMasterWithAShorterLog(t *testing.T) {
	run(t, func(_ *testing.T, b *bench) {
		ann, longPoll := b.started("ann")
		longPoll.answer(value("9", 9))
		b.has("9", ann)
		b.has("", ann)
		b.one("poll ann").answer(value("5", 5))
		b.has("", ann)
		time.Sleep(protocol.LivePause)
		b.one("read ann").answer(value("5", 5))
		b.has("5", ann)
	})
}

func TestValuesCountTowardTheHeap(t *testing.T) {
	run(t, func(t *testing.T, b *bench) {
		ann, longPoll := b.started("ann")
		large := strings.Repeat("x", b.engine.HeapMax/valueCopies)
		longPoll.answer(value(large, 2))
		b.has(large, ann)
		if _, err := b.Subscribe(callOf("bob")); err == nil || err.Code != actors.CodeOverloaded {
			t.Fatalf("a subscriber beyond the limit got %v", err)
		}
		b.has("", ann)
		b.one("poll ann").answer(value(large+large, 3))
		b.has("overloaded", ann)
		if b.registry.reserved != 0 {
			t.Errorf("%d bytes count after the value was refused", b.registry.reserved)
		}
		bob := b.subscribe("bob")
		b.one("read ann").answer(value(large, 4))
		b.has(large, bob)
		bob.Close()
		time.Sleep(2 * linger)
		b.expect()
		if b.registry.reserved != 0 {
			t.Errorf("%d bytes count without subscribers", b.registry.reserved)
		}
	})
}
