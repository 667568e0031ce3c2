package operatecmd

import (
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/internal/pointintime"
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
	env := &cli.Env{Out: &out, Err: &out}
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

func TestErasureSettlesIncomparableTurnsOutsideTransactions(t *testing.T) {
	type turn = messages.Turn
	const undecodable = "\xff"
	deletion := &messages.StateChange{Change: &messages.StateChange_Deleted{Deleted: true}}
	erasure := &turn{Key: "a", Erasure: &messages.Erasure{}}
	for _, test := range []struct {
		name    string
		turns   []*turn
		warning string
	}{
		{"no erasure", []*turn{{Key: "a"}, {Key: "b"}, {Key: "a"}}, "3 turns, such as Pay of account/a "},
		{"the only actor", []*turn{{Key: "a"}, {Key: "a"}, erasure}, ""},
		{"one of two actors", []*turn{{Key: "a"}, {Key: "b"}, erasure}, "1 turn, such as Pay of account/b "},
		{"a later turn", []*turn{{Key: "a"}, erasure, {Key: "a"}}, "1 turn, such as Pay of account/a "},
		{"a transaction", []*turn{{Key: "a", Decides: true, Sample: []byte(undecodable)}, erasure}, "the cause is hidden"},
	} {
		s := &turnSelection{byRelease: releaseFilter{name: "v2", ifDifferent: true}}
		s.id.Kind = "account"
		var counts releaseCounts
		mark := s.marker(&counts)
		for i, logged := range test.turns {
			logged.Kind, logged.Method, logged.State = "account", "Pay", deletion
			mark(pointintime.Turn{Turn: logged, Release: "v2", Time: time.Unix(int64(i), 0)})
		}
		var said strings.Builder
		if err := s.byRelease.report(&cli.Env{Err: &said}, "table", &counts); err != nil {
			t.Fatal(err)
		}
		if err := counts.incomplete(); (err == nil) != (test.warning == "") || !strings.Contains(said.String(), test.warning) {
			t.Errorf("%s: got %q and the error %v, want %q", test.name, &said, err, test.warning)
		}
	}
}
