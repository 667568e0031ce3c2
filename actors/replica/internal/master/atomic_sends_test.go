package master

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestAtomicSendsFormAChain(t *testing.T) {
	f := newLevel5Fixture(t)
	began := f.now
	f.log.holdEntries = true
	p := f.call(moveOf("a", "b c", 1))
	wantExactly(t, "sends before the commit", len(f.inNetwork), 0)
	f.log.holdEntries = false
	f.passes()
	f.ticks(3)
	f.deliverAll()
	wantStatuses(t, "1", p)
	wantExactly(t, "still activated", f.activeCounter("a").warm, true)
	wantExactly(t, "sends", len(f.delivered), 2)

	first := f.delivered[0].GetRequest()
	second := f.delivered[1]
	wantProtoText(t, second.GetRequest(), "client: %q sequence: %d low_water: %d",
		first.GetClient(), first.GetSequence()+1, first.GetSequence())
	wantProtoText(t, second.GetCause().GetAtomic(), `from_kind: "counter" from_key: "a" began: %d patient: true wait_ms: 750
		for_client: true locked {kind: "counter" key: "a"} locked {kind: "counter" key: "b"} after {partition: 1 index: 3}`, began)
	wantExactly(t, "brief wait for a master", second.GetElsewhere(), true)

	var got []string
	for _, e := range f.unflushedTurns() {
		got = append(got, fmt.Sprintf("%s prepares=%t decides=%t after=%d",
			e.GetKey(), e.Prepared != nil, e.GetDecides(), e.GetAfter().GetIndex()))
	}
	wantExactly(t, "log", strings.Join(got, "\n"), `a prepares=true decides=false after=0
b prepares=true decides=false after=2
c prepares=false decides=false after=3
b prepares=false decides=true after=4
a prepares=false decides=true after=5`)
	f.ticks(1)
	wantExactly(t, "listed turns", len(f.transactions.open)+len(f.transactions.ready), 0)
}

func TestOnlyUnhurriedSendsArePatient(t *testing.T) {
	f := newTransactionFixture(t)
	f.call(moveOf("a", "b", 1))
	wantExactly(t, "at level 4", f.nextAtomic().GetPatient(), false)
	f.call(lockOf("a", 1))
	wantExactly(t, "calls, without a needless hurry", len(f.inNetwork), 1)

	for _, patient := range []bool{false, true} {
		f = newLevel5Fixture(t)
		f.call(atomicOf("z", "a", "b", 1, patient))
		wantExactly(t, "at the next actor", f.nextAtomic().GetPatient(), patient)
		f.failOver()
		wantExactly(t, "at the next master", f.nextAtomic().GetPatient(), false)
	}
}

func TestErrorsOfAtomicSends(t *testing.T) {
	const retries = "retries"
	for code, want := range map[messages.Code]struct{ first, later string }{
		messages.Code_CODE_UNAVAILABLE:     {"OVERLOADED", retries},
		messages.Code_CODE_OVERLOADED:      {"OVERLOADED", "ABORT_BUSY"},
		messages.Code_CODE_FAILED:          {"ABORT_FAILED", "ABORT_FAILED"},
		messages.Code_CODE_NOT_FOUND:       {"ABORT_FAILED", "ABORT_FAILED"},
		messages.Code_CODE_INVALID:         {"ABORT_INVALID", "ABORT_INVALID"},
		messages.Code_CODE_OUTCOME_UNKNOWN: {retries, retries},
		messages.Code_CODE_SESSION_EXPIRED: {"FAILED", "FAILED"},
		messages.Code_CODE_CONFLICT:        {"FAILED", "FAILED"},
	} {
		for before, want := range map[string]string{"nothing": want.first, "a timeout": want.later, "a failover": want.later} {
			t.Run(fmt.Sprint(code, " after ", before), func(t *testing.T) {
				f := newLevel5Fixture(t)
				f.call(moveOf("a", "b", 1))
				switch before {
				case "a timeout":
					f.endNextWith(messages.Code_CODE_OUTCOME_UNKNOWN)
					f.ticks(atomicRetryTicks)
				case "a failover":
					f.failOver()
				}
				p := f.call(moveOf("a", "b", 1))
				f.endNextWith(code)
				switch {
				case strings.HasPrefix(want, "ABORT"): // the receiver must log the refusal
					wantProtoText(t, f.nextAtomic().GetGiveUp(), `code: "aborted" message: "some reason" abort: %s`, want)
					f.endNextWith(code)
				case want != retries:
					wantStatuses(t, want, p)
					f.wantValues(t, map[string]int64{"a": 0})
					wantExactly(t, "further attempts", len(f.inNetwork), 0)
					return
				}
				for tick := range 3 * atomicRetryTicks {
					wantExactly(t, fmt.Sprint("attempts at tick ", tick), len(f.inNetwork), min(tick/atomicRetryTicks, 1))
					f.ticks(1)
				}
				wantStatuses(t, "waits", p)
				wantExactly(t, "may run", f.nextAtomic().GetGiveUp() == nil, want == retries)
				wantExactly(t, "reason", f.Locked(counterNamed("a")).GetReason(), "some reason")
			})
		}
	}
}

