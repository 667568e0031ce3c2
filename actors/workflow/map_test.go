package workflow_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

func texts(values ...string) []Text {
	list := make([]Text, len(values))
	for i, value := range values {
		list[i] = say(value)
	}
	return list
}

// mapOver returns a function that maps the letters of a word, and returns the results and the errors of the items.
func mapOver(word string, options ...workflow.StepOption) function {
	return func(r *workflow.Run, _ Text) (Text, error) {
		results, err := workflow.Map(r, "all", job, texts(strings.Split(word, "")...), options...)
		some, collected := errors.AsType[*workflow.MapError](err)
		if err != nil && !collected {
			return nil, err
		}
		text := ""
		for i, result := range results {
			text += result.GetValue()
			if collected && some.Errors[i] != nil {
				text += "<" + outcome(nil, some.Errors[i]) + ">"
			}
		}
		return say(text), nil
	}
}

// wantItems checks the progress of the first step.
func (f *fixture) wantItems(want string) {
	f.t.Helper()
	n := f.timeline().GetSteps()[0].GetItems()
	got := fmt.Sprintf("%d of %d started, %d done, %d failed, %d canceled",
		n.GetStarted(), n.GetTotal(), n.GetDone(), n.GetFailed(), n.GetCanceled())
	if got != want {
		f.t.Errorf("the map has %s, want %s", got, want)
	}
}

// wantNoWorkers checks that no worker and no task is left.
func (f *fixture) wantNoWorkers() {
	f.t.Helper()
	f.Settle()
	if n, err := f.CountActors(f.t.Context(), "flow", "map:"); n > 0 || err != nil || len(f.Tasks()) > 0 {
		f.t.Errorf("%d actors (%v) and the tasks %v are left", n, err, f.Tasks())
	}
}

func TestMapReturnsTheResultsInOrder(t *testing.T) {
	f := started(t, mapOver("abcde", workflow.Concurrency(2)))
	for _, item := range []string{"all[1]", "all[2]", "all[0]"} {
		f.Settle()
		if open := f.Tasks(); len(open) != 2 || open[0].Actor == open[1].Actor {
			t.Fatalf("the open tasks are %v, want two of different actors", open)
		}
		f.run(item)
		f.Restart()
	}
	f.Settle()
	f.wantItems("5 of 5 started, 3 done, 0 failed, 0 canceled")
	if got := f.info().GetWaiting()[0].GetItems().GetDone(); got != 3 {
		t.Errorf("the status has %d items done", got)
	}
	f.wantEnd("a!b!c!d!e!", "b", "c", "a", "d", "e")
	f.wantNoWorkers()
	if f.ids["a"][0] == f.ids["b"][0] {
		t.Errorf("two items have the ID %s", f.ids["a"][0])
	}
}

func TestEmptyMap(t *testing.T) { started(t, mapOver("")).wantEnd("") }

func TestMapStopsAtTheFirstError(t *testing.T) {
	for effects, options := range map[string][]workflow.StepOption{"a": nil, "a, undo all": {undoTask("all")}} {
		f := started(t, mapOver("abcde", append(options, workflow.Concurrency(3))...))
		f.failures["b"] = 1
		f.wantEnd("failed all failed", strings.Split(effects, ", ")...)
		f.wantItems("4 of 5 started, 1 done, 1 failed, 2 canceled")
		f.wantNoWorkers()
		_, err := flow.Wait(t.Context(), f, "top")
		wantRejection(t, err, actors.FailureError, "item 1: out of order")
	}
}

func TestMapCollectsErrors(t *testing.T) {
	f := started(t, mapOver("abcd", workflow.CollectErrors(), workflow.Concurrency(1)))
	f.failures = map[string]int{"b": 1, "d": 1}
	f.wantEnd("a!<all failed>c!<all failed>", "a", "c")
	f.wantItems("4 of 4 started, 2 done, 2 failed, 0 canceled")
	if got := f.timeline().GetSteps()[0].GetItems().GetFirstFailure().GetMessage(); got != "item 1: out of order" {
		t.Errorf("the first error is %q", got)
	}

	f = started(t, func(r *workflow.Run, _ Text) (Text, error) {
		_, err := workflow.Map(r, "all", job, texts("a", "b"), workflow.CollectErrors())
		return nil, err
	})
	f.failures["b"] = 1
	_, err := flow.Wait(t.Context(), f, "top")
	wantRejection(t, err, actors.FailureError, `1 of 2 items failed; the first is item 1: step "all": out of order`)
}

func TestCanceledMapStopsItsItems(t *testing.T) {
	for _, stop := range []func(f *fixture) *runpb.Info{(*fixture).cancel, (*fixture).force} {
		f := started(t, mapOver("abcde", workflow.Concurrency(2), undoTask("all")))
		f.Settle()
		f.run("all[0]")
		f.Settle()
		stop(f)
		f.wantEnd(endCanceled, "a", "undo all")
		f.wantItems("3 of 5 started, 1 done, 0 failed, 2 canceled")
		f.wantNoWorkers()
	}
}

