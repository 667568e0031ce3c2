package master

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestFailedTurnSparesTheRestOfItsBatch(t *testing.T) {
	for word, code := range map[string]string{"fail": "FAILED", "panic": "FAILED", "reject": "REJECTED", "atomic": "OVERLOADED"} {
		p := newProbe(t)
		p.env.Prepared.Add(2 * p.env.Cfg.Limits.ActivationBytes) // no transaction fits
		got := p.run(p.script("a"), p.script("b"), p.script("lost "+word).numbered(1, 1), p.script("c"), p.script("d"))
		p.want(word, got, "a ab "+code+" abc abcd")
		p.want("runs", len(p.ran), 5)
		p.wantSettled()
	}
}

func TestUnrunTurnsStayAheadOfLaterOnes(t *testing.T) {
	p := newProbe(t)
	p.hook = func() { p.submit(p.script("c")) }
	p.run(p.script("a"), p.script("hook panic"), p.script("b"))
	p.want("state", p.run(p.query()), "abc")
}

func TestFailedSendReturnsOnlyTheLaterSendsOfItsSender(t *testing.T) {
	for word, code := range map[string]string{"fail": "FAILED", "panic": "FAILED", "atomic": "OVERLOADED"} {
		p := newProbe(t)
		p.env.Prepared.Add(2 * p.env.Cfg.Limits.ActivationBytes)
		got := p.run(p.script(word).sentBy("ann", 1, 0),
			p.script("a").sentBy("ann", 2, 1), p.script("b").sentBy("bob", 3, 0), p.script("c"))
		p.want(word, got, code+" TOO_EARLY b bc")
		got = p.run(p.script("d"), p.script(word).sentBy("ann", 1, 0), p.script("a").sentBy("ann", 2, 1))
		p.want(word+" in one batch", got, "bcd "+code+" TOO_EARLY")
		p.wantSettled()
	}
}

func TestSendsStayQueuedBehindOneThatSucceedsOrAsks(t *testing.T) {
	p := newProbe(t)
	got := p.run(p.script("a").sentBy("ann", 1, 0), p.script("ask b").sentBy("ann", 2, 1), p.script("c").sentBy("ann", 3, 2))
	p.want("before the answer", got, "a - -")
	p.deliverAll()
	p.want("after it", got, "a ab abc")
	p.want("memory of asks", p.env.Asks.Load(), 0)
	p.wantSettled()
}

func TestFailureOfASendWaitsForWhatItSaw(t *testing.T) {
	p := newProbe(t)
	p.log.holdEntries, p.log.holdChecks = true, true
	failing := p.script("fail").sentBy("ann", 1, 0)
	p.want("on a committed state", p.run(failing, failing), "FAILED FAILED")
	got := p.run(p.script("a"), failing, failing)
	p.want("on an uncommitted state", got, "- - -")
	p.release()
	p.want("after its commit", got, "a FAILED FAILED")
	p.wantSettled()
}

func TestBatchEndsAtItsLimitOrWithALikelyLock(t *testing.T) {
	p := newProbe(t)
	a := &activation{}
	for range batchTurnsMax + 3 {
		a.queue = append(a.queue, p.turnOf(guard.Command))
	}
	a.prepares = a.queue[batchTurnsMax].Method
	for _, want := range []int{batchTurnsMax, 1, 2} {
		p.want("turns of the batch", len(a.takeBatch()), want)
	}
	p.want("the array of the queue is released", a.queue == nil, true)
}

func TestOnlyASuccessWithoutAtomicSendsEndsThePredictionOfLocks(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	a := p.activation()
	a.prepares, _ = a.Behavior.Method("Do")
	p.run(p.script("reject"), p.deletion())
	p.want("after a rejection and another method", a.prepares != nil, true)
	p.run(p.script("b"))
	p.want("after a success", a.prepares != nil, false)
}

