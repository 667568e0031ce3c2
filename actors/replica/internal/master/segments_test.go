package master

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestLocalTransactionsBuildOnUncommittedOnes(t *testing.T) {
	f := newLocalFixture(t)
	f.log.holdEntries = true
	var calls []*pending
	for i := range uint64(50) {
		calls = append(calls, f.send(moveOf("a", "b", 2*i+1)), f.send(moveOf("b", "c a", 2*i+2)))
	}
	f.passes()
	f.deliverAll()
	query := f.call(getOf("b"))
	if calls[0].Reply != nil || query.Reply != nil {
		t.Fatalf("got %v and %v before a commit", calls[0].Reply, query.Reply)
	}
	f.log.holdEntries = false
	f.passes()
	if counts := f.env.Transactions.Report(); query.value() != 100 || counts.GetLocal() != 100 || len(f.log.entries) > 10 {
		t.Errorf("got %v and {%v} in %d entries; want 100 local transactions in a few", query.Reply, counts, len(f.log.entries))
	}
	f.wantValues(t, map[string]int64{"a": 100, "b": 100, "c": 50})
}

func TestLocalTransactionOverfillsItsEntry(t *testing.T) {
	f := newLocalFixture(t)
	f.env.Cfg.Limits.EntryBytes = 1
	before := len(f.log.entries)
	if p := f.call(moveOf("a", "b c", 1)); p.value() != 1 || len(f.log.entries) != before+1 {
		t.Errorf("got %v in %d entries, want one", p.Reply, len(f.log.entries)-before)
	}
}

func TestTransactionThatLeavesItsGroupIsLoggedWithoutAConflict(t *testing.T) {
	f := newLocalFixture(t)
	f.env.Cfg.PartitionOf = func(_, key string) uint64 { return 1 + uint64(strings.Count(key, "far")) }
	p := f.call(moveOf("a", "b>far", 1))
	f.deliverAll()
	if counts := f.env.Transactions.Report(); p.value() != 1 || counts.GetCommitted() != 1 || counts.GetLocal()+counts.GetConflicts() > 0 {
		t.Errorf("got %v and {%v}, want one logged transaction", p.Reply, counts)
	}
	f.wantValues(t, map[string]int64{"a": 1, "b": 1, "far": 1})
}

func TestFailoverDropsHeldTurns(t *testing.T) {
	f := newLocalFixture(t)
	f.call(lockOf("c", f.now-1))
	p := f.call(moveOf("a", "b c", 1))
	f.failOver()
	if p.GetCode() != messages.Code_CODE_NOT_MASTER || f.env.Prepared.Load() != 0 {
		t.Errorf("got %v with %d locked bytes, want that it did not run", p.Reply, f.env.Prepared.Load())
	}
	f.wantValues(t, map[string]int64{"a": 0, "b": 0, "c": 0})
}

func TestErasureReachesRejectionsOfLocalTransactions(t *testing.T) {
	f := newLocalFixture(t)
	pay := keyed(moveOf("a", "b rejects", 0), 1)
	if p := f.call(pay); p.GetRejection().GetMessage() != closedText {
		t.Fatalf("got %v", p.Reply)
	}
	f.call(eraseOf("rejects"))
	f.deliverAll()
	f.wantErasedRejection(t, pay)
}

var moveHourly = actors.NewCommand[*wrapperspb.StringValue, *counterpb.Count]("counter", "MoveHourly")

func scheduleMoves(tx *actors.Tx[*counterpb.Counter], keys *wrapperspb.StringValue) (*counterpb.Count, error) {
	move.Schedule(tx, keys, actors.In(time.Hour), actors.Every(time.Hour), actors.Named("move"))
	return &counterpb.Count{}, nil
}

func TestTimerStartsOneTransactionPerPeriod(t *testing.T) {
	for _, newFixture := range []func(*testing.T) *fixture{newLocalFixture, newLevel5Fixture} {
		for others, want := range map[string]int64{"b": 2, "b rejects": 0} {
			f := newFixture(t)
			start := moveOf("a", others, 1)
			start.Method = moveHourly.Name()
			f.call(start)
			for range 2 {
				f.now += int64(time.Hour)
				f.ticks(3)
				f.failOver()
				f.ticks(3)
				f.deliverAll()
				f.ticks(3)
			}
			if counts := f.env.Transactions.Report(); counts.GetCommitted()+counts.GetRejected() != 2 {
				t.Errorf("with %q: got {%v}, want two transactions", others, counts)
			}
			f.wantValues(t, map[string]int64{"a": want, "b": want})
		}
	}
}

