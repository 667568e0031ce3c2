package master

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// The lock belongs to a transaction that m has started, whether it locks m or a later actor.
func TestAgeDecidesAtAPreparedTurn(t *testing.T) {
	for name, c := range map[string]struct {
		kind, from       string
		later            int64
		patient, hurries bool
		want             string
	}{
		"older":               {"counter", "z", -1, false, true, "waits"},
		"younger":             {"counter", "a", 1, false, false, "ABORT_CONFLICT"},
		"younger and patient": {"counter", "a", 1, true, false, "waits"},
		"tie, lower key":      {"counter", "l", 0, false, true, "waits"},
		"tie, higher key":     {"counter", "n", 0, false, false, "ABORT_CONFLICT"},
		"tie, same actor":     {"counter", "m", 0, false, false, "ABORT_CONFLICT"},
		"tie, lower kind":     {"account", "z", 0, false, true, "waits"},
	} {
		for _, key := range []string{"m", "b"} {
			t.Run(name+" at "+key, func(t *testing.T) {
				f := newLevel5Fixture(t)
				if key == "m" {
					f.call(moveOf(key, "x", 1))
				} else {
					f.call(atomicOf("m", key, "x", f.now, true))
				}
				send := atomicOf("other", key, "", f.now+c.later, c.patient)
				send.GetCause().GetAtomic().Locked[0] = &messages.ActorName{Kind: c.kind, Key: c.from}
				wantStatuses(t, c.want, f.call(send))
				wantExactly(t, "hurried", f.activeCounter(key).prepared.hurried, c.hurries)

				// A conflict is logged, so a duplicate of the send can't run later.
				f.deliverAll()
				wantStatuses(t, strings.Replace(c.want, "waits", "2", 1), f.call(send))
			})
		}
	}
}

func TestAgeDecidesBetweenReaderAndTransaction(t *testing.T) {
	for readerIsLater, want := range map[int64]string{-1: "ABORT_CONFLICT", 0: "ABORT_CONFLICT", 1: "1"} {
		f := newLevel5Fixture(t)
		reader := f.call(lockOf("b", f.now+readerIsLater))
		wantStatuses(t, want, f.call(atomicOf("z", "b", "", f.now, false)))
		wantExactly(t, "the lock lasted", f.unlock("b", reader), readerIsLater <= 0)

		f.call(moveOf("a", "b", 1))
		wantStatuses(t, "waits waits", f.call(getOf("a")), f.call(lockOf("a", f.now+readerIsLater)))
		wantExactly(t, "hurried", f.activeCounter("a").prepared.hurried, readerIsLater <= 0)
	}
}

func TestSendEndsYoungerReadLocksAfterTheOlderOne(t *testing.T) {
	f := newLevel5Fixture(t)
	old := f.call(lockOf("b", f.now-1))
	young := f.call(lockOf("b", f.now+1))
	send := f.call(atomicOf("z", "b", "", f.now, true))
	wantStatuses(t, "0 0 waits", old, young, send)
	f.unlock("b", old)
	wantStatuses(t, "1", send)
	wantExactly(t, "the younger lock lasted", f.unlock("b", young), false)
}

func TestWaitingReaderHurriesTheNextTransaction(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 0)) // so the next batch ends with that method
	f.deliverAll()
	first := f.call(lockOf("a", 1))
	f.call(moveOf("a", "b", 1))
	f.call(lockOf("a", 2))
	f.activeCounter("a").queue[1].waitsSince = f.now // as after an earlier transaction
	f.unlock("a", first)
	wantExactly(t, "hurried", f.activeCounter("a").prepared.hurried, true)
}

func TestPatienceEndsOnTimeButNotInAPause(t *testing.T) {
	for paused, want := range map[bool]string{false: "ABORT_CONFLICT", true: "waits"} {
		f := newLevel5Fixture(t)
		f.call(moveOf("b", "c", 1))
		send := f.call(atomicOf("z", "b", "", f.now+1, true))
		f.wait(patienceMax - 1)
		wantStatuses(t, "waits", send)
		f.mode.Set(shared.BlockPaused, paused)
		f.now += int64(f.env.Cfg.Limits.Tick)
		f.transactions.ticked()
		f.passes()
		wantStatuses(t, want, send)
		f.mode.Set(shared.BlockPaused, false)
		f.transactions.ticked()
		f.passes()
		wantProtoText(t, f.Contended()[0], `actor {kind: "counter" key: "b"} waits: 1 conflicts: 1 waited: %d`, patienceMax)
	}
}

func TestRequestsWaitUntilATransactionStalls(t *testing.T) {
	f := newLevel5Fixture(t)
	f.ticks(3)
	f.send(moveOf("a", "b", 1))
	write := f.call(command("a", "Add", 1, 2)) // it is queued before the lock
	query := f.call(getOf("a"))
	reader := f.call(lockOf("a", f.now+1))
	f.wait(stalledAfter)
	wantStatuses(t, "waits waits waits", write, query, reader)
	f.ticks(1)
	wantStatuses(t, "OVERLOADED OVERLOADED waits", write, query, reader)
	if !strings.Contains(write.GetMessage(), "counter/a is locked by a transaction that waits for partition 2;") {
		t.Errorf("got %v, want the cause", write.Reply)
	}
	wantExactly(t, "pause", write.GetRetryAfterMs(), 200)
	wantExactly(t, "waits", f.env.Transactions.Waits.Load(), 2)
	wantExactly(t, "waited", f.env.Transactions.Waited.Load(), 2*int64(stalledAfter+f.env.Cfg.Limits.Tick))
	f.wait(readerPatience - stalledAfter - 1)
	wantStatuses(t, "waits", reader)
	f.ticks(1)
	wantStatuses(t, "OVERLOADED", reader)
	f.deliverAll()
	f.wantValues(t, map[string]int64{"a": 1})
	for _, key := range []string{"a", "inactive"} {
		wantExactly(t, "refusal of "+key, f.activeCounter(key).refusalOfStalled(f.env), nil)
	}
}