func TestActorBacksOffAfterPanics(t *testing.T) {
	p := newProbe(t)
	for i := range p.env.Cfg.Limits.PanicsBeforeBackoff + 1 {
		p.run(p.script(fmt.Sprint("panic ", i)))
	}
	p.want("during the pause", p.run(p.script("a"), p.script("b").sentBy("ann", 1, 0), p.deletion()), "FAILED OVERLOADED OK")
	p.ticks(int(p.active.backoffOf(p.actorID())))
	p.want("after it", p.run(p.script("c"), p.script("panic"), p.script("d")), "c FAILED FAILED")
	p.wantSettled()
}

func TestRefusalTakesTheLaterSendsOfItsLane(t *testing.T) {
	p := newProbe(t)
	a := &activation{}
	for _, class := range []guard.Class{guard.UpkeepSend, guard.Command, guard.Deletion, guard.Send, guard.UpkeepSend} {
		a.queue = append(a.queue, p.turnOf(class))
	}
	all := slices.Clone(a.queue)
	p.want("refused", a.takeRefused((*turn).needsReadableState), []*turn{all[1], all[3], all[4]})
	p.want("queued", a.queue, []*turn{all[0], all[2]})
}

func TestNewerActorCanOnlyBeDeleted(t *testing.T) {
	p := newProbe(t, actors.Version(2), actors.ExpireAfter(time.Minute))
	p.run(p.script("a"))
	p.deploy(actors.ExpireAfter(time.Minute))
	p.now += int64(time.Hour)
	got := p.run(p.script("b"), p.query(), p.script("").method("Newer"), p.script("c").sentBy("ann", 1, 0))
	p.want("calls", got, "FAILED FAILED FAILED OVERLOADED")
	p.want("inspection", p.run(p.inspection())[0].GetCode(), actors.CodeOK)
	p.wantSettled()
	p.want("deletion", p.run(p.deletion(), p.script("d")), "OK d")
	p.wantSettled()
}

func TestDamagedActorCanBeDeletedOnceItsRepairHasStalled(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	repair := p.damage(rows.ActorKey(p.partition().Space, p.actorID()))
	p.want("during the repair", p.run(p.script("b"), p.deletion()), "UNAVAILABLE UNAVAILABLE")
	repair.Lost = true
	p.want("after it", p.run(p.script("b"), p.deletion(), p.script("c")), "FAILED OK c")
	p.want("damaged", p.activation().damaged, false)
	p.wantSettled()
}

func TestDeletionPassesDamagedRelationsOnceTheirRepairHasStalled(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	repair := p.damage(rows.BucketPrefix(p.partition().Space, p.actorID()))
	p.want("during the repair", p.run(p.deletion()), "UNAVAILABLE")
	repair.Lost = true
	p.want("after it", p.run(p.query(), p.deletion()), "FAILED OK")
	p.want("state", p.run(p.query()), "OK")
	p.wantSettled()
}

func TestActorDoesNotRunAfterAFailedRead(t *testing.T) {
	for _, keyOf := range []func(uint64, actors.ActorID) []byte{rows.ActorKey, rows.TimerPrefix} {
		p := newProbe(t)
		p.run(p.script("a timer:t"))
		p.flush()
		p.failOver()
		p.env.Cfg.Store = probeStore{p.store, keyOf(p.partition().Space, p.actorID()), errors.New("the disk fails")}
		p.want("during the failure", p.run(p.script("b"), p.query()), "UNAVAILABLE UNAVAILABLE")
		p.env.Cfg.Store = p.store
		p.want("after it", p.run(p.script("c")), "ac")
		p.wantSettled()
	}
}

func TestQueriesOvertakeOnlyASlowTurn(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	slow, finish := p.occupy(p.script("b"))
	early := p.run(p.query(), p.script("c"))
	p.want("in the first tick", early, "- -")
	p.ticks(1)
	late := p.run(p.query(), p.script("d"))
	p.want("in the second", slices.Concat(slow, early, late), "- a - a -")
	finish()
	p.want("in the end", slices.Concat(slow, early, late), "ab a abc a abcd")
	p.wantSettled()
}

