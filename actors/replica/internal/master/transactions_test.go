package master

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var move = actors.NewCommand[*wrapperspb.StringValue, *counterpb.Count]("counter", "Move")

// moveTo adds 1 to its counter and, atomically, to those that the request lists. With "b>c", b sends to c. Some keys
// make it fail.
func moveTo(tx *actors.Tx[*counterpb.Counter], keys *wrapperspb.StringValue) (*counterpb.Count, error) {
	switch tx.Actor().Key {
	case "rejects":
		return nil, actors.Reject("closed", "it is closed")
	case "fails":
		return nil, errors.New("it is broken")
	}
	tx.State.Value++
	for key := range strings.FieldsSeq(keys.GetValue()) {
		key, further, _ := strings.Cut(key, ">")
		move.Send(tx, key, wrapperspb.String(further), actors.Atomic())
	}
	return &counterpb.Count{Value: tx.State.GetValue()}, nil
}

func newTransactionFixture(t *testing.T) *fixture {
	return newLimitedTransactionFixture(t, shared.Limits{})
}

func newLimitedTransactionFixture(t *testing.T, limits shared.Limits) *fixture {
	f := newFixture(t, limits)
	f.setTable(&messages.Table{Upgrade: &messages.Upgrade{Finalized: ring.Level4, FromStart: true}})
	return f
}

// newLocalFixture returns a master whose transactions are local.
func newLocalFixture(t *testing.T) *fixture {
	f := newFixture(t, shared.Limits{})
	f.setTable(&messages.Table{PartitionCount: 1, Upgrade: &messages.Upgrade{Finalized: ring.Level5, FromStart: true}})
	return f
}

// newLevel5Fixture returns a master that takes each receiver for an actor of another group.
func newLevel5Fixture(t *testing.T) *fixture {
	f := newLocalFixture(t)
	f.env.Cfg.PartitionOf = func(string, string) uint64 { return 2 }
	return f
}

func (f *fixture) setTable(table *messages.Table) {
	f.env.Cfg.Table = func() *messages.Table { return table }
}

func moveOf(key, others string, sequence uint64) *messages.Call {
	c := command(key, "Move", 0, sequence)
	c.Payload = rows.PutMessage(nil, wrapperspb.String(others)).Value
	return c
}

// deliverAll passes the submitted sends to the master, until none is left.
func (f *fixture) deliverAll() {
	for range f.whileInNetwork() {
		f.deliverNext()
	}
}

func (f *fixture) deliverNext() {
	req := f.inNetwork[0]
	f.inNetwork = f.inNetwork[1:]
	f.Request(req)
	f.passes()
}

// failOver replaces the master, and loses the sends in the network.
func (f *fixture) failOver() {
	f.End()
	f.inNetwork = nil
	f.elect()
	f.passes()
}

// wantValues checks counters, and that nothing is left to do.
func (f *fixture) wantValues(t *testing.T, want map[string]int64) {
	t.Helper()
	for key, value := range want {
		if got := f.call(getOf(key)); got.value() != value {
			t.Errorf("%s answers %v, want the value %d", key, got.Reply, value)
		}
	}
	if open, _, err := f.state.PreparedTurns(); len(open) > 0 || err != nil || f.ledger.pending != 0 {
		t.Errorf("%d turns are prepared and %d requests pending, error %v; want none", len(open), f.ledger.pending, err)
	}
}

