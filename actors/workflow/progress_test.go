package workflow_test

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var (
	// speak publishes its reports, and mumble does not.
	speak        = actors.NewTask[Text, Text]("flow", "Speak")
	mumble       = actors.NewTask[Text, Text]("flow", "Mumble")
	readProgress = actors.NewQuery[*runpb.ProgressRequest, *runpb.ProgressPage]("flow", "ReadProgress")
)

// reportWords reports each word of its request. A word that is a number stands for that many of the largest reports.
func reportWords(ctx context.Context, m Text) (Text, error) {
	for word := range strings.FieldsSeq(m.GetValue()) {
		count, err := strconv.Atoi(word)
		if err == nil {
			word = strings.Repeat("x", actors.ReportBytesMax-8)
		}
		for range max(count, 1) {
			if err := actors.Report(ctx, say(word)); err != nil {
				return nil, err
			}
		}
	}
	return m, nil
}

func speaking(t *testing.T, run function) *fixture {
	t.Helper()
	return started(t, run, actors.Do(speak, reportWords), actors.Do(mumble, reportWords), workflow.Progress[Text](speak))
}

func speaks(words string) function {
	return func(r *workflow.Run, _ Text) (Text, error) { return workflow.Task(r, "a", speak, say(words)).Get() }
}

// reports follows the run to its end, and returns "NUMBER ROUND/STEP/ATTEMPT TEXT" for each report.
func (f *fixture) reports(after uint64) (list []string) {
	f.t.Helper()
	for r, err := range flow.Progress(f.t.Context(), f, top.Key, after) {
		text := say("")
		if err != nil || r.GetMessage().UnmarshalTo(text) != nil || r.GetTime() == nil {
			f.t.Fatalf("got the report %.200v, %v", r, err)
		}
		list = append(list, fmt.Sprintf("%d %d/%s/%d %.8s", r.GetNumber(), r.GetRound(), r.GetStep(), r.GetAttempt(), text.GetValue()))
	}
	return list
}

func (f *fixture) wantReports(after uint64, want ...string) {
	f.t.Helper()
	if got := f.reports(after); !slices.Equal(got, want) {
		f.t.Errorf("the reports after %d are %q, want %q", after, got, want)
	}
}

func TestProgressSpansStepsAndRounds(t *testing.T) {
	f := speaking(t, func(r *workflow.Run, in Text) (Text, error) {
		_, _ = workflow.Task(r, "private", mumble, say("secret")).Get()
		_, _ = workflow.Map(r, "items", speak, []Text{say("item")})
		_, _ = workflow.Task(r, "a", speak, say(in.GetValue()+" more")).Get()
		if in.GetValue() == "in" {
			return flow.Continue(r, say("again"))
		}
		return in, nil
	})
	f.wantReports(0, "1 1/a/1 in", "2 1/a/1 more", "3 2/a/1 again", "4 2/a/1 more")
	f.wantReports(3, "4 2/a/1 more")
	f.wantReports(4)
	page, err := readProgress.Call(t.Context(), f, top.Key, &runpb.ProgressRequest{Last: 1})
	if err != nil || len(page.GetReports()) != 1 || page.GetReports()[0].GetNumber() != 4 || !page.GetEnded() {
		t.Errorf("the page with the last report is %v, %v", page, err)
	}
	for id, code := range map[string]string{top.Key: workflow.CodeNoReport, "other": workflow.CodeNoRun} {
		var last error
		for _, err := range flow.Progress(t.Context(), f, id, 5) {
			last = err
		}
		wantRejection(t, last, code, id)
	}
}

func TestAttemptOfReportsRisesAfterACrashAndARetry(t *testing.T) {
	f := speaking(t, speaks("x y"))
	f.InterruptTask(f.Tasks()[0], 1)
	f.InterruptTask(f.Tasks()[0], 1)
	f.must(f.retry(&runpb.RetryRequest{Step: "a"}))
	f.wantReports(0, "1 1/a/1 x", "2 1/a/2 x", "3 1/a/3 x", "4 1/a/3 y")
}

