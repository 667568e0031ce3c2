package history

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

func TestSkipPassesLostNumbers(t *testing.T) {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	at := func(d time.Duration) int64 { return began.Add(d).UnixNano() }
	era := Skip(0, at(0))
	for name, c := range map[string]struct {
		kept, lost uint64
		now        int64
	}{
		"numbers of an earlier release": {100, 5_000_000, at(0)},
		"the end of an era":             {era + 100, era + 500_000, at(time.Second)},
		"a whole era":                   {era + 100, Skip(era+200, at(time.Hour)) + 100, at(time.Hour + time.Second)},
		"all numbers":                   {0, era + 100, at(time.Second)},
		"after clocks were corrected":   {era + 100, era + 5_000_000, at(-time.Hour)},
	} {
		next := Skip(c.kept, c.now) + 1
		if next <= c.lost || !Follows(c.kept, next) || RunStart(next+7) != next {
			t.Errorf("%s: %d follows %d; want the start of a run above %d", name, next, c.kept, c.lost)
		}
	}
	if got := Skip(era+5, at(0)); got != era+5 {
		t.Errorf("an era at the same time continues at %d, want %d", got, era+5)
	}
	if Follows(era+1, era+3) || Follows(5, alignment+1) || Follows(era+1, era+1) {
		t.Error("a gap within a run, or a repeated number, is accepted")
	}
}

func TestLeft(t *testing.T) {
	mark := func(index uint64, second int64) *messages.LogMark {
		return &messages.LogMark{Index: index, Time: second * 1e9}
	}
	// The log had entry 90 at second 50, went back to entry 20, and continued at second 60.
	eras := WithEra(WithEra(nil, mark(2, 1)), mark(21, 60))
	end := mark(70, 80)
	for _, c := range []struct {
		mark *messages.LogMark
		want bool
	}{
		{mark(20, 10), false},
		{mark(15, 50), false},
		{mark(21, 11), true},
		{mark(60, 40), true},
		{mark(90, 50), true},
		{mark(21, 60), false},
		{mark(70, 80), false},
		{mark(60, 81), true},
		{mark(60, 0), false},
		{mark(71, 0), true},
	} {
		if got := Left(c.mark, end, eras); got != c.want {
			t.Errorf("Left(%v) = %v, want %v", c.mark, got, c.want)
		}
	}
	for i := range uint64(2 * erasMax) {
		eras = WithEra(eras, mark(100+i, 90))
	}
	if len(eras) != erasMax || eras[0].GetIndex() != 100+erasMax {
		t.Errorf("the log remembers %v, want the newest %d eras", eras, erasMax)
	}
}
