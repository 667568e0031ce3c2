package chaos

import (
	"cmp"
	_ "embed" // the page
	"fmt"
	"html/template"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/failing"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/internal/english"
)

//go:embed report.html
var reportPage string

// page is the data of the report's template.
type page struct {
	*Result
	Command  string
	Pictures []string
	// Outcome is the verdict up to its colon, and Reason the rest.
	Outcome, Reason string
	Figures         []figure
	Calls           chart
	Charts          []chart
	Lanes           []*lane
	// Parts are the starts of the parts, and Found is the moment of the first violation.
	Parts   []tick
	Found   *tick
	Gaps    []gap
	Effects []effect
	Checked []string
	// Cause and Evidence describe the first violation, and More has the others. Diagram is an HTML page; it may be empty.
	Cause, Diagram string
	Evidence, More []string
}

// figure is a number and its label.
type figure struct{ Value, Name, Class string }

// gap is an outage with the faults at that time.
type gap struct {
	Outage
	// Share is its part of the longest one, in percent.
	Share float64
	While string
}

// effect is the effect of one type of fault.
type effect struct {
	Name, About string
	Times       int
	// Usual is the median of the longest outages, Most the longest of all.
	Usual, Most time.Duration
}

// WriteReport writes a self-contained HTML page; only the pictures are separate files in
// the same directory. command is the one that repeats the run.
func (r *Result) WriteReport(w io.Writer, command string, pictures []string) error {
	t, err := template.New("report").Funcs(template.FuncMap{
		"seconds": func(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) },
		"length":  length,
		"count":   english.Count[int],
		"percent": func(x float64) string { return fmt.Sprintf("%.2f%%", x/chartWidth*100) },
	}).Parse(reportPage)
	if err != nil {
		return fmt.Errorf("read the report's template: %w", err)
	}
	p := &page{Result: r, Command: command, Pictures: pictures, Checked: r.checked()}
	p.Outcome, p.Reason, _ = strings.Cut(r.Verdict(), ": ")
	if err := p.explain(); err != nil {
		return fmt.Errorf("draw the failure: %w", err)
	}
	p.figures()
	p.draw()
	p.gaps()
	p.effects()
	return t.Execute(w, p)
}

