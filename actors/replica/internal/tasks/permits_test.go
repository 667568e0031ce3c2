package tasks

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/ringstore"
	"github.com/ringmaster/ringmaster/messages"
)

func newLimited(t *testing.T, limit attempt.Limit) *fixture {
	return newFixture(t, actors.TaskPolicy{}, &attempt.Limits{All: limit})
}

func TestPermitStaysWithItsAttempt(t *testing.T) {
	f := newLimited(t, attempt.Limit{Concurrency: 2})
	f.startJobs("a", "b", "c", "d")
	f.expect("at first", "[a:attempt1 b:attempt1],[a:running b:running c:limited d:limited]", f.taken(), f.listed(everything))
	f.flush()
	f.elect()
	f.limiter = NewLimiter(f.Env.Node)
	f.expect("with a new master and limiter", "[],[a:done c:attempt1]", f.pass(time.Second/4), f.finish(nil))
	f.pauseTasks()
	f.expect("paused", "[b:done],[c:done],[d:waiting]", f.finish(nil), f.finish(nil), f.listed(everything))
	f.expect("permits, holders, lines", "0,1,1", f.permitsInUse(), len(f.limiter.holders), len(f.Permits.tasks[0].lines))
	f.cancelJob("d")
	f.asks = 0
	f.expectNothingLeft()
	f.Permits.Receive(&call.MasterChanged{})
	f.settle()
	f.expect("an idle node reports only to a new limiter", "1,false", f.asks, f.limiter.holders[0] != nil)
}

func (f *fixture) permitsInUse() int64 { return f.limiter.tasks[f.Permits.tasks[0].hash].all.running }

func TestLateAttemptNeedsANewPermit(t *testing.T) {
	f := newLimited(t, attempt.Limit{Concurrency: 1})
	f.startJobs("a")
	f.expect("steps", "[a:attempt1],[a:attempt2],[a:done]", f.pass(permitTime), f.finish(nil), f.finish(nil))
	f.expect("warnings", "1", f.logged("did not begin"))
}

func TestPermitThatFindsNoTaskIsReturned(t *testing.T) {
	for name, meanwhile := range map[string]func(*fixture){
		"expired":  func(f *fixture) { f.now += int64(permitTime) },
		"canceled": func(f *fixture) { f.cancelJob("a") },
		"deposed":  (*fixture).Close,
		"damaged":  func(f *fixture) { f.flush(); f.disk.Corrupt(rows.WorkKey(f.pt.Space, 1)) },
	} {
		f := newLimited(t, attempt.Limit{Concurrency: 1})
		f.Permits.Receive(&call.MasterChanged{})
		f.settle()
		var answers []func()
		f.cfg.Submit = func(c *messages.Call, done func(*messages.Reply)) {
			answers = append(answers, func() { f.askLimiter(c, done) })
		}
		f.startJobs("a")
		f.Permits.Ask()
		meanwhile(f)
		answers[0]()
		steps := f.taken()
		f.expect(name+": steps, slots, requests", "[],0,2", steps, f.Pool.slots[slotHeld], len(answers))
	}
}

func TestOnlyAConcurrencyLimitNeedsALease(t *testing.T) {
	for limit, want := range map[attempt.Limit]error{{Concurrency: 1}: errLeaseExpired, {Rate: 9, Per: time.Second}: nil} {
		f := newLimited(t, limit)
		f.pass(2 * time.Second)
		f.startJobs("a")
		r := f.firstRun()
		f.asks = 0
		f.pass(2 * leaseTime)
		f.expect("renewals", "16", f.asks)
		f.cutOff = true
		f.startJobs("b")
		f.pass(leaseTime - time.Second)
		f.expect("within the lease", "<nil>,0", r.ctx.Err(), f.logged("cut off"))
		f.pass(3 * time.Second)
		f.expect("after it", fmt.Sprint(want, ",1"), context.Cause(r.ctx), f.logged("cut off"))
	}
}