func TestTransactionIsAllOrNothing(t *testing.T) {
	for others, want := range map[string]struct {
		code  messages.Code
		text  string
		value int64
	}{
		"b c":         {messages.Code_CODE_OK, "", 1},
		"b c rejects": {messages.Code_CODE_REJECTED, "it is closed", 0},
		"b fails c":   {messages.Code_CODE_FAILED, "it is broken", 0},
		"b c b":       {messages.Code_CODE_INVALID, "names counter/b twice", 0},
		"b>a":         {messages.Code_CODE_INVALID, "names counter/a twice", 0},
		"b a":         {messages.Code_CODE_INVALID, "names counter/a twice", 0},

		"b c 4 5 6 7 8 9 10 11 12 13 14 15 16":    {messages.Code_CODE_OK, "", 1},
		"b c 4 5 6 7 8 9 10 11 12 13 14 15 16 17": {messages.Code_CODE_INVALID, "more than 16 actors", 0},
	} {
		for sort, newFixture := range map[string]func(*testing.T) *fixture{"logged": newTransactionFixture, "local": newLocalFixture} {
			t.Run(sort+" "+others, func(t *testing.T) {
				f := newFixture(t)
				p := f.call(moveOf("a", others, 1))
				f.deliverAll()
				if p.GetCode() != want.code || !strings.Contains(p.GetMessage()+p.GetRejection().GetMessage(), want.text) {
					t.Errorf("got %v, want %v with %q", p.Reply, want.code, want.text)
				}
				f.wantValues(t, map[string]int64{"a": want.value, "b": want.value, "c": want.value})
			})
		}
	}
}

func TestTransactionNeedsLevel4(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	if p := f.call(moveOf("a", "b", 1)); !strings.Contains(p.GetMessage(), "ringmaster upgrade finalize") {
		t.Errorf("got %v, want advice to finalize the upgrade", p.Reply)
	}
	f.wantValues(t, map[string]int64{"a": 0, "b": 0})
}

func TestTransactionSurvivesFailoverAtEachStep(t *testing.T) {
	for steps := range 3 {
		for _, flushed := range []bool{false, true} {
			f := newTransactionFixture(t)
			first := f.call(moveOf("a", "b c", 1))
			for i := range steps {
				f.log.holdEntries = i == 1 // the last actor's turn is lost
				f.deliverNext()
			}
			f.log.holdEntries = false
			if flushed {
				f.flush()
			}
			f.failOver()
			retry := f.call(moveOf("a", "b c", 1))
			query := f.call(getOf("a"))
			outcome := f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_Outcome{
				Outcome: &messages.AskOutcome{Request: moveOf("a", "", 1).GetRequest()},
			}}})
			if first.GetCode() != messages.Code_CODE_OUTCOME_UNKNOWN || retry.Reply != nil || query.Reply != nil || outcome.Reply != nil {
				t.Fatalf("after %d steps: got %v, %v, %v and %v; want an unknown outcome, and no answer before the decision",
					steps, first.Reply, retry.Reply, query.Reply, outcome.Reply)
			}
			f.deliverAll()
			known := &messages.OutcomeOf{}
			err := proto.Unmarshal(outcome.GetPayload(), known)
			if err != nil || known.GetState() != messages.OutcomeState_OUTCOME_STATE_COMMITTED || retry.value() != 1 || query.value() != 1 {
				t.Errorf("after %d steps: got %v, %v and %v; want one committed transaction", steps, retry.Reply, query.Reply, known)
			}
			f.wantValues(t, map[string]int64{"a": 1, "b": 1, "c": 1})
		}
	}
}

func TestOlderTransactionWinsAConflict(t *testing.T) {
	f := newTransactionFixture(t)
	older := f.call(moveOf("b", "a", 1))
	f.now++
	younger := f.call(moveOf("a", "b", 2))
	f.deliverAll()
	if older.value() != 1 || younger.value() != 2 {
		t.Errorf("got %v and %v, want that both succeed, the older first", older.Reply, younger.Reply)
	}
	f.wantValues(t, map[string]int64{"a": 2, "b": 2})
}

