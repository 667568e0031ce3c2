package rehearsal

import "github.com/ringmaster/ringmaster/cmd/internal/simdriver"

// Simulation is the result of running the scenarios on a sample of the backup.
type Simulation struct {
	// Skipped says why nothing ran; empty if the simulation ran.
	Skipped string `json:"skipped,omitempty"`
	// Actors counts the actors of the sample, and Of the actors of the backup.
	Actors int `json:"actors"`
	Of     int `json:"of"`
	// Result has the same fields as the result of the command sim.
	Result *simdriver.Summary `json:"result,omitempty"`
}

// AddSimulation adds a simulation, and a finding if it failed.
func (r *Report) AddSimulation(s *Simulation) {
	r.Simulation = s
	if s.Result == nil || s.Result.Failure == nil {
		return
	}
	f := s.Result.Failure
	advice := "The timeline below shows how."
	if s.Actors < s.Of {
		advice += " If the cause is an actor that the sample lacks, raise --sample."
	}
	r.Add(Finding{Problem: Problem{
		Check: "simulation", Subject: f.Scenario, Severity: Breaks, Text: "The simulation fails: " + f.Violations[0] + ".", Advice: advice,
	}})
}
