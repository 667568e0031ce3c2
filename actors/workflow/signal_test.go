package workflow_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

// receive returns a function that runs a task, and then receives a signal for each timeout. It returns
// their texts, with "-" for a timeout.
func receive(timeouts ...time.Duration) function {
	return func(r *workflow.Run, _ Text) (Text, error) {
		task(r, "busy").Get()
		text := ""
		for i, timeout := range timeouts {
			m, ok := ping.Receive(r, fmt.Sprint("signal ", i), timeout)
			text += m.GetValue()
			if !ok {
				text += "-"
			}
		}
		return say(text), nil
	}
}

func TestEarlySignalsAreReceivedInOrder(t *testing.T) {
	const letters = "abcdefghijkl"
	f := started(t, receive(make([]time.Duration, len(letters))...))
	f.signal(pong, "other")
	f.signal(ping, strings.Split(letters, "")...)
	if timeline := f.timeline(); timeline.GetQueuedCount() != 13 ||
		len(timeline.GetQueued()) != 13 || timeline.GetQueued()[0].GetMessage() != nil {
		t.Errorf("the timeline has %d signals: %v", timeline.GetQueuedCount(), timeline.GetQueued())
	}
	f.Restart()
	f.wantEnd(letters, "busy")
}

func TestSignalWhoseNameExtendsAnother(t *testing.T) {
	longer := workflow.NewSignal[Text]("flow", "Ping2")
	f := started(t, receive(day), workflow.Accept(longer))
	f.signal(longer, "x")
	f.wantEnd("-", "busy")
}

func TestSignalAfterATimeoutGoesToTheNextStep(t *testing.T) {
	f := started(t, receive(day, day, -1, 0))
	f.After(day+time.Hour, func() { f.signal(ping, "a") })
	f.After(300*day, func() { f.signal(ping, "b") })
	f.wantEnd("-a-b", "busy")
}

func TestTimeoutOfAParkedRunGoesByTheSignalsArrival(t *testing.T) {
	for arrival, want := range map[time.Duration]string{time.Hour - 1: "a-", time.Hour + 1: "-a"} {
		f := started(t, receive(time.Hour, time.Hour))
		f.run("busy")
		f.deploy(broken)
		f.Advance(arrival)
		f.signal(ping, "a")
		f.Advance(time.Hour)
		f.deploy(receive(time.Hour, time.Hour))
		f.wantEnd(want, "busy")
	}
}

func TestSignalThatLostARaceGoesToALaterStep(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		task(r, "busy").Get()
		winner := workflow.First(r, "race", ping.Next(r, "ping"), pong.Next(r, "pong"))
		m, _ := ping.Receive(r, "later", 0)
		return say(fmt.Sprint(winner, m.GetValue())), nil
	})
	f.signal(pong, "first")
	f.Advance(time.Second)
	f.signal(ping, "a", "b")
	f.wantEnd("1a", "busy")
}

func TestSignalsOutliveTheirRound(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 1 {
			task(r, "busy").Get()
		}
		ping.Next(r, "never awaited")
		m, _ := ping.Receive(r, "next", 0)
		if m.GetValue() == "." {
			return in, nil
		}
		return flow.Continue(r, say(in.GetValue()+m.GetValue()))
	})
	f.signal(ping, "a", "b", "c", "d", "e")
	f.After(day, func() { f.signal(ping, "f", ".") })
	f.wantEnd("inabcdef", "busy")
}

func TestRejectedSignals(t *testing.T) {
	f := newFixture(t, tasks("a"))
	send := func(text string) error {
		_, err := ping.Call(t.Context(), f, "top", say(text))
		return err
	}
	wantRejection(t, send("early"), workflow.CodeNoRun, `flow has no run "top"`)
	f.start()
	wantRejection(t, send(large), workflow.CodeTooLarge,
		"the signal has 2097157 bytes, more than the 2097152 that workflow.MessageBytesMax allows")
	f.cancel()
	wantRejection(t, send("late"), workflow.CodeEnded, "its status is compensating")
	f.wantEnd(endCanceled, "undo a")
	wantRejection(t, send("later"), workflow.CodeEnded, "its status is canceled")
}

func TestFullQueueTakesSignalsOnceOneIsReceived(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		receive(0)(r, in)
		return pong.Next(r, "end").Get()
	})
	f.signal(ping, make([]string, workflow.SignalsMax)...)
	_, err := pong.Call(t.Context(), f, "top", nil)
	wantRejection(t, err, workflow.CodeTooManySignals, "has 1000 signals that no step has received")
	f.run("busy")
	f.signal(pong, "end")
	f.wantEnd("end", "busy")
}

