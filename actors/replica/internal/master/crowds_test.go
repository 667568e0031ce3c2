package master

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/messages"
)

// newCrowdedFixture returns a master whose actor a has just become crowded, and has the value 1.
func newCrowdedFixture(t *testing.T) *fixture {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 0))
	for range crowdedAfter {
		f.abortNext(messages.Abort_ABORT_CONFLICT)
	}
	f.deliverAll()
	return f
}

// nextEntry returns the oldest call in the network if it asks to enter a gate.
func (f *fixture) nextEntry() *messages.EnterGate {
	return f.inNetwork[0].Call.GetQuestion().GetEnterGate()
}

func TestTransactionThatKeepsLosingPassesAGate(t *testing.T) {
	f := newLevel5Fixture(t)
	began := f.now
	p := f.call(moveOf("a", "b", 1))
	f.now++
	for range crowdedAfter {
		wantExactly(t, "early entry", f.nextEntry(), nil)
		f.abortNext(messages.Abort_ABORT_CONFLICT)
	}
	id := f.nextEntry().GetId()
	f.now += 5
	for _, code := range []messages.Code{messages.Code_CODE_CONFLICT, messages.Code_CODE_OK} { // the first means "ask again"
		wantExactly(t, "calls", len(f.inNetwork), 1)
		wantProtoText(t, f.endNextWith(code),
			`question {enter_gate {gate: "counter.Move" id: %d began: %d}} partition: 2 timeout_ms: 60000 elsewhere: true`, id, began)
	}
	f.abortNext(messages.Abort_ABORT_CONFLICT)
	f.deliverNext()
	wantStatuses(t, "1", p)
	wantProtoText(t, f.endNextWith(messages.Code_CODE_OK),
		`question {leave_gate {gate: "counter.Move" id: %d conflicts: 1}} partition: 2 elsewhere: true`, id)
	wantProtoText(t, f.env.Transactions.Report(), "committed: 1 waits: 1 waited: 5")
	f.ticks(1)
	wantExactly(t, "visits and calls", len(f.crowds.visits)+len(f.inNetwork), 0)
}

func TestLocalTransactionsUseTheGateOfTheirGroup(t *testing.T) {
	c := newGuardCell(t, guard.Timer)
	c.env.Cfg.PartitionOf = func(string, string) uint64 { return 2 }
	for range crowdedAfter {
		c.crowds.lostConflict(&preparedTurn{act: c.act, turn: c.turn})
	}
	c.turn.Method = nil // as requeue leaves a timer, so only its conflicts send it to the gate
	c.crowds.divert(c.act)
	wantExactly(t, "partition", c.delivered[0].GetPartition(), 1)
}

func TestActorStaysCrowdedWhileItsTurnsWait(t *testing.T) {
	for _, waited := range []bool{false, true} {
		f := newCrowdedFixture(t)
		f.wait(crowdedFor)
		f.call(moveOf("a", "b", 0))
		wantExactly(t, "start", f.nextEntry().GetBegan(), f.now)
		f.ticks(1)
		wantStatuses(t, "11", f.call(command("a", "Add", 10, 0)))
		f.replyToNext(&messages.Reply{Code: messages.Code_CODE_OK, Payload: encode(&messages.GateEntered{Waited: waited})})
		f.deliverAll()
		wantExactly(t, "crowded", f.activeCounter("a").crowd != nil, waited)
		f.wantValues(t, map[string]int64{"a": 12})
	}
}

func TestGateRefusesOnlyCallsWithADeadline(t *testing.T) {
	for _, c := range []struct {
		timeoutMs, waitMs uint32
		code              messages.Code
		want              string
	}{
		{400, 200, messages.Code_CODE_OVERLOADED, "OVERLOADED"},
		{1, 1, messages.Code_CODE_UNAVAILABLE, "2"},
		{0, 0, messages.Code_CODE_OVERLOADED, "2"},
	} {
		f := newCrowdedFixture(t)
		start := moveOf("a", "", 0)
		start.TimeoutMs = c.timeoutMs
		p := f.call(start)
		wantExactly(t, "wait", f.nextEntry().GetWaitMs(), c.waitMs)
		f.endNextWith(c.code)
		wantStatuses(t, c.want, p)
		wantExactly(t, "calls to leave a gate that it never entered", len(f.inNetwork), 0)
	}
}

