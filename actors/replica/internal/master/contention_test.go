package master

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func (f *fixture) wait(d time.Duration) { f.ticks(int(d / f.env.Cfg.Limits.Tick)) }

func (f *fixture) wantConflicts(t *testing.T, want uint64) {
	t.Helper()
	if got := f.env.Transactions.Conflicts.Load(); got != want {
		t.Errorf("got %d conflicts, want %d", got, want)
	}
}

func TestYoungerTransactionWaits(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("b", "c", 1))
	f.now++
	f.call(moveOf("a", "b", 2))
	slices.Reverse(f.inNetwork)
	f.deliverNext()
	f.wait(contendedMin)
	f.deliverAll()
	f.wantConflicts(t, 0)
	f.wantValues(t, map[string]int64{"a": 1, "b": 2, "c": 1})
	if list := f.Contended(); len(list) != 1 || list[0].GetActor().GetKey() != "b" || list[0].GetWaited() != int64(contendedMin) {
		t.Errorf("got the contended actors %v, want b", list)
	}
	f.wait(2 * contentionPeriod)
	if list := f.Contended(); len(list) > 0 {
		t.Errorf("%v are still listed", list)
	}
}

func TestCycleCostsOneConflict(t *testing.T) {
	for _, newFixture := range []func(*testing.T) *fixture{newLocalFixture, newLevel5Fixture} {
		f := newFixture(t)
		f.send(moveOf("a", "b", 1))
		f.send(moveOf("b", "x a", 2))
		f.passes()
		f.deliverAll()
		f.wantConflicts(t, 1)
		f.wantValues(t, map[string]int64{"a": 2, "b": 2, "x": 1})
	}
}

func TestCycleEndsWithoutItsHurry(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.call(moveOf("b", "a", 2))
	f.deliverNext()
	f.deliverNext()
	f.inNetwork = nil
	f.wantConflicts(t, 0)
	f.wait(patienceMax)
	f.deliverAll()
	f.wantValues(t, map[string]int64{"a": 2, "b": 2})
}

func TestQueueTakesWhatCanEndInTime(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.active.pool.Get(actors.ActorID{Kind: "counter", Key: "a"}).lockTime.mean = 10 * time.Millisecond
	var refused int64
	for i := range uint64(200) {
		forwarded := moveOf("a", "b", i+2)
		forwarded.TimeoutMs = 1000
		if f.send(forwarded).GetCode() == messages.Code_CODE_OVERLOADED {
			refused++
		}
	}
	if refused < 100 || refused > 150 {
		t.Errorf("%d of 200 commands were refused at once, but 100 fit into their deadline", refused)
	}
	f.deliverAll()
	f.wantValues(t, map[string]int64{"a": 201 - refused})
}

func TestQueueDropsTransactionsOfCallersThatHaveLeft(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	hasty := moveOf("a", "b", 2)
	hasty.TimeoutMs = 100
	p := f.call(hasty)
	f.wait(200 * time.Millisecond)
	f.deliverAll()
	if p.GetCode() != messages.Code_CODE_OVERLOADED {
		t.Errorf("got %v, want a refusal", p.Reply)
	}
	f.wantValues(t, map[string]int64{"a": 1})
}

func TestQueuedReadersShareOneLock(t *testing.T) {
	f := newLocalFixture(t)
	first := f.call(lockOf("a", 1))
	var readers []*pending
	for i := range int64(3) {
		f.call(command("a", "Add", 1, 0))
		readers = append(readers, f.call(lockOf("a", i+2)))
	}
	f.unlock("a", first)
	late := f.call(lockOf("a", 5))
	for i, reader := range readers {
		if reader.value() != 1 || late.Reply != nil || !f.unlock("a", reader) {
			t.Fatalf("reader %d got %v, and a later one %v; want the value 1, and that the later one waits", i, reader.Reply, late.Reply)
		}
	}
	if late.value() != 3 {
		t.Errorf("got %v, want that all commands run before the later reader", late.Reply)
	}
}

// enter asks for a place in a gate. A lower ID is older.
func (f *fixture) enter(id uint64, waitMs uint32) *pending {
	ask := &messages.EnterGate{Gate: "g", Id: id, Began: int64(id), WaitMs: waitMs}
	return f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_EnterGate{EnterGate: ask}}})
}

func (f *fixture) leave(id uint64, conflicts uint32) {
	ask := &messages.LeaveGate{Gate: "g", Id: id, Conflicts: conflicts}
	f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_LeaveGate{LeaveGate: ask}}})
}

