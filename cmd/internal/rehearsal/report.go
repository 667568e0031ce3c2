package rehearsal

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/simdriver"
	"github.com/ringmaster/ringmaster/messages"
)

// Report is the result of a rehearsal.
type Report struct {
	Backup Backup `json:"backup"`
	Verdict
	// Checked is the sum over Kinds.
	Checked Counts       `json:"checked"`
	Kinds   []KindCounts `json:"kinds"`
	Release
	// Simulation is nil if none ran.
	Simulation *Simulation `json:"simulation"`
}

// Verdict has the findings of a rehearsal.
type Verdict struct {
	// Breaks counts the findings that fail the rehearsal.
	Breaks int `json:"breaks"`
	// Findings are sorted, those that break first.
	Findings []Finding `json:"findings"`
	// Uncompared says which declarations of the deployed program are unknown.
	Uncompared []string `json:"uncompared,omitempty"`

	accept []string
}

// Backup identifies the backup of a rehearsal.
type Backup struct {
	Location   string    `json:"location"`
	ID         string    `json:"id"`
	Time       time.Time `json:"time"`
	Partitions int       `json:"partitions"`
	// Lost are the partitions that a partial backup lacks.
	Lost []uint64 `json:"lost_partitions"`
}

func newReport(m *messages.BackupManifest, accept []string) *Report {
	return &Report{Verdict: Verdict{Findings: []Finding{}, accept: accept}, Kinds: []KindCounts{}, Backup: Backup{
		ID: m.GetId(), Time: time.Unix(0, m.GetTime()).UTC(), Partitions: int(m.GetTable().GetPartitionCount()),
		Lost: append([]uint64{}, m.GetLost()...),
	}}
}

// Add adds findings.
func (r *Verdict) Add(findings ...Finding) {
	for _, f := range findings {
		if f.Examples == nil {
			f.Examples = []Example{}
		}
		f.ID = strings.Join(slices.DeleteFunc([]string{f.Check, f.Kind, f.Subject}, func(part string) bool { return part == "" }), "/")
		f.Accepted = f.Severity != Note && f.acceptedBy(r.accept)
		if f.Fails() {
			r.Breaks++
		}
		r.Findings = append(r.Findings, f)
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Check, b.Check),
			cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Text, b.Text), cmp.Compare(a.Advice, b.Advice))
	})
}

func (r *Verdict) count(selects func(Finding) bool) (n int) {
	for _, f := range r.Findings {
		if selects(f) {
			n++
		}
	}
	return n
}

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
