package master

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const listFailingWork = messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED

func (p *probe) failingTimers() (list []string) {
	for _, w := range p.failingWork(listFailingWork).GetWork() {
		list = append(list, w.GetKey(), w.GetName(), w.GetMethod())
	}
	return list
}

// wantNoTimers checks that the timers have left nothing behind.
func (p *probe) wantNoTimers() {
	p.test.Helper()
	set, err := p.partition().Timers(p.actorID())
	p.want("timers and error", fmt.Sprint(len(set), err), "0 <nil>")
	p.want("due timers", len(slices.Collect(p.firing.queue.DueBefore(p.env.Tick+1))), 0)
	p.want("failing timers", p.failingTimers(), "[]")
	p.wantSettled()
}

func TestQueuedTimerSeesTheTurnsBeforeIt(t *testing.T) {
	for script, want := range map[string]string{"a": "aold", "a cancel-timer": "a", "a timer:new": "anew", "panic": "old"} {
		for _, sameBatch := range []bool{false, true} {
			p := newProbe(t)
			p.run(p.script("timer:old"))
			p.now += int64(time.Millisecond)
			calls := []probeCall{p.script(script)}
			if sameBatch {
				calls = slices.Insert(calls, 0, p.script(""))
			}
			_, finish := p.occupy(calls[0])
			p.run(calls[1:]...)
			p.ticks(2)
			finish()
			if script == "a cancel-timer" {
				p.want("cause of the last logged turn", p.lastTurn().GetCause(), "<nil>")
			}
			p.ticks(2)
			p.want(script, p.run(p.query()), want)
			p.wantNoTimers()
		}
	}
}

func TestFailingTimerIsListedUntilItSucceeds(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("timer:fail"))
	p.wait(time.Second)
	p.want("failing", p.failingTimers(), "[x t Do]")
	p.want("attempts", p.failingWork(listFailingWork).GetWork()[0].GetAttempts(), len(p.ran)-1)
	p.cured = true
	p.want("succeeded", p.failingWork(messages.FailingAction_FAILING_ACTION_RETRY).GetSucceeded(), 1)
	p.want("state", p.run(p.query()), "fail")
	p.wantNoTimers()
}

func TestTimerThatTheProgramLacksWaitsUntilItIsDiscarded(t *testing.T) {
	for _, lacksKind := range []bool{false, true} {
		p := newProbe(t)
		p.run(p.script("a timer:b"))
		p.env.Cfg.Behaviors["probe"] = placeholder("probe", 1)
		if lacksKind {
			delete(p.env.Cfg.Behaviors, "probe")
		}
		p.failOver()
		p.ticks(3)
		p.want("failing", p.failingTimers(), "[x t Do]")
		p.want("it names what is missing", strings.Contains(p.failingWork(listFailingWork).String(), "has no method"), !lacksKind)
		p.want("discarded", p.failingWork(messages.FailingAction_FAILING_ACTION_DISCARD).GetDiscarded(), 1)
		left, _ := p.sets.All(p.partition(), p.actorID())
		p.want("timers in memory", len(left), 0)
		p.wantNoTimers()
	}
}

func TestErasureEndsTheFailingTimerOfAMissingKind(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a timer:b"))
	delete(p.env.Cfg.Behaviors, "probe")
	p.failOver()
	p.ticks(3)
	p.want("erasure", p.run(p.erasure()), "OK")
	p.ticks(2)
	p.wantNoTimers()
}

func TestTimerWaitsForSpaceWithoutFailing(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a timer:b"))
	p.runner.log = fullLog{p.log}
	p.ticks(3)
	p.want("on a full disk", p.run(p.query()), "a")
	p.want("failing", p.failingTimers(), "[]")
	p.runner.log = p.log
	p.wait(2 * time.Second)
	p.want("with space", p.run(p.query()), "ab")
	p.wantNoTimers()
}

func TestEndOfATimerFiresTheNextUnlessTheMasterIsBlocked(t *testing.T) {
	const count = timers.PerActor + 1
	for name, block := range map[string]func(*probe){
		"":         func(*probe) {},
		"reset":    (*probe).reset,
		"transfer": func(p *probe) { p.mode.Set(shared.BlockTransferring, true) },
		"pause":    func(p *probe) { p.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTimers}} },
	} {
		p := newProbe(t, actors.On(actors.NewCommand[probeText, probeText]("probe", "Arm"),
			func(tx *actors.Tx[probeText], m probeText) (probeText, error) {
				for range count {
					probeDo.Schedule(tx, m, actors.In(time.Millisecond))
				}
				return m, nil
			}))
		p.run(p.script("a").method("Arm"))
		p.log.holdEntries = true
		p.ticks(2)
		block(p)
		p.release()
		p.want("all timers fired; obstacle "+name, len(p.ran) == count, name == "")
	}
}

