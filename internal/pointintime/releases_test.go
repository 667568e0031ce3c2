package pointintime

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestTurnsHaveTheReleaseThatRanThem(t *testing.T) {
	r := newReleases()
	for i, step := range []struct {
		group, term uint64
		named       string
		turn        *messages.Turn
		want        string
	}{
		{1, 2, "v1", &messages.Turn{}, "v1"},
		{5, 2, "", &messages.Turn{}, ""},
		{1, 2, "", &messages.Turn{Prepared: &messages.PreparedTurn{}}, "v1"},
		{1, 3, "v2", &messages.Turn{Decides: true}, "v1"},
		{1, 3, "", &messages.Turn{}, "v2"},
		{1, 4, "", &messages.Turn{}, ""},
	} {
		e := &entry{group: step.group, effects: &messages.Entry{Term: step.term, Release: step.named}}
		r.enter(e)
		if got := r.turn(e, step.turn).Release; got != step.want {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}
