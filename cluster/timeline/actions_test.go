package timeline

import (
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

func TestARepairIsOneEvent(t *testing.T) {
	part := access.Entry{Identity: "ops", Action: "replace actors", Target: "7 actors: a/1", Result: access.ResultOK}
	const want = "ops requested: replace 7 actors: a/1"
	if got := actionEvent(&part).Text; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	part.Repair, part.Actors = "r1", 7
	node := &Report{Actions: []access.Entry{part}}
	if got := repairEvents([]*Report{node, node, node}, false); len(got) != 1 || got[0].Text != "repair r1 sent 21 changes to actors" {
		t.Errorf("got %+v", got)
	}
}

func TestARepairShowsItsFailures(t *testing.T) {
	node := &Report{Actions: []access.Entry{
		{Repair: "r1", Actors: 7, Result: access.ResultOK},
		{Repair: "r1", Actors: 2, Result: access.ResultFailed},
	}}
	const want = "repair r1 sent 7 changes to actors; 2 attempts failed"
	if got := repairEvents([]*Report{node}, false); len(got) != 1 || got[0].Text != want {
		t.Errorf("got %+v, want %q", got, want)
	}
}