func TestStalledLocalTransactionHidesTheKeyThatItWaitsFor(t *testing.T) {
	f := newLocalFixture(t)
	f.call(lockOf("secret", 1))
	f.call(moveOf("a", "secret", 1))
	f.env.Tick += 100
	if text := f.call(getOf("a")).GetMessage(); !strings.Contains(text, "waits for a slow actor of the kind counter;") {
		t.Errorf("got %q", text)
	}
}

func TestOrderOfTheQueueAfterADecision(t *testing.T) {
	for first, want := range map[bool]string{true: "12 2 2 112", false: "11 12 1 112"} {
		f := newLevel5Fixture(t)
		if first {
			f.call(moveOf("a", "b", 1))
		} else {
			f.call(atomicOf("y", "a", "b", f.now, false))
		}
		calls := []*pending{
			f.call(command("a", "Add", 10, 0)), f.call(atomicOf("z", "a", "", 1, false)),
			f.call(getOf("a")), f.call(command("a", "Add", 100, 0)),
		}
		f.deliverAll()
		wantStatuses(t, want, calls...)
	}
}

func TestBatchEndsWithATurnThatMayLock(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*activation, *turn)
		want   int
	}{
		"last actor":    {func(*activation, *turn) {}, 2},
		"no method yet": {func(_ *activation, t *turn) { t.Method = nil }, 2},
		"other method":  {func(a *activation, _ *turn) { a.prepares = &actors.Method{} }, 2},
		"same method":   {func(a *activation, t *turn) { a.prepares = t.Method }, 1},
		"middle actor":  {func(_ *activation, t *turn) { t.Atomic.Rest = []*messages.Send{{}} }, 1},
		"reader":        {func(_ *activation, t *turn) { t.req.Call = lockOf("a", 1) }, 1},
	} {
		cell := newGuardCell(t, guard.AtomicSend)
		cell.act.queue = append(cell.act.queue, cell.turnOf(guard.Command))
		c.change(cell.act, cell.turn)
		wantExactly(t, name, len(cell.act.takeBatch()), c.want)
	}
}

func TestReadLockLastsForItsLease(t *testing.T) {
	f := newLocalFixture(t)
	for _, began := range []int64{20, 10} { // the second round must not inherit the first one's age
		f.call(lockOf("a", began))
		f.call(lockOf("a", began-1))
		write := f.call(command("a", "Add", 0, 0))
		wantStatuses(t, "0 waits", f.call(lockOf("a", began)), f.call(lockOf("a", began+1)))
		wantExactly(t, "listed actors", len(f.runner.readLocked), 1)
		f.ticks(2)
		wantStatuses(t, "waits", write)
		f.ticks(1)
		wantStatuses(t, "0", write)
		f.ticks(3)
		wantExactly(t, "listed actors", len(f.runner.readLocked), 0)
	}
	wantExactly(t, "waits, which only commands have", f.env.Transactions.Waits.Load(), 2)
}

func TestUnlockNeedsItsLockAndAMajority(t *testing.T) {
	f := newLocalFixture(t)
	lock := f.call(lockOf("a", 1)).GetLock()
	unlock := func(key string, id uint64) *pending {
		ask := &messages.ReadUnlock{Actor: nameOf(counterNamed(key)), Lock: id}
		return f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_Unlock{Unlock: ask}}})
	}
	f.log.holdChecks = true
	calls := []*pending{unlock("inactive", lock), unlock("a", lock+1), unlock("a", lock), unlock("a", lock)}
	wantStatuses(t, "CONFLICT CONFLICT waits CONFLICT", calls...)
	f.log.holdChecks = false
	f.passes()
	wantStatuses(t, "CONFLICT CONFLICT 0 CONFLICT", calls...)
	f.wantValues(t, nil)
}

func TestLeasesOfAllActorsEnd(t *testing.T) {
	f := newLocalFixture(t)
	var writes []*pending
	for _, key := range []string{"a", "b"} {
		f.call(lockOf(key, 1))
		writes = append(writes, f.call(command(key, "Add", 1, 0)))
	}
	f.ticks(3)
	wantStatuses(t, "1 1", writes...)
}

func TestQueuedReaderSharesALockDespiteALaterCommand(t *testing.T) {
	f := newLocalFixture(t)
	first := f.call(lockOf("a", 1))
	var readers []*pending
	for i := range int64(2) {
		f.call(command("a", "Add", 1, 0))
		readers = append(readers, f.call(lockOf("a", i+2)))
	}
	f.call(command("a", "Add", 1, 0))
	f.unlock("a", first)
	wantStatuses(t, "1 1", readers...)
}
