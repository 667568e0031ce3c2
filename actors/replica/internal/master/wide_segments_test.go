package master

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// numbers describes the numbers of atomic sends in the log, counted from the first one. "1>b1>2" is a prepared turn that handles
// send 1 and makes send 2. "b1=1" stores the answer to send 1, and "b1(1)" has only its number.
func (g *groups) numbers() string {
	turns := g.turns()
	first := turns[0].GetPrepared().GetRequest()
	number := func(format string, id *messages.RequestID) string {
		if !protocol.IsAtomicSession(string(id.GetClient())) {
			return ""
		}
		wantExactly(g.t, "session", string(id.GetClient()), string(first.GetClient()))
		wantExactly(g.t, "low-water mark", id.GetLowWater(), first.GetLowWater())
		return fmt.Sprintf(format, id.GetSequence()-first.GetSequence()+1)
	}
	var list []string
	for _, t := range turns {
		before := number("%d>", t.GetPrepared().GetTurn().GetRequest())
		after := number(">%d", t.GetPrepared().GetRequest())
		list = append(list, before+t.GetKey()+after+number("=%d", t.GetRequest())+number("(%d)", t.GetUnanswered()))
	}
	return strings.Join(list, " ")
}

func TestNumbersAndStoredAnswersOfSegments(t *testing.T) {
	for level, want := range map[uint32]struct{ entries, numbers string }{
		ring.Level7: {
			"a1? b1? | c1? d1? | f2 f1 e1 | d1! c1! | b1! a1!",
			"a1>1 1>b1>2 2>c1>3 3>d1>4 f2(6) f1(5) e1=4 d1(3) c1=2 b1(1) a1",
		},
		// Older programs know only the segment of the first actor, and need an answer for each number.
		ring.Level6: {
			"a1? b1? | c1? | d1? | e1? | f1? | f2 | f1! | e1! | d1! | c1! | b1! a1!",
			"a1>1 1>b1>2 2>c1>3 3>d1>4 4>e1>5 5>f1>6 f2=6 f1=5 e1=4 d1=3 c1=2 b1=1 a1",
		},
	} {
		g := newGroups(t, shared.Limits{})
		g.setLevel(level)
		wantExactly(t, "result", g.run("a1: b1 c1 d1 e1 f1 f2").result(), "reply of a1")
		wantExactly(t, "entries", g.entries(), want.entries)
		wantExactly(t, "numbers", g.numbers(), want.numbers)
		wantProtoText(t, g.of("a1").env.Transactions.Report(), "committed: 1")
		wantProtoText(t, g.of("e1").env.Transactions.Report(), "")
		g.wantValue(1, "a1 b1 c1 d1 e1 f1 f2")
	}
}

func TestLocalTransactionHasNoNumbers(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.run("a1: b1 a2")
	for _, e := range g.turns() {
		wantExactly(t, e.GetKey()+" has a number", protocol.RequestOf(e) != nil, e.GetKey() == "a1")
	}
}

func TestNewMasterStoresTheAnswersWithinASegment(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.start("a1: b1 c1")
	g.of("a1").failOver()
	g.settle()
	wantExactly(t, "entries", g.entries(), "a1? b1? | c1 | b1! | a1!")
	wantExactly(t, "numbers", g.numbers(), "a1>1 1>b1>2 c1=2 b1=1 a1")
}

// At level 7, only a later master repeats such a send. Below it, the send counts as running, as older programs expect.
func TestRepeatedSendWithinASegmentWaitsBelowLevel7(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.setLevel(ring.Level6)
	g.start("a1: b1 c1")
	again := g.call(g.of("a1").activeCounter("a1").prepared.nextCall())
	wantExactly(t, "before the decision", again.result(), "waits")
	g.settle()
	wantExactly(t, "after it", again.result(), "reply of b1")
	wantExactly(t, "from its answer", g.call(again.call).GetCode(), messages.Code_CODE_OK)
	g.wantValue(1, "a1 b1 c1")
}

// Only a new master asks for the answer, and it waits for the session's repair.
func TestSegmentIsDecidedDespiteADamagedSessionBelowLevel7(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.setLevel(ring.Level6)
	g.run("a1: b1 c1")
	g.restartAll()
	f := g.of("b1")
	f.store.Corrupt(rows.SessionKey(f.state.PartitionAt(2).Space, string(protocol.AtomicSession(1, 2, 0))))
	g.log = nil
	wantExactly(t, "result", g.run("a1: b1 c1").result(), "reply of a1")
	wantExactly(t, "numbers", g.numbers(), "a1>1 1>b1>2 c1=2 b1 a1")
}

