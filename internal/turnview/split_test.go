package turnview

import (
	"fmt"
	"strings"
	"testing"
)

// A transaction of a, b and c. Each has its own log, with its prepared turn in entry 10 and its decision in entry 20.
func TestSplitFinder(t *testing.T) {
	const now = 1000 * partsApart
	all, session := []string{"a", "b", "c"}, []byte("tx")
	parts := map[string]*Part{
		"a?":       {Index: 10, ID: "t", Actors: all, Prepared: true},
		"b?":       {Index: 10, ID: "t", Actors: all, Place: 1, Prepared: true, After: 10, Session: session, Number: 1, LowWater: 1},
		"c":        {Index: 20, ID: "t", Actors: all, Place: 2, After: 10, Session: session, Number: 2, LowWater: 1},
		"b":        {Index: 20, ID: "t", Actors: all[:2], Place: 1, Decides: true, After: 20, Session: session, Number: 1, LowWater: 1},
		"a":        {Index: 20, Actors: all[:1], Decides: true, After: 20},
		"rejected": {Index: 20, ID: "t", Actors: all, Place: 2, Rejected: true, After: 10, Session: session, Number: 2, LowWater: 1},
		"later":    {Index: 30, ID: "u", Actors: []string{"x", "c"}, Place: 1, Rejected: true, Session: session, Number: 16, LowWater: 16},
	}
	for _, test := range []struct {
		name, parts string
		start       uint64
		// want has the kept, the lost and the uncertain actors.
		want string
	}{
		{"complete", "a? a b? b c", 1, ""},
		{"the first part is lost", "b? b c", 1, "[b c] [a] []"},
		{"the last part is lost", "a? a b? b", 1, "[a b] [c] []"},
		{"only the first part remains", "a? a", 1, "[a] [b c] []"},
		{"only the last part remains", "c", 1, "[c] [a b] []"},
		{"a decision is lost", "a? a b? c", 1, "[a c] [] [b]"},
		{"the first actor still waits", "a? c", 1, ""},
		{"the first actor had stopped waiting", "a? b? b c later", 1, "[b c] [] [a]"},
		{"the first actor waits, but the second has decided", "a? b? b", 1, "[a b] [] [c]"},
		{"the others continue without the first actor", "b?", 1, "[] [a] [b c]"},
		{"the logs are too short to tell", "c", 10, "[c] [] [a b]"},
		{"nothing was committed", "rejected", 1, ""},
		{"the prepared turns have left the logs", "a b c", 11, ""},
		{"the other parts have left the logs", "c", 21, ""},
	} {
		f := NewSplitFinder()
		for name := range strings.FieldsSeq(test.parts) {
			parts[name].Time = now
			f.Add(parts[name])
		}
		got, start := "", LogStart{Index: test.start}
		if test.start > 1 {
			start.Time = now
		}
		for _, s := range f.Find(func(string) (LogStart, bool) { return start, true }) {
			got += fmt.Sprint(s.Kept, s.Lost, s.Uncertain)
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestTopicsSplitNoTransaction(t *testing.T) {
	// The keys have the kept, the lost and the uncertain actors.
	for split, want := range map[string]string{
		"a|T|": "", "T|a|": "", "T||a": "", "a b|T|": "", "T|a b|": "",
		"a T|b|": "[a] [b] []", "a|T|b": "[a] [] [b]", "T||a b": "[] [] [a b]", "a|b|": "[a] [b] []",
	} {
		lists := strings.Split(strings.ReplaceAll(split, "T", "ringmaster-topic/news"), "|")
		given := SplitTransaction{Kept: strings.Fields(lists[0]), Lost: strings.Fields(lists[1]), Uncertain: strings.Fields(lists[2])}
		got := ""
		for _, s := range WithoutTopics([]SplitTransaction{given}) {
			got = fmt.Sprint(s.Kept, s.Lost, s.Uncertain)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", split, got, want)
		}
	}
}
