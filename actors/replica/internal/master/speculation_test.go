package master

import (
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestResetAnswersEachStageOfThePipeline(t *testing.T) {
	p := newProbe(t)
	p.ledger.log = deposedLog{p.log}
	p.log.holdEntries = true
	var proposed probeReplies
	for range p.env.RoundsInFlight() {
		proposed = p.run(p.script("lost"))
	}
	queued := p.run(p.script("lost put:lost"))
	p.pipeline.closeOpen()
	open := p.run(p.script("lost timer:lost").withKey(1), p.query())
	running, finish := p.occupy(p.script("lost"))
	waiting := p.run(p.script("lost"), p.query(), probeCall{outcomeOf(p.script("").withKey(1).Call)})
	p.End()
	all := slices.Concat(proposed, queued, open, running, waiting)
	p.want("replies", all, "OUTCOME_UNKNOWN"+strings.Repeat(" NOT_MASTER", 7))
	for _, r := range all {
		p.want("next master", r.GetMasterNode(), "B")
	}
	p.want("pending requests", p.ledger.pending, 0)
	p.want("turns in flight", p.host.Rounds.plan.inFlight, 0)
	p.elect()
	p.release()
	finish()
	p.ticks(3)
	p.want("state", p.run(p.script("a").withKey(1), p.query()), "a a")
}

func TestEndOfTermReturnsAllMemory(t *testing.T) {
	p := newProbe(t)
	p.table.PausedWork = &messages.PausedWork{Classes: []string{protocol.PauseTasks}}
	p.run(p.script("a send task").withKey(1), p.script("atomic").to("locked"), p.script("ask").to("asking"))
	p.active.passivate(p.activation())
	p.ticks(1)
	totals := map[string]*shared.Total{
		"active": &p.env.Active, "released": &p.env.Released, "sessions": &p.env.Sessions, "sends": &p.env.Sends,
		"tasks": &p.env.WaitingTasks, "prepared": &p.env.Prepared, "requests": &p.env.LargeRequests, "asks": &p.env.Asks,
	}
	for name, total := range totals {
		p.want(name+" is in use", total.Load() > 0, true)
	}
	p.End()
	for name, total := range totals {
		p.want(name, total.Load(), 0)
	}
	p.want("groups with activations", len(p.host.active), 0)
}

func TestResetRedirectsLongPollsAndOperators(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("timer:fail"))
	p.ticks(3)
	poll := p.longPoll()
	p.cured, p.log.holdEntries = true, true
	ask := &messages.Question_Failing{Failing: &messages.AskFailing{Action: messages.FailingAction_FAILING_ACTION_RETRY, Limit: 1}}
	got := p.run(poll, probeCall{&messages.Call{Question: &messages.Question{Question: ask}}})
	p.want("before the reset", got, "- -")
	p.reset()
	p.want("after it", got, "NOT_MASTER NOT_MASTER")
}

func TestMasterLoadsOnlyOnceItsResetIsOver(t *testing.T) {
	p := newProbe(t)
	p.mode.Set(shared.BlockLoading, true)
	p.resetUntil(p.state.Applied + 1)
	p.Committed(p.state.Applied, p.env.Term)
	p.want("loading", p.mode.Is(shared.BlockLoading), true)
}

func TestDecisionThatWasNotProposedHasAnUnknownOutcome(t *testing.T) {
	p := newProbe(t)
	got := p.run(p.script("a atomic"))
	p.log.refuse = true
	p.endNextWith(actors.CodeOK)
	p.want("reply", got, "OUTCOME_UNKNOWN")
	p.log.refuse, p.inNetwork = false, nil
	p.ticks(2)
	p.deliverAll()
	p.want("state", p.run(p.query()), "a")
}