func TestOnlyTheEdgesOfASegmentNameOtherEntries(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.run("a1: b1 c1 d1 e1 f1")
	var got []string
	for _, e := range g.turns() {
		if e.After != nil {
			got = append(got, fmt.Sprint(e.GetKey(), " after ", e.GetAfter().GetPartition(), "/", e.GetAfter().GetIndex()))
		}
	}
	wantExactly(t, "turns", strings.Join(got, ", "), "c1 after 2/2, e1 after 4/2, d1 after 5/2, b1 after 3/3")
}

func TestSegmentsOverfillTheirEntries(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	for _, f := range g.masters {
		f.env.Cfg.Limits.EntryBytes = 1
	}
	g.run("a1: b1 c1 d1 e1 f1")
	wantExactly(t, "entries", g.entries(), "a1? b1? | c1? d1? | f1 e1 | d1! c1! | b1! a1!")
}

// A single turn may overfill its entry like any other, but the turns of a segment together could exceed what a link carries.
func TestSegmentLeavesAnEntryThatLacksRoom(t *testing.T) {
	for plan, want := range map[string]string{"a1: c1": "a2 a1!", "a1: b1 c1": "a2 | b1! a1!"} {
		g := newGroups(t, shared.Limits{})
		g.start(plan)
		g.step(1)
		f := g.of("a1")
		f.mode.Set(shared.BlockPaused, true)
		g.step(1)
		g.log = nil
		f.recorder.appendUnanswered(f.activeCounter("a1").prepared.turn, &messages.Turn{Kind: "counter", Key: "a2"}, 0)
		f.env.Cfg.Limits.EntryBytes = f.pipeline.open.bytes + 1
		f.mode.Set(shared.BlockPaused, false)
		f.transactions.advance()
		wantExactly(t, "turns of the open entry, after a full one", len(f.pipeline.open.entry.GetTurns()), 0)
		g.tick()
		wantExactly(t, plan, g.entries(), want)
	}
}

func TestLargeSegmentIsCut(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	plan := fmt.Sprintf("a1: c1 c2 d1 d2; c1: +%d; c2: +%[1]d", heldBytesMax/2)
	wantExactly(t, "result", g.run(plan).result(), "reply of a1")
	wantExactly(t, "entries", g.entries(), "a1? | c1? c2? | d2 d1 | c2! c1! | a1!")
}

func TestWideTransactionSurvivesAFailoverAtEachStep(t *testing.T) {
	for name, c := range map[string]struct {
		level      uint32
		plan, want string
		value      int64
	}{
		"commit":    {ring.Level7, "a1: c1 e1 b1 d1 f1", "reply of a1", 1},
		"rejection": {ring.Level7, "a1: c1 e1 b1 d1 f1; f1: reject", "rejected by f1", 0},
		"level 6":   {ring.Level6, "a1: b1 c1 d1; d1: e1", "reply of a1", 1},
	} {
		t.Run(name, func(t *testing.T) {
			create := func(t *testing.T) *groups {
				g := newGroups(t, shared.Limits{})
				g.setLevel(c.level)
				return g
			}
			afterEachFailover(t, create, c.plan, func(g *groups, first, retry planCall) {
				wantExactly(g.t, "retry", retry.result(), c.want)
				wantExactly(g.t, "first call", first.result() == c.want || first.result() == "OUTCOME_UNKNOWN", true)
				g.wantValue(c.value, "a1 b1 c1 d1 e1")
			})
		})
	}
}

func TestTransactionOfLevel6FinishesAtLevel7(t *testing.T) {
	for steps := range 8 {
		g := newGroups(t, shared.Limits{})
		g.setLevel(ring.Level6)
		p := g.start("a1: b1 c1 d1 e1 f1")
		g.step(steps)
		g.setLevel(ring.Level7)
		g.of("c1").failOver()
		g.settle()
		wantExactly(t, "result", p.result(), "reply of a1")
		g.wantValue(1, "a1 b1 c1 d1 e1 f1")
	}
}

func TestSplitSeparatesTheActorsOfASegment(t *testing.T) {
	for plan, want := range map[string]struct {
		result string
		value  int64
	}{"a1: b1 a2 c1 d1 e1 >f1": {"reply of f1", 1}, "a1: b1 a2 c1 d1 e1 f1; f1: reject": {"rejected by f1", 0}} {
		for _, moved := range []string{"b1", "d1", "f1"} {
			for steps := range 5 {
				t.Run(fmt.Sprint(plan, ", ", moved, " after ", steps), func(t *testing.T) {
					g := newGroups(t, shared.Limits{})
					p := g.start(plan)
					g.step(steps)
					g.split(moved)
					retry := g.call(p.call)
					g.settle()
					wantExactly(t, "retry", retry.result(), want.result)
					g.wantValue(want.value, "a1 b1 a2 c1 d1 e1 f1")
				})
			}
		}
	}
}