func TestLostDecisionIsLogged(t *testing.T) {
	f := newLevel5Fixture(t)
	var log strings.Builder
	f.env.Logger = slog.New(slog.NewTextHandler(&log, nil))
	f.call(moveOf("a", "b", 1))
	f.endNextWith(messages.Code_CODE_SESSION_EXPIRED)
	if !strings.Contains(log.String(), "actor=counter/a method=Move next_actor=counter/b") {
		t.Errorf("got %q, want both actors", log.String())
	}
}

func TestFormerMasterIgnoresItsAtomicSends(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.End()
	f.endNextWith(messages.Code_CODE_FAILED)
	wantExactly(t, "further attempts", len(f.inNetwork), 0)
}

func TestLowWaterPassesOnlyCommittedDecisions(t *testing.T) {
	f := newTransactionFixture(t)
	wantNext := func(key string, sequence, lowWater uint64) {
		t.Helper()
		f.call(moveOf(key, "x", 0))
		wantProtoText(t, f.activeCounter(key).prepared.row.GetRequest(), "client: %q sequence: %d low_water: %d",
			protocol.AtomicSession(1, f.state.Count(), 0), sequence, lowWater)
	}
	wantNext("d", 1, 1)
	f.log.holdEntries = true
	f.endNextWith(messages.Code_CODE_OK)
	wantNext("c", 16, 1)
	f.log.holdEntries = false
	f.passes()
	wantNext("b", 31, 16)

	// The numbers of a later actor are those of its transaction's first actor.
	for key, sequence := range map[string]uint64{"low": 2, "high": 1000} {
		send := atomicOf("z", key, "x", 1, false)
		send.Request.Client = protocol.AtomicSession(1, f.state.Count(), 0)
		send.Request.Sequence = sequence
		f.call(send)
	}
	f.failOver()
	wantNext("e", 46, 16)
	wantExactly(t, "sessions without a lane", len(f.transactions.numbers.resumed), 0)
	for range f.whileInNetwork() {
		f.endNextWith(messages.Code_CODE_OK)
	}
	wantNext("f", 61, 61)
	f.endNextWith(messages.Code_CODE_OK)
	f.flush()
	f.failOver()
	wantNext("g", 76, 76)
}

// A recovery may have lost entries whose numbers the receivers still know.
func TestNewMasterSkipsAtomicNumbers(t *testing.T) {
	f := newLevel5Fixture(t)
	f.failOver()
	f.call(moveOf("a", "b", 1))
	wantExactly(t, "number", f.delivered[0].GetRequest().GetSequence(), history.Skip(0, f.now)+1)
}

func TestLaneIsFullAtItsLimit(t *testing.T) {
	for behind, want := range map[uint64]int{laneNumbersMax - 1: 0, laneNumbersMax: 1} {
		n := &atomicNumbers{first: 1, partitions: 4}
		n.reserved = n.reserve(&reservation{}).GetSequence() + behind
		wantExactly(t, "session", string(n.reserve(&reservation{}).GetClient()), string(protocol.AtomicSession(1, 4, want)))
	}
}

func TestAtomicSendCarriesTheOptionsOfItsSend(t *testing.T) {
	c := newGuardCell(t, guard.Command)
	p := &preparedTurn{act: c.act, turn: c.turn, row: &messages.PreparedTurn{
		Sends: []*messages.Send{{Kind: "k", Key: "b", Method: "Do", ReplyTo: "Done", CorrelationId: "id"}},
		Trace: &messages.TraceContext{Hops: 2},
	}}
	wantProtoText(t, p.nextCall(), `kind: "k" key: "b" method: "Do" trace {hops: 2} elsewhere: true
		cause {atomic {reply_to: "Done" correlation_id: "id" locked {kind: "counter" key: "a"}}}`)
}

