package workflow_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

var (
	event         = workflow.NewSignal[Text]("flow", "Event")
	startsOnEvent = workflow.AcceptAndStart(event, func(_ string, m Text) (Text, error) { return m, nil })
)

// digest mails the events that arrive without a pause of a minute.
func digest(r *workflow.Run, _ Text) (Text, error) {
	text := ""
	for i := 0; ; i++ {
		m, ok := event.Receive(r, fmt.Sprint(i), time.Minute)
		if !ok {
			return workflow.Task(r, "mail", job, say(text), undoTask(text)).Get()
		}
		text += m.GetValue()
	}
}

func TestNextRunGetsNothingOfThePreviousOne(t *testing.T) {
	f := newFixture(t, digest, startsOnEvent)
	f.signal(event, "a", "b", "c", "d")
	f.signal(ping, largest, largest) // they take several turns to delete
	f.wantEnd("abcd!", "abcd")
	f.in("book", func(tx *actors.Tx[Text]) { event.Send(tx, top.Key, say("e")) })
	f.Settle()
	f.signal(event, "f")
	f.Advance(0)
	f.wantEnd("ef!", "abcd", "ef")
	f.wantEntries(4)
	if n := f.info().GetSignalsUnreceived(); n > 0 || f.ids["abcd"][0] == f.ids["ef"][0] {
		t.Errorf("the next run has %d unreceived signals, and the task IDs are %v", n, f.ids)
	}
}

func TestEndingRunHoldsSignalsForTheNextOne(t *testing.T) {
	f := newFixture(t, digest, startsOnEvent)
	f.signal(event, "a")
	f.Advance(time.Minute)
	f.cancel()
	f.signal(event, "b", "c")
	f.Restart()
	f.wantEnd(endCanceled, "undo a")
	f.Advance(time.Second)
	f.wantEnd("bc!", "undo a", "bc")
}

func TestNextRunCanParkAtOnce(t *testing.T) {
	f := newFixture(t, digest, startsOnEvent)
	f.signal(event, "a")
	f.wantEnd("a!", "a")
	f.deploy(func(*workflow.Run, Text) (Text, error) { panic("oops") }, startsOnEvent)
	f.signal(event, "b")
	f.wantParked("panic", "", "oops")
	f.deploy(digest, startsOnEvent)
	f.wantEnd("b!", "a", "b")
}

func TestFunctionThatWaitsAgainGetsTheHeldSignals(t *testing.T) {
	returns := steps(func(r *workflow.Run) { task(r, "slow") })
	f := started(t, returns, startsOnEvent)
	f.signal(event, "a")
	f.deploy(followedBy(returns, digest), startsOnEvent)
	f.wantEnd("a!", "slow", "a")
}

func TestNextRunNeedsFeatureLevel5(t *testing.T) {
	h := newHost(t, true, tasks())
	h.behavior = (&fixture{}).define(tasks(), startsOnEvent)
	h.Level = func() uint32 { return 4 }
	h.call("Start", nil)
	if r := h.call("Event", nil).Rejection; r.GetCode() != workflow.CodeEnded {
		t.Errorf("the rejection is %v", r)
	}
}
