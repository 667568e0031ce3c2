package master

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

func outcomeOf(c *messages.Call) *messages.Call {
	return &messages.Call{
		Question: &messages.Question{
			Question: &messages.Question_Outcome{Outcome: &messages.AskOutcome{Request: c.GetRequest()}},
		},
	}
}

func TestFencedRequestNeverRuns(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	late := command("x", "Add", 1, 1)
	f.log.holdEntries = true
	asked := f.call(outcomeOf(late))
	if asked.Reply != nil {
		t.Fatalf("answered %v before the fence was committed", asked)
	}
	f.log.holdEntries = false
	f.passes()
	outcome := &messages.OutcomeOf{}
	if err := proto.Unmarshal(asked.GetPayload(), outcome); err != nil ||
		outcome.GetState() != messages.OutcomeState_OUTCOME_STATE_FENCED {
		t.Errorf("the outcome is %v, %v", outcome, err)
	}
	if got := f.call(late); got.GetCode() != messages.Code_CODE_FENCED || f.call(getOf("x")).value() != 0 {
		t.Errorf("the late request got %v", got)
	}
}

// A client that never confirms an answer is eventually refused, until it confirms one.
func TestFullSession(t *testing.T) {
	f := newFixture(t, shared.Limits{})
	f.call(command("x", "Add", 1, 1))
	next := command("x", "Add", 1, apply.SessionAnswersMax+1)
	s := f.sessions.get(f.state.Partitions()[0], next.GetRequest().GetClient())
	for q := uint64(2); q <= apply.SessionAnswersMax; q++ {
		s.Answers.Add(q, &apply.Answer{Sequence: q, Index: 1})
	}
	if got := f.call(next); got.GetCode() != messages.Code_CODE_INVALID ||
		!strings.Contains(got.GetMessage(), "raise low_water") {
		t.Errorf("a request too many: got %v", got)
	}
	if got := f.call(command("x", "Add", 1, 1)); got.value() != 1 || !got.GetReplayed() {
		t.Errorf("a retry: got %v", got)
	}
	if got := f.call(outcomeOf(next)); got.GetCode() != messages.Code_CODE_INVALID {
		t.Errorf("an outcome that needs a fence: got %v", got)
	}
	next.Request.LowWater = 2
	if got := f.call(next); got.value() != 2 {
		t.Errorf("after one answer was confirmed: got %v", got)
	}
}