// length formats a duration.
func length(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// Verdict summarizes the result in a sentence.
func (r *Result) Verdict() string {
	switch {
	case len(r.Failures) > 0:
		return fmt.Sprintf("%s: %s of scenario %s failed",
			english.Count(len(r.Violations), "violation"), r.Failures[0].Rule, r.Failures[0].Scenario)
	case len(r.Violations) > 0:
		return english.Count(len(r.Violations), "violation") + ": " + causeOf(r.Violations)
	case r.NoVerdict != "":
		return "no verdict: " + r.NoVerdict
	case len(r.Undecided) > 0:
		return fmt.Sprintf("sound for %d of %d histories; checking the others timed out", r.Judged-len(r.Undecided), r.Judged) + r.scope()
	case len(r.Missing) > 0:
		return "incomplete: the data is correct, but parts of the program never ran or were not checked" + r.scope()
	default:
		return "sound: every acknowledged command took effect once, and all answers are consistent" + r.scope()
	}
}

// mistakes describes the violations that a program's handlers cause, by the guarantee that starts
// their text.
var mistakes = map[string]string{
	committed.HandlersAreDeterministic: "a handler is not deterministic",
	committed.ReplaysHaveSameEffects:   "a handler has other effects when it runs again",
	committed.HandlersStartNoGoroutine: "a handler starts a goroutine",
	committed.NumbersDoNotOverflow:     "a number overflows in a handler",
	record.NoRuntimeErrors:             "a handler has a runtime error",
	record.TextStaysValid:              "a handler makes text that is not UTF-8",
	record.QueriesChangeNothing:        "a query changes the state",
	record.EffectsAreValid:             "a node refuses the effects of a handler",
	failing.Guarantee:                  "a send, timer or task still fails at the end",
}

// causeOf sums up violations. It names the first mistake of a handler, which may explain the others.
func causeOf(violations []string) string {
	const wrongData = "the data contradicts acknowledged calls"
	first, others := "", false
	for _, text := range violations {
		guarantee, _, _ := strings.Cut(text, ": ")
		first = cmp.Or(first, mistakes[guarantee])
		others = others || mistakes[guarantee] == ""
	}
	if first != "" && others {
		return first + "; fix that first, because it may be why " + wrongData
	}
	return cmp.Or(first, wrongData)
}

// causesFirst sorts the violations so that the first is the one that the verdict names.
func (r *Result) causesFirst() {
	rank := func(text string) int {
		guarantee, _, _ := strings.Cut(text, ": ")
		switch {
		case len(r.Failures) > 0 && strings.HasPrefix(text, r.Failures[0].Rule):
			return 0
		case mistakes[guarantee] != "":
			return 1
		}
		return 2
	}
	slices.SortStableFunc(r.Violations, func(a, b string) int { return rank(a) - rank(b) })
}

// scope says how many rules of the application the verdict covers.
func (r *Result) scope() string {
	if len(r.Invariants) == 0 {
		return "; no invariants were checked"
	}
	return "; " + english.Count(len(r.Invariants), "invariant") + " held"
}

// checked describes what each workload of the run checks.
func (r *Result) checked() []string {
	about := Workloads()
	all := slices.Clone(r.Skipped)
	for _, name := range r.Scenarios {
		all = append(all, "scenario "+name+": its workloads and invariants")
	}
	var kinds []string
	for _, name := range r.Workloads {
		if text := about[name]; text != "" {
			all = append(all, name+": "+text)
		} else {
			kinds = append(kinds, name)
		}
	}
	if len(kinds) > 0 && r.Replayed > 0 {
		all = append(all, strings.Join(kinds, ", ")+": generated requests and live queries")
	} else if len(kinds) > 0 {
		all = append(all, strings.Join(kinds, ", ")+": random requests, linearizable")
	}
	if r.Replayed > 0 {
		all = append(all, fmt.Sprintf("the log: %s turns replayed, with their sends, "+
			"timers and tasks; %s updates of live queries and %s stored states compared",
			grouped(r.Replayed), grouped(r.LiveUpdates), grouped(r.StoredStates)))
	}
	return all
}

func (p *page) figures() {
	faults := 0
	for _, n := range p.Faults {
		faults += n
	}
	class := func(n int, class string) string {
		if n == 0 {
			return ""
		}
		return class
	}
	p.Figures = []figure{
		{grouped(p.Acked), "calls succeeded", ""},
		{grouped(p.Refused), "refused", class(p.Refused, "refused")},
		{grouped(p.Unknown), "unknown outcome", class(p.Unknown, "unknown")},
		{fmt.Sprint(faults), "faults", ""},
		{fmt.Sprintf("%.1f ms", p.P50Ms), "median latency", ""},
		{fmt.Sprintf("%.0f ms", p.P99Ms), "99th percentile", ""},
	}
	if len(p.Outages) > 0 {
		p.Figures = append(p.Figures, figure{length(p.Outages[0].For), "longest outage of an actor", ""})
	}
	p.Figures = append(p.Figures, figure{grouped(p.JudgedOps), fmt.Sprintf("calls checked on %s actors", grouped(p.Judged)), ""})
}

// grouped formats a number with separated thousands.
func grouped(n int) string {
	if n < 1000 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%s\u202f%03d", grouped(n/1000), n%1000)
}

func (p *page) gaps() {
	for _, o := range p.Outages {
		var while []string
		for _, e := range p.Events {
			// A fault may still have an effect shortly after its end.
			if _, fault := p.Faults[e.Kind]; fault && e.At < o.From+o.For &&
				e.At+e.For+time.Second > o.From && !slices.Contains(while, e.Kind) {
				while = append(while, e.Kind)
			}
		}
		p.Gaps = append(p.Gaps, gap{o, 100 * float64(o.For) / float64(p.Outages[0].For), strings.Join(while, ", ")})
	}
}

func (p *page) effects() {
	about := Faults()
	for _, name := range slices.Sorted(maps.Keys(p.Faults)) {
		var outages []time.Duration
		for _, e := range p.Events {
			if e.Kind == name {
				outages = append(outages, e.Outage)
			}
		}
		slices.Sort(outages)
		if len(outages) > 0 {
			p.Effects = append(p.Effects, effect{name, about[name], p.Faults[name], outages[len(outages)/2], outages[len(outages)-1]})
		}
	}
}
