package inspectcmd

import (
	"slices"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// findingsPrinter prints the findings of a status, some topics at a time.
type findingsPrinter struct {
	page     *term.Page
	findings []operator.Finding
}

func (fp findingsPrinter) has(topic string) bool {
	return slices.ContainsFunc(fp.findings, func(f operator.Finding) bool { return f.Topic == topic })
}

func (fp findingsPrinter) of(topics ...string) {
	for i := range fp.findings {
		if slices.Contains(topics, fp.findings[i].Topic) {
			fp.print(&fp.findings[i])
		}
	}
}

func (fp findingsPrinter) except(topics ...string) {
	for i := range fp.findings {
		if !slices.Contains(topics, fp.findings[i].Topic) {
			fp.print(&fp.findings[i])
		}
	}
}

func (fp findingsPrinter) print(f *operator.Finding) {
	p := fp.page
	switch {
	case f.Topic == operator.TopicPlacement:
		p.Linef("  %s", p.Paint(term.Yellow, "problem: "+f.Text))
	case f.Topic == operator.TopicMoves && f.Warning:
		p.Linef("  %s", p.Paint(term.Yellow, f.Text))
	case f.Topic == operator.TopicJoining:
		p.Wrapped("  ", "    ", f.Text)
	case f.Topic == operator.TopicAccess:
		p.Wrapped("  access: ", "  ", f.Text)
	case f.Topic == operator.TopicCertificate, f.Topic == operator.TopicUpgrade:
		p.Wrapped("  ", "  ", f.Text)
	case !f.Since.IsZero():
		p.Either("  ", f.Text+" (for "+term.Ago(f.Since)+")", f.Then)
	default:
		p.Either("  ", f.Text, f.Then)
	}
}
