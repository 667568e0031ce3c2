package master

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// watchFailures returns the log, and a function that counts the calls of Do with an outcome.
func (p *probe) watchFailures() (*strings.Builder, func(turnwatch.Outcome) uint64) {
	logged := &strings.Builder{}
	p.env.Logger = slog.New(slog.NewTextHandler(logged, nil))
	b := p.env.Cfg.Behaviors["probe"]
	method, _ := b.Method("Do")
	p.host.Turns.Watch = turnwatch.New([]*actors.Behavior{b})
	return logged, func(o turnwatch.Outcome) uint64 { return p.host.Turns.Watch.Of(method).Turns(turnwatch.Call)[o] }
}

func (p *probe) troubledActor() *messages.TroubledActor {
	return p.failures.Report(p.env.Tick, p.active.backoffOf)[0]
}

func TestPanicIsReported(t *testing.T) {
	p := newProbe(t)
	logged, _ := p.watchFailures()
	var reported []string
	p.env.Cfg.Panicked = func(id actors.ActorID, _ []byte) { reported = append(reported, id.String()) }
	p.env.Cfg.Observe = func(e shared.Event) {
		if e.Name == shared.EventPanic {
			reported = append(reported, e.Detail)
		}
	}
	p.want("message", p.run(p.script("panic"))[0].GetMessage(), "Do of probe/x panicked: it panics; nothing was changed")
	p.want("reports", reported, "[it panics probe/x]")
	p.want("lines in the log", strings.Count(logged.String(), "handler panicked"), 1)
	p.wantSettled()
	wantProtoText(t, p.troubledActor(), `kind:"probe" key:"x" panics:1 reason:"Do panicked: it panics"`)
}

func TestTimeoutFailsOnlyItsTurnAndTheSendsBehindIt(t *testing.T) {
	for sender, want := range map[string]string{"": "FAILED a ab", "ann": "FAILED TOO_EARLY b"} {
		p := newProbe(t, actors.TurnLimit(time.Second))
		logged, count := p.watchFailures()
		slow := p.script("lost hook")
		if sender != "" {
			slow.sentBy(sender, 1, 0)
		}
		worker := &oneHeldJob{}
		p.host.Turns.Workers = worker
		p.run(p.query()) // so that the others share a batch
		got := p.submit(slow, p.script("a").sentBy("ann", 2, 0), p.script("b"))
		p.hook = func() { p.wait(2 * time.Second) }
		for range p.while("the worker still has a job", func() bool { return worker.job != nil }) {
			job := worker.job
			worker.job = nil
			job.Run()
			job.Done()
			p.passes()
		}
		p.want("replies", got, want)
		p.want("lines in the log", strings.Count(logged.String(), "handler timed out"), 1)
		p.want("counted as a call", count(turnwatch.TimedOut) == 1, sender == "")
		p.want("timeouts", p.troubledActor().GetOverstays(), 1)
		p.want("runs of the last turn", strings.Count(fmt.Sprint(p.ran), "b"), 1)
		p.wantSettled()
	}
}

func TestQuarantineConcernsTheSameRequestAndClaims(t *testing.T) {
	p := newProbe(t)
	_, count := p.watchFailures()
	p.env.Cfg.Limits.PanicsBeforeBackoff = 100
	send := p.script("panic").sentBy("ann", 1, 0)
	limit := p.env.Cfg.Limits.PoisonAfter
	for range limit + 1 {
		p.run(send, p.script("panic"))
	}
	p.want("runs", len(p.ran), 2*limit+1)
	p.want("refused calls", count(turnwatch.Failed), 1)
	named := p.script("panic")
	claimed := p.script("panic")
	named.Caller, claimed.Claims = "ann", &messages.CallerClaims{}
	p.ran = nil
	p.run(named, claimed, p.script("a"))
	p.want("runs of other requests", p.ran, "[panic panic a]")
}

func TestBackoffTellsCallersWhenItEnds(t *testing.T) {
	p := newProbe(t)
	_, count := p.watchFailures()
	p.env.Cfg.Limits.PanicsBeforeBackoff = 0
	p.run(p.script("panic"))
	for _, got := range p.run(p.script("a"), p.script("a").sentBy("ann", 1, 0)) {
		p.want("pause", got.GetRetryAfterMs(), 2*p.env.Cfg.Limits.Tick.Milliseconds())
	}
	p.want("refused calls", count(turnwatch.Failed), 1)
}

func TestHandlerThatSpansOneTickIsNotSlow(t *testing.T) {
	p := newProbe(t)
	logged, _ := p.watchFailures()
	_, finish := p.occupy(p.script("a"))
	p.activation().running.Detached = true
	p.ticks(1)
	finish()
	p.want("log", logged, "")
}

func TestPanicsAndQuarantinesCountTowardAVerdict(t *testing.T) {
	p := newProbe(t)
	p.failures.QuarantineAfter = 1
	for _, what := range []string{"panic", "quarantine"} {
		clear(p.verdicts.actors)
		p.run(p.script("panic"))
		p.want("evidence after a "+what, p.verdicts.actors[p.actorID()] != nil, true)
	}
	p.want("runs", len(p.ran), 1)
}

func TestBackoffSparesTheSendsOfWatchers(t *testing.T) {
	s := newSupervised(t)
	s.watch()
	s.activeCounter("fails").backoff.Failed(s.env.Tick, s.env.Cfg.Limits.Tick, 0)
	from := func(sender string) *pending { return s.call(sentByCounter(sender, command("fails", "Add", 1, 0))) }
	wantStatuses(t, "OVERLOADED 2", from("stranger"), from("parent"))
}
