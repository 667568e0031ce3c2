package master

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func (g *groups) lockedActors() (n int) {
	for _, f := range g.masters {
		for _, p := range f.transactions.open {
			if p.undecided() {
				n++
			}
		}
	}
	return n
}

// crowd lets one transaction of a plan wait long for an actor.
func (g *groups) crowd(key, plan string) {
	finish := g.of(key).occupy(key)
	g.startWithin(time.Minute, plan)
	g.wait(crowdedWait + 50*time.Millisecond)
	g.of(key).activeCounter(key).worked = crowdedWait // the test's handlers take no time
	finish()
	g.settle()
}

func TestExcessWaitsForACrowdedReceiverWithoutLocksOrEntries(t *testing.T) {
	for steps, c := range map[string]struct {
		slow  string
		locks int
	}{"b1": {"b1", 1}, "c1": {"c1", 1}, ">c1": {"c1", 1}, "c1 e1": {"e1", 2}, "c1 d1": {"d1", 2}} {
		t.Run(steps, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			g.crowd(c.slow, "a0: "+steps)
			finish := g.of(c.slow).occupy(c.slow)
			admitted := g.startWithin(time.Minute, "a1: "+steps)
			entries := len(g.log)
			excess := g.startWithin(400*time.Millisecond, "a2: "+steps)
			patient := g.startWithin(time.Minute, "a3: "+steps)
			g.wait(300 * time.Millisecond)
			wantExactly(t, "excess", excess.result(), "OVERLOADED")
			wantExactly(t, "bottleneck", excess.GetBottleneck(), messages.Bottleneck_BOTTLENECK_UNSPECIFIED)
			wantExactly(t, "locked actors", g.lockedActors(), c.locks)
			wantExactly(t, "entries", len(g.log), entries)
			wantExactly(t, "value of a waiting actor", g.call(getOf("a3")).value(), 0)
			wantExactly(t, "another receiver", g.startWithin(time.Second, "a4: f1").result(), "reply of a4")
			finish()
			g.settle()
			wantExactly(t, "codes", fmt.Sprint(admitted.GetCode(), patient.GetCode()), "CODE_OK CODE_OK")
			g.wantValue(0, "a2")
			g.wantValue(1, "a0 a1 a3")
			g.wantValue(203, c.slow)
		})
	}
}

func TestWaitForTheLoopCrowdsNoReceiver(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	finish := g.of("c1").occupy("c1")
	g.startWithin(time.Minute, "a0: c1")
	g.wait(2 * crowdedWait)
	finish()
	g.settle()
	wantExactly(t, "crowded receivers", len(g.of("a0").crowds.receivers), 0)
}

func TestReceiverIsCrowdedOnlyForAWhile(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.crowd("c1", "a0: c1")
	wantExactly(t, "crowded receivers", len(g.of("a0").crowds.receivers), 1)
	g.wait(crowdedFor + gateKept)
	wantExactly(t, "crowded receivers", len(g.of("a0").crowds.receivers), 0)
	g.submitted = nil
	g.run("a1: c1")
	wantExactly(t, "calls", len(g.submitted), 1)
}

