package rehearsal

import (
	"testing"
)

func TestSimulationWithoutAFailureAddsNoFinding(t *testing.T) {
	var r Report
	s := &Simulation{Actors: 10, Of: 100}
	r.AddSimulation(s)
	if r.Simulation != s || len(r.Findings) != 0 {
		t.Errorf("the report has the simulation %+v and the findings %v", r.Simulation, r.Findings)
	}
}
