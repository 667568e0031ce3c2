package master

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestEachTransactionIsCountedOnce(t *testing.T) {
	for others, want := range map[string]struct{ logged, local string }{
		"b c":       {"committed: 1", "committed: 1 local: 1"},
		"b rejects": {"rejected: 1", "rejected: 1"},
		"b fails":   {"failed: 1", "failed: 1"},
	} {
		for f, want := range map[*fixture]string{newLevel5Fixture(t): want.logged, newLocalFixture(t): want.local} {
			f.call(moveOf("a", others, 1))
			f.deliverAll()
			wantProtoText(t, f.env.Transactions.Report(), "%s", want)
			wantExactly(t, "locked bytes", f.env.Prepared.Load(), 0)
		}
	}
}

func TestAbortIsAnAnswerOnlyAtLaterActors(t *testing.T) {
	f := newLevel5Fixture(t)
	first := f.call(moveOf("a", "x", 1))
	f.abortNext(messages.Abort_ABORT_BUSY)
	later := f.call(atomicOf("z", "b", "x", 1, false))
	f.abortNext(messages.Abort_ABORT_BUSY)
	wantStatuses(t, "OVERLOADED ABORT_BUSY", first, later)
	wantExactly(t, "message", first.GetMessage(), "the transaction of Move at counter/a had no effect: some reason")
	wantExactly(t, "pause", first.GetRetryAfterMs(), shared.QueueRetryMs)
	wantProtoText(t, f.env.Transactions.Report(), "overloaded: 1")

	first = f.call(moveOf("a", "x", 1))
	later = f.call(atomicOf("z", "b", "x", 1, false))
	f.deliverAll()
	wantStatuses(t, "1 ABORT_BUSY", first, later)
}

func TestAbortedSendIsNotOvertaken(t *testing.T) {
	f := newLevel5Fixture(t)
	first := f.call(sentByCounter("s", moveOf("a", "b", 1)))
	next := f.call(sentByCounter("s", command("a", "Add", 10, 2)))
	other := f.call(sentByCounter("other", command("a", "Add", 100, 3)))
	f.abortNext(messages.Abort_ABORT_FAILED)
	wantStatuses(t, "FAILED 100", first, other)
	wantExactly(t, "the next send", next.GetCode(), turns.TooEarly(0).GetCode())
}

func TestRestartAfterAConflict(t *testing.T) {
	const old = restartTicks * 50 * time.Millisecond
	for name, c := range map[string]struct {
		newFixture func(*testing.T) *fixture
		call       *messages.Call
		age        time.Duration
		want       string
	}{
		"young":       {newTransactionFixture, moveOf("a", "b", 1), old - 1, "1 11"},
		"old":         {newTransactionFixture, moveOf("a", "b", 1), old, "11 10"},
		"old send":    {newTransactionFixture, sentByCounter("s", moveOf("a", "b", 1)), old, "1 11"},
		"old patient": {newLevel5Fixture, moveOf("a", "b", 1), old, "1 11"},
	} {
		t.Run(name, func(t *testing.T) {
			f := c.newFixture(t)
			began := f.now
			p := f.call(c.call)
			next := f.call(command("a", "Add", 10, 2))
			f.now += int64(c.age)
			f.abortNext(messages.Abort_ABORT_CONFLICT)
			f.ticks(2)
			wantExactly(t, "start", f.nextAtomic().GetBegan(), began)
			f.deliverAll()
			wantStatuses(t, c.want, p, next)
			f.wantValues(t, map[string]int64{"a": 11, "b": 1})
		})
	}
}

func TestDelayedRestartWaitsInAPauseAndEndsWithTheTerm(t *testing.T) {
	f := newTransactionFixture(t)
	p := f.call(moveOf("a", "b", 1))
	f.ticks(restartTicks)
	f.abortNext(messages.Abort_ABORT_CONFLICT)
	f.mode.Set(shared.BlockPaused, true)
	f.transactions.ticked()
	wantExactly(t, "delayed turns", len(f.transactions.delayed), 1)
	f.failOver()
	wantStatuses(t, "OUTCOME_UNKNOWN", p)
}

// The row has no payload, so the caller must repeat the request.
func TestNewMasterDoesNotRestartAfterAConflict(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	f.failOver()
	retry := f.call(moveOf("a", "b", 1))
	f.abortNext(messages.Abort_ABORT_CONFLICT)
	wantStatuses(t, "OVERLOADED", retry)
	f.wantValues(t, map[string]int64{"a": 0})
}