func TestLogNamesTheAnswerThatAbortedATransaction(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	why := abortOf(messages.Abort_ABORT_FAILED, "broken")
	f.replyToNext(&messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why, Partition: 2, Index: 9})
	wantProtoText(t, f.unflushedTurns()[1], `kind: "counter" key: "a" method: "Move" decides: true
		rejection {code: "aborted" message: "broken" abort: ABORT_FAILED origin: %d} after {partition: 2 index: 9}`,
		protocol.ActorTag("counter", "b"))
}

func TestTransactionsThatShareEntriesAllContinue(t *testing.T) {
	f := newLevel5Fixture(t)
	calls := []*pending{f.send(moveOf("a", "x", 1)), f.send(moveOf("b", "y", 2))}
	f.passes()
	answerBoth := func(replies ...*messages.Reply) {
		t.Helper()
		wantExactly(t, "sends", len(f.inNetwork), 2)
		for i, req := range f.inNetwork {
			req.Finish(replies[i])
		}
		f.inNetwork = nil
		f.passes()
	}
	f.call(getOf("b"))
	f.call(getOf("b"))
	wantExactly(t, "waiting requests", f.transactions.waitingRequests(), 4)
	lost := &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN}
	answerBoth(lost, lost)
	f.ticks(atomicRetryTicks)
	rejected := &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: "no"}}
	answerBoth(&messages.Reply{Code: messages.Code_CODE_OK}, rejected)
	wantStatuses(t, "1 REJECTED", calls...)
	wantExactly(t, "committed", f.env.Transactions.Committed.Load(), 1)
	wantExactly(t, "rejected", f.env.Transactions.Rejected.Load(), 1)
	wantExactly(t, "unsettled transactions", len(f.transactions.numbers.freeLane().open), 0)
}

func TestAllDelayedTransactionsRunAgainOrAreRedirected(t *testing.T) {
	for want, end := range map[string]func(*fixture){
		"1 1":                             func(f *fixture) { f.ticks(1) },
		"OUTCOME_UNKNOWN OUTCOME_UNKNOWN": (*fixture).failOver,
	} {
		f := newTransactionFixture(t)
		calls := []*pending{f.call(moveOf("a", "x", 1)), f.call(moveOf("b", "y", 2))}
		f.ticks(restartTicks)
		for range calls {
			f.abortNext(messages.Abort_ABORT_CONFLICT)
		}
		wantExactly(t, "the first to run again", f.transactions.delayed[0].act.ID.Key, "a")
		end(f)
		f.deliverAll()
		wantStatuses(t, want, calls...)
	}
}

func TestEachResumedLaneStartsAtItsOldestTransaction(t *testing.T) {
	var loaded []*preparedTurn
	for _, session := range []string{"a", "b"} {
		for _, number := range []uint64{16, 1, 31} {
			row := &messages.PreparedTurn{Request: &messages.RequestID{Client: []byte(session), Sequence: number}}
			loaded = append(loaded, &preparedTurn{row: row, numbers: &reservation{}})
		}
	}
	var n atomicNumbers
	n.resume(loaded)
	wantExactly(t, "low-water marks", [2]uint64{n.resumed["a"][0].first, n.resumed["b"][0].first}, [2]uint64{1, 1})
}

func TestAtomicSendNamesItsGroupAndItsPartition(t *testing.T) {
	f := newTwoPartitionFixture(t)
	f.call(moveOf("a", "far", 1))
	wantExactly(t, "partition", f.nextAtomic().GetAfter().GetPartition(), 1)
	f.transactions.numbers.reserved += 2 * laneNumbersMax
	f.call(moveOf("b", "far", 2))
	for lane, c := range f.delivered {
		wantExactly(t, "session", string(c.GetRequest().GetClient()), string(protocol.AtomicSession(1, 2, lane)))
	}
}

func TestReasonsOfATransactionAreCut(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	long := strings.Repeat("x", 5000)
	f.replyToNext(&messages.Reply{Code: messages.Code_CODE_FAILED, Message: long})
	wantExactly(t, "in the log", f.nextAtomic().GetGiveUp().GetMessage(), actors.ErrorText(long, abortTextBytes))
	wantExactly(t, "for operators", f.Locked(counterNamed("a")).GetReason(), actors.ErrorText(long, turns.ReasonBytes))
}
