package master

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/topic"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// routesToB1 are the ways in which a client's call reaches the actor b1. Each plan lacks the steps of b1.
var routesToB1 = map[string]string{
	"a direct call":                "",
	"a forward in one group":       "a1: >b1; ",
	"a forward across groups":      "c1: >b1; ",
	"an atomic send":               "c1: b1; ",
	"nested in one group":          "a1: >a2; a2: b1; ",
	"nested across groups":         "c1: >e1; e1: a1; a1: >b1; ",
	"the middle of a transaction":  "c1: b1 e1; ",
	"after an actor of its group":  "c1: a1 b1; ",
	"a send whose reply is wanted": "c1: ?b1; ",
}

// newTopicGroups returns groups with topics. The first letter of a topic's name is its partition.
func newTopicGroups(t *testing.T, limits shared.Limits) *groups {
	g := newGroups(t, limits)
	for _, f := range g.masters {
		f.env.Cfg.Behaviors[protocol.TopicKind] = topic.Behavior()
	}
	return g
}

// withoutSends runs a plan, while the ordinary sends stay undelivered.
func (g *groups) withoutSends(plan string) planCall {
	g.loses = func(c *messages.Call) bool { return c.GetCause().GetDelivery() != nil }
	p := g.start(plan)
	g.deliverAll()
	return p
}

func TestBacklogSlowsClientsOnEveryRoute(t *testing.T) {
	for name, route := range routesToB1 {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{SendsWaiting: 2})
			g.withoutSends("b1: ~f1 ~f2")
			p := g.withoutSends(route + "b1: ~f3")
			wantExactly(t, "result", p.result(), "OVERLOADED")
			wantExactly(t, "reason", strings.Contains(p.GetMessage(), "too many undelivered sends"), true)
			g.loses = nil
			g.restartAll()
			g.settle()
			g.wantValue(0, "a1 a2 c1 e1 f3")
			g.wantValue(1, "b1")
			again := g.call(p.call)
			g.settle()
			wantExactly(t, "code after the backlog", again.GetCode(), messages.Code_CODE_OK)
		})
	}
}

// fillTopic gives the topic "f" a subscriber that lags too far.
func (g *groups) fillTopic() {
	g.run("e9: @f")
	g.loses = func(c *messages.Call) bool { return c.GetCause().GetDelivery().GetFromKind() == protocol.TopicKind }
	for range 2 {
		g.start("e8:" + strings.Repeat(" !f", actors.TopicLagMax/2))
		g.deliverAll()
	}
}

func TestFullTopicSlowsClientsOnEveryRoute(t *testing.T) {
	g := newTopicGroups(t, shared.Limits{})
	g.fillTopic()
	for name, route := range routesToB1 {
		p := g.start(route + "b1: !f")
		g.deliverAll()
		wantExactly(t, name, p.result(), "OVERLOADED")
		wantExactly(t, name+" names the topic", strings.Contains(p.GetMessage(), "the topic f is full"), true)
	}
	g.wantValue(0, "a1 a2 b1 c1 e1")
	for name, route := range routesToB1 {
		p := g.start(route + "b1: !d")
		g.deliverAll()
		wantExactly(t, name+" to another topic", p.GetCode(), messages.Code_CODE_OK)
	}
}

func TestLimitsSpareWorkWithoutAClient(t *testing.T) {
	g := newTopicGroups(t, shared.Limits{})
	g.fillTopic()
	g.of("b1").env.Cfg.Limits.SendsWaiting = 1
	g.withoutSends("b1: ~e1")
	for i, first := range []string{"a1", "c1"} {
		send := sentByCounter("d1", keyed(planOf(planContinue.Name(), first+": b1; b1: !f"), 100+i))
		p := g.call(send)
		g.deliverAll()
		wantExactly(t, "transaction of a send at "+first, p.result(), "reply of "+first)
	}
}

// After a recovery, the receiver of a repeated send may have to learn that later actors have committed.
func TestOnlyAFirstAttemptIsForAClient(t *testing.T) {
	f := newLevel5Fixture(t)
	f.call(moveOf("a", "b", 1))
	wantExactly(t, "first attempt", f.nextAtomic().GetForClient(), true)
	f.endNextWith(messages.Code_CODE_OUTCOME_UNKNOWN)
	f.ticks(atomicRetryTicks)
	wantExactly(t, "after a timeout", f.nextAtomic().GetForClient(), false)
	f.failOver()
	wantExactly(t, "after a failover", f.nextAtomic().GetForClient(), false)
}

func TestTransactionThatAsksForRoomSurvivesFailovers(t *testing.T) {
	create := func(t *testing.T) *groups { return newTopicGroups(t, shared.Limits{}) }
	afterEachFailover(t, create, "a1: >c1; c1: d1; d1: !f", func(g *groups, _, retry planCall) {
		wantExactly(g.t, "result", retry.result(), "reply of c1")
		g.wantValue(1, "a1 c1 d1")
	})
}

func TestTransactionsShareAnAnswerForRoom(t *testing.T) {
	g := newTopicGroups(t, shared.Limits{})
	asks := func() (n int) {
		for _, c := range g.submitted {
			if c.GetMethod() == protocol.TopicRoom {
				n++
			}
		}
		return n
	}
	for range 3 {
		g.start("a1: >b1; b1: !f")
		g.deliverAll()
	}
	wantExactly(t, "asks in one tick", asks(), 1)
	g.tick()
	g.run("a1: >b1; b1: !f")
	wantExactly(t, "asks after a tick", asks(), 2)
}

func TestSilentTopicEndsNoTransaction(t *testing.T) {
	f := newTopicGroups(t, shared.Limits{}).of("a1")
	var timeout uint32
	f.env.Cfg.Submit = func(c *messages.Call, done func(*messages.Reply)) {
		if c.GetMethod() == protocol.TopicRoom {
			timeout = c.GetTimeoutMs()
			done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
		}
	}
	wantExactly(t, "code", f.call(planOf(planStart.Name(), "a1: >b1; b1: !f")).GetCode(), messages.Code_CODE_OK)
	wantExactly(t, "milliseconds with locks", int64(timeout), roomTimeMax.Milliseconds())
}

func TestForwardedPoisonIsQuarantined(t *testing.T) {
	for _, first := range []string{"a1", "c1"} {
		g := newGroups(t, shared.Limits{PanicsBeforeBackoff: 100})
		plan := first + ": >b1; b1: panic"
		for range g.of("b1").env.Cfg.Limits.PoisonAfter {
			g.run(plan)
		}
		g.ran = nil
		p := g.run(plan)
		wantExactly(t, "quarantined", strings.Contains(p.GetMessage(), "request quarantined"), true)
		wantExactly(t, "handlers", strings.Join(g.ran, " "), first)
		wantExactly(t, "another request", g.run(first+": >b1").result(), "reply of b1")
	}
}

// topicStep takes the steps of a plan that concern topics.
func topicStep(tx counterTx, step string) {
	news := actors.NewTopic[planText](step[1:])
	if step[0] == '@' {
		news.Subscribe(tx, planAnswered)
	} else {
		news.Publish(tx, wrapperspb.String("news of "+tx.Actor().Key))
	}
}