func TestPermitCountsAsStartingWhileItsRequestMayBeOnItsWay(t *testing.T) {
	f := newLimited(t, attempt.Limit{Concurrency: 1})
	f.startJobs("a")
	pm := f.firstRun().slot.permit
	starting := func(after time.Duration) uint32 { return f.Permits.held(f.now + int64(after))[0].GetStarting() }
	f.expect("before it begins", "1", starting(time.Hour))
	pm.begin(f.cfg.Steady)
	f.expect("afterwards", "1,0", starting(stallTime-1), starting(stallTime))
	for _, want := range []time.Duration{stallTime, requestTime} {
		for range slownessMax {
			f.Permits.returned(pm)
		}
		f.expect("time to start, by the duration of attempts", want.String(), pm.task.startingTime())
		f.now += int64(time.Second)
	}
}

func TestNodeAsksForNoMorePermitsThanItHasSlots(t *testing.T) {
	f := newLimited(t, attempt.Limit{Concurrency: 5})
	f.Pool.limit = 1
	other := f.Pool.Reserve(&taskMethod{}, 0, nil)
	f.startJobs("a", "b", "c")
	f.expect("without a slot", "0,[a:waiting b:waiting c:waiting]", f.asks, f.listed(everything))
	f.Pool.Release(other)
	f.expect("with one", "[a:attempt1],1,[a:done b:attempt1]", f.taken(), f.permitsInUse(), f.finish(nil))
	f.cancelJob("c")
	f.finish(nil)
	f.expectNothingLeft()
}

func TestBusyKeyDelaysNoOther(t *testing.T) {
	firstLetter := func(payload []byte) (string, error) {
		return string(payload[:1]), map[byte]error{'z': errJob}[payload[0]]
	}
	f := newFixture(t, actors.TaskPolicy{}, &attempt.Limits{ByKey: attempt.Limit{Concurrency: 1}, Key: firstLetter})
	f.pauseTasks()
	f.startJobs("a1", "a2", "a3", "a4", "b1", "c1")
	f.flush()
	f.table.PausedWork = nil
	f.pass(time.Second)
	f.expect("batches of keys, tasks in memory", "1,0", len(f.functions), len(f.open.inMemory))
	f.cancelJob("c1")
	f.expect("starts", "[a1:attempt1 b1:attempt1],0", slices.Sorted(slices.Values(f.finish(nil))), f.logged("has no key"))
	f.cancelJob("a2")
	f.Tick()
	f.expect("tasks, memory", "[a1:running a3:limited a4:limited b1:running],144", f.listed(everything), f.Env.WaitingTasks.Load())
	f.finish(nil)
	f.finish(nil)
	f.expect("the rest", "[a3:done a4:attempt1],[a4:done]", f.finish(nil), f.finish(nil))
	for range 2 {
		f.startJobs("z")
		f.expect("without a key", "[z:attempt1],[z:done],1", f.finish(nil), f.finish(nil), f.logged("has no key"))
	}
	f.expectNothingLeft()
}

func TestKeysAreRequestedInTurn(t *testing.T) {
	f := newFixture(t, actors.TaskPolicy{}, &attempt.Limits{Key: func([]byte) (string, error) { return "", nil }})
	l := f.waiting.lineOf(&taskRow{Kind: "k", Name: "Job"})
	for id := range uint64(100) {
		l.byKey.add(entry{hash: 1, id: id})
		l.byKey.add(entry{hash: 2 + id, due: f.now})
	}
	l.byKey.add(entry{hash: 2, id: 1, due: f.now + 1})
	wants := l.wants()
	f.expect("keys, counts, next key", "64,64,1,65", len(wants), wants[0].count, wants[1].count, l.wants()[0].key)
	slot := f.Pool.Reserve(f.job, 0, nil)
	slot.permit = &permit{key: 5}
	l.grant(slot)
	f.expect("with an unused permit", "[],5", l.wants(), l.cursor)
	f.Close()
	f.expect("held after the term", "false", slot.Held())
}

func TestNewLimiterWaitsForALinkedFormerMember(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 3}, nil)
	c.node.Table().Former = []*messages.FormerMember{{NodeId: "c"}, {NodeId: "d"}}
	c.node.Cfg.Linked = func(node string) bool { return node != "d" }
	c.expect("b and c may have permits", "a", 0, 0, 0)
	c.expect("c may have permits", "b", 0, 0, 0)
	c.expect("d has no link", "c", 1, 0, 2)
}