func TestFullQueueTakesTheSignalThatTheRunWaitsFor(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) { return pong.Next(r, "end").Get() })
	f.signal(ping, make([]string, workflow.SignalsMax)...)
	f.signal(pong, "end")
	f.wantEnd("end")
}

func TestSignalsFromBehaviorsAndRuns(t *testing.T) {
	f := started(t, family(receive(0, 0), func(r *workflow.Run, _ Text) (Text, error) {
		info, err := workflow.Call(r, "tell", ping.Command, "top", say("b")).Get()
		return say(info.GetStatus()), err
	}))
	f.in("book", func(tx *actors.Tx[Text]) { ping.Send(tx, "top", say("a")) })
	if got := outcome(flow.Execute(t.Context(), f, "other", nil)); got != workflow.StatusRunning {
		t.Errorf("the sender got %q", got)
	}
	f.wantEnd("ab", "busy")
}

func TestRepeatedSignalWithAKeyIsQueuedOnce(t *testing.T) {
	f := started(t, receive(day, day))
	for range 2 {
		f.must(ping.Call(t.Context(), f, "top", say("a"), actors.Idempotent("click-1")))
	}
	f.wantEnd("a-", "busy")
}

func TestSendsAreQueuedBeyondTheLimitOfClients(t *testing.T) {
	const n = workflow.SignalsMax + 200
	f := started(t, receive(make([]time.Duration, n)...))
	for range 2 {
		f.in("book", func(tx *actors.Tx[Text]) {
			for range n / 2 {
				ping.Send(tx, "top", say("a"))
			}
		})
	}
	f.Settle()
	f.wantEnd(strings.Repeat("a", n), "busy")
}

func TestSignalsThatNoStepReceivesAreCounted(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		task(r, "busy").Get()
		task(r, "unawaited")
		return in, nil
	})
	f.signal(ping, "a", "b")
	f.run("busy")
	_, err := ping.Call(t.Context(), f, "top", say("c"))
	wantRejection(t, err, workflow.CodeEnded, "its function has returned")
	f.wantEnd("in", "busy", "unawaited")
	if n := f.info().GetSignalsUnreceived(); n != 2 {
		t.Errorf("the status has %d signals that no step received", n)
	}
}

// All inputs have the same time here, as in a batch of turns.
func TestFirstGoesByTheOrderOfArrival(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		open := []*workflow.Future[Text]{task(r, "task"), ping.Next(r, "ping"), pong.Next(r, "pong")}
		task(r, "busy").Get()
		text := ""
		for i := range 5 {
			first := workflow.First(r, fmt.Sprint("race ", i), open[0], open[1], open[2])
			text += outcome(open[first].Get())
			open[first] = []workflow.Signal[Text]{pong, ping, pong}[first].Next(r, fmt.Sprint(i))
		}
		return say(text), nil
	})
	f.signal(pong, "1")
	f.signal(ping, "2")
	f.run("task")
	f.signal(pong, "3")
	f.signal(ping, "4")
	f.wantEnd("12task!34", "task", "busy")
}

func TestReceiveUntilAPastDeadlineDoesNotWait(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		deadline := r.Now().Add(time.Hour)
		_, early := pong.ReceiveUntil(r, "answer", deadline)
		_, late := pong.ReceiveUntil(r, "last call", deadline)
		queued, _ := ping.ReceiveUntil(r, "queued", time.Time{})
		return say(fmt.Sprintf("early %v, late %v, %s", early, late, queued.GetValue())), nil
	})
	f.signal(ping, "a")
	f.wantEnd("early false, late false, a")
	f.wantElapsed(time.Hour)
}

func TestSignalStartsItsRun(t *testing.T) {
	add := workflow.NewSignal[Text]("flow", "Add")
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		first, _ := add.Receive(r, "first", -1)
		second, _ := add.Receive(r, "second", 0)
		return say(in.GetValue() + first.GetValue() + second.GetValue()), nil
	}, workflow.AcceptAndStart(add, func(id string, m Text) (Text, error) {
		if m.GetValue() == "" {
			return nil, actors.Reject("empty", "add something")
		}
		return say(id + ":"), nil
	}))
	_, err := add.Call(t.Context(), f, "top", nil)
	wantRejection(t, err, "empty", "")
	f.signal(add, "a", "b")
	f.wantEnd("top:ab")
	_, err = add.Call(t.Context(), f, "top", nil)
	wantRejection(t, err, "empty", "")
	f.wantEnd("top:ab")
	f.signal(add, "c", "d")
	f.wantEnd("top:cd")
}