func TestTimerThatIsReplacedAtTheSameTimeRunsItsNewCommand(t *testing.T) {
	var due time.Time
	arm := actors.NewCommand[probeText, probeText]("probe", "Arm")
	p := newProbe(t, actors.On(arm,
		func(tx *actors.Tx[probeText], m probeText) (probeText, error) {
			command := probeDo
			if m.GetValue() == "old" {
				command = arm
			}
			command.Schedule(tx, m, actors.Named("t"), actors.At(due))
			return m, nil
		}))
	due = time.Unix(0, p.now).Add(p.env.Cfg.Limits.Tick)
	p.run(p.script("old").method("Arm"))
	_, finish := p.occupy(p.query())
	p.run(p.script("new").method("Arm"))
	p.ticks(3)
	p.want("queued turns", len(p.activation().queue), 2)
	finish()
	p.want("runs", p.ran, "[new]")
}

func TestTimersBeyondTheWindowWaitForSlots(t *testing.T) {
	p := newProbe(t)
	count := p.env.Throttle.Window() + 10
	for i := range count {
		p.submit(p.script("timer").to(strconv.Itoa(i)))
	}
	p.passes()
	p.log.holdEntries, p.ran = true, nil
	p.ticks(2)
	p.want("timers with a slot", len(p.ran), p.env.Throttle.Window())
	p.release()
	p.ticks(1)
	p.want("fired", len(p.ran), count)
}

// newExpiringProbe has the actor x with the state "a". It has expired once a test adds an hour to the clock.
func newExpiringProbe(t *testing.T) *probe {
	p := newProbe(t, actors.ExpireAfter(time.Minute))
	p.run(p.script("a"))
	return p
}

func TestOnlyATimelyCommandPostponesAnExpiry(t *testing.T) {
	p := newExpiringProbe(t)
	got := p.submit(p.query(), p.query())
	p.now += int64(time.Hour)
	p.passes()
	p.want("queries", got, "a OK")

	p = newExpiringProbe(t)
	p.submit(slices.Repeat([]probeCall{p.query()}, batchTurnsMax+1)...)
	got = p.submit(p.script("b"))
	p.now += int64(time.Hour)
	p.passes()
	p.want("a command behind a full batch", got, "ab")

	p = newExpiringProbe(t)
	method, _ := p.activation().Behavior.Method("Do")
	p.activation().crowd = &crowd{method: method, until: p.env.Tick}
	got = p.run(p.script("b"))
	p.now += int64(time.Hour)
	p.want("a command at a gate", slices.Concat(got, p.run(p.query())), "- a")
	p.crowds.visits[0].turns[0].arrived = p.now
	p.want("a late command at a gate", p.run(p.query()), "OK")
}

func TestQueryOfASlowActorWaitsOnlyForItsExpiry(t *testing.T) {
	p := newExpiringProbe(t)
	_, finish := p.occupy(p.query())
	p.ticks(1)
	p.want("in time", p.run(p.query()), "a")
	p.now += int64(time.Hour)
	got := p.run(p.query())
	finish()
	p.want("expired", got, "OK")
}

func TestQuestionAboutAnActorWhoseExpiryCannotRun(t *testing.T) {
	p := newExpiringProbe(t)
	p.run(p.script("ask"))
	p.now += int64(time.Hour)
	p.want("behind a timely command", p.run(p.inspection())[0].GetCode(), actors.CodeOK)
	p.mode.Set(shared.BlockPaused, true)
	p.want("during a pause", p.run(p.inspection()), "NOT_MASTER")
}

func TestExpiryEndsReadLocks(t *testing.T) {
	p := newExpiringProbe(t)
	reader := p.query()
	reader.Cause = lockOf("x", 1).GetCause()
	p.want("reader", p.run(reader), "a")
	p.now += int64(time.Hour)
	p.want("query", p.run(p.query()), "OK")
	p.want("locked", p.activation().locked(), false)
}

