package timeline

import (
	"slices"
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

func TestAnOperationIsOneEvent(t *testing.T) {
	entry := func(action, target, result, operation string) access.Entry {
		return access.Entry{Address: "10.0.0.1:5", Action: action, Target: target, Result: result, Operation: operation}
	}
	const ok, failed, client = access.ResultOK, access.ResultFailed, "a client at 10.0.0.1 requested: "
	each := &Report{Actions: []access.Entry{
		entry("back up", "", ok, "scheduled-1"), entry("back up", "", ok, "b1"), entry("back up", "", ok, "b2"),
		entry("export", "user", ok, "e"), entry("inject faults", "", ok, "f"),
	}}
	one := &Report{Actions: []access.Entry{
		entry("back up", "", failed, "b2"), entry("inject faults", "n3 (isolate)", ok, "f"),
		// Neither a client's choice of the ID nor the lack of one hides an action.
		entry("drain", "n1", ok, "f"), entry("drain", "n2", ok, "f"), entry("resume work", "", ok, ""), entry("resume work", "", ok, ""),
	}}
	got := texts(actionEvents([]*Report{each, each, one}, func(string) bool { return true }))
	want := []string{
		client + "back up", client + "back up (failed)", client + "drain n1", client + "drain n2", client + "export user",
		client + "inject faults n3 (isolate)", client + "resume work", client + "resume work", "the cluster started a scheduled backup",
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestActionsKeepTheirRemovedNode(t *testing.T) {
	for want, a := range map[string]access.Entry{
		"n4": {Action: "decommission", Target: "n4"}, "n5": {Action: "inject faults", Target: "n5 (stop)"},
		"": {Action: "export", Target: "user"},
	} {
		if got := actionEvents([]*Report{{Actions: []access.Entry{a}}}, func(string) bool { return false }); got[0].Node != want {
			t.Errorf("%+v concerns the node %q, want %q", a, got[0].Node, want)
		}
	}
}