// After an outage, both timers are due, and the receiver has no master yet.
func TestExpiryWaitsForTheTransactionOfAnEarlierTimer(t *testing.T) {
	f := newLevel5Fixture(t)
	f.env.Cfg.Behaviors["counter"] = counter(actors.ExpireAfter(2 * time.Hour))
	start := moveOf("a", "b", 1)
	start.Method = moveHourly.Name()
	f.call(start)
	f.now += int64(3 * time.Hour)
	f.ticks(3)
	f.inNetwork[0].Finish(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
	f.inNetwork = nil
	f.ticks(10)
	f.deliverAll()
	f.wantValues(t, map[string]int64{"a": 1, "b": 1})
}

func TestTurnsOfALocalTransactionDescribeIt(t *testing.T) {
	f := newJobFixture(t, func(tx counterTx, _ int64) {
		add.Send(tx, "b", &counterpb.AddRequest{Delta: 3}, actors.Atomic(), actors.CorrelationID("id"))
	})
	f.host.Turns.Replies = nil
	wantStatuses(t, "0", f.call(command("a", "Job", 1, 1)))
	log := f.unflushedTurns()
	id := log[0].GetLocal().GetTransaction()
	wantProtoText(t, log[0].GetLocal(), `transaction: %d payload: "\x08\x03" correlation_id: "id"`, id)
	wantProtoText(t, log[1].GetLocal(), `transaction: %d
		sends {kind: "counter" key: "b" method: "Add" payload: "\x08\x03" correlation_id: "id" from_kind: "counter" from_key: "a"}`, id)
	wantExactly(t, "bytes of the receiver", localBytes(log[0].GetLocal()), 4+causeOverhead)
	wantExactly(t, "bytes of the sender", localBytes(log[1].GetLocal()), 6+causeOverhead+sendOverhead)
}

// Each send counts twice: in the turns of its sender and of its receiver.
func TestLargeTransactionIsLogged(t *testing.T) {
	for _, c := range []struct {
		path    string
		padding int
		want    string
	}{
		{"b>", heldBytesMax/2 - 1000, "committed: 1 local: 1"},
		{"b>", heldBytesMax/2 - 10, "committed: 1"},
		{"b>c>", heldBytesMax/4 - 1000, "committed: 1 local: 1"},
		{"b>c>", heldBytesMax / 4, "committed: 1"},
	} {
		relay := actors.NewCommand[*wrapperspb.StringValue, *counterpb.Count]("counter", "Relay")
		f := newLocalFixture(t)
		f.env.Cfg.Behaviors["counter"] = counter(actors.On(relay, func(tx counterTx, m *wrapperspb.StringValue) (*counterpb.Count, error) {
			if key, rest, found := strings.Cut(m.GetValue(), ">"); found {
				relay.Send(tx, key, wrapperspb.String(rest), actors.Atomic())
			}
			return nil, nil
		}))
		start := moveOf("a", c.path+strings.Repeat(".", c.padding), 1)
		start.Method = relay.Name()
		f.call(start)
		f.deliverAll()
		wantProtoText(t, f.env.Transactions.Report(), "%s", c.want)
	}
}

func TestLocalTransactionSharesAnEntryIfItFits(t *testing.T) {
	for spare, want := range map[int]int{0: 3, -1: 1} {
		f := newLocalFixture(t)
		f.call(lockOf("b", 1))
		f.call(moveOf("a", "b", 1))
		f.mode.Set(shared.BlockResetting, true) // nothing is proposed
		f.recorder.recordEnd(counterNamed("other"), f.turnOf(guard.Send), nil)
		b := f.pipeline.open
		f.env.Cfg.Limits.EntryBytes = b.bytes + f.activeCounter("a").prepared.segmentBytes + spare
		f.runner.endReadLocks(f.env.Tick + 100)
		f.passes()
		wantExactly(t, "turns of the first entry", len(b.entry.GetTurns()), want)
		wantExactly(t, "turns of the open entry, after a full one", len(f.pipeline.open.entry.GetTurns()), 0)
	}
}

func TestLocalAbortLeavesNothingInTheLog(t *testing.T) {
	f := newLocalFixture(t)
	failed := f.send(moveOf("a", "b fails", 1))
	query := f.call(getOf("a"))
	wantStatuses(t, "FAILED 0", failed, query)
	wantExactly(t, "logged turns", len(f.unflushedTurns()), 0)

	reader := f.call(lockOf("c", 1))
	p := f.call(moveOf("a", "b c", 2))
	f.now += int64(patienceMax)
	f.ticks(1)
	f.wantConflicts(t, 1)
	wantExactly(t, "logged turns", len(f.unflushedTurns()), 0)
	f.unlock("c", reader)
	f.deliverAll() // the long wait has sent it to a gate
	wantStatuses(t, "1", p)
}

func TestTransactionFromAnotherGroupIsNotHeldBelowLevel7(t *testing.T) {
	f := newLocalFixture(t)
	p := f.call(atomicOf("z", "a", "fails", 1, false))
	wantExactly(t, "prepared turns", len(f.unflushedTurns()), 1)
	f.deliverAll()
	wantStatuses(t, "ABORT_FAILED", p)
}

func TestLocalSendThatNeedsAnotherMasterIsLogged(t *testing.T) {
	f := newLocalFixture(t)
	f.transactions.admit = func(t *turn) { f.ledger.redirect(t.req) }
	p := f.send(moveOf("a", "b", 1))
	next := f.call(command("a", "Add", 10, 2))
	wantExactly(t, "lost conflicts", f.activeCounter("a").prepared.turn.conflicts, 0)
	f.deliverAll()
	wantStatuses(t, "1 11", p, next)
}

func TestLocalTransactionCreatesMissingIndexesFirst(t *testing.T) {
	for others, want := range map[string]int{"b": 1, "rejects": 0} {
		f := newLocalFixture(t)
		f.env.Table().Level = ring.Level5
		f.env.Cfg.Behaviors["counter"] = counter(actors.Index("value"))
		f.failOver()
		f.call(moveOf("a", others, 1))
		wantExactly(t, "indexes with "+others, len(f.recorder.indexes[0].all), want)
		f.wantValues(t, map[string]int64{"a": int64(want)})
	}
}

// newTwoPartitionFixture returns a master of the partitions 1 and 2. An actor's partition is the length of its key.
func newTwoPartitionFixture(t *testing.T) *fixture {
	f := newLocalFixture(t)
	f.env.Cfg.PartitionOf = func(_, key string) uint64 { return uint64(len(key)) }
	f.state.Reset(&messages.AppliedRow{Generation: 1, Others: [][]byte{nil}})
	f.failOver()
	return f
}

func TestLocalTransactionSpansThePartitionsOfItsGroup(t *testing.T) {
	f := newTwoPartitionFixture(t)
	wantStatuses(t, "1 2", f.call(moveOf("a", "bb c", 1)), f.call(moveOf("a", "bb c", 2)))
	log := f.unflushedTurns()
	for i, e := range log {
		wantExactly(t, "offset of "+e.GetKey(), int(e.GetOffset()), len(e.GetKey())-1)
		wantExactly(t, "has the first ID", e.GetLocal().GetTransaction() == log[0].GetLocal().GetTransaction(), i < 3)
	}
	wantExactly(t, "bytes with two sends", localBytes(log[2].GetLocal()), len("a"+"bb"+"a"+"c")+causeOverhead+2*sendOverhead)
}

func TestHeldTurnMayFillItsLimit(t *testing.T) {
	for size, want := range map[int]bool{heldBytesMax: true, heldBytesMax + 1: false} {
		f := newLocalFixture(t)
		f.transactions.admit = func(*turn) {}
		p := &preparedTurn{act: &activation{}, turn: &turn{}, bytes: size, row: &messages.PreparedTurn{Sends: []*messages.Send{{}}}}
		wantExactly(t, "held", f.transactions.hold(p), want)
	}
}
