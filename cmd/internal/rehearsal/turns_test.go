package rehearsal

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/samples"
	"github.com/ringmaster/ringmaster/messages"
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

func TestFailuresOfACanaryDoNotPass(t *testing.T) {
	behaviors := []*actors.Behavior{counter.Behavior()}
	const undecodable = "\xff"
	failed := func(release string) *messages.TurnSample {
		return &messages.TurnSample{
			Kind: "counter", Key: "a", Method: "Add", Payload: []byte(undecodable), Release: release,
			Result: &messages.TurnResult{Failure: "it failed"},
		}
	}
	query := &messages.TurnSample{Kind: "counter", Key: "a", Method: "Get", Query: true, Release: "v1"}
	for _, test := range []struct {
		name   string
		turns  []*messages.TurnSample
		passes bool
	}{
		{"in the only release", []*messages.TurnSample{query, failed("v1")}, true},
		{"in both releases", []*messages.TurnSample{failed("v1"), failed("v2")}, true},
		{"only in the canary", []*messages.TurnSample{query, failed("v2")}, false},
	} {
		comparer := newTurnComparer(samples.NewProgram(behaviors), nil)
		for i, s := range test.turns {
			comparer.compare(s, i+1)
		}
		r := comparer.finish(behaviors, nil)
		if len(r.Findings) != 1 || r.Findings[0].ID != "turn/counter/Add/failing" || (r.Incomplete == "") != test.passes {
			t.Errorf("%s: got %+v", test.name, r)
		}
	}
}
