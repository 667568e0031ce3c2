package workflow_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Random workflows do what a simple model says, whatever the order of events, and in spite of crashes, repeated
// tasks, failing compensations and unfit code. Each also runs with a stop, and does exactly the same after restarts.
func TestRandomWorkflowsMatchTheModel(t *testing.T) { runSeeds(t, 0, 70) }

func TestMoreRandomWorkflowsMatchTheModel(t *testing.T) {
	testkit.Slow(t)
	runSeeds(t, 70, 270)
}

func TestWorkflowsMatchTheModelWhereverTheyStop(t *testing.T) { stopEverywhere(t, 0, 1) }

func TestMoreWorkflowsMatchTheModelWhereverTheyStop(t *testing.T) {
	testkit.Slow(t)
	stopEverywhere(t, 3, 5)
}

func trialOf(seed uint64) trial { return trial{seed: seed, long: seed%4 == 1, large: seed%50 == 3} }

func runSeeds(t *testing.T, from, to uint64) {
	statuses, ran := map[string]bool{}, from
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			tr := trialOf(seed)
			w := check(t, tr)
			if tr.large {
				w.wantSameAfterRestarts()
			}
			points := len(w.history)
			tr.stop, tr.point, tr.slow = stops[seed%uint64(len(stops))], int(seed*7919)%points, seed%5 < 2
			w = check(t, tr)
			w.wantSameAfterRestarts()
			statuses[w.info().GetStatus()] = true
			ran++
		})
	}
	if ran == to && len(statuses) != 4 {
		t.Errorf("the runs ended as %v, want some of each status", statuses)
	}
}

func stopEverywhere(t *testing.T, from, to uint64) {
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			tr := trial{seed: seed, long: seed%4 == 1}
			for point := range len(check(t, tr).history) {
				for _, stop := range stops {
					tr.point, tr.stop, tr.slow = point, stop, true
					check(t, tr)
					tr.slow = false
					check(t, tr)
				}
			}
		})
	}
}

// check runs a trial, and compares it with the model.
func check(t *testing.T, tr trial) *driver {
	t.Helper()
	w := drive(t, tr)
	w.expect(top.Key, w.stop == "cancel" || w.stop == "force")
	w.expectSignals()
	if took := w.info().GetEndTime().AsTime().Sub(actorstest.Start); took >= otherDeadline && w.stop != "downtime" {
		t.Errorf("the run has ended after %v, long after its deadline", took)
	}
	if w.begun["inserted"] {
		t.Error("unfit code has started a step")
	}
	for name, ids := range w.ids {
		if len(slices.Compact(ids)) > 1 {
			t.Errorf("the task %s had the IDs %v", name, ids)
		}
	}
	if t.Failed() {
		t.Fatalf("%+v\nprograms: %+v\neffects: %q", tr, w.programs, w.effects)
	}
	return w
}

// wantSameAfterRestarts checks the invariant of a coroutine: nothing depends on what an activation has in memory.
func (w *driver) wantSameAfterRestarts() {
	tr := w.trial
	tr.restarts = true
	other := check(w.t, tr)
	if !slices.Equal(w.history, other.history) || !slices.Equal(w.effects, other.effects) {
		w.t.Errorf("%+v: restarts change the states or effects:\n%x\n%x\n%q\n%q",
			w.trial, w.history, other.history, w.effects, other.effects)
	}
	for _, id := range w.runs {
		journal, _ := flow.Timeline(w.t.Context(), w, id)
		if otherJournal, _ := flow.Timeline(w.t.Context(), other, id); !proto.Equal(journal, otherJournal) {
			w.t.Errorf("%+v: restarts change the journal of %s:\n%.5000v\n%.5000v", w.trial, id, journal, otherJournal)
		}
	}
}

// debt is an effect that a run must undo unless its round succeeds. A loser is undone even then.
type debt struct {
	name  string
	loser bool
}

// reckoning is how far a run has got, according to the model.
type reckoning struct {
	// paid are the compensations of the rounds that are over, in order.
	paid []string
	// debts are those of the last round. lastDebts lacks a final Compensate or Commit.
	debts, lastDebts []debt
	// returned is set if the function has ended its last round well, and completed if the run must then complete.
	returned, completed bool
	// failed is set if the function has returned an error.
	failed bool
}

