package overview

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestNothingDisplacesNotableEvents(t *testing.T) {
	now := time.Now()
	events := []apitypes.TimelineEvent{
		{Time: now.Add(-48 * time.Hour), Level: apitypes.LevelError, Text: "an old failure"},
		{Time: now.Add(-3 * time.Hour), Level: apitypes.LevelError, Text: "a failure"},
		{Time: now.Add(-2 * time.Hour), Repair: "r1", Text: "a repair"},
	}
	for i := range 100 {
		at := now.Add(-time.Duration(i) * time.Second)
		node := fmt.Sprint("n", i)
		events = append(events, apitypes.TimelineEvent{Time: at, Type: "master-changed"})
		events = append(events, apitypes.TimelineEvent{Time: at, Type: "deploy", Node: node, Text: node + " runs v2"})
	}
	var got []string
	for _, e := range selectEvents(events, now) {
		if e.Notable {
			got = append(got, e.Text)
		}
	}
	if want := []string{"n0 runs v2", "a repair", "a failure"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