func TestExpiredActorIsDeletedBeforeALateCommandOfItsBatch(t *testing.T) {
	p := newExpiringProbe(t)
	p.deploy(actors.ExpireAfter(2 * time.Minute)) // so the first firing only moves the timer
	_, finish := p.occupy(p.query())
	p.now += int64(time.Hour)
	p.ticks(2)
	got := p.run(p.script("b"))
	p.want("queued turns", len(p.activation().queue), 2)
	finish()
	p.want("reply", got, "b")
}

func TestTimerWaitsWhileOtherWorkHasAllSlots(t *testing.T) {
	p := newProbe(t)
	p.ticks(1) // a master's first tick only loads timers
	p.run(p.script("timer:a"))
	var taken []shared.Slot
	slot, free := p.firing.quota.Take()
	for range p.while("the quota still has slots", func() bool { return free }) {
		taken = append(taken, slot)
		slot, free = p.firing.quota.Take()
	}
	p.now += int64(time.Second)
	p.StartWork()
	p.want("without a slot", p.run(p.query()), "OK")
	for _, slot := range taken {
		p.firing.quota.Release(slot)
	}
	p.ticks(1)
	p.want("with one", p.run(p.query()), "a")
}

func TestTimerOfAMissingKindOutlastsDamage(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a timer:b"))
	p.flush()
	delete(p.env.Cfg.Behaviors, "probe")
	p.failOver()
	p.ticks(3)
	p.env.Cfg.Store = probeStore{p.store, rows.TimerPrefix(p.partition().Space, p.actorID()), &rows.DamageError{}}
	p.wait(10 * time.Second)
	p.env.Cfg.Store = p.store
	p.want("failing", p.failingTimers(), "[x t Do]")
	p.wantSettled()
}

func TestDiscardOfATimerWaitsForAPreparedTurnOfAMissingKind(t *testing.T) {
	for locked, want := range map[bool]string{false: "OK", true: "OVERLOADED"} {
		p := newProbe(t)
		p.run(p.script("timer"))
		due := &timers.Due{Hint: timers.Hint{At: p.activation().timers[0].GetTimer().GetDue(), Actor: p.actorID(), Name: "t", Offset: 1}}
		p.failOver()
		a := p.active.get(p.partition(), p.actorID(), placeholder("probe", 1))
		if locked {
			a.prepared = &preparedTurn{}
		}
		got := &pending{}
		fired := &messages.Fired{Name: due.Name, Due: due.At, GiveUp: true}
		p.firing.fireWithoutKind(due, p.ledger.startFiring(probePartition, a.ID, fired, func(r *messages.Reply) { got.Reply = r }))
		p.passes()
		p.want("reply", probeReplies{got}, want)
	}
}

func TestMasterRemembersTheLastPauseOfTimers(t *testing.T) {
	p := newProbe(t)
	p.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTimers}}
	p.ticks(2)
	p.table.PausedWork = nil
	p.ticks(1)
	p.want("tick", p.firing.pausedAt, 2)
}

func TestRequeuedCommandKeepsItsArrival(t *testing.T) {
	p := newExpiringProbe(t)
	p.occupy(p.script("b"))
	a := p.activation()
	running := a.running.requests[0]
	want := running.arrived
	p.now += int64(time.Hour)
	p.runner.noteArrival(a, running)
	p.want("arrival", running.arrived, want)
}

func TestScheduleRunsOnlyWhileANodeDeclaresIt(t *testing.T) {
	p := newProbe(t, actors.Schedule(probeDo, "x", wrapperspb.String("a"), actors.Every(time.Hour)))
	startWatcher := func() {
		p.host.schedules = timers.NewScheduleWatcher(p.env.Node)
		p.failOver()
		p.ticks(3)
		p.now += int64(time.Hour)
		p.ticks(3)
	}
	p.table.Members = []*messages.Member{{NodeId: "A"}}
	startWatcher()
	p.want("runs", p.ran, "[a]")
	p.table.Members = append(p.table.Members, &messages.Member{NodeId: "down"})
	p.env.Cfg.SchedulesOf = func(string) ([]*messages.DeclaredSchedule, bool) { return nil, false }
	p.deploy()
	startWatcher()
	p.want("runs without a declaration", p.ran, "[a]")
	p.want("waiting timers", len(p.failingWork(listFailingWork).GetWork()), 1)
	p.wantSettled()
}
