package replica

import (
	"math"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// A session is one row, which has to fit into a message between nodes whatever its client
// asks and never confirms.
func TestSessionsStaySmallEnoughToTravel(t *testing.T) {
	s := newSession("0123456789abcdef")
	add := func(sequence, lowWater uint64) *answer {
		return s.add(&messages.Turn{
			Request: &messages.RequestID{Client: []byte(s.client), Sequence: sequence, LowWater: lowWater}, Reply: make([]byte, 4<<10),
		}, 1, sequence, 4<<10)
	}
	const count = 8192
	for q := range uint64(count) {
		add(q+1, 1)
	}
	if size := proto.Size(s.row()); size > 9<<20 || s.answers.count != count {
		t.Errorf("a row of %d bytes with %d answers, want all of them and at most 9 MiB", size, s.answers.count)
	}
	if s.answers.get(1).dropped || !s.answers.get(count).dropped {
		t.Error("the newest replies are to be left out, and the older ones kept")
	}
	if a := add(count+1, count); a.dropped || s.replyBytes != len(a.reply) {
		t.Errorf("after the client had its answers: dropped %v, %d bytes", a.dropped, s.replyBytes)
	}
	for q := range uint64(sessionAnswers) {
		s.add(&messages.Turn{
			Request:   &messages.RequestID{Client: []byte(s.client), Sequence: count + 2 + q, LowWater: count},
			Rejection: &messages.Rejection{Code: "no", Message: strings.Repeat("x", 1024)}, Digest: math.MaxUint64, Content: math.MaxUint64,
		}, 1, q, 4<<10)
	}
	last := s.answers.get(count + 1 + sessionAnswers)
	if size := proto.Size(s.row()); size > actors.TurnBytesMax || last.rejection.GetCode() != "no" || last.rejection.GetMessage() != "" || !last.dropped {
		t.Errorf("a row of %d bytes that ends with %+v, want at most %d and a rejection without text", size, last, actors.TurnBytesMax)
	}
	if again := sessionOf(s.client, s.row()); again.replyBytes != s.replyBytes {
		t.Errorf("%d bytes after a restart, want %d", again.replyBytes, s.replyBytes)
	}
}

// A client that never confirms an answer is refused in the end, until it does.
func TestFullSession(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	if got := askMaster(g, command(t, "x", "Add", 1, 1)); got.GetCode() != messages.Code_CODE_OK {
		t.Fatal(got)
	}
	next := command(t, "x", "Add", 1, sessionAnswers+1)
	s := g.master().master.session(g.master().partitions()[0], next.GetRequest().GetClient())
	for q := uint64(2); q <= sessionAnswers; q++ {
		s.answers.add(q, &answer{sequence: q, index: 1})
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
