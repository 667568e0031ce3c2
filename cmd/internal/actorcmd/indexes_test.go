package actorcmd

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestIndexedValuesStayText(t *testing.T) {
	for value, want := range map[string]string{"São Paulo": "São Paulo", "a ": `"a "`, "\x1b[31m\n": `"\x1b[31m\n"`} {
		if got := valueCell(value); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestListedStatesStayText(t *testing.T) {
	var p term.Page
	listText(&p, &apitypes.ListView{Actors: []apitypes.ListedView{
		{Key: "a", ListedState: &apitypes.ListedState{State: []byte("{\"note\":\"\u009b31m\"}"), Outdated: true}},
	}}, 0)
	if got := p.String(); strings.Contains(got, "\u009b") ||
		!strings.Contains(got, `{"note":`) || !strings.Contains(got, "1 state of an older") {
		t.Errorf("got %q", got)
	}
}
