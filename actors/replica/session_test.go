package replica

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/messages"
)

// A client that never confirms an answer is refused in the end, until it does.
func TestFullSession(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	if got := askMaster(g, command(t, "x", "Add", 1, 1)); got.GetCode() != messages.Code_CODE_OK {
		t.Fatal(got)
	}
	next := command(t, "x", "Add", 1, apply.SessionAnswers+1)
	s := g.master().master.session(g.master().rows.Partitions()[0], next.GetRequest().GetClient())
	for q := uint64(2); q <= apply.SessionAnswers; q++ {
		s.Answers.Add(q, &apply.Answer{Sequence: q, Index: 1})
	}
	if got := askMaster(g, next); got.GetCode() != messages.Code_CODE_INVALID || !strings.Contains(got.GetMessage(), "raise low_water") {
		t.Errorf("a request too many: got %v", got)
	}
	if got := askMaster(g, command(t, "x", "Add", 1, 1)); got.GetCode() != messages.Code_CODE_OK || !got.GetReplayed() {
		t.Errorf("a retry: got %v", got)
	}
	outcome := &messages.Call{Question: &messages.Question{Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: next.GetRequest()}}}}
	if got := askMaster(g, outcome); got.GetCode() != messages.Code_CODE_INVALID {
		t.Errorf("an outcome that needs a fence: got %v", got)
	}
	next.Request.LowWater = 2
	if got := askMaster(g, next); got.GetCode() != messages.Code_CODE_OK {
		t.Errorf("after one answer was confirmed: got %v", got)
	}
}
