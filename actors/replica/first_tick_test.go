package replica

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// heldWorkers runs every job at once, but leaves it to the test to return the results.
type heldWorkers struct{ jobs []*turns.Job }

func (*heldWorkers) Wants(bool) bool { return true }
func (*heldWorkers) Backlog() int    { return 0 }

func (w *heldWorkers) Start(j *turns.Job) bool {
	j.Run()
	w.jobs = append(w.jobs, j)
	return true
}

// A group that a split created can have a master before its first tick. The node's uptime must
// not count toward the time limit of a turn that runs then.
func TestTurnBeforeTheFirstTickKeepsItsTimeLimit(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{TurnTicks: 20})
	g.ticks(100)
	g.kill("A")
	g.start("A")
	n, workers := g.nodes["A"], &heldWorkers{}
	n.host.masters.Turns.Workers = workers
	n.system.Root.Send(n.pid, &Campaign{})
	g.passes()
	reply := g.try(command(t, "x", "Add", 1, 1))
	g.passes()
	if len(workers.jobs) != 1 {
		t.Fatalf("%d jobs run, want 1; the reply is %v", len(workers.jobs), reply())
	}
	g.ticks(1)
	workers.jobs[0].Done()
	g.passes()
	if got := reply(); got.GetCode() != messages.Code_CODE_OK {
		t.Fatalf("the reply is %v, want success", got)
	}
}
