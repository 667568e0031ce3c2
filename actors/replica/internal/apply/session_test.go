package apply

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
	s := NewSession("0123456789abcdef")
	add := func(sequence, lowWater uint64) *Answer {
		return s.Add(&messages.Turn{
			Request: &messages.RequestID{Client: []byte(s.Client), Sequence: sequence, LowWater: lowWater},
			Reply:   make([]byte, 4<<10),
		}, 1, sequence, 4<<10)
	}
	const count = 8192
	for q := range uint64(count) {
		add(q+1, 1)
	}
	if size := proto.Size(s.row()); size > 9<<20 || s.Answers.Count != count {
		t.Errorf("a row of %d bytes with %d answers, want all of them and at most 9 MiB", size, s.Answers.Count)
	}
	if s.Answers.Get(1).Dropped || !s.Answers.Get(count).Dropped {
		t.Error("want the newest replies dropped and the older ones kept")
	}
	if a := add(count+1, count); a.Dropped || s.replyBytes != len(a.Reply) {
		t.Errorf("after the client had its answers: dropped %v, %d bytes", a.Dropped, s.replyBytes)
	}
	for q := range uint64(SessionAnswersMax) {
		s.Add(&messages.Turn{
			Request:   &messages.RequestID{Client: []byte(s.Client), Sequence: count + 2 + q, LowWater: count},
			Rejection: &messages.Rejection{Code: "no", Message: strings.Repeat("x", 1024)}, Digest: math.MaxUint64,
			Content: math.MaxUint64,
		}, 1, q, 4<<10)
	}
	last := s.Answers.Get(count + 1 + SessionAnswersMax)
	if size := proto.Size(s.row()); size > actors.TurnBytesMax || last.Rejection.GetCode() != "no" ||
		last.Rejection.GetMessage() != "" || !last.Dropped {
		t.Errorf("a row of %d bytes that ends with %+v, want at most %d and a rejection without text",
			size, last, actors.TurnBytesMax)
	}
	if again := sessionOf(s.Client, s.row()); again.replyBytes != s.replyBytes {
		t.Errorf("%d bytes after a restart, want %d", again.replyBytes, s.replyBytes)
	}
}

func TestReusingAnswersChangesNoRow(t *testing.T) {
	want := NewSession("0123456789abcdef")
	got := NewSession("0123456789abcdef")
	// Requests in order, pipelined, overtaken, late and repeated, as sequence and low-water mark.
	for i, id := range [][2]uint64{{1, 1}, {2, 2}, {3, 2}, {5, 3}, {4, 3}, {6, 6}, {2, 1}, {6, 6}, {30, 7}, {7, 7}, {31, 30}, {0, 31}} {
		turn := &messages.Turn{
			Request: &messages.RequestID{Sequence: id[0], LowWater: id[1]}, Reply: make([]byte, i), Fenced: i%3 == 0,
		}
		want.Add(turn, 1, uint64(i), 8)
		got.addReusing(turn, 1, uint64(i), 8)
		if !proto.Equal(got.row(), want.row()) || got.replyBytes != want.replyBytes {
			t.Fatalf("after request %v: got %v with %d bytes, want %v with %d", id, got.row(), got.replyBytes, want.row(), want.replyBytes)
		}
	}
}
