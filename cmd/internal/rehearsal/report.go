package rehearsal

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// Report is the result of a rehearsal.
type Report struct {
	Backup Backup `json:"backup"`
	// Breaks counts the findings with that severity.
	Breaks int `json:"breaks"`
	// Findings are sorted, those that break first.
	Findings []Finding `json:"findings"`
	Release
	// Simulation is nil if none ran.
	Simulation *Simulation `json:"simulation"`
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

func newReport(m *messages.BackupManifest) *Report {
	return &Report{Findings: []Finding{}, Backup: Backup{
		ID: m.GetId(), Time: time.Unix(0, m.GetTime()).UTC(), Partitions: int(m.GetTable().GetPartitionCount()),
		Lost: append([]uint64{}, m.GetLost()...),
	}}
}

// Add adds findings.
func (r *Report) Add(findings ...Finding) {
	for _, f := range findings {
		if f.Examples == nil {
			f.Examples = []Example{}
		}
		if f.Severity == Breaks {
			r.Breaks++
		}
		r.Findings = append(r.Findings, f)
	}
	slices.SortFunc(r.Findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(a.Severity, b.Severity), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Check, b.Check),
			cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Text, b.Text), cmp.Compare(a.Advice, b.Advice))
	})
}
