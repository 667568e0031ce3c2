package master

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// keyed gives a call the nth idempotency key.
func keyed(c *messages.Call, n int) *messages.Call {
	c.Request = &messages.RequestID{Client: fmt.Appendf(nil, "%032d", n)}
	return c
}

func TestFailedKeysLeaveNothing(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	for n, c := range []*messages.Call{moveOf("fails", "", 0), command("x", "Unknown", 1, 0)} {
		if got := f.call(keyed(c, n)); got.Reply == nil || got.value() != -1 {
			t.Fatalf("got %v, want an error", got.Reply)
		}
	}
	f.ticks(1)
	n := len(f.sessions.byID)
	if bytes := f.env.Sessions.Load(); n != 0 || bytes != 0 {
		t.Errorf("%d sessions of %d bytes remain", n, bytes)
	}
}

func TestSessionOutlastsItsFailedFirstRequest(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.call(moveOf("fails", "", 1))
	f.ticks(1)
	second := command("x", "Add", 1, 2)
	second.Request.LowWater = 2
	if got := f.call(second); got.value() != 1 {
		t.Errorf("got %v, want the value 1", got.Reply)
	}
}

func TestSessionsStayWithinTheirMemory(t *testing.T) {
	const limit, keys = 8 << 10, 100
	f := newFixture(t, shared.Limits{SessionBytes: limit})
	f.env.Groups.Add(1)
	callAll := func(when string) {
		for n := range keys {
			if got := f.call(keyed(command("x", "Add", 1, 0), n)); got.value() != int64(n+1) {
				t.Fatalf("%s: key %d got %v", when, n, got.Reply)
			}
		}
		f.ticks(2)
	}
	callAll("first attempts")
	if f.log.flushes == 0 {
		t.Error("the master did not ask for a write of rows")
	}
	callAll("before the rows are written")
	f.failOver()
	f.ticks(2)
	callAll("after a failover")
	f.flush()
	callAll("from the rows")
	n := len(f.sessions.byID)
	if bytes := f.env.Sessions.Load(); n > limit/cachedSessionBytes || bytes == 0 || bytes > limit {
		t.Errorf("%d sessions take %d bytes, want up to %d", n, bytes, limit)
	}
	f.End()
	if bytes := f.env.Sessions.Load(); bytes != 0 {
		t.Errorf("%d bytes still count after the term", bytes)
	}
}

func TestRunningRequestKeepsItsSession(t *testing.T) {
	f := newLimitedTransactionFixture(t, shared.Limits{SessionBytes: 1})
	for _, c := range []*messages.Call{moveOf("a", "b", 1), keyed(moveOf("c", "d", 0), 1)} {
		f.call(c)
		f.flush()
		f.ticks(2)
		f.call(c)
		f.deliverAll()
	}
	f.wantValues(t, map[string]int64{"a": 1, "b": 1, "c": 1, "d": 1})
}

func TestEvictionSparesSessionsThatAreInUse(t *testing.T) {
	for name, tc := range map[string]struct {
		session session
		running bool
		// want has the sessions that are left, and whether a write is needed, after each of two trims.
		want string
	}{
		"stored":                {session{Session: apply.Session{Touched: 1}}, false, "[0 false 0 false]"},
		"stored and used again": {session{Session: apply.Session{Touched: 1}, reused: true}, false, "[1 false 0 false]"},
		"written":               {session{changed: new(uint64(5))}, false, "[0 false 0 false]"},
		"unwritten":             {session{changed: new(uint64(6))}, false, "[1 true 1 true]"},
		"not proposed":          {session{changed: new(uint64(0))}, false, "[1 true 1 true]"},
		"running":               {session{seen: true}, true, "[1 false 1 false]"},
		"unwritten and running": {session{changed: new(uint64(6))}, true, "[1 false 1 false]"},
	} {
		f := newFixture(t, shared.Limits{SessionBytes: 1})
		f.state.Stored = 5
		ss, s := f.sessions, &tc.session
		ss.byID[sessionID{}], ss.fresh = s, []*session{s}
		ss.weigh(s)
		if tc.running {
			s.running.Add(1, &turn{})
		}
		var got []any
		for range 2 {
			flush := ss.trim()
			got = append(got, len(ss.byID), flush)
		}
		wantExactly(t, name, fmt.Sprint(got), tc.want)
	}
}

func TestWriteIsNeededOnlyIfEvictionsFreeTooLittle(t *testing.T) {
	for _, enough := range []bool{false, true} {
		p := newProbe(t)
		p.run(p.script("a").withKey(1))
		p.env.Cfg.Limits.SessionBytes = p.sessions.bytes
		other := p.sessions.get(p.partition(), []byte("other"))
		other.seen, other.reused = true, !enough
		p.want("a write is needed", p.sessions.trim(), !enough)
	}
}

func TestKeyThatFailsAfterATickLeavesNothing(t *testing.T) {
	p := newProbe(t)
	_, finish := p.occupy(p.script("fail").withKey(1))
	p.ticks(1)
	finish()
	p.ticks(1)
	p.want("sessions, new ones and bytes", []int{len(p.sessions.byID), len(p.sessions.fresh), p.sessions.bytes}, "[0 0 0]")
}