// A duplicate of the send could succeed, so the segment's first actor must log the refusal.
func TestHeldSegmentFromAnotherGroupLogsItsRefusal(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.run("a1: c1 c2 d1; d1: fail")
	wantExactly(t, "result", p.result(), "FAILED")
	wantExactly(t, "message", strings.HasSuffix(p.GetMessage(), "d1 is broken"), true)
	wantExactly(t, "entries", g.entries(), "a1? | c1 | a1!")
	g.wantValue(0, "a1 c1 c2 d1")
	g.restartAll()
	g.ran = nil
	wantExactly(t, "duplicate", g.call(g.submitted[0]).result(), "ABORT_FAILED")
	wantExactly(t, "runs of the duplicate", len(g.ran), 0)

	copies, _ := g.rowsWith("d1 is broken")
	wantExactly(t, "rows with the failure's text", copies, 1)
	g.call(eraseOf("d1"))
	g.settle()
	copies, _ = g.rowsWith("d1 is broken")
	wantExactly(t, "such rows after the erasure", copies, 0)
	wantExactly(t, "duplicate after the erasure", g.call(g.submitted[0]).result(), "ABORT_FAILED")
}

func TestErasureReachesTheRejectionOfALastSegment(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.run("a1: b1 c1 d1; d1: reject")
	copies, _ := g.rowsWith("d1 is closed")
	wantExactly(t, "rows with the rejection", copies, 2)
	g.call(eraseOf("d1"))
	g.settle()
	copies, _ = g.rowsWith("d1 is closed")
	wantExactly(t, "such rows after the erasure", copies, 0)
	wantExactly(t, "retry", g.call(p.call).result(), "rejected by d1")
}

func TestConflictOfAHeldSegmentLeavesNothingToErase(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.call(lockOf("d1", 1))
	p := g.start("a1: c1 d1")
	g.call(lockOf("a1", 1))
	g.settle()
	wantExactly(t, "result", p.result(), "reply of a1")
	wantExactly(t, "entries", g.entries(), "a1? | c1 | a1! | a1? | d1 c1 | a1!")
	g.submitted = nil
	g.call(eraseOf("d1"))
	g.tick()
	wantExactly(t, "sends of the erasure", len(g.submitted), 0)
}

func TestQueuesOfAllActorsContinueAfterASegment(t *testing.T) {
	for plan, want := range map[string]int64{"a1: b1 c1 d1 d2": 11, "a1: b1 c1 d1 d2; d2: reject": 10, "a1: b1 c1 d1 d2; d2: fail": 10} {
		g := newGroups(t, shared.Limits{})
		g.call(lockOf("d2", 1))
		g.start(plan)
		g.deliverAll()
		var waiting []planCall
		for _, key := range []string{"a1", "b1", "c1", "d1"} {
			waiting = append(waiting, g.call(command(key, "Add", 10, 0)))
		}
		g.of("d2").runner.endReadLocks(g.of("d2").env.Tick + 100)
		g.passes()
		g.deliverAll()
		for _, p := range waiting {
			wantExactly(t, p.call.GetKey()+" after "+plan, p.value(), want)
		}
	}
}

func TestRejectionRestartsTheExpiryOfAllActorsOfASegment(t *testing.T) {
	g := newGroups(t, shared.Limits{}, actors.ExpireAfter(time.Hour))
	g.run("a1: b1")
	g.of("a1").now += int64(30 * time.Minute)
	g.tick()
	g.log = nil
	g.run("a1: b1 c1; c1: reject")
	for _, e := range g.turns()[3:] {
		wantExactly(t, "timers of "+e.GetKey(), len(e.GetTimers()), 1)
	}
}

func TestDecisionWaitsForTheRepairOfAnyActorOfItsSegment(t *testing.T) {
	for _, key := range []string{"a1", "b1"} {
		g := newGroups(t, shared.Limits{})
		g.run("a1: b1")
		p := g.start("a1: b1 c1")
		f := g.of(key)
		f.flush()
		f.active.release(f.activeCounter(key))
		row := rows.ActorKey(f.activeCounter(key).pt.Space, counterNamed(key))
		f.store.Corrupt(row)
		g.deliverAll()
		wantExactly(t, "before the repair of "+key, p.result(), "waits")
		f.env.Repairs = map[string]*shared.Repair{string(row): {Lost: true}}
		g.settle()
		wantExactly(t, "after it", p.result(), "reply of a1")
		g.wantValue(2, "a1 b1")
	}
}

func TestDecisionOfASegmentCreatesMissingIndexesFirst(t *testing.T) {
	for plan, want := range map[string]int{"a1: b1 c1": 1, "a1: b1 c1; c1: reject": 0} {
		g := newGroups(t, shared.Limits{}, actors.Index("value"))
		g.run(plan)
		for _, of := range g.of("a1").recorder.indexes {
			wantExactly(t, "indexes after "+plan, len(of.all), want)
		}
		wantExactly(t, "decided together", strings.HasSuffix(g.entries(), "| b1! a1!"), true)
	}
}

