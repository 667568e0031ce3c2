package master

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

func TestRepliesAndSendsWaitForTheCommit(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.log.holdEntries = true
	first := f.call(command("x", "Add", 2, 1))
	second := f.call(command("x", "Add", 3, 2))
	retry := f.call(command("x", "Add", 2, 1))
	sent := f.call(command("x", "Pass", 1, 3))
	f.ticks(5)
	if first.Reply != nil || second.Reply != nil || retry.Reply != nil || sent.Reply != nil || len(f.delivered) > 0 {
		t.Fatalf("before the commit: replies %v, %v, %v and %v; %d sends", first, second, retry, sent, len(f.delivered))
	}
	f.log.holdEntries = false
	f.passes()
	if first.value() != 2 || second.value() != 5 || retry.value() != 2 || !retry.GetReplayed() ||
		len(f.delivered) != 1 {
		t.Errorf("after the commit: replies %v, %v and %v; %d sends", first, second, retry, len(f.delivered))
	}
	if f.Pending() != 0 {
		t.Errorf("%d requests count as pending", f.Pending())
	}
}

func TestQueryWaitsForTheMajorityAndForWhatItSaw(t *testing.T) {
	for _, last := range []string{"check", "entry"} {
		f := newFixture(t, shared.Limits{})
		f.log.holdChecks, f.log.holdEntries = last == "check", last == "entry"
		f.call(command("x", "Add", 2, 1))
		got := f.call(getOf("x"))
		if got.Reply != nil {
			t.Errorf("answered %v without the %s", got, last)
		}
		f.log.holdChecks, f.log.holdEntries = false, false
		f.passes()
		if got.value() != 2 {
			t.Errorf("with the %s: %v, want 2", last, got)
		}
	}
}

// With a distant majority, a query does not wait for the check before its own. But only its own check, or a later one, confirms it.
func TestChecksOfADistantMajorityOverlap(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.env.Distance.Majority, f.log.holdChecks = 80*time.Millisecond, true
	var queries []*pending
	for range 3 {
		queries = append(queries, f.call(getOf("x")))
		f.now += int64(10 * time.Millisecond)
	}
	if len(f.log.checks) != 3 {
		t.Fatalf("%d checks are in flight, want 3", len(f.log.checks))
	}
	f.Confirmed(f.log.checks[1], f.state.Applied)
	f.passes()
	for i, want := range []bool{true, true, false} {
		if got := queries[i].Reply != nil; got != want {
			t.Errorf("after the second check, query %d is answered: %v", i+1, got)
		}
	}
}

// Only the log shows the outcome of a proposed request. One that was not proposed did not run.
func TestEndOfTermDropsSpeculation(t *testing.T) {
	f := newFixture(t, shared.Limits{RoundsInFlight: 1})
	f.call(command("x", "Add", 1, 1))
	f.log.holdEntries = true
	proposed := f.call(command("x", "Add", 10, 2))
	unproposed := f.call(command("x", "Add", 100, 3))
	f.End()
	if proposed.GetCode() != messages.Code_CODE_OUTCOME_UNKNOWN || unproposed.GetCode() != messages.Code_CODE_NOT_MASTER {
		t.Errorf("got %v and %v", proposed, unproposed)
	}
	f.elect()
	early := f.call(getOf("x"))
	if early.Reply != nil {
		t.Errorf("before the first commit of its term, a master answers %v", early)
	}
	f.log.holdEntries = false
	f.passes()
	if early.value() != 1 {
		t.Errorf("after that commit, it answers %v, want 1", early)
	}
	// The first entry is committed, but not in the rows.
	retry := f.call(command("x", "Add", 1, 1))
	if next := f.call(command("x", "Add", 10, 2)); !retry.GetReplayed() ||
		next.value() != 11 {
		t.Errorf("the next master answers %v and %v", retry, next)
	}
}

