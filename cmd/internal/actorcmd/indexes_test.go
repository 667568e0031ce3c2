package actorcmd

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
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
	listText(&p, &api.ListView{Actors: []api.ListedView{
		{Key: "a", ListedState: &api.ListedState{State: []byte("{\"note\":\"\u009b31m\"}"), Outdated: true}},
	}})
	if got := p.String(); strings.Contains(got, "\u009b") || !strings.Contains(got, `{"note":`) || !strings.Contains(got, "1 state of an older") {
		t.Errorf("got %q", got)
	}
}
