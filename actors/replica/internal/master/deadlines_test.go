package master

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/messages"
)

func TestMeanLockTime(t *testing.T) {
	f := newLevel5Fixture(t)
	for _, c := range []struct{ locked, want time.Duration }{
		{50 * time.Millisecond, 25 * time.Millisecond},
		{time.Hour, (50*time.Millisecond + lockTimeMax) / 3},
	} {
		f.call(moveOf("a", "b", 0))
		f.now += int64(c.locked)
		f.deliverAll()
		wantExactly(t, "mean", f.activeCounter("a").lockTime.mean, c.want)
	}

	var m meanTime
	for range 10 * meanSamples {
		m.add(0)
	}
	m.add((meanSamples + 1) * time.Second)
	wantExactly(t, "mean after many samples", m.mean, time.Second)
}

func TestOnlyCallsOfClientsHaveDeadlines(t *testing.T) {
	f := newLocalFixture(t)
	for req, want := range map[*call.Request]int64{
		{Call: &messages.Call{}}:                                              0,
		{Call: &messages.Call{TimeoutMs: 1}}:                                  f.now + 1e6,
		{Call: &messages.Call{TimeoutMs: 1}, Deadline: 7}:                     7,
		{Call: sentByCounter("s", &messages.Call{TimeoutMs: 1}), Deadline: 7}: 0,
	} {
		wantExactly(t, fmt.Sprint(req.Call, req.Deadline), f.env.DeadlineOf(req), want)
	}
}

// Each transaction takes 300 ms, and a call may wait for three quarters of its time.
func TestQueueRefusesTransactionsThatWouldBeLate(t *testing.T) {
	for name, c := range map[string]struct {
		moves, adds        int
		method             string
		timeoutMs, pauseMs uint32
		want               string
	}{
		"short queue":           {shortQueue, 0, "Move", 1, 0, "waits"},
		"just in time":          {5, 0, "Move", 2000, 0, "waits"},
		"just too late":         {5, 0, "Move", 1999, 1100, "OVERLOADED"},
		"behind quick commands": {5, 20, "Move", 2000, 0, "waits"},
		"no deadline":           {5, 0, "Move", 0, 0, "waits"},
		"no transaction":        {5, 0, "Add", 1, 0, "waits"},
		"shortest pause":        {5, 0, "Move", 1, 101, "OVERLOADED"},
		"longest pause":         {30, 0, "Move", 10_000, 2000, "OVERLOADED"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newLevel5Fixture(t)
			for range 1 + c.moves {
				f.call(moveOf("a", "b", 0))
			}
			for range c.adds {
				f.call(command("a", "Add", 1, 0))
			}
			f.activeCounter("a").lockTime.mean = 300 * time.Millisecond
			last := command("a", c.method, 0, 0)
			last.TimeoutMs = c.timeoutMs
			p := f.call(last)
			wantStatuses(t, c.want, p)
			wantExactly(t, "pause", p.GetRetryAfterMs(), c.pauseMs)
			wantExactly(t, "queued", len(f.activeCounter("a").queue) > c.moves+c.adds, p.Reply == nil)
		})
	}
}

// The transactions take 50 ms on average, so a call with a second has time for 15 of them. Conflicts take up to a quarter of it.
func TestQueueKeepsTimeForConflicts(t *testing.T) {
	for deviation, want := range map[time.Duration]string{0: "waits", time.Millisecond: "waits", 20 * time.Millisecond: "OVERLOADED"} {
		f := newLevel5Fixture(t)
		for range 1 + 12 {
			f.call(moveOf("a", "b", 0))
		}
		f.activeCounter("a").lockTime = meanTime{mean: 50 * time.Millisecond, deviation: deviation}
		p := f.call(withTimeout(moveOf("a", "b", 0), time.Second))
		wantStatuses(t, want, p)
		wantExactly(t, "names its actor", p.GetBottleneck() == messages.Bottleneck_BOTTLENECK_ACTOR, p.Reply != nil)
	}
}

func TestQueuedTransactionIsRefusedOnceItWouldBeLate(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 0))
	f.activeCounter("a").lockTime.mean = 300 * time.Millisecond
	limited := moveOf("a", "b", 0)
	plain := command("a", "Add", 10, 0)
	limited.TimeoutMs, plain.TimeoutMs = 450, 450
	calls := []*pending{f.call(limited), f.call(plain), f.call(moveOf("a", "b", 0))}
	f.ticks(1)
	wantStatuses(t, "waits waits waits", calls...)
	f.ticks(1)
	wantProtoText(t, f.env.Transactions.Report(), "overloaded: 1 waits: 1 waited: %d", 100*time.Millisecond)
	f.deliverAll()
	wantStatuses(t, "OVERLOADED 11 12", calls...)
	wantExactly(t, "the refusal names its call", strings.HasPrefix(calls[0].GetMessage(), "Move of counter/a did not run"), true)
}
