package master

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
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

func TestTransactionThatLeavesItsGroupIsLogged(t *testing.T) {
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