func TestLockedActorsOfASegmentNameWhatItWaitsFor(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	f := g.of("a1")
	f.env.Cfg.Submit = func(_ *messages.Call, done func(*messages.Reply)) {
		done(&messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, Message: "no majority"})
	}
	g.start("a1: b1 a2 d1")
	for key, method := range map[string]string{"a1": "Start", "b1": "Continue", "a2": "Continue"} {
		wantProtoText(t, f.Locked(counterNamed(key)), `actor {kind: "counter" key: %q} method: %q since: %d reason: "no majority"
			waits_for {kind: "counter" key: "d1"} partition: 4`, key, method, f.now)
	}
}

// hurries counts the messages.Hurry that the masters have submitted.
func (g *groups) hurries() (n int) {
	for _, c := range g.submitted {
		if c.GetQuestion().GetHurry() != nil {
			n++
		}
	}
	return n
}

// An older reader has the last actor. It then asks for an earlier one too, which closes a cycle.
func TestHurryPassesLoggedAndHeldSegments(t *testing.T) {
	for key, hurries := range map[string]int{"a1": 2, "b1": 2, "c1": 1, "d1": 1, "e1": 0, "f1": 0} {
		t.Run(key, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			g.call(lockOf("f2", 1))
			p := g.start("a1: b1 c1 d1 e1 f1 f2")
			g.deliverAll()
			g.of("f2").wantConflicts(t, 0)
			reader := g.call(lockOf(key, 1))
			g.deliverAll()
			g.of("f2").wantConflicts(t, 1)
			wantExactly(t, "hurries", g.hurries(), hurries)
			wantExactly(t, "what the reader saw", reader.value(), 0)
			g.settle()
			wantExactly(t, "result", p.result(), "reply of a1")
			g.wantValue(1, "a1 b1 c1 d1 e1 f1 f2")
		})
	}
}

func TestSegmentsInheritThatTheirSendIsNotPatient(t *testing.T) {
	for _, plan := range []string{"a1: b1 c1 d1", "a1: b1 c1 c2 e1", "a1: c1 e1"} {
		g := newGroups(t, shared.Limits{})
		last := plan[len(plan)-2:]
		g.call(lockOf(last, 1))
		g.holdEntries(true)
		g.start(plan)
		g.call(lockOf("a1", 1))
		g.holdEntries(false)
		g.deliverAll()
		g.of(last).wantConflicts(t, 1)
		wantExactly(t, "hurries of "+plan, g.hurries(), 0)
	}
}

func TestSegmentThatWasHurriedWhileItWasHeldIsNotPatient(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	f := g.of("b1")
	worker := &oneHeldJob{}
	f.host.Turns.Workers = worker
	g.call(command("b1", "Add", 1, 0))
	f.host.Turns.Workers = nil
	g.start("a1: b1 c1")
	g.call(lockOf("a1", 1))
	f.mode.Set(shared.BlockDraining, true) // so the master passes no hurry on
	worker.job.Run()
	worker.job.Done()
	g.passes()
	wantExactly(t, "calls", len(g.submitted), 1)
	wantExactly(t, "patient", g.submitted[0].GetCause().GetAtomic().GetPatient(), false)
}

// The held turns are logged, and the send goes through the network. An older reader may arrive before or after that.
func TestHurryReachesASendThatNeededAnotherMaster(t *testing.T) {
	for name, c := range map[string]struct {
		redirected, before, after string
		patient                   bool
		hurries                   int
	}{
		"before, at the sender":      {"b1", "a1", "", false, 0},
		"before, at an earlier turn": {"b2", "a1", "", false, 0},
		"before, at the later turn":  {"b2", "b1", "", false, 0},
		"after":                      {"b2", "", "a1", true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			f := g.of("a1")
			var send *turn
			f.transactions.admit = func(t *turn) {
				if t.actor().Key == c.redirected {
					send = t
				} else {
					f.admitTurn(t)
				}
			}
			p := g.start("a1: b1 b2")
			read := func(key string) {
				if key != "" {
					g.call(lockOf(key, 1))
				}
			}
			read(c.before)
			f.ledger.redirect(send.req)
			f.transactions.admit = f.admitTurn
			g.passes()
			read(c.after)
			wantExactly(t, "calls, hurries", fmt.Sprint(len(g.submitted), g.hurries()), fmt.Sprint(1+c.hurries, c.hurries))
			wantExactly(t, "patient", g.submitted[0].GetCause().GetAtomic().GetPatient(), c.patient)
			g.settle()
			wantExactly(t, "result", p.result(), "reply of a1")
			g.wantValue(1, "a1 b1 b2")
		})
	}
}