func TestTurnsReturnFromAGateInOrder(t *testing.T) {
	f := newCrowdedFixture(t)
	client := f.call(moveOf("a", "", 0))
	first := f.call(sentByCounter("s", moveOf("a", "", 1)))
	f.endNextWith(messages.Code_CODE_UNAVAILABLE)
	second := f.call(sentByCounter("s", command("a", "Add", 10, 2)))
	wantStatuses(t, "2 waits waits", client, first, second)

	client = f.call(moveOf("a", "", 0))
	f.call(atomicOf("z", "a", "b", 1, false))
	third := f.call(sentByCounter("s", command("a", "Add", 100, 3)))
	for range f.whileInNetwork() {
		f.endNextWith(messages.Code_CODE_OK)
	}
	wantStatuses(t, "4 14 114 115", first, second, third, client)
}

// If the later send waited at the gate, the earlier one would join it from behind after a conflict.
func TestSendStaysQueuedBehindAnEarlierOne(t *testing.T) {
	for earlier, want := range map[guard.Class]int{guard.Send: 3, guard.Command: 2} {
		c := newGuardCell(t, earlier)
		send := c.turnOf(guard.Send)
		client := c.turnOf(guard.Command)
		client.Method = send.Method
		c.act.crowd = &crowd{method: send.Method, until: 100}
		c.act.queue = append(c.act.queue, c.turnOf(guard.Command), client, send)
		c.crowds.divert(c.act)
		wantExactly(t, "queued turns", len(c.act.queue), want)
		wantExactly(t, "the client's call is at the gate", client.visit != nil, true)
	}
}

func TestConflictKeepsTheTurnsThatWaitAtAGate(t *testing.T) {
	f := newCrowdedFixture(t)
	f.call(moveOf("a", "b", 0))
	f.call(moveOf("a", "b", 0))
	f.endNextWith(messages.Code_CODE_OK)
	f.inNetwork = f.inNetwork[1:]
	for range crowdedAfter {
		f.abortNext(messages.Abort_ABORT_CONFLICT)
	}
	wantExactly(t, "waiting turns", f.activeCounter("a").crowd.waiting, 1)
}

func TestFormerMasterLeavesItsGates(t *testing.T) {
	f := newCrowdedFixture(t)
	p := f.call(moveOf("a", "b", 1))
	retry := f.call(moveOf("a", "b", 1))
	f.ticks(1)
	wantExactly(t, "requests that delay a transfer", f.Pending(), 0)
	f.End()
	wantStatuses(t, "NOT_MASTER NOT_MASTER", p, retry)
	id := f.nextEntry().GetId()
	f.endNextWith(messages.Code_CODE_OK)
	wantExactly(t, "leaves", f.endNextWith(messages.Code_CODE_OK).GetQuestion().GetLeaveGate().GetId(), id)
}

func TestAllTurnsAtGatesGoToTheNextMaster(t *testing.T) {
	f := newCrowdedFixture(t)
	calls := []*pending{f.call(moveOf("a", "b", 0))}
	for sequence := range uint64(2) {
		calls = append(calls, f.call(sentByCounter("s", moveOf("a", "b", sequence+1))))
	}
	wantExactly(t, "waiting requests", f.crowds.waitingRequests(), 3)
	wantExactly(t, "visits share an ID", f.crowds.visits[0].id == f.crowds.visits[1].id, false)
	a := f.activeCounter("a")
	f.End()
	wantStatuses(t, "NOT_MASTER NOT_MASTER NOT_MASTER", calls...)
	f.endNextWith(messages.Code_CODE_CONFLICT)
	wantExactly(t, "calls, after a gate has told the former master to ask again", len(f.inNetwork), 1)
	wantExactly(t, "queued turns", len(a.queue), 0)
}

func TestActorThatWasQuietNeedsNoGate(t *testing.T) {
	f := newCrowdedFixture(t)
	f.wait(2 * crowdedFor)
	wantStatuses(t, "2", f.call(moveOf("a", "", 0)))
}

func TestTurnLeavesItsGateOnce(t *testing.T) {
	f := newLocalFixture(t)
	v := &visit{crowds: f.crowds, inside: true}
	v.leave()
	v.leave()
	wantExactly(t, "calls", len(f.inNetwork), 1)
}
