package rehearsal

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/samples"
)

func TestGapsOfASampleAreReported(t *testing.T) {
	behaviors := []*actors.Behavior{counter.Behavior()}
	large := sampleGaps{TooLarge: map[string]uint64{"counter.Add": 2}}
	for _, test := range []struct {
		gaps             sampleGaps
		accept, required []string
		incomplete       bool
	}{
		{gaps: sampleGaps{Dropped: 5}},
		{gaps: large, incomplete: true},
		{gaps: large, accept: []string{"turn/counter/Add/too-large"}},
		{gaps: sampleGaps{behind: true}, incomplete: true},
		{required: []string{"counter"}, incomplete: true},
	} {
		comparer := newTurnComparer(samples.NewProgram(behaviors), test.accept)
		comparer.report.Turns, comparer.report.sampleGaps = 1, test.gaps
		if got := comparer.finish(behaviors, test.required).Incomplete; (got != "") != test.incomplete {
			t.Errorf("%+v: incomplete is %q", test, got)
		}
	}
	l := &liveSample{gaps: &sampleGaps{Unsampled: map[string]string{}}}
	l.covered = map[string]time.Duration{"idle": 19 * time.Second, "killed": 5 * time.Second}
	l.notePartialNodes(20 * time.Second)
	if got := l.gaps.Unsampled; len(got) != 1 || got["killed"] != "only 5s of 20s were compared" {
		t.Errorf("got %q", got)
	}
}