func TestMapIsRefusedBeforeAnyItemRuns(t *testing.T) {
	over := func(items []Text, options ...workflow.StepOption) function {
		return steps(func(r *workflow.Run) { workflow.Map(r, "all", job, items, options...) })
	}
	for _, c := range []parkCase{
		{over(texts("a", large)), "too_large", "all", "item 1 has 2097157 bytes"},
		{over(texts("a", "b", "\xff")), "invalid", "all", "item 2 does not encode"},
		{over(make([]Text, workflow.ItemsMax+1)), "too_large", "all", "the map has 1000001 items"},
		{over(texts("a"), workflow.Concurrency(0)), "invalid", "all", "Concurrency(0) is not between 1 and 10000"},
		{steps(func(r *workflow.Run) { task(r, "a", workflow.CollectErrors()) }), "invalid", "a", "are options of workflow.Map"},
	} {
		f := started(t, c.run)
		f.wantParked(c.code, c.step, c.reason)
		if len(f.Sent())+len(f.Tasks()) > 0 {
			t.Errorf("the run has sent %v and started %v", f.Sent(), f.Tasks())
		}
	}
}

func TestMapOverOtherItemsParksTheRun(t *testing.T) {
	f := started(t, mapOver("abc", workflow.Concurrency(1)))
	f.deploy(mapOver("abcd"))
	f.Settle()
	f.RunTasks()
	f.Settle()
	f.wantParked("mismatch", "all", `the map "all" has 3 items in the journal, but the function passes 4`)
	f.deploy(mapOver("abc"))
	f.wantEnd("a!b!c!", "a", "b", "c")
}

func TestMapSurvivesEveryFault(t *testing.T) {
	f := &fixture{}
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		f.effects, f.ids = nil, map[string][]string{}
		out, err := flow.Execute(t.Context(), w, "top", nil)
		if (err == nil && out.GetValue() != "a!b!c!") || (err != nil && len(f.effects) > 0 && f.effects[len(f.effects)-1] != "undo all") {
			t.Errorf("the run ended with %q and the effects %q", outcome(out, err), f.effects)
		}
		for request, ids := range f.ids {
			if len(slices.Compact(ids)) > 1 {
				t.Errorf("the item %q had the IDs %v", request, ids)
			}
		}
	}, f.define(mapOver("abc", workflow.Concurrency(2), undoTask("all"))))
}

// The results take several turns to read, and so do the old items to delete.
func TestLargeMapsInSeveralRounds(t *testing.T) {
	testkit.Slow(t)
	const items = 2500
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		if r.Round() == 1 {
			out, _ := mapOver(strings.Repeat("a", items))(r, in)
			return flow.Continue(r, out)
		}
		out, err := mapOver("b")(r, in)
		return say(in.GetValue() + out.GetValue()), err
	})
	f.wantEnd(strings.Repeat("a!", items)+"b!", append(slices.Repeat([]string{"a"}, items), "b")...)
	f.Advance(0)
	f.wantEntries(2)
}

func TestMapComparesItsItems(t *testing.T) {
	over := func(items ...string) function {
		return steps(func(r *workflow.Run) {
			workflow.Map(r, "all", job, texts(items...), workflow.Concurrency(1))
			ping.Receive(r, "go", 0)
		})
	}
	for _, other := range [][]string{{"", "a", "b"}, {"b", "a", ""}, {"b", "", "c"}} {
		for _, ended := range []int{1, 3} {
			f := started(t, over("b", "", "a"))
			for range ended {
				f.Settle()
				f.RunTask(f.Tasks()[0])
			}
			f.deploy(over(other...))
			f.Settle()
			f.wantParked("mismatch", "all", `passes other items to the map "all"`)
			f.deploy(over("b", "", "a"))
			f.signal(ping, "")
			flow.Wait(t.Context(), f, top.Key)
			f.wantStatus(workflow.StatusCompleted)
			f.wantEffects("b", "", "a")
		}
	}
}

func TestListsShowWorkersOnlyOnRequest(t *testing.T) {
	f := started(t, mapOver("abc"))
	f.Settle()
	for prefix, want := range map[string]uint64{"": 1, "m": 0, "map:": 3} {
		if got, err := f.CountActors(t.Context(), "flow", prefix); got != want {
			t.Errorf("the prefix %q has %d actors (%v), want %d", prefix, got, err, want)
		}
	}
}

func TestMapSeqYieldsResultsAndErrors(t *testing.T) {
	f := started(t, func(r *workflow.Run, in Text) (Text, error) {
		results, err := workflow.MapSeq(r, "all", job, texts("a", "b", "c"), workflow.CollectErrors())
		for result, err := range results {
			task(r, outcome(result, err)).Get()
		}
		return in, err
	})
	f.failures["b"] = 1
	f.wantEnd("in", "a", "c", "a!", "all failed", "c!")
}

func TestResultsBeyondTheMemoryNeedMapSeq(t *testing.T) {
	const n = 33
	h := newHost(t, true, mapOver(strings.Repeat("a", n)))
	h.ActivationBytes = 1
	h.call("Start", nil)
	id := h.state().GetInfo().GetWaiting()[0].GetId()
	result, _ := proto.Marshal(say(large[:1<<20]))
	for i := range uint32(n) {
		h.call("MapItemEnded", &runpb.ItemEnded{StepId: id, Index: i, Item: &runpb.Item{Result: result}})
	}
	h.wantParked("too_large", "workflow.MapSeq")

	h.behavior = (&fixture{}).define(func(r *workflow.Run, _ Text) (Text, error) {
		results, err := workflow.MapSeq(r, "all", job, slices.Repeat(texts("a"), n))
		size := 0
		for result := range results {
			size += len(result.GetValue())
		}
		return say(fmt.Sprint(size)), err
	})
	h.live = nil
	h.call("Retry", nil)
	h.wantResult(fmt.Sprint(n << 20))
}