func TestLateReaderSeesAGap(t *testing.T) {
	const kept = workflow.ReportsBytesMax/actors.ReportBytesMax - 1 // each counts for a little more than its message
	f := speaking(t, speaks(fmt.Sprint("first ", kept+1, " last")))
	f.RunTasks()
	got := f.reports(0)
	if len(got) != kept+1 || got[0] != "3 1/a/1 xxxxxxxx" || got[kept] != fmt.Sprint(kept+3, " 1/a/1 last") {
		t.Errorf("the run keeps %q", got)
	}
}

func TestRunKeepsALimitedNumberOfReports(t *testing.T) {
	f := speaking(t, speaks(strings.Repeat("x ", workflow.ReportsMax+1)))
	f.RunTasks()
	if got := f.reports(0); len(got) != workflow.ReportsMax || got[0] != "2 1/a/1 x" {
		t.Errorf("the run keeps %d reports, from %q on", len(got), got[0])
	}
}

func TestReportRunsNoFunctionAndWritesNoState(t *testing.T) {
	replays := 0
	take := turnsOf(t, func(r *workflow.Run, in Text) (Text, error) {
		replays++
		return speaks("x")(r, in)
	}, actors.Do(speak, reportWords), workflow.Progress[Text](speak))
	effects, _ := take("Start", actors.Input{})
	task := effects.Works[0]
	effects, _ = take(task.GetOnProgress(), actors.Input{Task: &actors.TaskInfo{ID: task.GetUid(), Label: "a", Attempt: 1}})
	if replays != 1 || effects.Rejection != nil || effects.Changed {
		t.Errorf("after %d replays, the report has the effects %+v", replays, effects)
	}
}

func TestReportOfAnotherTypeFailsTheStep(t *testing.T) {
	f := started(t, speaks("x"), actors.Do(speak, reportWords), workflow.Progress[*wrapperspb.Int32Value](speak))
	f.wantReports(0)
	if message := f.info().GetFailure().GetMessage(); !strings.Contains(message, "takes a google.protobuf.Int32Value") {
		t.Errorf("the run failed with %q", message)
	}
}

func TestTimelinePagesBackward(t *testing.T) {
	f := started(t, tasks("a", "b", "c"))
	f.RunTasks()
	timeline := actors.NewQuery[*runpb.TimelineRequest, *runpb.Timeline]("flow", "Timeline")
	for request, want := range map[*runpb.TimelineRequest]string{
		{Before: math.MaxUint32, Limit: 2}:     "1 bc 0 true",
		{Before: 1, Limit: 2, OmitInput: true}: "0 a 0 false",
		{Offset: 1, Limit: 1}:                  "1 b 2 true",
		{Offset: 1, Limit: 2}:                  "1 bc 0 true",
		{Offset: 9}:                            "3  0 true",
	} {
		page, err := timeline.Call(t.Context(), f, top.Key, request)
		var names strings.Builder
		for _, s := range page.GetSteps() {
			names.WriteString(s.GetName())
		}
		if got := fmt.Sprintf("%d %s %d %t", page.GetOffset(), &names, page.GetNextOffset(), page.GetInput() != nil); got != want {
			t.Errorf("%v: got %q, %v; want %q", request, got, err, want)
		}
	}
}

func TestListLeavesOutTheWorkersOfMaps(t *testing.T) {
	f := speaking(t, func(r *workflow.Run, in Text) (Text, error) {
		_, err := workflow.Map(r, "items", speak, []Text{in, in})
		return in, err
	})
	f.Deliver()
	f.Deliver()
	var ids []string
	for info, err := range flow.List(t.Context(), f, workflow.Filter{}) {
		ids = append(ids, f.must(info, err).GetId())
	}
	if len(f.Tasks()) != 2 || !slices.Equal(ids, []string{top.Key}) {
		t.Errorf("with the tasks %v, the list has %q", f.Tasks(), ids)
	}
}