func TestGateAdmitsTheOldest(t *testing.T) {
	f := newLocalFixture(t)
	f.enter(1, 0)
	young := f.enter(3, 0)
	old := f.enter(2, 0)
	repeated := f.enter(2, 0)
	hasty := f.enter(4, 10)
	f.leave(1, 0)
	f.ticks(1)
	if old.GetCode() != messages.Code_CODE_OK || repeated.GetCode() != messages.Code_CODE_OK || young.Reply != nil {
		t.Errorf("got %v, %v and %v; want that only the older one enters", old.Reply, repeated.Reply, young.Reply)
	}
	if hasty.GetCode() != messages.Code_CODE_OVERLOADED || f.Pending() != 0 {
		t.Errorf("got %v with %d pending requests; want a refusal, and none", hasty.Reply, f.Pending())
	}
	f.wait(stayMin)
	if young.GetCode() != messages.Code_CODE_CONFLICT || f.enter(3, 0).GetCode() != messages.Code_CODE_OK {
		t.Errorf("got %v behind one that never left; want that it asks again, and enters", young.Reply)
	}
	f.wait(2 * gateKept)
	if len(f.gates.all) > 0 {
		t.Error("the unused gate stays")
	}
}

func TestGateWidthFollowsConflicts(t *testing.T) {
	f := newLocalFixture(t)
	for id := range uint64(100) {
		f.enter(id, 0)
	}
	g := f.gates.get("g")
	for conflicts, want := range []int{3, 1} {
		for range 2 * gateSteps {
			f.leave(g.inside[0].ask.GetId(), uint32(conflicts))
		}
		if len(g.inside) != want {
			t.Errorf("with %d conflicts each, %d are inside, want %d", conflicts, len(g.inside), want)
		}
	}
}

func TestSendsKeepTheirOrderAtAGate(t *testing.T) {
	for _, code := range []messages.Code{messages.Code_CODE_OK, messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_OVERLOADED} {
		f := newLocalFixture(t)
		f.call(moveOf("a", "b", 1))
		a := f.active.pool.Get(actors.ActorID{Kind: "counter", Key: "a"})
		a.crowd = &crowd{method: a.prepares, partition: 1, until: 100}
		var sends []*pending
		for _, c := range []*messages.Call{moveOf("a", "b", 2), command("a", "Add", 10, 3)} {
			c.Cause = &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: &messages.Delivery{FromKind: "counter", FromKey: "c"}}}
			sends = append(sends, f.call(c))
		}
		if p := f.call(command("a", "Add", 100, 4)); p.value() != 101 || f.Pending() != 0 {
			t.Fatalf("got %v with %d pending requests, want that a client passes the waiting sends", p.Reply, f.Pending())
		}
		f.inNetwork[0].Finish(&messages.Reply{Code: code})
		f.passes()
		if sends[0].value() != 102 || sends[1].value() != 112 {
			t.Errorf("after %v: got %v and %v", code, sends[0].Reply, sends[1].Reply)
		}
	}
}

func TestContendedActorsOfTwoPeriods(t *testing.T) {
	f := newLocalFixture(t)
	listed := func() string {
		var keys []string
		for _, c := range f.Contended() {
			keys = append(keys, c.GetActor().GetKey())
		}
		return strings.Join(keys, " ")
	}
	const half = int64(contendedMin / 2)
	for range 2 {
		f.wait(contentionPeriod)
		for key, waited := range map[string]int64{"cheap": half - 1, "b": half, "a": half, "costly": 2 * half, "erased": 3 * half} {
			f.contention.add(counterNamed(key), lockCost{waits: 2, conflicts: 3, waited: waited})
		}
	}
	f.contention.forget(counterNamed("erased"))
	wantExactly(t, "actors", listed(), "costly a b")
	wantProtoText(t, f.Contended()[1], `actor {kind: "counter" key: "a"} waits: 4 conflicts: 6 waited: %d`, contendedMin)
	f.wait(contentionPeriod)
	wantExactly(t, "actors", listed(), "costly")

	for i := range contendedKept {
		f.contention.add(counterNamed(fmt.Sprint(i)), lockCost{waited: int64(time.Hour) - int64(i)})
	}
	wantExactly(t, "kept actors", len(f.contention.current), contendedKept)
	f.contention.add(counterNamed("one more"), lockCost{})
	wantExactly(t, "kept actors", len(f.contention.current), contendedKept/2+1)
	wantExactly(t, "actors", listed(), "0 1 2 3 4 5 6 7 8 9")
}

func TestWaitIsCountedOnceAcrossRestarts(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.call(moveOf("a", "b", 2))
	f.now += 7
	f.deliverNext()
	f.abortNext(messages.Abort_ABORT_CONFLICT)
	f.deliverAll()
	wantProtoText(t, f.env.Transactions.Report(), "committed: 2 waits: 1 waited: 7")
}