// reckon is the model. It follows a program as far as the world outside has seen its actions end.
func (w *driver) reckon(id string, rounds uint64, mayCancel bool) (k reckoning) {
	going, settled := true, true
	for _, b := range w.programs[id] {
		ended := !w.isFaulty(b)
		succeeded := true
		for _, a := range b.actions {
			// A task that is canceled in the turn of its start shows only by its compensation.
			if !w.begun[a.name] && (!a.runsTasks() || !slices.Contains(w.effects, "undo "+a.name)) {
				ended = ended && a.role != "awaited"
				settled = settled && a.role != "forgotten"
				continue
			}
			if !going {
				w.t.Errorf("%s has begun, although a block before it has not succeeded", a.name)
			}
			hasEnded, hasSucceeded := w.expectAction(a, mayCancel || a.role != "awaited")
			ended, succeeded = ended && (hasEnded || a.role != "awaited"), succeeded && (hasSucceeded || a.role != "awaited")
			settled = settled && (hasEnded || a.role != "forgotten")
			if a.undo && (hasSucceeded || a.runsTasks()) {
				k.debts = append(k.debts, debt{a.name, a.role == "racer" && !w.won[a.name]})
			}
			k.lastDebts = k.debts
		}
		switch {
		case !going || !ended:
			going = false
		case !succeeded && !b.tolerant, b.then == "fail":
			going, k.failed = false, true
		case b.then == "compensate":
			k.debts = append(k.debts, debt{name: b.name})
		case b.then == "commit":
			k.debts = nil
		case b.then == "continue" && settled && rounds > 1:
			k.paid = append(k.paid, undos(k.debts, isLoser)...)
			k.debts, k.lastDebts = nil, nil
			rounds--
		case b.then == "continue":
			going, k.returned = false, true
		}
	}
	if rounds != 1 {
		w.t.Errorf("%s has had %d rounds too many", id, rounds-1)
	}
	k.returned, k.completed = k.returned || going, going && settled
	return k
}

func isLoser(d debt) bool { return d.loser }

// undos returns the compensations of some debts, latest first.
func undos(debts []debt, wanted func(debt) bool) (effects []string) {
	for _, d := range slices.Backward(debts) {
		if wanted(d) {
			effects = append(effects, "undo "+d.name)
		}
	}
	return effects
}

// allows reports whether a run that has not completed may have had these compensations. It may have stopped while it
// compensated its losers. A run that ends without its function may lack the function's last Compensate or Commit.
func (k reckoning) allows(got []string, cutShort bool) bool {
	losers := undos(k.debts, isLoser)
	for n := 0; n == 0 || (k.returned && n <= len(losers)); n++ {
		rest := undos(k.debts, func(d debt) bool { return !slices.Contains(losers[:n], "undo "+d.name) })
		if slices.Equal(got, slices.Concat(k.paid, losers[:n], rest)) {
			return true
		}
	}
	return cutShort && slices.Equal(got, slices.Concat(k.paid, undos(k.lastDebts, func(debt) bool { return true })))
}

// expect checks the status and the compensations of a run and its descendants, and returns its status.
func (w *driver) expect(id string, mayCancel bool) string {
	info := w.state(id).GetInfo()
	late := !info.GetEndTime().AsTime().Before(w.deadline())
	gaveUp := strings.Contains(info.GetFailure().GetMessage(), "the function could not finish")
	if gaveUp && (!late || (!w.unfitLate && w.fault != "panic")) {
		w.t.Errorf("%s has given up a function that works: %v", id, info.GetFailure())
	}
	if round := w.stoppedIn[id]; round != 0 && round != info.GetRound() {
		w.t.Errorf("%s was stopped in round %d, and has ended in round %d", id, round, info.GetRound())
	}
	cutShort := gaveUp || (id == top.Key && w.stop == "force")
	k := w.reckon(id, info.GetRound(), mayCancel || late || w.fault != "")
	got := slices.DeleteFunc(slices.Clone(w.effects), func(effect string) bool {
		rest, ok := strings.CutPrefix(effect, "undo "+id+".")
		return !ok || strings.Count(rest, ".") > 1
	})
	status := info.GetStatus()
	ok := map[string]bool{
		workflow.StatusCompleted: k.completed, workflow.StatusFailed: k.failed || w.fault == "error",
		workflow.StatusCanceled: mayCancel, workflow.StatusTimedOut: late,
	}[status]
	if status == workflow.StatusCompleted {
		ok = ok && slices.Equal(got, append(k.paid, undos(k.debts, isLoser)...))
	} else {
		ok = ok && (!k.completed || cutShort) && k.allows(got, cutShort)
	}
	if !ok {
		w.t.Errorf("%s is %s (%v) after the compensations %q; the model has %+v", id, status, info.GetFailure(), got, k)
	}
	return status
}

