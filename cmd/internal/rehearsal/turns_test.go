package rehearsal

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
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
		name       string
		turns      []*messages.TurnSample
		example    string
		incomplete string
	}{
		{"in the only release", []*messages.TurnSample{query, failed("v1")}, "v1", ""},
		{"in both releases", []*messages.TurnSample{failed("v1"), failed("v2")}, "v1", ""},
		{"only in the canary", []*messages.TurnSample{query, failed("v2")}, "v2", "a method fails in only some of the cluster's releases"},
	} {
		comparer := newTurnComparer(samples.NewProgram(behaviors), nil)
		for i, s := range test.turns {
			comparer.compare(s, i+1)
		}
		r := comparer.finish(behaviors, nil)
		if len(r.Findings) != 1 || r.Findings[0].ID != "turn/counter/Add/failing" || r.Incomplete != test.incomplete {
			t.Fatalf("%s: got %+v", test.name, r)
		}
		if got, want := r.Findings[0].Examples[0].Release, test.example; got != want {
			t.Errorf("%s: the example is of release %q, want %q", test.name, got, want)
		}
	}
}

func TestComparingAProgramWithItselfWarns(t *testing.T) {
	for own, warns := range map[string]bool{"v1": true, " v2 ": true, "v3": false, "": false} {
		var said strings.Builder
		env := &cli.Env{Getenv: func(name string) (string, bool) { return own, name == "RINGMASTER_RELEASE" }}
		env.Err = &said
		warnOfOwnRelease(env, []string{"v1", "v2"})
		if strings.Contains(said.String(), "which the cluster already runs") != warns {
			t.Errorf("release %q: got %q", own, said.String())
		}
	}
}
