package doctor

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestScrubActors(t *testing.T) {
	got := []apitypes.FailingActor{
		{Actor: "room/alice", Reason: "Post panicked: secret panicked"}, {Actor: "room/bob", Reason: "Post timed out"},
	}
	scrubActors(got)
	want := []apitypes.FailingActor{{Actor: "room/(removed)", Reason: "Post panicked"}, {Actor: "room/(removed)", Reason: "Post timed out"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestScrubLog(t *testing.T) {
	for _, test := range []struct{ name, line, want string }{
		{
			"engine", `time=1 level=WARN msg="link is down" node=n1 cause="no \"route\""`,
			`time=1 level=WARN msg="link is down" node=n1 cause="no \"route\""`,
		},
		{
			"actor", `time=1 level=ERROR msg="handler panicked" node=n1 actor=a/alice method=Add panic="secret = 1" error=secret`,
			`time=1 level=ERROR msg="handler panicked" node=n1 actor=(removed) method=Add panic=(removed) error=(removed)`,
		},
		{
			"JSON", `{"time":"1","level":"INFO","msg":"x","node":"n1","text":"secret"}`,
			`{"level":"INFO","msg":"x","node":"n1","text":"(removed)","time":"1"}`,
		},
		{"other program", `secret`, "(1 line from other sources left out)"},
		{"other text before attributes", `secret time=1 level=INFO msg=x node=n1`, "(1 line from other sources left out)"},
		{"other logger", `time=1 level=INFO msg=secret`, "(1 line from other sources left out)"},
		{"other JSON", `{"msg":"secret"}`, "(1 line from other sources left out)"},
	} {
		if got := strings.TrimSpace(string(scrubLog([]byte(test.line + "\r\n")))); got != test.want {
			t.Errorf("%s: got\n%s\nwant\n%s", test.name, got, test.want)
		}
	}
}