func TestLongConflictIsRetriedOncePerTick(t *testing.T) {
	f := newTransactionFixture(t)
	reader := f.call(lockOf("b", f.now-1))
	p := f.call(moveOf("a", "b", 1))
	f.now += int64(restartTicks * f.env.Cfg.Limits.Tick)
	f.deliverNext()
	if len(f.inNetwork) > 0 || f.call(getOf("a")).Reply == nil {
		t.Fatal("the transaction has started again at once")
	}
	f.unlock("b", reader)
	f.ticks(1)
	f.deliverAll()
	if p.value() != 1 {
		t.Errorf("got %v, want the value 1", p.Reply)
	}
	f.wantValues(t, map[string]int64{"a": 1, "b": 1})
}

// The work that fills a limit may itself wait for the transaction.
func TestAtomicSendsPassTheLimitsOfQueues(t *testing.T) {
	for name, limits := range map[string]shared.Limits{"undelivered sends": {SendsWaiting: 1}, "pending requests": {QueuedRequests: 1}} {
		t.Run(name, func(t *testing.T) {
			f := newLimitedTransactionFixture(t, limits)
			f.call(command("b", "Pass", 1, 1))
			f.inNetwork = nil
			c := moveOf("a", "b c", 2)
			if limits.SendsWaiting > 0 { // that limit is for clients; see TestBacklogSlowsClientsOnEveryRoute
				c = sentByCounter("d", c)
				c.Request.Client = []byte("the sends of a d")
			}
			p := f.call(c)
			f.deliverAll()
			if p.value() != 1 {
				t.Errorf("got %v, want the value 1", p.Reply)
			}
		})
	}
}

func TestReadersDoNotDelaySends(t *testing.T) {
	f := newLimitedTransactionFixture(t, shared.Limits{QueuedRequests: 3})
	f.call(command("b", "Pass", 1, 1))
	f.call(moveOf("a", "b", 2))
	for range 3 {
		f.call(lockOf("a", f.now))
	}
	f.deliverNext()
	f.deliverAll()
	f.wantValues(t, map[string]int64{"receiver": 1})
}

func TestUnavailableReceiver(t *testing.T) {
	unavailable := func(f *fixture) {
		f.inNetwork[0].Finish(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE, Message: "no majority"})
		f.inNetwork = f.inNetwork[1:]
		f.passes()
	}
	f := newTransactionFixture(t)
	p := f.call(moveOf("a", "b", 1))
	unavailable(f)
	if p.GetCode() != messages.Code_CODE_OVERLOADED || !strings.Contains(p.GetMessage(), "no majority") {
		t.Fatalf("a send that never left: got %v, want a refusal with its cause", p.Reply)
	}
	f.wantValues(t, map[string]int64{"a": 0})

	// The previous master's send may still arrive, so only the receiver can decide.
	f.call(moveOf("a", "b", 2))
	late := f.inNetwork[0]
	f.failOver()
	unavailable(f)
	waiting := f.call(command("a", "Add", 1, 3))
	if f.Pending() != 0 {
		t.Errorf("%d requests delay a transfer, want none", f.Pending())
	}
	f.ticks(int(blockedAfter / f.env.Cfg.Limits.Tick))
	locked := f.backlog().GetLocked()
	if waiting.GetCode() != messages.Code_CODE_OVERLOADED || len(locked) != 1 || locked[0].GetWaitsFor().GetKey() != "b" {
		t.Fatalf("got %v and the report %v; want a refusal, and that a waits for b", waiting.Reply, locked)
	}
	f.inNetwork = append(f.inNetwork, late)
	f.deliverAll()
	f.wantValues(t, map[string]int64{"a": 1, "b": 1})
}

func TestNewMasterReportsOldLocks(t *testing.T) {
	f := newTransactionFixture(t)
	f.call(moveOf("a", "b", 1))
	f.failOver()
	if locked := f.backlog().GetLocked(); len(locked) != 0 {
		t.Errorf("the transaction has just begun, but the report is %v", locked)
	}
	f.ticks(int(blockedAfter / f.env.Cfg.Limits.Tick))
	f.failOver()
	if locked := f.backlog().GetLocked(); len(locked) != 1 {
		t.Errorf("got the report %v, want the locked actor", locked)
	}
}

