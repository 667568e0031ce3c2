package workflow_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// saga has a step of each type. Its child runs the task "part".
var saga = family(func(r *workflow.Run, in Text) (Text, error) {
	if _, err := call(r, "a", undoCall("a")).Get(); err != nil {
		return nil, err
	}
	if _, err := task(r, "b", undoTask("b")).Get(); err != nil {
		return nil, err
	}
	r.Sleep("nap", time.Minute)
	if _, err := workflow.Child(r, "child", flow, "child", in, undoTask("part")).Get(); err != nil {
		return nil, err
	}
	workflow.First(r, "race", ping.Next(r, "ping"), r.Timer("limit", time.Minute))
	receipt, err := call(r, "c").Get()
	if err != nil {
		return nil, err
	}
	r.Compensate("c'", undoCall(strings.TrimSuffix(receipt.GetValue(), "!")))
	return call(r, "last").Get()
}, tasks("part"))

// takeStep delivers a send, or runs a task, or lets a minute pass.
func (f *fixture) takeStep() {
	if _, ok := f.Deliver(); ok {
		return
	}
	if open := f.Tasks(); len(open) > 0 {
		f.RunTask(open[0])
		return
	}
	f.Advance(time.Minute)
}

func TestCancellationAndDeadlineAtEveryPoint(t *testing.T) {
	// The effects if the run stops after each delivery, attempt or timer.
	points := []string{
		"a, undo a", "a, undo a", "a, undo b, undo a", "a, b, undo b, undo a", "a, b, undo part, undo b, undo a",
		"a, b, undo part, undo b, undo a", "a, b, part, undo part, undo b, undo a", "a, b, part, undo part, undo b, undo a",
		"a, b, part, c, undo c, undo part, undo b, undo a", "a, b, part, c, undo c, undo part, undo b, undo a",
		"a, b, part, c, last", "a, b, part, c, last", "a, b, part, c, last",
	}
	for point, effects := range points {
		for _, want := range []string{endCanceled, endTimedOut} {
			t.Run(fmt.Sprint(want, " ", point), func(t *testing.T) {
				f := started(t, saga, workflow.Deadline(day))
				for range point {
					f.takeStep()
				}
				f.Restart()
				switch {
				case want == endCanceled:
					f.cancel()
				case point == 3 || point == 7: // a sleep would end first
					f.Downtime(day)
				default:
					f.Advance(day)
				}
				if strings.HasSuffix(effects, "last") {
					want = "last!"
				}
				f.wantEnd(want, strings.Split(effects, ", ")...)
				if info := f.info(); (info.GetFailure() == nil) != (want == "last!") || len(info.GetWaiting()) > 0 {
					t.Errorf("the final status is %v", info)
				}
			})
		}
	}
}

func TestSagaSurvivesEveryFault(t *testing.T) {
	f := &fixture{}
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		f.effects, f.ids = nil, map[string][]string{}
		_, err := flow.Execute(t.Context(), w, "top", nil)
		effects := slices.Compact(f.effects) // tasks may repeat
		if err == nil && !slices.Equal(effects, []string{"a", "b", "part", "c", "last"}) {
			t.Errorf("the run completed with the effects %q", effects)
		}
		for i, effect := range effects {
			if err != nil && !strings.HasPrefix(effect, "undo") && !slices.Contains(effects[i:], "undo "+effect) {
				t.Errorf("%q was not compensated: %q", effect, effects)
			}
		}
		for request, ids := range f.ids {
			if len(slices.Compact(ids)) > 1 {
				t.Errorf("the task %q had the IDs %v", request, ids)
			}
		}
	}, f.define(saga, workflow.Deadline(day)), f.ledger())
}

func TestFirstReasonToStopStays(t *testing.T) {
	f := started(t, tasks("a"), workflow.Deadline(time.Hour))
	f.must(flow.Cancel(t.Context(), f, "top", &runpb.CancelRequest{Reason: "changed my mind"}))
	f.must(flow.Cancel(t.Context(), f, "top", &runpb.CancelRequest{Reason: "again"}))
	f.Advance(day)
	f.wantEnd(endCanceled, "undo a")
	_, err := flow.Wait(t.Context(), f, "top")
	wantRejection(t, err, workflow.CodeCanceled, "changed my mind")
}

func TestCancelLeavesAnEndedRunAsItIs(t *testing.T) {
	f := newFixture(t, tasks("a"))
	_, err := flow.Cancel(t.Context(), f, "top", nil)
	wantRejection(t, err, workflow.CodeNoRun, "")
	f.start()
	f.run("a")
	f.force()
	f.wantEnd("a!", "a")
}

func TestCommitAfterTheLastCallCountsDuringACancellation(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		r.Compensate("charge", undoTask("charge"))
		call(r, "ship").Get()
		r.Commit("shipped")
		return task(r, "mail").Get()
	})
	f.cancel()
	f.wantEnd(endCanceled, "ship")
}

func TestFunctionNeverSeesAnInterruption(t *testing.T) {
	f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
		a := task(r, "a")
		timer := r.Timer("limit", day)
		workflow.First(r, "race", a, timer, ping.Next(r, "ping"))
		return say("got past the race"), nil
	})
	f.cancel()
	f.wantEnd(endCanceled)
	f.wantSteps("a interrupted", "limit interrupted", "ping interrupted", "race interrupted")
}

func TestOpenRunsKeepTheirDeadline(t *testing.T) {
	f := started(t, receive(0), workflow.Deadline(day))
	f.deploy(receive(0), workflow.Deadline(time.Hour))
	f.wantEnd(endTimedOut, "busy")
	f.wantElapsed(day)
	_, err := flow.Wait(t.Context(), f, "top")
	wantRejection(t, err, workflow.CodeTimedOut, "did not complete within 24h0m0s")
}

func TestForceEndsARunWhoseWatcherAndChildAreGone(t *testing.T) {
	other := workflow.New[Text, Text]("other")
	f := newFixture(t, func(r *workflow.Run, in Text) (Text, error) {
		return workflow.Child(r, "child", other, "child", in).Get()
	})
	f.Deploy(workflow.Define(other, steps(func(r *workflow.Run) { r.Sleep("nap", day) })))
	f.in("book", func(tx *actors.Tx[Text]) { flow.SendAndNotify(tx, "top", nil, notified) })
	f.Settle()
	f.Deploy(f.emptyLedger(), actors.Define("other", actors.On(actors.NewCommand[Text, Text]("other", "Nothing"),
		func(*actors.Tx[*runpb.Run], Text) (Text, error) { return nil, nil })))
	f.cancel()
	f.wantParked("invalid", "", "CancelChild")
	f.force()
	f.wantEnd(endCanceled)
}

// Its cancellations and its notification are more than one turn may send.
func TestForceEndsARunWithManyChildren(t *testing.T) {
	f := newFixture(t, family(fanOut(actors.SendsMax, func(r *workflow.Run, name string) *workflow.Future[Text] {
		return workflow.Child(r, name, flow, name, nil)
	}), broken))
	f.in("book", func(tx *actors.Tx[Text]) { flow.SendAndNotify(tx, "top", nil, notified) })
	f.Deliver()
	f.force()
	f.Advance(0)
	f.wantStatus(workflow.StatusCanceled)
	if sent := f.Sent(); len(sent) != 2*actors.SendsMax+1 || sent[len(sent)-1].Method != notified.Name() {
		t.Errorf("the run has made %d sends, want a start and a cancellation for each child, and one notification", len(sent))
	}
}
