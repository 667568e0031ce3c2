package operatecmd

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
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

func TestWideFormatIsOfferedOnlyForTheTurnsThatItLists(t *testing.T) {
	var out strings.Builder
	env := &cli.Env{Terminal: term.Terminal{Out: &out, Err: &out}}
	all := mistakes{otherData: {lines: make([]differenceLine, differencesShown+2), omitted: 5}}
	if err := all.print(env, "table"); err != nil {
		t.Fatal(err)
	}
	want := "2 more turns stored other data; -o wide lists them\n" +
		"warning: 5 more turns stored other data; to list them, shorten the period"
	if got := strings.TrimSpace(out.String()); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