// The middle actor's partition loses its majority, and with it the prepared turn. The last actor has committed.
func TestRecoveredActorLearnsTheDecision(t *testing.T) {
	f := newTransactionFixture(t)
	p := f.call(moveOf("a", "b c", 1))
	last := proto.CloneOf(f.inNetwork[0].Call)
	last.Key, last.GetCause().GetAtomic().Rest = "c", nil
	last.Request.Sequence++
	f.call(last)
	for _, code := range []messages.Code{messages.Code_CODE_OUTCOME_UNKNOWN, messages.Code_CODE_UNAVAILABLE} {
		f.inNetwork[0].Finish(&messages.Reply{Code: code})
		f.inNetwork = f.inNetwork[1:]
		f.passes()
		f.ticks(atomicRetryTicks)
	}
	f.deliverAll()
	if p.value() != 1 {
		t.Errorf("got %v, want the value 1", p.Reply)
	}
	f.wantValues(t, map[string]int64{"a": 1, "b": 1, "c": 1})
}

func TestStalledTransactionPinsOneLane(t *testing.T) {
	n := &atomicNumbers{first: 1, partitions: 4}
	stalled := n.reserve(&reservation{})
	for range 3 * laneNumbersMax / protocol.AtomicNumbers {
		r := &reservation{}
		id := n.reserve(r)
		sameLane := string(id.GetClient()) == string(stalled.GetClient())
		if (sameLane && id.GetLowWater() != stalled.GetSequence()) || id.GetSequence()-id.GetLowWater() > laneNumbersMax {
			t.Fatalf("got %v beside the stalled %v", id, stalled)
		}
		r.settled = true
	}
	if len(n.lanes) != 2 {
		t.Errorf("got %d lanes, want 2", len(n.lanes))
	}
}

func lockOf(key string, began int64) *messages.Call {
	c := getOf(key)
	c.Cause = &messages.Cause{Cause: &messages.Cause_Lock{Lock: &messages.ReadLock{Began: began, LeaseMs: 100}}}
	return c
}

// unlock ends a read lock, and reports whether it has lasted.
func (f *fixture) unlock(key string, lock *pending) bool {
	ask := &messages.ReadUnlock{Actor: &messages.ActorName{Kind: "counter", Key: key}, Lock: lock.GetLock()}
	p := f.call(&messages.Call{Question: &messages.Question{Question: &messages.Question_Unlock{Unlock: ask}}})
	return p.GetCode() == messages.Code_CODE_OK
}

func TestReadLockDelaysCommands(t *testing.T) {
	f := newTransactionFixture(t)
	first := f.call(lockOf("a", 2))
	write := f.call(command("a", "Add", 1, 1))
	query := f.call(getOf("a"))
	older := f.call(lockOf("a", 1))
	younger := f.call(lockOf("a", 3))
	if write.Reply != nil || younger.Reply != nil || query.value() != 0 || older.value() != 0 {
		t.Fatalf("got %v, %v, %v and %v; want that only the command and the younger reader wait",
			write.Reply, younger.Reply, query.Reply, older.Reply)
	}
	if !f.unlock("a", first) || !f.unlock("a", older) || write.value() != 1 || younger.value() != 1 {
		t.Fatalf("after the locks: got %v and %v, want the value 1", write.Reply, younger.Reply)
	}
	write = f.call(command("a", "Add", 1, 2))
	f.ticks(3)
	if write.value() != 2 || f.unlock("a", younger) {
		t.Errorf("after the lease: got %v; want the value 2, and that the reader learns of it", write.Reply)
	}
}

