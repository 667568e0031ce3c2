package operatecmd

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestUndoNamesTheTasksThatStayCanceled(t *testing.T) {
	var f selectedTurns
	f.countEffects(&messages.Turn{Works: []*messages.Work{{}}, CanceledTasks: []uint64{1, 2}, StoppedTasks: []uint64{3}})
	want := "1 task, 3 task cancellations"
	if got := f.effectsText(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
