package coverage

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/schema"
)

// Warning describes a likely mistake; see docs/guides/simulate.md.
type Warning struct {
	// Code names the check, such as "stale_timer".
	Code string `json:"code"`
	// Kind and Handler locate the code to change. In a workflow, Handler is the task, method or signal
	// of the step.
	Kind    string `json:"kind"`
	Handler string `json:"handler"`
	// Text says what happened, and is the key in [Report].Warnings. Fix says what to do.
	Text string `json:"text"`
	Fix  string `json:"fix"`
	// Count is how often it happened.
	Count int `json:"count"`
	// Actor, Detail and Seed describe one of those cases. Seed is 0 outside of simulations.
	Actor  string `json:"actor"`
	Detail string `json:"detail,omitempty"`
	Seed   uint64 `json:"seed,omitempty"`
}

// Evidence holds the observations from which warnings are derived. One run may refute what another suggests,
// so reports keep the evidence until all runs are added.
type Evidence struct {
	// Suspicions is keyed by each suspicion's text and conditions.
	Suspicions map[string]Suspicion `json:"suspicions"`
	// Facts are what any run has shown.
	Facts map[string]bool `json:"facts"`
}

// Suspicion is a warning with conditions.
type Suspicion struct {
	Warning
	// Needs is the least Count.
	Needs int `json:"needs,omitempty"`
	// Unless lists facts, each of which refutes it.
	Unless []string `json:"unless,omitempty"`
}

// Warn adds the cases of suspicions, and facts. It then updates Warnings and WarningDetails.
func (r *Report) Warn(e Evidence) {
	if len(e.Suspicions)+len(e.Facts) == 0 {
		return
	}
	if r.Evidence == nil {
		r.Evidence = &Evidence{}
	}
	for _, s := range e.Suspicions {
		r.Evidence.Suspect(s)
	}
	for fact := range e.Facts {
		r.Evidence.Note(fact)
	}
	r.decide()
}

// Suspect adds Count cases, or one if Count is 0. The example is the first one of the lowest seed, so the
// order in which runs are added does not matter.
func (e *Evidence) Suspect(s Suspicion) {
	s.Count = max(1, s.Count)
	key := strings.Join(append([]string{s.Text}, s.Unless...), "; unless ")
	if old, ok := e.Suspicions[key]; ok {
		count := old.Count + s.Count
		if old.Seed <= s.Seed {
			s = old
		}
		s.Count = count
	} else if e.Suspicions == nil {
		e.Suspicions = map[string]Suspicion{}
	}
	e.Suspicions[key] = s
}

// Note adds a fact.
func (e *Evidence) Note(fact string) {
	if e.Facts == nil {
		e.Facts = map[string]bool{}
	}
	e.Facts[fact] = true
}

// decide turns the suspicions that hold into warnings. Suspicions with the same text may describe the same
// cases, so only the most frequent of them counts.
func (r *Report) decide() {
	e, holding := r.Evidence, map[string]Warning{}
	for _, key := range sorted(e.Suspicions) {
		s := e.Suspicions[key]
		delete(r.Warnings, s.Text)
		refuted := slices.ContainsFunc(s.Unless, func(fact string) bool { return e.Facts[fact] })
		if !refuted && s.Count >= s.Needs && s.Count > holding[s.Text].Count {
			holding[s.Text] = s.Warning
		}
	}
	r.WarningDetails = []Warning{}
	if r.Warnings == nil {
		r.Warnings = map[string]int{}
	}
	for _, text := range sorted(holding) {
		r.Warnings[text] = holding[text].Count
		r.WarningDetails = append(r.WarningDetails, holding[text])
	}
}

// errorMax limits the error of a method in a line, in bytes.
const errorMax = 300

// warningLines returns each warning and each method that failed, with its example and its fix.
func (r *Report) warningLines() (lines []string) {
	add := func(text string, w Warning) {
		lines = append(lines, "warning  "+text)
		if w.Actor != "" {
			lines = append(lines, "         example: "+w.example())
		}
		if w.Fix != "" {
			lines = append(lines, "         "+printable(w.Fix))
		}
	}
	for _, text := range sorted(r.Warnings) {
		var w Warning
		i, ok := slices.BinarySearchFunc(r.WarningDetails, text, func(w Warning, text string) int { return cmp.Compare(w.Text, text) })
		if ok {
			w = r.WarningDetails[i]
		}
		add(fmt.Sprintf("%s (%dx)", printable(text), r.Warnings[text]), w)
	}
	for _, name := range sorted(r.Methods) {
		if m := r.Methods[name]; m.Error != "" {
			add(name+" failed: "+printable(schema.Clip(m.Error, errorMax)),
				Warning{Actor: m.ErrorActor, Fix: "Fix the handler, or return actors.Reject if the request is at fault."})
		}
	}
	return lines
}

func (w Warning) example() string {
	text := printable(w.Actor)
	if w.Seed != 0 {
		text += fmt.Sprintf(" in seed %d", w.Seed)
	}
	if w.Detail != "" {
		text += ", " + printable(w.Detail)
	}
	return text
}