// The master can't know when a caller has left, and some transactions have none.
func TestBurstWithMuchTimeKeepsItsLocksOnlyBriefly(t *testing.T) {
	for name, start := range map[string]func(g *groups, key string) planCall{
		"calls":  func(g *groups, key string) planCall { return g.startWithin(time.Hour, key+": c1") },
		"nested": func(g *groups, key string) planCall { return g.startWithin(time.Hour, key+": e"+key+"; e"+key+": c1") },
		"sends": func(g *groups, key string) planCall {
			return g.call(sentByCounter("s", planOf(planContinue.Name(), key+": c1")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			finish := g.of("c1").occupy("c1")
			var calls []planCall
			for i := range 20 {
				calls = append(calls, start(g, fmt.Sprint("a", i)))
			}
			g.deliverAll()
			g.wait(time.Second)
			if n := g.lockedActors(); n > 2 {
				t.Errorf("%d actors are locked, want those of one transaction", n)
			}
			finish()
			g.settle()
			for i, p := range calls {
				wantExactly(t, "result", p.result(), fmt.Sprint("reply of a", i))
			}
			g.wantValue(120, "c1")
		})
	}
}

func TestSendThatIsHeldBackKeepsItsPlace(t *testing.T) {
	f := newLevel5Fixture(t)
	f.crowds.prolongReceiver(protocol.ActorTag("counter", "b"))
	finish := f.occupy("a")
	first := f.call(sentByCounter("s", moveOf("a", "b", 1)))
	second := f.call(sentByCounter("s", command("a", "Add", 10, 2)))
	finish()
	wantExactly(t, "gate", f.nextEntry().GetGate(), gateOfReceiver(protocol.ActorTag("counter", "b")))
	f.deliverAll()
	wantStatuses(t, "101 111", first, second)
}

func TestLongWaitsNarrowTheGateOfTheirReceiverOnly(t *testing.T) {
	b := protocol.ActorTag("counter", "b")
	for tag, want := range map[uint32]uint32{b: 1, b + 1: 0} {
		f := newLevel5Fixture(t)
		f.crowds.prolongReceiver(b)
		f.call(moveOf("a", "b", 1))
		f.endNextWith(messages.Code_CODE_OK)
		f.replyToNext(&messages.Reply{Code: messages.Code_CODE_OK, Crowded: []uint32{tag}})
		wantExactly(t, "conflicts", f.endNextWith(messages.Code_CODE_OK).GetQuestion().GetLeaveGate().GetConflicts(), want)
	}
}

func TestCallKeepsTheTimeThatItsReceiversTransactionsTake(t *testing.T) {
	b := protocol.ActorTag("counter", "b")
	// A wait of 0 stands for a refusal before the gate.
	for took, waitMs := range map[time.Duration]uint32{100: 500, 600: 150, 800: 1, 900: 0} {
		f := newLevel5Fixture(t)
		f.call(moveOf("a", "b", 1))
		f.now += int64(took * time.Millisecond)
		f.replyToNext(&messages.Reply{Code: messages.Code_CODE_OK, Crowded: []uint32{b}})
		p := f.call(withTimeout(moveOf("a", "b", 2), time.Second))
		if waitMs == 0 {
			wantStatuses(t, "OVERLOADED", p)
		} else {
			wantExactly(t, "wait at the gate", f.nextEntry().GetWaitMs(), waitMs)
		}
	}
}

func TestCallThatReturnsTooLateFromAGateIsRefused(t *testing.T) {
	f := newLevel5Fixture(t)
	f.crowds.receivers[protocol.ActorTag("counter", "b")] = crowdedReceiver{until: f.crowds.crowdedUntil(), took: 600 * time.Millisecond}
	p := f.call(withTimeout(moveOf("a", "b", 1), time.Second))
	id := f.nextEntry().GetId()
	f.now += int64(400 * time.Millisecond)
	f.endNextWith(messages.Code_CODE_OK)
	wantStatuses(t, "OVERLOADED", p)
	wantExactly(t, "leaves the gate", f.endNextWith(messages.Code_CODE_OK).GetQuestion().GetLeaveGate().GetId(), id)
}

// The transactions that are under way when their receiver becomes crowded show how many it can serve.
func TestGateOfAReceiverStartsWithRoomForItsRate(t *testing.T) {
	const open = 40
	b := protocol.ActorTag("counter", "b")
	for took, want := range map[time.Duration]int{crowdedWait: 1 + open/2, 2 * crowdedWait: 1 + open/4} {
		f := newLevel5Fixture(t)
		for i := range uint64(open) {
			f.call(moveOf(fmt.Sprint("a", i), "b", 1+i))
		}
		f.now += int64(took)
		for range open {
			f.replyToNext(&messages.Reply{Code: messages.Code_CODE_OK, Crowded: []uint32{b}})
		}
		f.ticks(1)
		wantExactly(t, "places", f.gates.get(gateOfReceiver(b)).width/gateSteps, want)
	}
}

func TestRefusalAtAGateNamesOnlyASaturatedMaster(t *testing.T) {
	for load, want := range map[float64]messages.Bottleneck{
		0.1: messages.Bottleneck_BOTTLENECK_UNSPECIFIED, 1: messages.Bottleneck_BOTTLENECK_MASTER,
	} {
		f := newLevel5Fixture(t)
		f.loadLoop(load)
		f.crowds.prolongReceiver(protocol.ActorTag("counter", "b"))
		p := f.call(withTimeout(moveOf("a", "b", 1), time.Second))
		f.ledger.congestion.saturation.open.Add(f.env.Tick, saturatedMin)
		f.endNextWith(messages.Code_CODE_OVERLOADED)
		wantStatuses(t, "OVERLOADED", p)
		wantExactly(t, "bottleneck", p.GetBottleneck(), want)
	}
}
