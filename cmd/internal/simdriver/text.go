package simdriver

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/scenarios"
)

// Print prints the verdict, and the coverage or the failure.
func (s *Summary) Print(p *term.Page) {
	tint, verdict := term.Green, "SOUND"
	scope := "   " + s.Coverage.Scope()
	if s.Failure != nil {
		tint, verdict, scope = term.Red, "BROKEN", ""
	} else if s.Unfinished != nil {
		tint, verdict, scope = term.Yellow, "INCOMPLETE", ""
	} else if len(s.Missing) > 0 {
		tint, verdict = term.Yellow, "INCOMPLETE"
	}
	p.Linef("%s  %s   %s of virtual time   %s operations%s", p.Paint(tint, verdict), term.Quantity(s.Seeds, "seed"),
		s.VirtualText(), term.Thousands(int64(s.Operations)), scope)
	switch {
	case s.Failure != nil:
		s.Failure.Print(p)
		if p.Wide {
			p.Linef("")
			s.printStatistics(p)
		}
	case s.Unfinished != nil: // the speed explains it
		s.printStatistics(p)
		s.Unfinished.Print(p)
	default:
		s.printStatistics(p)
		s.printCoverage(p)
	}
}

func (s *Summary) printStatistics(p *term.Page) {
	if slices.ContainsFunc(s.Scenarios, isScenario) {
		p.Wrapped("  runs     ", "           ", strings.Join(s.Scenarios, ", "))
	}
	p.Linef("  speed    %.0f virtual seconds per second and process", s.Speed)
	p.Linef("  checks   %s turns repeated; %s repeated with the same result",
		term.Thousands(int64(s.Replayed)), term.Quantity(s.Repeated, "seed"))
	printCounts(p, "faults", s.Faults)
	if p.Wide {
		printCounts(p, "states", s.Probes)
	} else {
		p.Linef("  states   reached %d kinds of rare states; -o wide lists them", len(s.Probes))
	}
}

func (s *Summary) printCoverage(p *term.Page) {
	if p.Wide {
		printCounts(p, "effects", s.Coverage.Effects)
	}
	p.Linef("  lines    %s", s.Lines.summary())
	p.Paragraphs(s.Coverage.Table(), s.Coverage.Basis(), s.Coverage.Findings())
	hasUnreached := s.Lines != nil && len(s.Lines.Unreached) > 0
	if hasUnreached {
		for _, r := range s.Lines.Unreached {
			p.Paragraphs(r.text(p.Wide))
		}
	}
	if codes := s.warningCodes(); len(codes) > 0 {
		p.Linef("")
		p.Wrapped("", "", "See docs/guides/simulate.md#warnings for "+strings.Join(codes, ", ")+".")
	}
	switch {
	case s.replays:
		p.Linef("")
		p.Linef("The saved requests cause no failure. To try others, run without --requests.")
	case (len(s.Missing) > 0 || hasUnreached) && slices.Contains(s.Scenarios, scenarios.Generated):
		p.Linef("")
		p.Linef("To reach more, raise --seeds, or suggest values: --hint kind.Method.field=value")
	}
}

// printCounts prints sorted counts after a title.
func printCounts(p *term.Page, title string, of map[string]int) {
	var list []string
	for _, name := range slices.Sorted(maps.Keys(of)) {
		list = append(list, fmt.Sprintf("%s %s", name, term.Thousands(int64(of[name]))))
	}
	for i, line := range wrap(list, term.LineWidth-11) {
		if i > 0 {
			title = ""
		}
		p.Linef("  %-8s %s", title, line)
	}
}

func (s *Summary) warningCodes() []string {
	codes := map[string]bool{}
	for _, w := range s.Coverage.WarningDetails {
		codes[w.Code] = true
	}
	return slices.Sorted(maps.Keys(codes))
}

// timelineShown limits the printed lines of a timeline.
const timelineShown = 60

// actorsShown limits the printed names of actors.
const actorsShown = 8

// Print prints the violation, its timeline and how to repeat it.
func (f *Failure) Print(p *term.Page) {
	p.Linef("")
	p.Linef("%s: %s", f.Run(), f.Violations[0])
	if more := len(f.Actors) - actorsShown; more > 0 {
		p.Linef("actors involved: %s and %d more", strings.Join(f.Actors[:actorsShown], ", "), more)
	} else if len(f.Actors) > 0 {
		p.Linef("actors involved: %s", strings.Join(f.Actors, ", "))
	}
	title := "changed by:"
	for _, line := range f.ChangedBy {
		p.Linef("%-16s %s", title, line)
		title = ""
	}
	if f.Requests < f.RequestsBefore {
		p.Linef("%s made; reduced to %d", term.Quantity(f.RequestsBefore, "request"), f.Requests)
	}
	switch {
	case f.FaultsBefore > 0 && !f.reduced:
		p.Linef("%d faults injected; --shrink finds out whether they matter:", f.FaultsBefore)
	case f.FaultsBefore > 0 && len(f.Faults) == 0:
		p.Linef("%d faults injected; none is needed to fail:", f.FaultsBefore)
	case f.FaultsBefore > 0:
		p.Linef("%d faults injected; these are enough to fail:", f.FaultsBefore)
	}
	p.Linef("")
	lines := f.excerpt
	if lines == nil {
		lines = f.Timeline
	}
	if p.Wide && f.wide != nil {
		lines = f.wide
	}
	for _, line := range lines {
		p.Linef("%s", line)
	}
	p.Linef("")
	if f.Picture != "" {
		p.Linef("picture  %s", f.Picture)
	}
	if f.Report != "" {
		p.Linef("report   %s", f.Report)
	}
	p.Linef("repeat   %s", f.Again)
}

// wrap joins parts into lines of limited width.
func wrap(parts []string, width int) []string {
	var lines []string
	for _, part := range parts {
		if n := len(lines); n > 0 && len(lines[n-1])+3+len(part) <= width {
			lines[n-1] = strings.Join([]string{lines[n-1], part}, "   ")
		} else {
			lines = append(lines, part)
		}
	}
	return lines
}