func TestDecisionWaitsWhileTheMasterIsBlocked(t *testing.T) {
	for _, reason := range []shared.BlockReason{shared.BlockPaused, shared.BlockTransferring, shared.BlockDraining} {
		f := newLevel5Fixture(t)
		p := f.call(moveOf("a", "b", 1))
		f.mode.Set(reason, true)
		f.endNextWith(messages.Code_CODE_OK)
		wantStatuses(t, "waits", p)
		f.mode.Set(reason, false)
		f.ticks(1)
		wantStatuses(t, "1", p)
	}
}

func TestDecisionWaitsForARepairOnlyIfItChangesTheActor(t *testing.T) {
	rejection := &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: "no"}}
	abort := &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: abortOf(messages.Abort_ABORT_FAILED, "no")}
	for name, c := range map[string]struct {
		decision      *messages.Reply
		warm, expires bool
		before, after string
	}{
		"commit":                {&messages.Reply{Code: messages.Code_CODE_OK}, false, false, "waits", "6"},
		"commit while active":   {&messages.Reply{Code: messages.Code_CODE_OK}, true, false, "6", "6"},
		"rejection":             {rejection, false, false, "REJECTED", "REJECTED"},
		"rejection with expiry": {rejection, false, true, "waits", "REJECTED"},
		"abort with expiry":     {abort, false, true, "FAILED", "FAILED"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newLevel5Fixture(t)
			if c.expires {
				f.env.Cfg.Behaviors["counter"] = counter(actors.ExpireAfter(time.Hour))
			}
			f.call(command("a", "Add", 5, 0))
			f.call(moveOf("a", "b", 1))
			f.flush()
			if !c.warm {
				f.failOver()
			}
			key := rows.ActorKey(f.state.PartitionAt(1).Space, counterNamed("a"))
			f.store.Corrupt(key)
			p := f.call(moveOf("a", "b", 1))
			f.replyToNext(c.decision)
			wantStatuses(t, c.before, p)
			f.env.Repairs = map[string]*shared.Repair{string(key): {Lost: true}}
			f.ticks(1)
			wantStatuses(t, c.after, p)
			if p.GetCode() == messages.Code_CODE_OK {
				wantExactly(t, "version", f.unflushedTurns()[0].GetVersion(), 2)
			}
		})
	}
}

func TestDecisionWaitsForTasksOnlyIfItMayCancelThem(t *testing.T) {
	for row, want := range map[*messages.PreparedTurn]bool{
		{Turn: &messages.Turn{}}: true,
		{Turn: &messages.Turn{}, CanceledTasks: []*messages.TaskLabel{{}}}: false,
		{Turn: &messages.Turn{Works: []*messages.Work{{}}}}:                true,
		{Turn: &messages.Turn{Erasure: &messages.Erasure{}}}:               false,
	} {
		c := newGuardCell(t, guard.Command)
		p := &preparedTurn{act: c.act, row: row}
		wantExactly(t, "with loaded tasks", c.runner.loadFor(p), true)
		c.act.pt.Base.LastWork = 1
		c.tasks.Load(c.act.pt)
		wantExactly(t, fmt.Sprint(row), c.runner.loadFor(p), want)
	}
}

func TestRejectionRestartsTheExpiryButAnAbortDoesNot(t *testing.T) {
	for _, c := range []struct {
		key, others string
		timers      int
	}{{"a", "rejects", 1}, {"a", "fails", 0}, {"new", "rejects", 0}} {
		f := newLevel5Fixture(t)
		f.env.Cfg.Behaviors["counter"] = counter(actors.ExpireAfter(time.Hour))
		f.call(command("a", "Add", 1, 0))
		f.now += int64(30 * time.Minute)
		f.ticks(1)
		f.call(atomicOf("z", c.key, c.others, 1, false))
		f.deliverAll()
		log := f.unflushedTurns()
		wantExactly(t, c.key+" and "+c.others, len(log[len(log)-1].GetTimers()), c.timers)
	}
}

func TestStalledTransactionKeepsItsNewestRetries(t *testing.T) {
	f := newLevel5Fixture(t)
	var calls []*pending
	for range 1 + 2 + retriesKept {
		calls = append(calls, f.call(moveOf("a", "b", 1)))
	}
	f.wait(stalledAfter)
	wantStatuses(t, "waits waits waits waits waits waits waits", calls...)
	f.ticks(1)
	f.deliverAll()
	wantStatuses(t, "1 OUTCOME_UNKNOWN OUTCOME_UNKNOWN 1 1 1 1", calls...)
}

