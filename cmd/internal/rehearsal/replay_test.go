package rehearsal

import (
	"context"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The backup has a run in the middle of a map, a worker with an item, and a row of an earlier round.
func TestRunWithAMap(t *testing.T) {
	type text = *wrapperspb.StringValue
	resize := actors.NewTask[text, text]("album", "Resize")
	album := func(photos int, hasTask bool) *actors.Behavior {
		var options []actors.Option
		if hasTask {
			options = append(options, actors.Do(resize, func(_ context.Context, m text) (text, error) { return m, nil }))
		}
		return workflow.Define(workflow.New[text, text]("album"), func(r *workflow.Run, in text) (text, error) {
			_, err := workflow.Map(r, "resize", resize, make([]text, photos), workflow.Concurrency(1))
			return in, err
		}, options...)
	}
	deployed := album(3, true)
	f := newFixture(t, 2, deployed)
	run := f.actor(deployed, "summer").call("Start", wrapperspb.String("in"))
	id := run.activation.ID()
	item := &runpb.StartItem{}
	f.check(proto.Unmarshal(run.sends[0].GetPayload(), item))
	f.actor(deployed, run.sends[0].GetKey()).turn("StartMapItem", item, actors.Input{From: id})
	f.put(id, rows.BucketKey(0, id, stepsBucket, numberKey(1)), f.encode(&runpb.Step{
		Name: "old", Type: "task", Status: "done", Undo: &runpb.Action{Method: "Removed"},
	}))
	for name, test := range map[string]struct {
		release *actors.Behavior
		parking int
		want    string
	}{
		"no change":   {deployed, 0, ""},
		"other items": {album(4, true), 1, `would be parked at step "resize", because the function does not fit`},
		"no task":     {album(3, false), 0, `Step "resize" of these runs has items left for the task Resize`},
	} {
		t.Run(name, func(t *testing.T) {
			report := f.rehearse(test.release)
			got := ""
			for _, finding := range report.Findings {
				if finding.Check == "workflow" || (test.want == "" && finding.Severity == Breaks) {
					got += finding.Text
				}
			}
			if !strings.Contains(got, test.want) || (test.want == "" && got != "") {
				t.Errorf("got the findings %q, want %q", got, test.want)
			}
			if want := (RunCounts{Open: 1, Parking: test.parking}); report.Workflows != want {
				t.Errorf("got the counts %+v, want %+v", report.Workflows, want)
			}
		})
	}
}
