package master

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

func TestErrorsAndQuestionsWaitForTheMajority(t *testing.T) {
	for want, end := range map[string]func(*probe){
		"FAILED OK NOT_FOUND FAILED":                  (*probe).release,
		"NOT_MASTER NOT_MASTER NOT_MASTER NOT_MASTER": func(p *probe) { p.End() },
	} {
		p := newProbe(t)
		p.log.holdChecks = true
		failing := p.script("fail").numbered(1, 1)
		got := slices.Concat(p.run(failing), p.run(p.query(), p.inspection(), failing))
		p.want("without a majority", got, "- - - -")
		p.want("a send, which is retried", p.run(p.script("").method("Unknown").sentBy("ann", 1, 0)), "NOT_FOUND")
		end(p)
		p.want("in the end", got, want)
		p.want("runs", len(p.ran), 1)
		p.wantSettled()
	}
}

func TestCheckConfirmsOnlyTheReadsBeforeIt(t *testing.T) {
	p := newProbe(t)
	p.log.holdChecks = true
	got := slices.Concat(p.run(p.query()), p.run(p.query()))
	p.want("checks in flight", len(p.log.checks), 1)
	for range 2 {
		p.Confirmed(p.log.checks[0], p.state.Applied)
		p.Work()
		p.want("replies", got, "OK -")
	}
	p.want("counted queries", p.ledger.parts[1].queries, 1)
	p.failOver()
	got = p.run(p.query())
	p.Confirmed(p.log.checks[0], p.state.Applied)
	p.want("after the check of an earlier term", got, "-")
}

func TestLostCheckIsRepeated(t *testing.T) {
	p := newProbe(t)
	p.log.holdChecks = true
	got := p.run(p.query(), p.query())
	p.log.checks, p.log.holdChecks = nil, false
	p.ticks(shared.ReadIndexTicks)
	p.want("within its time", got, "- -")
	p.ticks(1)
	p.want("after it", got, "OK OK")
	p.wantSettled()
}

func TestChecksOfADistantMajorityAreSpacedAndLimited(t *testing.T) {
	p := newProbe(t)
	p.env.Distance.Majority, p.log.holdChecks = checksPerTrip*time.Millisecond, true
	for i := range 3 * checksPerTrip {
		p.run(p.query())
		p.want("checks", len(p.log.checks), min(i/2, checksPerTrip)+1)
		p.now += int64(time.Millisecond / 2)
	}
	p.release()
	p.wantSettled()
}

func TestQuestionWaitsForTheConfirmedIndex(t *testing.T) {
	p := newProbe(t)
	p.log.holdChecks, p.log.holdEntries = true, true
	got := p.run(p.query(), p.inspection())
	p.run(p.script("a"))
	p.Confirmed(p.log.checks[0], p.log.LastIndex())
	p.want("before it is applied", got, "OK -")
	p.want("index of the query", got[0].GetIndex(), p.log.LastIndex())
	p.release()
	p.want("after it", got[1].GetCode(), actors.CodeOK)
	p.wantSettled()
}

func TestQueryWaitsForTheNewestEntryOfItsPartition(t *testing.T) {
	p := newProbe(t)
	p.log.holdEntries = true
	got := slices.Concat(p.run(p.script("a")), p.run(p.script("b")))
	p.state.Applied++
	p.state.Add(p.env.Term, p.log.entries[p.state.Applied-1], nil)
	p.Committed(p.state.Applied, p.env.Term)
	got = append(got, p.run(p.query())...)
	p.want("after the first commit", got, "a - -")
	p.want("another partition", p.call(getOf("y")).value(), 0)
	p.release()
	p.want("after the second", got, "a ab ab")
	p.want("index", got[2].GetIndex(), p.log.LastIndex())
	p.want("counted turns", p.ledger.parts[1].turns, 2)
}

func TestAskWaitsOnlyForTheTurnsOfItsActor(t *testing.T) {
	p := newProbe(t)
	ask := func(key string) probeCall {
		c := p.query().to(key)
		c.Cause = askedCause
		return c
	}
	p.run(p.script("a").to("quiet"))
	p.log.holdEntries = true
	p.run(p.script("b"), p.script("c").to("passivated"))
	p.active.passivate(p.active.pool.Get(actors.ActorID{Kind: "probe", Key: "passivated"}))
	got := p.run(ask("quiet"), ask("x"), ask("passivated"))
	p.want("before the commit", got, "a - -")
	p.release()
	p.want("after it", got, "a b c")
}