// The asker may have got a local send from the uncommitted turn, so its answer must show that turn.
func TestAskOfASlowActorSeesItsUncommittedTurns(t *testing.T) {
	for want, end := range map[string]func(*probe){
		"a ab ab":                 (*probe).release,
		"a NOT_MASTER NOT_MASTER": (*probe).failOver,
	} {
		p := newProbe(t)
		p.run(p.script("a"))
		p.log.holdEntries = true
		p.run(p.script("b"))
		_, finish := p.occupy(p.script("c"))
		ask := p.query()
		ask.Cause = askedCause
		got := p.run(p.query(), ask)
		p.ticks(1)
		got = append(got, p.run(ask)...)
		p.want("before the commit", got, "a - -")
		end(p)
		p.want("while the actor is still busy", got, want)
		finish()
		p.wantSettled()
	}
}

func TestQueriesLeaveTheQueueAfterASlowBatch(t *testing.T) {
	for ticks, want := range []string{"ab ab", "ab a"} {
		p := newProbe(t)
		p.run(p.script("a"))
		_, finish := p.occupy(p.script(""))
		got := p.run(p.script("b"), p.query())
		p.env.Tick += uint64(ticks)
		p.log.holdEntries = true
		finish()
		p.release()
		p.want("replies", got, want)
	}
}

func TestResultOfATurnThatTimedOutIsDiscarded(t *testing.T) {
	p := newProbe(t, actors.TurnLimit(time.Second))
	slow, finish := p.occupy(p.script("lost hook"))
	next := p.run(p.script("a"))
	p.hook = func() { p.wait(2 * time.Second) }
	finish()
	p.want("replies", slices.Concat(slow, next, p.run(p.query())), "FAILED a a")
	p.want("message", slow[0].GetMessage(), "Do of probe/x timed out after 1s; its effects were discarded")
	p.wantSettled()
}

func TestDetachedBatchCountsButIsNotReused(t *testing.T) {
	for _, detached := range []bool{false, true} {
		p := newProbe(t)
		var logged strings.Builder
		p.env.Logger = slog.New(slog.NewTextHandler(&logged, nil))
		got, finish := p.occupy(p.script("a"))
		run := p.activation().running
		run.Detached = detached
		p.ticks(2)
		finish()
		p.want("reply", got, "a")
		p.want("warning", strings.Contains(logged.String(), "slow handler"), detached)
		p.want("the batch is reused", slices.Contains(p.host.spareRuns, run), !detached)
		p.want("the activation is reused", p.activation().warm, !detached)
	}
}

func TestTransferReturnsUnfinishedTurnsAndEndsReadLocks(t *testing.T) {
	p := newProbe(t)
	p.call(lockOf("locked", 1))
	slow, finish := p.occupy(p.script("a"))
	queued := p.run(p.script("b"))
	p.want("pending", p.Pending(), 2)
	p.ReturnTurns()
	finish()
	p.want("replies", slices.Concat(slow, queued, p.run(p.query())), "NOT_MASTER NOT_MASTER OK")
	p.wantSettled()
}

func TestHandlersGetTheTimeTheCallerAndANewSeed(t *testing.T) {
	seen := map[uint64]bool{}
	look := actors.NewQuery[probeText, probeText]("probe", "Look")
	p := newProbe(t,
		actors.On(actors.NewCommand[probeText, probeText]("probe", "Draw"), func(tx *actors.Tx[probeText], _ probeText) (probeText, error) {
			seen[tx.Rand().Uint64()] = true
			return wrapperspb.String(tx.Caller().Name), nil
		}),
		actors.Read(look, func(v actors.View[probeText], _ probeText) (probeText, error) {
			return wrapperspb.String(fmt.Sprint(v.Now().Unix())), nil
		}))
	var calls []probeCall
	for _, caller := range []string{"ann", "bob", "cy"} {
		c := p.script("").method("Draw")
		c.Caller, c.Claims = caller, &messages.CallerClaims{}
		calls = append(calls, c)
	}
	p.want("callers", p.run(calls...), "ann bob cy")
	p.want("logged caller", p.lastTurn().GetCaller(), "cy")
	p.want("different numbers", len(seen), 3)
	got := p.run(p.query().method("Look"))
	p.want("time", got, p.now/1e9)
	p.want("depends on time and caller", []bool{got[0].GetDependsOnTime(), got[0].GetDependsOnCaller()}, "[true false]")
}