func TestOnlyDecidedTransactionsDelayATransfer(t *testing.T) {
	f := newLevel5Fixture(t)
	for range 2 {
		f.call(moveOf("a", "b", 1))
		f.call(command("a", "Add", 1, 2))
	}
	wantExactly(t, "before the decision", f.Pending(), 0)
	f.log.holdEntries = true
	f.endNextWith(messages.Code_CODE_OK)
	wantExactly(t, "before its commit", f.Pending(), 4)
}

func TestReportOfLockedActors(t *testing.T) {
	f := newLevel5Fixture(t)
	for i := range lockedListedMax + 2 {
		f.call(atomicOf(fmt.Sprint("z", i), fmt.Sprint(i), "b", 7, false))
	}
	f.wait(blockedAfter)
	wantExactly(t, "locked actors", f.backlog().GetLockedActors(), 0)
	f.ticks(1)
	f.endNextWith(messages.Code_CODE_OK)
	b := f.backlog()
	wantExactly(t, "locked actors", b.GetLockedActors(), lockedListedMax+1)
	wantExactly(t, "listed actors", len(b.GetLocked()), lockedListedMax)
	wantProtoText(t, b.GetLocked()[0], `actor {kind: "counter" key: "1"} method: "Move" since: 7
		waits_for {kind: "counter" key: "b"} partition: 2`)
}

func TestTransactionBroadcastsOnlyIfItCommits(t *testing.T) {
	for others, want := range map[string]int{"b": 1, "rejects": 0} {
		c := newGuardCell(t, guard.Command)
		c.act.queue = nil
		got := 0
		c.env.Cfg.Broadcast = func(*messages.Broadcast) { got++ }
		c.transactions.prepare(c.act, c.turn, &actors.Effects{
			Broadcasts: []*messages.Broadcast{{}}, Atomic: []*messages.Send{{Kind: "counter", Key: others, Method: "Move"}},
		})
		c.ticks(1)
		wantExactly(t, "before the decision", got, 0)
		c.deliverAll()
		wantExactly(t, "with "+others, got, want)
	}
}

// A live query has seen the actor as of the open entry.
func TestTransactionsLeaveSealedEntries(t *testing.T) {
	wantClosed := func(f *fixture, key string, step func()) {
		t.Helper()
		sealed := f.pipeline.open
		sealed.seal(counterNamed(key))
		step()
		wantExactly(t, "closed early for "+key, sealed.partial, true)
	}
	f := newLevel5Fixture(t)
	wantClosed(f, "a", func() { f.call(moveOf("a", "b", 1)) })
	wantClosed(f, "a", func() { f.abortNext(messages.Abort_ABORT_FAILED) })
	f = newLocalFixture(t)
	for _, key := range []string{"a", "b", "c"} {
		wantClosed(f, key, func() { f.call(moveOf("a", "b c", 0)) })
	}
	f.wantValues(t, map[string]int64{"a": 3, "b": 3, "c": 3})
}

// transactionSpan is a tracer with one span, which notes its phases and aborts.
type transactionSpan struct {
	actors.TraceSpan
	notes []string
}

func (s *transactionSpan) StartSpan(*messages.TraceContext, actors.SpanKind, string, ...any) actors.TraceSpan {
	return s
}

func (s *transactionSpan) Context() *messages.TraceContext {
	return &messages.TraceContext{Sampled: true}
}
func (s *transactionSpan) Child(string) actors.TraceSpan { return s }
func (s *transactionSpan) Fail(string)                   {}
func (s *transactionSpan) End()                          {}

func (s *transactionSpan) Phase(name string) actors.TraceSpan {
	if name == "transaction" || name == "commit" {
		s.notes = append(s.notes, name)
	}
	return s
}

func (s *transactionSpan) Set(key string, value any) {
	if key == "abort" {
		s.notes = append(s.notes, fmt.Sprint(value))
	}
}

func TestTraceFollowsALocalTransaction(t *testing.T) {
	for others, want := range map[string]string{"b": "transaction commit commit", "fails": "transaction failed commit"} {
		f := newLocalFixture(t)
		span := &transactionSpan{}
		f.env.Cfg.Tracer = span
		c := moveOf("a", others, 1)
		c.Trace = span.Context()
		f.call(c)
		wantExactly(t, others, strings.Join(span.notes, " "), want)
	}
}

// The recorder needs it to remove the old index entries.
func TestNewMasterReadsTheStateThatADecisionReplaces(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(command("a", "Add", 5, 0))
	f.call(moveOf("a", "b", 1))
	f.failOver()
	a := f.activeCounter("a")
	f.runner.loadFor(a.prepared)
	wantExactly(t, "state", string(a.state), string(encode(&counterpb.Counter{Value: 5})))
}
