package master

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

func withTimeout(c *messages.Call, d time.Duration) *messages.Call {
	c.TimeoutMs = uint32(d.Milliseconds())
	return c
}

// occupy keeps an actor busy with a command that adds 100, until the returned function is called.
func (f *fixture) occupy(key string) (finish func()) {
	worker := &oneHeldJob{}
	f.host.Turns.Workers = worker
	f.call(command(key, "Add", 100, 0))
	f.host.Turns.Workers = nil
	return func() {
		worker.job.Run()
		worker.job.Done()
		f.passes()
	}
}

func (g *groups) wait(d time.Duration) {
	for range d / g.masters[0].env.Cfg.Limits.Tick {
		g.tick()
		g.deliverAll()
	}
}

// startWithin is start for a caller with a timeout.
func (g *groups) startWithin(d time.Duration, plan string) planCall {
	g.keys++
	p := g.call(withTimeout(keyed(planOf(planStart.Name(), plan), g.keys), d))
	g.deliverAll()
	return p
}

func TestCommandBehindASlowTurnIsRefusedInTime(t *testing.T) {
	f := newLocalFixture(t)
	finish := f.occupy("a")
	late := f.call(withTimeout(command("a", "Add", 1, 1), time.Second))
	retry := f.call(withTimeout(command("a", "Add", 1, 1), time.Second))
	patient := f.call(withTimeout(command("a", "Add", 2, 2), 2*time.Second))
	send := f.call(withTimeout(sentByCounter("s", command("a", "Add", 4, 0)), time.Millisecond))
	f.wait(750 * time.Millisecond)
	wantStatuses(t, "waits waits", late, retry)
	f.ticks(1)
	wantStatuses(t, "OVERLOADED OVERLOADED waits waits", late, retry, patient, send)
	wantExactly(t, "pause", late.GetRetryAfterMs(), 300)
	finish()
	wantStatuses(t, "102 106", patient, send)
	wantProtoText(t, f.env.Transactions.Report(), "")
}

func TestFreeActorServesTheShortestTimeout(t *testing.T) {
	f := newLocalFixture(t)
	p := f.send(withTimeout(command("a", "Add", 1, 0), time.Millisecond))
	f.now += int64(10 * time.Millisecond)
	f.passes()
	wantStatuses(t, "1", p)
}

func TestCommandWhoseCallerHasLeftDoesNotRun(t *testing.T) {
	for left, want := range map[bool]int64{true: 0, false: 1} {
		f := newLocalFixture(t)
		req := &call.Request{Call: command("a", "Add", 1, 1), Deadline: f.now - int64(time.Minute), Done: func(*messages.Reply) {}}
		if left {
			req.Finish(&messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN})
		}
		f.Request(req)
		f.passes()
		wantExactly(t, "value", f.call(getOf("a")).value(), want)
	}
}

func TestTurnThatHasWaitedForAWorkerUntilItsDeadlineDoesNotRun(t *testing.T) {
	for _, c := range []*messages.Call{command("a", "Add", 1, 1), getOf("a")} {
		f := newLocalFixture(t)
		worker := &oneHeldJob{}
		f.host.Turns.Workers = worker
		p := f.call(withTimeout(c, time.Second))
		f.host.Turns.Workers = nil
		f.now += int64(800 * time.Millisecond)
		worker.job.Run()
		worker.job.Done()
		f.passes()
		wantStatuses(t, "OVERLOADED 0", p, f.call(getOf("a")))
	}
}

// The pool may be full for longer than the caller waits.
func TestTurnIsRefusedWhileItWaitsForAWorker(t *testing.T) {
	for _, warm := range []bool{false, true} {
		f := newLocalFixture(t)
		if warm {
			f.call(getOf("a"))
		}
		worker := &oneHeldJob{}
		f.host.Turns.Workers = worker
		late := f.call(withTimeout(command("a", "Add", 1, 1), time.Second))
		patient := f.call(withTimeout(command("a", "Add", 2, 2), time.Minute))
		f.host.Turns.Workers = nil
		f.wait(750 * time.Millisecond)
		wantStatuses(t, "waits waits", late, patient)
		wantExactly(t, "lane", worker.job.Lane, turns.Lane{Kind: "counter", Method: "Add"})
		f.ticks(1)
		wantStatuses(t, "OVERLOADED 2", late, patient)
		worker.job.Run()
		worker.job.Done()
		f.passes()
		wantStatuses(t, "6", f.call(command("a", "Add", 4, 3)))
	}
}