func TestCallbackRunsOnceTheActorIsFree(t *testing.T) {
	p := newProbe(t)
	_, finish := p.occupy(p.script("atomic:b"))
	p.activation().afterBatch = func() { p.ran = append(p.ran, "callback") }
	p.runner.startOrIdle(p.activation())
	_, idle := p.active.pool.LeastRecent()
	p.want("a busy actor is idle", idle, false)
	finish()
	p.run(p.script("c"))
	p.deliverAll()
	p.want("order", p.ran, "[atomic:b b callback c]")
}

func TestSendThatWasQueuedBeforeALockHasItsConflict(t *testing.T) {
	p := newProbe(t)
	younger := p.script("b").atomicFrom("remote", 1)
	younger.GetCause().GetAtomic().Began = 2 * p.now
	p.want("replies", p.run(p.script("atomic"), younger), "- REJECTED")
}

func TestCommandsPassACommandThatAsks(t *testing.T) {
	p := newProbe(t)
	p.want("replies", p.run(p.script("ask a"), p.script("b")), "- b")
}

func TestWarmActorReadsNoState(t *testing.T) {
	p := newProbe(t)
	_, finish := p.occupy(p.script("a"))
	p.want("its first batch counts for memory", p.env.Active.Load() > 0, true)
	finish()
	p.flush()
	p.env.Cfg.Background = func(func()) {}
	p.want("replies", p.run(p.query().to("cold"), p.query()), "OK a")
}

func TestActorWithOnlyATaskCanBeWatched(t *testing.T) {
	for _, script := range []string{"", "task"} {
		p := newProbe(t)
		p.run(p.script(script))
		p.occupy(p.script("").method(protocol.WatchMethod).sentBy("ann", 1, 0))
		p.want("has tasks", p.activation().running.Turns[0].HasTasks, script == "task")
	}
}

func TestTurnsThatSawRefusedEffectsRunAgain(t *testing.T) {
	p := newProbe(t)
	p.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTasks}}
	p.run(p.script("task").to("other"))
	p.ticks(1)
	p.env.Cfg.Limits.WaitingTaskBytes = 1
	p.want("replies", p.run(p.script("a"), p.script("lost task"), p.script("b")), "a OVERLOADED ab")
}

func TestCommandDoesNotPassDamagedRows(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	p.damage(rows.BucketPrefix(p.partition().Space, p.actorID())).Lost = true
	_, _, damage := p.env.Cfg.Store.Get(rows.BucketPrefix(p.partition().Space, p.actorID()))
	for c, want := range map[probeCall]string{p.script(""): "false false", p.deletion(): "true false"} {
		run := &turnRun{act: &activation{}, requests: []*turn{p.ledger.newTurn(&call.Request{Call: c.Call})}}
		run.Make(1)
		run.Turns[0].Err = damage
		p.want("second and third run", fmt.Sprint(p.runner.runsAgain(run, 0), p.runner.runsAgain(run, 0)), want)
	}
}

func TestHandlerGetsTheTraceOfItsCall(t *testing.T) {
	p := newProbe(t)
	c := p.script("a")
	c.Trace = &messages.TraceContext{Hops: 3}
	p.occupy(c)
	wantProtoText(t, p.activation().running.Turns[0].Trace, "hops:3")
}
