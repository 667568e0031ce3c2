package master

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// subscribers counts those of a topic, including the reserved ones.
func (g *groups) subscribers(topic string) uint64 {
	lags := &messages.TopicLags{}
	reply := g.call(&messages.Call{Kind: protocol.TopicKind, Key: topic, Method: protocol.TopicLags, Query: true})
	if err := proto.Unmarshal(reply.GetPayload(), lags); err != nil || reply.GetCode() != messages.Code_CODE_OK {
		g.t.Fatal(reply.Reply, err)
	}
	return lags.GetState().GetSubscribers()
}

// pass lets some time go by, in steps of a second.
func (g *groups) pass(d time.Duration) {
	for range d / time.Second {
		for _, f := range g.masters {
			f.ticks(int(time.Second / f.env.Cfg.Limits.Tick))
		}
		g.passes()
		g.deliverAll()
	}
}

func (g *groups) heard() string { return strings.Join(g.answers, ", ") }

func TestSubscribingLocksNoReceiver(t *testing.T) {
	for _, plan := range []string{"a1: @f c1", "a1: @f >c1", "a1: @d @f", "a1: @f @d b1", "a1: @f c1; c1: !f"} {
		g := newTopicGroups(t, shared.Limits{})
		for range 2 { // the second turn has the subscription already
			wantExactly(t, plan, g.run(plan).GetCode(), messages.Code_CODE_OK)
		}
		lockedOther := func(e *messages.Turn) bool { return e.Prepared != nil && e.GetKey() != "a1" }
		wantExactly(t, plan+" locks a receiver: "+g.entries(), slices.ContainsFunc(g.turns(), lockedOther), false)
		wantExactly(t, plan+": subscribers", g.subscribers("f"), 1)
	}
}

func TestReservationKeepsMessagesUntilTheSubscription(t *testing.T) {
	g := newTopicGroups(t, shared.Limits{})
	g.loses = func(c *messages.Call) bool { return c.GetMethod() == protocol.TopicSubscribe }
	p := g.start("a1: @f c1; c1: !f")
	g.deliverAll()
	wantExactly(t, "result", p.result(), "reply of a1")
	g.start("a1: @f c2; c2: reject") // it must not release the reservation of the committed turn
	g.deliverAll()
	g.start("e1: !f")
	g.deliverAll()
	wantExactly(t, "before the topic has the request to subscribe", g.heard(), "")
	g.loses = nil
	g.restartAll()
	g.settle()
	wantExactly(t, "messages", g.heard(), "a1 got news of c1 from f, a1 got news of e1 from f")
}

func TestReservationEndsWithATurnWithoutEffect(t *testing.T) {
	for _, plan := range []string{"a1: @f c1; c1: reject", "a1: @f c1; c1: fail", "a1: @f b1; b1: reject", "a1: @f b1; b1: fail"} {
		g := newTopicGroups(t, shared.Limits{})
		g.run(plan)
		wantExactly(t, plan+": subscribers", g.subscribers("f"), 0)
		g.run("a1: @f")
		g.run(plan)
		wantExactly(t, plan+": subscribers that were there", g.subscribers("f"), 1)
	}
}

func TestProbeEndsAForgottenReservation(t *testing.T) {
	for _, publishes := range []bool{false, true} {
		g := newTopicGroups(t, shared.Limits{})
		g.loses = func(c *messages.Call) bool { return c.GetMethod() == protocol.TopicRelease }
		g.run("a1: @f c1; c1: reject")
		if publishes {
			g.run("e1: !f")
		}
		wantExactly(t, "subscribers at first", g.subscribers("f"), 1)
		g.pass(2*protocol.ProbeInterval + 2*time.Second)
		wantExactly(t, "subscribers", g.subscribers("f"), 0)
		wantExactly(t, "messages", g.heard(), "")
	}
}

func TestTopicOfAnEarlierReleaseJoinsTheTransaction(t *testing.T) {
	g := newTopicGroups(t, shared.Limits{})
	g.of("a1").env.Cfg.Submit = func(c *messages.Call, done func(*messages.Reply)) {
		if c.GetMethod() == protocol.TopicReserve {
			c.Method = "Unknown"
		}
		g.submit(c, done)
	}
	wantExactly(t, "result", g.run("a1: @f c1").result(), "reply of a1")
	wantExactly(t, "log", g.entries(), "a1? | c1? | f | c1! | a1!")
}

func TestLateTurnDoesNotRelyOnItsReservation(t *testing.T) {
	g := newTopicGroups(t, shared.Limits{})
	p := g.start("a1: @f c1")
	g.step(1)
	g.of("a1").now += int64(protocol.ProbeInterval)
	g.settle()
	wantExactly(t, "result", p.result(), "OVERLOADED")
	g.wantValue(0, "a1 c1")
}

func TestReservationSurvivesFailovers(t *testing.T) {
	create := func(t *testing.T) *groups { return newTopicGroups(t, shared.Limits{}) }
	afterEachFailover(t, create, "a1: @f c1; c1: !f", func(g *groups, _, retry planCall) {
		wantExactly(g.t, "result", retry.result(), "reply of a1")
		g.answers = slices.Compact(g.answers) // a run that did not commit is repeated
		wantExactly(g.t, "messages", g.heard(), "a1 got news of c1 from f")
		g.wantValue(1, "a1 c1")
	})
}
