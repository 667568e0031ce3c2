package master

import (
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/messages"
)

// hurriesSent counts the messages.Hurry that the master has submitted.
func (f *fixture) hurriesSent() (n int) {
	for _, c := range f.delivered {
		if c.GetQuestion().GetHurry() != nil {
			n++
		}
	}
	return n
}

// deliverSendOrHurry delivers the oldest send to an actor; with an empty key, the oldest messages.Hurry.
func (f *fixture) deliverSendOrHurry(key string) {
	i := slices.IndexFunc(f.inNetwork, func(r *call.Request) bool { return r.Call.GetKey() == key })
	if i < 0 {
		f.t.Fatalf("nothing is on its way to %q", key)
	}
	f.inNetwork[0], f.inNetwork[i] = f.inNetwork[i], f.inNetwork[0]
	f.deliverNext()
}

func TestHurryFollowsTheChainOnce(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("c", "z", 1))
	f.now++
	f.call(moveOf("a", "b c", 2))
	f.deliverSendOrHurry("b")
	f.deliverSendOrHurry("c")
	f.call(lockOf("a", f.now-1))
	f.ticks(2)
	if got := f.hurriesSent(); got != 1 {
		t.Fatalf("a has sent %d hurries, want 1", got)
	}
	f.deliverSendOrHurry("")
	f.wantConflicts(t, 0)
	f.deliverSendOrHurry("")
	f.wantConflicts(t, 1)
}

func TestHurryThatOvertakesItsSendIsAnswered(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.call(lockOf("a", f.now-1))
	if got := f.call(f.inNetwork[1].Call); got.GetCode() != messages.Code_CODE_OK {
		t.Errorf("got %v", got.Reply)
	}
}

func TestSendThatLeavesLaterNeedsNoHurry(t *testing.T) {
	f := newLevel5Fixture(t)
	f.log.holdEntries = true
	f.call(moveOf("a", "b", 1))
	f.call(lockOf("a", f.now-1))
	f.log.holdEntries = false
	f.passes()
	if f.hurriesSent() > 0 || f.inNetwork[0].Call.GetCause().GetAtomic().GetPatient() {
		t.Errorf("the master has sent %v, want one send without patience", f.delivered)
	}
}

// The transaction of a waits for the older one of b, which waits for c.
func TestHeldTurnIsHurriedOnlyInAPossibleCycle(t *testing.T) {
	for name, tc := range map[string]struct {
		occupy    func(*fixture)
		conflicts uint64
	}{
		"c is only busy": {func(f *fixture) {
			f.host.Turns.Workers = &oneHeldJob{}
			f.call(command("c", "Add", 1, 0))
			f.host.Turns.Workers = nil
		}, 0},
		"a reader has c":            {func(f *fixture) { f.call(lockOf("c", f.now)) }, 1},
		"c waits for another group": {func(f *fixture) { f.call(moveOf("c", "far", 1)) }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newLocalFixture(t)
			f.env.Cfg.PartitionOf = func(_, key string) uint64 { return uint64(len(key)) }
			tc.occupy(f)
			f.now++
			f.call(moveOf("b", "c", 2))
			f.now++
			f.call(moveOf("a", "x b", 3))
			f.wantConflicts(t, 0)
			f.call(lockOf("a", f.now-1))
			f.wantConflicts(t, tc.conflicts)
			if got := len(f.runner.transactions.hurried); got != int(1-tc.conflicts) {
				t.Errorf("the master still searches for the cycles of %d turns", got)
			}
		})
	}
}

func TestHurriedSendStillWaitsForABusyActor(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.call(lockOf("a", f.now-1))
	worker := &oneHeldJob{}
	f.host.Turns.Workers = worker
	f.deliverAll()
	f.host.Turns.Workers = nil
	worker.job.Run()
	worker.job.Done()
	f.passes()
	f.wantConflicts(t, 0)
	f.wantValues(t, map[string]int64{"a": 1, "b": 1})
}

func TestSearchForACycleReturnsTheNewestSendOfItsTransaction(t *testing.T) {
	p := newProbe(t)
	sendTo := func(key string) *turn { return p.ledger.newTurn(&call.Request{Call: p.script("").to(key).Call}) }
	hold := func(own *turn, next string) *preparedTurn {
		a := p.active.get(p.partition(), own.actor(), p.env.Cfg.Behaviors["probe"])
		a.prepared = &preparedTurn{turn: own, held: true, next: sendTo(next)}
		return a.prepared
	}
	first := hold(sendTo("a"), "b")
	second := hold(first.next, "c")
	wantExactly(t, "while c is not active", p.transactions.sendInCycle(first), nil)
	p.transactions.hurry(first)
	p.transactions.passHurry()
	second.next.patient = true
	p.transactions.endPatience(second.next)
	p.want("patient", second.next.patient, false)
	other := hold(sendTo("c"), "a")
	wantExactly(t, "in a cycle", p.transactions.sendInCycle(first), second.next)
	other.decision = &decision{}
	wantExactly(t, "once c is decided", p.transactions.sendInCycle(first), nil)
}

func TestQueryRunsOnceTheHurriedSendBeforeItHasLost(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(lockOf("a", f.now))
	send := f.call(atomicOf("far", "a", "", f.now+1, true))
	behind := f.call(lockOf("a", f.now+2))
	wantStatuses(t, "waits waits", send, behind)
	f.transactions.endPatience(f.activeCounter("a").queue[0])
	f.passes()
	wantStatuses(t, "ABORT_CONFLICT 0", send, behind)
}

func TestEachHurryGoesToThePartitionOfItsSend(t *testing.T) {
	f := newLocalFixture(t)
	f.env.Cfg.PartitionOf = func(_, key string) uint64 { return uint64(len(key)) }
	f.call(moveOf("a", "xx", 1))
	f.call(moveOf("b", "yyy", 2))
	f.send(lockOf("a", 1))
	f.call(lockOf("b", 1))
	wantExactly(t, "hurries", f.hurriesSent(), 2)
	for i, hurry := range f.delivered[2:] {
		wantProtoText(t, hurry, "question {hurry {send {%v}}} partition: %d timeout_ms: 250", f.delivered[i].GetRequest(), 2+i)
	}
	wantExactly(t, "the partition that operators see", f.Locked(counterNamed("b")).GetPartition(), 3)
}

func TestMasterKeepsSearchingForTheCyclesOfAllHurriedTurns(t *testing.T) {
	f := newLocalFixture(t)
	for range 2 {
		f.transactions.hurry(&preparedTurn{held: true, next: f.turnOf(guard.AtomicSend)})
	}
	f.transactions.passHurry()
	wantExactly(t, "turns", len(f.transactions.hurried), 2)
}

// The send of b needs another master, so b has no next turn while its segment waits to be logged.
func TestHurriedSegmentThatNeedsAnotherMasterIsLogged(t *testing.T) {
	f := newLocalFixture(t)
	admit := f.transactions.admit
	f.transactions.admit = func(t *turn) {
		if t.actor().Key == "c" {
			f.ledger.redirect(t.req)
			return
		}
		f.transactions.hurry(t.sender)
		admit(t)
	}
	p := f.send(moveOf("a", "b c", 1))
	f.passes()
	f.deliverAll()
	wantStatuses(t, "1", p)
}