func TestRateOfAKeyOutlivesItsAttemptAndItsLimiter(t *testing.T) {
	var stored []ringstore.Grant
	for i, want := range []string{"[1 0] [0 0]", "[0 1] [0 0]"} {
		c := newLimitedCluster(t, nil, &messages.PermitLimit{Rate: 1, Per: int64(time.Hour)})
		table := c.node.Table()
		table.Level, table.Upgrade = ring.Level5, &messages.Upgrade{First: ring.Level5}
		ask := func() []uint32 {
			request := c.request("a", nil, 1, 2)
			request.Wanted[0].Task, request.Wanted[0].Counts[1] = 1, uint32(i)
			c.now += 10 * time.Minute
			return c.Answer(request, int64(c.now)).GetCounts()
		}
		c.Inherit(stored, 0)
		c.Inherit(nil, 0)
		if got := fmt.Sprint(ask(), ask()); got != want || c.NeedsGrants() {
			t.Errorf("limiter %d granted %s, want %s", i, got, want)
		}
		stored = c.TakeUnsaved(0)
		if len(stored) != 1 || stored[0].Expires > int64(2*time.Hour) || len(c.TakeUnsaved(0)) > 0 {
			t.Errorf("limiter %d recorded %+v", i, stored)
		}
	}
}

func TestDelayedReportFreesNoPermit(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 3}, nil)
	c.expect("a may have permits", "b", 0, 0, 0)
	delayed := c.request("a", nil)
	c.expect("all permits are free", "a", 0, 0, 3)
	c.Answer(delayed, 0)
	c.expect("a still has them", "b", 0, 0, 0)
}

func TestSilentNodeLosesItsPlaceInLine(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Concurrency: 1}, nil)
	c.now += time.Second
	c.expect("b may have permits", "a", 1, 0, 0)
	c.expect("a has the permit", "b", 0, 0, 0)
	c.now += waiterTime - 1
	c.expect("b is first in line", "a", 0, 0, 0)
	c.now++
	c.expect("b no longer asks", "a", 0, 0, 1)
}

func TestKeyOfALongAttemptKeepsItsCounter(t *testing.T) {
	c := newLimitedCluster(t, nil, &messages.PermitLimit{Concurrency: 2})
	held := &messages.HeldPermits{Key: 1, Running: 1}
	c.Answer(c.request("a", held), 0)
	if got := c.Answer(c.request("a", held, 1), int64(holderTime)).GetCounts()[0]; got != 1 {
		t.Errorf("the key got %d more permits, want 1", got)
	}
}

func TestSlowRateWaitsForAllPagesOfGrants(t *testing.T) {
	c := newLimitedCluster(t, &messages.PermitLimit{Rate: 1, Per: int64(time.Hour)}, nil)
	c.expect("nothing is recorded at this level", "a", 0, 0, 0)
	early := c.NeedsGrants()
	c.node.Table().Level = ring.Level5
	c.Inherit([]ringstore.Grant{{Task: 1}}, 0)
	c.expect("more pages may follow", "a", 0, 0, 0)
	if early || !c.NeedsGrants() {
		t.Errorf("grants are needed before the level: %v; after the first page: %v", early, c.NeedsGrants())
	}
	c.Inherit(nil, 0)
	c.expect("a predecessor may have recorded nothing", "a", 0, 0, 0)
	if mark := c.TakeUnsaved(0)[0]; mark.Expires != math.MaxInt64 {
		t.Errorf("the start of the record expires: %+v", mark)
	}
}

func TestReservedSlotServesOnePermitOrIsReleased(t *testing.T) {
	for _, cutOff := range []bool{false, true} {
		f := newLimited(t, attempt.Limit{Concurrency: 5})
		f.Pool.limit = 1
		f.startJobs("a", "b")
		f.cutOff = cutOff
		f.finish(nil)
		f.expect("slots, reserved", fmt.Sprint(len(f.functions), ",<nil>"), f.Pool.slots[slotHeld], f.Permits.tasks[0].slot)
	}
}