// The evaluation overtakes a slow turn, finds a prepared turn in the committed state, and returns to the master.
func TestLiveQueryOfASlowActorOutlastsATransaction(t *testing.T) {
	f := newTransactionFixture(t)
	f.call(moveOf("a", "b", 1))
	credit := f.inNetwork[0]
	done := credit.Done
	credit.Done = func(reply *messages.Reply) {
		f.log.holdEntries = true // the decision of a stays uncommitted
		done(reply)
	}
	f.deliverNext()

	f.send(command("a", "Add", 1, 2))
	f.env.Tick += 2
	follow := getOf("a")
	follow.Follow = &messages.Follow{}
	first := f.send(follow)
	f.liveQueries.Work()
	f.passes()
	f.log.holdEntries = false
	f.ticks(1)
	if next := f.call(follow); first.value() != 2 || next.value() != 2 {
		t.Errorf("the long polls got %v and %v, want the value 2", first.Reply, next.Reply)
	}
}

func TestReaderWaitsForASlowTransaction(t *testing.T) {
	f := newTransactionFixture(t)
	f.call(moveOf("a", "b", 1))
	reader := f.call(lockOf("a", f.now+1))
	query := f.call(getOf("a"))
	f.ticks(int(2 * stalledAfter / f.env.Cfg.Limits.Tick))
	if query.GetCode() != messages.Code_CODE_OVERLOADED || reader.Reply != nil {
		t.Fatalf("got %v and %v; want that the query is refused and the reader waits", query.Reply, reader.Reply)
	}
	f.ticks(int(readerPatience / f.env.Cfg.Limits.Tick))
	if reader.GetCode() != messages.Code_CODE_OVERLOADED {
		t.Errorf("got %v, want that the reader is refused too", reader.Reply)
	}
}

func TestReaderAndTransaction(t *testing.T) {
	for name, readerIsOlder := range map[string]bool{"older reader": true, "younger reader": false} {
		t.Run(name, func(t *testing.T) {
			f := newTransactionFixture(t)
			began := f.now + 1
			if readerIsOlder {
				began = f.now - 1
			}
			b := f.call(lockOf("b", began))
			transaction := f.call(moveOf("a", "b", 1))
			a := f.call(lockOf("a", began))
			f.deliverNext()
			if lasted := f.unlock("b", b); lasted != readerIsOlder || !f.unlock("a", a) || (lasted && a.value() != b.value()) {
				t.Errorf("read %v and %v; the lock of b lasted: %v", a.Reply, b.Reply, lasted)
			}
			f.deliverAll()
			if transaction.value() != 1 {
				t.Errorf("got %v, want the value 1", transaction.Reply)
			}
			f.wantValues(t, map[string]int64{"a": 1, "b": 1})
		})
	}
}

func TestLockedActorsStayWithinTheirMemory(t *testing.T) {
	const count = 600
	f := newLimitedTransactionFixture(t, shared.Limits{ActivationBytes: preparedBytesMin})
	var calls []*pending
	for i := range uint64(count) {
		calls = append(calls, f.call(moveOf(fmt.Sprint(i), "b", i+1)))
	}
	locked := int64(len(f.inNetwork))
	last := fmt.Sprint(count - 1)
	if got := calls[count-1]; got.GetCode() != messages.Code_CODE_OVERLOADED || f.env.Active.Load() > preparedBytesMin+8<<10 {
		t.Fatalf("with %d locked actors in %d bytes, the last transaction got %v", locked, f.env.Active.Load(), got.Reply)
	}
	f.failOver()
	if f.env.Prepared.Load() < preparedBytesMin*9/10 {
		t.Errorf("the next master counts %d bytes", f.env.Prepared.Load())
	}
	f.deliverAll()
	f.wantValues(t, map[string]int64{"0": 1, last: 0, "b": locked})
	f.call(moveOf(last, "b", count))
	f.deliverAll()
	f.wantValues(t, map[string]int64{last: 1, "b": locked + 1})
	if bytes := f.env.Prepared.Load(); bytes != 0 {
		t.Errorf("%d bytes still count", bytes)
	}
}
