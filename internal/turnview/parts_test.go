package turnview

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// chain has the keys of a transaction's actors. Each pair is a segment, in a group of its own.
const chain = "abcdef"

func groupOf(key string) uint64 { return uint64(strings.Index(chain, key[:1])/2 + 1) }

// chainNumber is the ID of the send to the actor at a place.
func chainNumber(place int) *messages.RequestID {
	return &messages.RequestID{Client: []byte("tx"), Sequence: uint64(place), LowWater: 1}
}

func chainSends(place int) (sends []*messages.Send) {
	for _, key := range chain[place+1:] {
		sends = append(sends, &messages.Send{Kind: "k", Key: string(key)})
	}
	return sends
}

// chainTurn returns the final turn of the actor at a place. after is 0 within a segment.
func chainTurn(place int, after uint64) *messages.Turn {
	t := &messages.Turn{Kind: "k", Key: chain[place : place+1], Decides: true, After: &messages.LogPosition{Index: after}}
	if place == 0 {
		return t
	}
	cause := &messages.AtomicSend{}
	for _, key := range chain[:place] {
		cause.Locked = append(cause.Locked, &messages.ActorName{Kind: "k", Key: string(key)})
	}
	t.Cause = &messages.Cause{Cause: &messages.Cause_Atomic{Atomic: cause}}
	if place%2 == 0 {
		t.Request = chainNumber(place)
	} else {
		t.Unanswered = chainNumber(place)
	}
	if place >= len(chain)-2 {
		t.Decides = false
		t.Local = &messages.LocalPart{Transaction: 99, Sends: chainSends(place)}
	}
	return t
}

func chainPrepared(place int, after uint64) *messages.Turn {
	t := chainTurn(place, after)
	turn := &messages.Turn{Kind: t.GetKind(), Key: t.GetKey(), Cause: t.GetCause()}
	if place > 0 {
		turn.Request = chainNumber(place)
	}
	return &messages.Turn{Kind: t.GetKind(), Key: t.GetKey(), After: t.GetAfter(), Prepared: &messages.PreparedTurn{
		Turn: turn, Request: chainNumber(place + 1), Sends: chainSends(place),
	}}
}

// chainParts returns the parts in some entries. Each log has its prepared turns in entry 10, and its final ones in entry 20. The
// first group had applied entry 12 when it delivered its send.
func chainParts(entries string, time int64) []Part {
	turns := map[string][]*messages.Turn{
		"ab?": {chainPrepared(0, 0), chainPrepared(1, 0)},
		"cd?": {chainPrepared(2, 12), chainPrepared(3, 0)},
		"ef":  {chainTurn(5, 0), chainTurn(4, 10)},
		"cd":  {chainTurn(3, 20), chainTurn(2, 0)},
		"ab":  {chainTurn(1, 20), chainTurn(0, 0)},
	}
	page := &PartPage{}
	for name := range strings.FieldsSeq(entries) {
		index := uint64(20)
		if strings.HasSuffix(name, "?") {
			index = 10
		}
		page.add(index, &messages.Entry{Time: time, Turns: turns[name]})
	}
	return page.Parts
}

func TestAllSegmentsHaveOneID(t *testing.T) {
	parts := chainParts("ab? ab cd? cd ef", 1)
	if len(parts) != 10 {
		t.Fatalf("got %d parts, want 10", len(parts))
	}
	for _, p := range parts {
		if p.ID == "" || p.ID != parts[0].ID {
			t.Errorf("%+v lacks the ID %q", p, parts[0].ID)
		}
	}
}

func TestSplitsBetweenSegments(t *testing.T) {
	const now = 1000 * partsApart
	type starts = map[uint64]uint64
	for _, test := range []struct {
		name, entries string
		// cut has the first index of each group whose log was cut.
		cut starts
		// want has the kept, the lost and the uncertain actors.
		want string
	}{
		{"complete", "ab? ab cd? cd ef", nil, ""},
		{"the first segment is lost", "cd? cd ef", nil, "[c d e f] [a b] []"},
		{"the second segment is lost", "ab? ab ef", nil, "[a b e f] [c d] []"},
		{"the last segment is lost", "ab? ab cd? cd", nil, "[a b c d] [e f] []"},
		{"only the last segment remains", "ef", nil, "[e f] [a b c d] []"},
		{"a decision is lost", "ab? ab cd? ef", nil, "[a b e f] [] [c d]"},
		{"the first segment still waits", "ab? ef", nil, ""},
		{"the prepared turns have left the logs", "ab cd ef", starts{1: 11, 2: 11}, ""},
		{"the other segments have left the logs", "cd? cd", starts{1: 21, 3: 21}, ""},
		{"the first prepared turns have left the log", "ab cd? cd", starts{1: 11}, "[a b c d] [e f] []"},
		{"the first segment has left the log", "cd? cd", starts{1: 21}, "[a b c d] [e f] []"},
		{"the last segment has left the log", "cd? cd", starts{3: 21}, "[c d e f] [a b] []"},
		{"the log is too short to tell", "cd? cd ef", starts{1: 11}, "[c d e f] [] [a b]"},
	} {
		f := NewSplitFinder()
		for _, p := range chainParts(test.entries, now) {
			f.Add(&p)
		}
		got := ""
		for _, s := range f.Find(func(actor string) (LogStart, bool) {
			start := LogStart{Group: groupOf(strings.TrimPrefix(actor, "k/")), Index: 1}
			if index := test.cut[start.Group]; index > 0 {
				start.Index, start.Time = index, now
			}
			return start, true
		}) {
			got += strings.ReplaceAll(fmt.Sprint(s.Kept, s.Lost, s.Uncertain), "k/", "")
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}