func TestEndOfTermJustBeforeAProposalAnswersItsRequests(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	got := f.send(command("x", "Add", 1, 1))
	var onAdvance func()
	onAdvance = func() {
		if f.active.unwritten.changed == nil {
			f.log.onAdvance = onAdvance // the turn has not run yet
			return
		}
		f.End()
	}
	f.log.onAdvance = onAdvance
	f.passes()
	if got.GetCode() != messages.Code_CODE_NOT_MASTER || f.Pending() != 0 {
		t.Errorf("got %v, with %d pending requests; want a redirect and none", got.Reply, f.Pending())
	}
}

// The replica restarts after a panic, and still gets the results of its former master.
func TestResultsAfterAPanicInEndRunNoTurn(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.send(command("x", "Add", 1, 1))
	f.env.Cfg.Observe = func(shared.Event) { panic("injected") }
	func() {
		defer func() { _ = recover() }()
		f.End()
	}()
	f.env.Cfg.Observe = nil
	f.passes()
	if !f.pipeline.empty() {
		t.Error("an ended master recorded a turn")
	}
}

// Loading twice would queue each pending send twice.
func TestRestoredMasterLoadsOnceAfterAReset(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.call(command("x", "Pass", 1, 1))
	f.flush()
	f.mode.Set(shared.BlockRestoring, true)
	f.resetUntil(f.state.Applied + 1)
	f.ticks(1)
	f.log.entries = append(f.log.entries, nil)
	f.passes()
	if f.outbox.Count() != 1 || !f.mode.Allows(shared.ActivityServe) {
		t.Errorf("%d sends are pending, want 1; the master serves: %v", f.outbox.Count(), f.mode.Allows(shared.ActivityServe))
	}
}

func TestRefusedProposalWaitsForEarlierOnes(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.log.holdEntries = true
	earlier := f.call(command("x", "Add", 1, 1))
	f.log.refuse = true
	refused := f.call(command("x", "Add", 10, 2))
	f.log.refuse = false
	early := f.call(command("x", "Add", 100, 3))
	if earlier.GetCode() != messages.Code_CODE_OUTCOME_UNKNOWN || refused.GetCode() != messages.Code_CODE_NOT_MASTER ||
		early.GetCode() != refused.GetCode() {
		t.Errorf("got %v, %v and %v", earlier, refused, early)
	}
	f.log.holdEntries = false
	f.passes()
	if f.call(getOf("x")).value() != 1 {
		t.Errorf("got %v, want only the earlier command", f.call(getOf("x")))
	}
}

func TestBlockedMasterCommitsWhatItHasTaken(t *testing.T) {
	for _, reason := range []shared.BlockReason{shared.BlockDraining, shared.BlockTransferring} {
		f := newFixture(t, shared.Limits{})
		taken := f.send(command("x", "Add", 1, 1))
		f.mode.Set(reason, true)
		if late := f.call(command("x", "Add", 1, 2)); taken.value() != 1 ||
			late.GetCode() != messages.Code_CODE_NOT_MASTER || f.Pending() != 0 {
			t.Errorf("reason %d: got %v and %v, with %d pending requests", reason, taken, late, f.Pending())
		}
	}
}

// An entry is closed by the estimated size of its turns. What the estimate left out could
// make it larger than a link carries.
func TestEntriesCountAllEffects(t *testing.T) {
	text := strings.Repeat("x", 1<<10)
	for name, turn := range map[string]*messages.Turn{
		"compensation": {Sends: []*messages.Send{{IfRejected: &messages.Compensation{Payload: []byte(text)}}}},
		"timer":        {Timers: []*messages.TimerChange{{Name: text, WasDue: 1 << 60}}},
		"event":        {Events: []*messages.Emitted{{Type: text}}},
		"task":         {Works: []*messages.Work{{Payload: []byte(text)}}},
	} {
		got := turnOverhead + otherEffectsBytes(turn)
		if want := proto.Size(turn); got < want {
			t.Errorf("%s: counted for %d bytes, and has %d", name, got, want)
		}
	}
}