// The queries of a slow actor leave its queue for a reader of the committed state, which is as slow.
func TestQueryBehindASlowQueryIsRefusedInTime(t *testing.T) {
	f := newLocalFixture(t)
	finish := f.occupy("a")
	f.ticks(1)
	worker := &oneHeldJob{}
	f.host.Turns.Workers = worker
	first := f.call(getOf("a"))
	f.host.Turns.Workers = nil
	ask := withTimeout(getOf("a"), time.Second)
	ask.Cause = askedCause
	calls := []*pending{first, f.call(withTimeout(getOf("a"), time.Second)), f.call(ask), f.call(withTimeout(getOf("a"), time.Minute))}
	f.now += int64(800 * time.Millisecond)
	worker.job.Run()
	worker.job.Done()
	f.passes()
	wantStatuses(t, "0 OVERLOADED OVERLOADED 0", calls...)
	wantExactly(t, "bottleneck", calls[1].GetBottleneck(), messages.Bottleneck_BOTTLENECK_ACTOR)
	finish()
}

func TestLateSendEndsTheLocksOfItsTransaction(t *testing.T) {
	for plan, slow := range map[string]string{
		"a1: b1":                  "b1",
		"a1: c1":                  "c1",
		"a1: >c1":                 "c1",
		"a1: b1 c1 d1":            "d1",
		"a1: c1 e1":               "c1",
		"a1: c1; c1: e1; e1: >b1": "b1",
	} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			finish := g.of(slow).occupy(slow)
			p := g.startWithin(400*time.Millisecond, plan)
			g.wait(300 * time.Millisecond)
			wantExactly(t, "result", p.result(), "waits")
			g.wait(50 * time.Millisecond)
			wantExactly(t, "result", p.result(), "OVERLOADED")
			wantExactly(t, "the refusal names the actor", strings.Contains(p.GetMessage(), slow), false)
			for _, f := range g.masters {
				wantExactly(t, "locked bytes", f.env.Prepared.Load(), 0)
			}
			finish()
			g.settle()
			// A duplicate gets the logged refusal, although the actor is free now.
			for _, c := range g.submitted {
				wantExactly(t, "duplicate", g.call(c).result(), "ABORT_BUSY")
			}
			g.wantValue(100, slow)
			g.wantValue(0, strings.Replace("a1 b1 c1 d1 e1", slow, "", 1))
		})
	}
}

func TestSendThatCanRunAtOnceIsNeverLate(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.call(withTimeout(planOf(planStart.Name(), "a1: c1 e1"), time.Millisecond))
	for g.step(1) {
		g.tick()
		g.tick()
	}
	wantExactly(t, "result", p.result(), "reply of a1")
}

// A receiver may have passed an earlier attempt on, in an entry that a recovery has lost.
func TestRepeatedSendHasNoLimit(t *testing.T) {
	for name, repeat := range map[string]func(*fixture){
		"no answer": func(f *fixture) {
			f.endNextWith(messages.Code_CODE_OUTCOME_UNKNOWN)
			f.ticks(atomicRetryTicks)
		},
		"new master": func(f *fixture) {
			f.inNetwork = nil
			f.failOver()
		},
	} {
		f := newLevel5Fixture(t)
		f.call(withTimeout(moveOf("a", "b", 1), 400*time.Millisecond))
		wantExactly(t, "first limit", f.nextAtomic().GetWaitMs(), 300)
		repeat(f)
		wantExactly(t, name, f.nextAtomic().GetWaitMs(), 0)
	}
}

func TestSendWithoutALimitPassesNoneOn(t *testing.T) {
	for _, waitMs := range []uint32{0, 200} {
		f := newLevel5Fixture(t)
		c := atomicOf("z", "a", "b", 1, false)
		c.GetCause().GetAtomic().WaitMs = waitMs
		f.call(withTimeout(c, time.Second))
		wantExactly(t, "limit", f.nextAtomic().GetWaitMs(), waitMs)
	}
}
