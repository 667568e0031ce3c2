package workflow_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

func TestScheduleSkipsRunsWhileTheLastIsOpen(t *testing.T) {
	f := newFixture(t, steps(func(r *workflow.Run) { r.Sleep("work", 150*time.Minute) }),
		workflow.ScheduleWithoutOverlap("hourly", say("in"), actors.Every(time.Hour)))
	var started []string
	for hour := 1; hour <= 8; hour++ {
		f.Advance(time.Hour)
		f.Settle()
		id := "hourly-" + f.Now().Format(time.RFC3339)
		if _, err := flow.Status(t.Context(), f, id); err == nil {
			started = append(started, f.Now().Format("15"))
		}
		if hour == 4 { // a deleted run never reports its end
			if err := f.DeleteActor(t.Context(), actors.ActorID{Kind: "flow", Key: id}); err != nil {
				t.Fatal(err)
			}
		}
	}
	if want := strings.Fields("13 16 17 20"); !slices.Equal(started, want) {
		t.Errorf("runs started at the hours %v, want %v", started, want)
	}
}
