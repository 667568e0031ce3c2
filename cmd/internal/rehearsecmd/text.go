package rehearsecmd

import (
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func reportText(p *term.Page, r *rehearsal.Report) {
	for _, f := range r.Findings {
		p.Data(term.Printable(string(f.Severity) + " " + f.Check + " " + f.Kind + " " + f.Subject + ": " + f.Text))
	}
	releaseText(p, r)
	simulationText(p, r)
}

// summaryLine adds a line to the list of what was checked.
func summaryLine(p *term.Page, label, text string) {
	const indent = "                 "
	p.Wrapped(("  " + label + indent)[:len(indent)], indent, text)
}