func TestValueOfALiveQueryHasTheIndexOfItsState(t *testing.T) {
	p := newProbe(t)
	evaluate := func(minIndex uint64) probeReplies {
		got := &pending{}
		c := p.query()
		c.MinIndex = minIndex
		done := func(r *messages.Reply) { got.Reply = r }
		p.Evaluate(&call.Request{Partition: probePartition, Call: c.Call, Evaluation: true, Done: done})
		return probeReplies{got}
	}
	before := p.state.Applied
	p.log.holdChecks = true
	got := slices.Concat(evaluate(0), p.submit(p.script("a")), evaluate(0), p.submit(p.script("b")), evaluate(1))
	p.passes()
	p.want("without a majority", got, "- a - ab ab")
	p.release()
	p.want("with it", got, "OK a a ab ab")
	for i, entries := range []uint64{0, 1, 1, 2, 2} {
		p.want("index", got[i].GetIndex(), before+entries)
	}
}

func TestReadLockNeedsASuccessButNoMajority(t *testing.T) {
	p := newProbe(t)
	p.log.holdChecks = true
	for _, c := range []probeCall{p.script("fail").method("Show"), p.query()} {
		c.Cause = lockOf("x", 1).GetCause()
		got := p.run(c)[0]
		p.want("answered, locked", []bool{got.Reply != nil, p.activation().locked()}, []bool{true, c.GetQuery()})
	}
	p.ticks(1)
	p.want("reads after a tick", len(p.reads.confirmed), 0)
}

func TestEndOfTermRedirectsAQueryThatHasNotRun(t *testing.T) {
	p := newProbe(t)
	got, _ := p.occupy(p.query())
	p.want("confirmed, but not run", got, "-")
	p.End()
	p.want("reply", got, "NOT_MASTER")
	p.wantSettled()
}

func TestEndOfTermAnswersEachQueryOnce(t *testing.T) {
	p := newProbe(t)
	locking := p.query()
	locking.Cause = lockOf("x", 1).GetCause()
	got := p.run(locking) // stays in the list of confirmed reads until a tick
	p.End()
	p.want("reply", got, "OK")
	p.wantSettled()
}

func TestCheckOfTheMasterServesStaleReads(t *testing.T) {
	p := newProbe(t)
	p.run(p.query())
	p.log.holdChecks = true
	p.want("stale read without a majority", p.readStale(getOf("x")).value(), 0)
}

func TestErrorOfAQueryNeedsOneCheck(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Store = probeStore{p.store, nil, errors.New("the disk fails")}
	got := p.submit(p.query())
	p.want("reads", len(p.reads.arrived), 1)
	p.Propose()
	p.Confirmed(p.log.checks[0], p.state.Applied)
	p.want("reply", got, "UNAVAILABLE")
	p.want("reads that wait for a commit", len(p.reads.confirmed), 0)
}

func TestQueryWaitsForTurnsOfOtherActorsUnlikeAnAsk(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	p.log.holdEntries = true
	p.run(p.script("b").to("other"))
	ask := p.query()
	ask.Cause = &messages.Cause{Cause: &messages.Cause_Asked{Asked: true}}
	p.want("replies", p.run(p.query(), ask), "- a")
}

func TestListsYieldToCalls(t *testing.T) {
	for want, end := range map[string]func(*probe){
		"OK OK":         func(p *probe) { p.Work() },
		"NOT_MASTER OK": func(p *probe) { p.End() },
	} {
		p := newProbe(t)
		p.env.Scanned(p.env.Cfg.Limits.ScanRows)
		list := p.inspection()
		list.Question = &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "k"}}}
		got := p.run(list, p.query())
		p.want("in a full pass", got, "- OK")
		p.env.Scans.PassEnded()
		end(p)
		p.want("in the next pass", got, want)
		p.wantSettled()
	}
}

func TestListWaitsForOnlyOneCount(t *testing.T) {
	p := newProbe(t)
	p.env.Scanned(p.env.Cfg.Limits.ScanRows)
	var lists []probeCall
	for _, count := range []bool{true, true, true, true, false} {
		list := p.inspection()
		list.Question = &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "k", Count: count}}}
		lists = append(lists, list)
	}
	got := p.run(lists...)
	for _, want := range []string{"OK - - - -", "OK - - - OK", "OK OK - - OK"} {
		p.env.Scans.PassEnded()
		p.env.Scanned(p.env.Cfg.Limits.ScanRows) // which leaves room for one scan
		p.Work()
		p.want("replies", got, want)
	}
	p.End()
	p.want("after the term", got, "OK OK NOT_MASTER NOT_MASTER OK")
	p.wantSettled()
}