// expectAction checks the effects of an action that has begun, and reports how it has ended for its run.
func (w *driver) expectAction(a action, mayCancel bool) (ended, succeeded bool) {
	own := func(effect string) bool { return effect == a.name || slices.Contains(a.items(), effect) }
	if undone := slices.Index(w.effects, "undo "+a.name); undone >= 0 && slices.ContainsFunc(w.effects[undone:], own) &&
		w.stop != "force" && !w.stopDelayed {
		w.t.Errorf("the compensation of %s has overtaken it", a.name)
	}
	switch a.kind {
	case "start":
		w.expect(a.name, false)
		return true, true
	case "child":
		status := w.expect(a.name, mayCancel)
		return w.answered[a.name] && status != workflow.StatusCanceled, w.answered[a.name] && status == workflow.StatusCompleted
	case "task":
		if w.won[a.name] && !w.answered[a.name] {
			w.t.Errorf("%s has won its race without an answer", a.name)
		}
		return w.answered[a.name], w.answered[a.name] && !a.fails
	case "map":
		return w.expectMap(a), !a.fails
	case "call":
		effects := slices.DeleteFunc(slices.Clone(w.effects), func(effect string) bool { return !own(effect) })
		if len(effects) > 1 || (len(effects) == 0) != a.fails {
			w.t.Errorf("the call %s took effect %d times", a.name, len(effects))
		}
	}
	return true, !a.fails
}

func (w *driver) expectMap(a action) (ended bool) {
	got, ended := w.mapped[a.name]
	var want []string
	for i, item := range a.items() {
		switch {
		case a.fails && !a.collects:
		case a.fails && i == 1:
			want = append(want, "")
		case slices.Contains(w.effects, item):
			want = append(want, item+"!")
		}
	}
	if ended && !slices.Equal(got, want) {
		w.t.Errorf("the map %s has returned %q, want %q", a.name, got, want)
	}
	return ended
}

// expectSignals checks that each step of the run top has received the oldest signal that it waited for, and that
// the run has counted the rest.
func (w *driver) expectSignals() {
	timeline := w.timeline()
	input := say("")
	timeline.GetInput().UnmarshalTo(input)
	_, received, _ := strings.Cut(input.GetValue(), ":")
	for _, s := range timeline.GetSteps() {
		if m := say(""); s.GetType() == "signal" && s.GetResult().UnmarshalTo(m) == nil {
			received += s.GetName() + "=" + m.GetValue() + ","
		}
	}
	queued := slices.Clone(w.signals)
	for entry := range strings.FieldsFuncSeq(received, func(r rune) bool { return r == ',' }) {
		step, text, _ := strings.Cut(entry, "=")
		name := strings.Fields(step)[1]
		oldest := slices.IndexFunc(queued, func(signal string) bool { return name == "either" || strings.HasPrefix(signal, name) })
		if oldest < 0 || queued[oldest] != text {
			w.t.Errorf("step %q has received %q of the signals %q", step, text, queued)
			return
		}
		queued = slices.Delete(queued, oldest, oldest+1)
	}
	info := timeline.GetInfo()
	if int(info.GetSignalsUnreceived()) != len(queued) {
		w.t.Errorf("the run counts %d signals that it has not received, want %q", info.GetSignalsUnreceived(), queued)
	}
	if out, err := flow.Result(info); err == nil && out.GetValue() != received {
		w.t.Errorf("the function has received %q, and the journal has %q", out.GetValue(), received)
	}
}
