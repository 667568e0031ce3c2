// Package coverage is part of the engine: it records which parts of a program a verification ran,
// and which it skipped. Simulations, chaos runs and audits report it in the same form.
package coverage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages"
)

// Report is the coverage of one or more runs. It is not safe for concurrent use.
type Report struct {
	// Methods is keyed by "kind.Method".
	Methods map[string]*Method `json:"methods"`
	// Effects counts completed sends, timers and tasks, by names such as "timer lock.Expire".
	// A count of 0 means that the program has the effect, but it never completed.
	Effects map[string]int `json:"effects"`
	// Unchecked maps each kind whose histories were not checked to the reason.
	Unchecked map[string]string `json:"unchecked"`
	// Warnings counts events that are allowed but often a mistake.
	Warnings map[string]int `json:"warnings"`
	// WarningDetails describes them, sorted by text. Both follow from Evidence.
	WarningDetails []Warning `json:"warningDetails"`
	Evidence       *Evidence `json:"evidence,omitempty"`
	// Invariants counts how often each rule of the application was checked and held.
	Invariants map[string]int `json:"invariants"`
	// Steps counts the successful steps of workloads, by scenario/workload.
	Steps map[string]int `json:"steps"`
	// MadeUp counts the attempts of tasks that got a random result instead of running, by kind.Task.
	MadeUp map[string]int `json:"madeUp"`
	// Plans counts the runs of each plan of a simulated deploy.
	Plans map[string]int `json:"plans,omitempty"`
}

// Method counts the outcomes of one method.
type Method struct {
	// Ran is the sum of all outcomes.
	Ran       int `json:"ran"`
	Succeeded int `json:"succeeded"`
	// Rejected counts rejections by code.
	Rejected map[string]int `json:"rejected"`
	// Discarded counts the turns whose transaction a later actor rejected. Only that actor's method counts the rejection.
	Discarded int `json:"discarded,omitempty"`
	// Refused counts by error code the runs that a node ended or undid, although the handler returned no error: for
	// example, because a topic was full, or because a later actor of the transaction failed.
	Refused map[string]int `json:"refused,omitempty"`
	// Failed counts errors other than rejections, and effects that are invalid.
	Failed   int `json:"failed"`
	Panicked int `json:"panicked"`
	// Error is the text of the first failure or panic, and ErrorActor its actor, if that is known.
	Error      string `json:"error,omitempty"`
	ErrorActor string `json:"errorActor,omitempty"`
}

// New returns a report that expects all methods and tasks of the behaviors.
func New(behaviors ...*actors.Behavior) *Report {
	r := &Report{
		Methods: map[string]*Method{}, Effects: map[string]int{}, Unchecked: map[string]string{}, Warnings: map[string]int{},
		Invariants: map[string]int{}, Steps: map[string]int{}, MadeUp: map[string]int{},
		Plans: map[string]int{}, WarningDetails: []Warning{},
	}
	for _, b := range behaviors {
		for _, m := range b.Methods() {
			if !rundebug.IsOptional(b, m) {
				r.Method(m.String())
			}
		}
		for _, t := range b.Works() {
			r.Expect(Task(t.Kind, t.Name))
		}
	}
	return r
}

// Send names the effect of a method that sends a command.
func Send(kind, method string, s *messages.Send) string {
	return "send " + kind + "." + method + " -> " + s.GetKind() + "." + s.GetMethod()
}

// Timer names the effect of a timer that runs a method.
func Timer(kind, method string) string { return "timer " + kind + "." + method }

// Task names the effect of a task.
func Task(kind, name string) string { return "task " + kind + "." + name }

// Expect records that the program has an effect.
func (r *Report) Expect(effect string) { r.Effects[effect] += 0 }

// Method returns the counts of kind.Method, and adds it if it is new.
func (r *Report) Method(name string) *Method {
	m := r.Methods[name]
	if m == nil {
		m = &Method{Rejected: map[string]int{}}
		r.Methods[name] = m
	}
	return m
}

// Answer counts a rejection, or a success if it is nil.
func (m *Method) Answer(rejection *messages.Rejection) {
	m.Ran++
	if rejection == nil {
		m.Succeeded++
	} else {
		m.Rejected[rejection.GetCode()]++
	}
}

// Discard counts a turn whose transaction a later actor rejected.
func (m *Method) Discard() { m.Ran, m.Discarded = m.Ran+1, m.Discarded+1 }

// Refuse counts a run that a node ended or undid with an error code.
func (m *Method) Refuse(code actors.Code) {
	m.Ran++
	addCounts(&m.Refused, map[string]int{actors.CodeName(code): 1})
}

// Fail counts an error.
func (m *Method) Fail(text string) {
	m.Ran, m.Failed = m.Ran+1, m.Failed+1
	m.Error = cmp.Or(m.Error, text)
}

// Panic counts a panic.
func (m *Method) Panic(text string) {
	m.Ran, m.Panicked = m.Ran+1, m.Panicked+1
	m.Error = cmp.Or(m.Error, text)
}

// Add adds the counts of another report, which may be nil.
func (r *Report) Add(other *Report) {
	if other == nil {
		return
	}
	for name, o := range other.Methods {
		m := r.Method(name)
		m.Ran += o.Ran
		m.Succeeded += o.Succeeded
		m.Discarded += o.Discarded
		m.Failed += o.Failed
		m.Panicked += o.Panicked
		if m.Error == "" {
			m.Error, m.ErrorActor = o.Error, o.ErrorActor
		}
		addCounts(&m.Rejected, o.Rejected)
		if len(o.Refused) > 0 {
			addCounts(&m.Refused, o.Refused)
		}
	}
	addCounts(&r.Effects, other.Effects)
	addCounts(&r.Warnings, other.Warnings)
	addCounts(&r.Invariants, other.Invariants)
	addCounts(&r.Steps, other.Steps)
	addCounts(&r.MadeUp, other.MadeUp)
	addCounts(&r.Plans, other.Plans)
	maps.Copy(r.Unchecked, other.Unchecked)
	if other.Evidence != nil {
		r.Warn(*other.Evidence)
	}
}

func addCounts(sum *map[string]int, more map[string]int) {
	if *sum == nil {
		*sum = map[string]int{}
	}
	for name, n := range more {
		(*sum)[name] += n
	}
}

// Missing describes what did not run or was not checked. It is empty if the coverage is
// complete.
func (r *Report) Missing() []string {
	missing := []string{}
	for _, name := range sorted(r.Methods) {
		switch m := r.Methods[name]; {
		case m.Ran == 0:
			missing = append(missing, name+" never ran")
		case m.Succeeded == 0:
			missing = append(missing, name+" never succeeded")
		}
	}
	for _, name := range sorted(r.Effects) {
		if r.Effects[name] == 0 {
			missing = append(missing, name+" never happened")
		}
	}
	for _, name := range sorted(r.Steps) {
		if r.Steps[name] == 0 {
			missing = append(missing, "no step of workload "+name+" succeeded")
		}
	}
	for _, name := range sorted(r.Invariants) {
		if r.Invariants[name] == 0 {
			missing = append(missing, fmt.Sprintf("invariant %q was never checked", name))
		}
	}
	for _, plan := range sorted(r.Plans) {
		if r.Plans[plan] == 0 {
			missing = append(missing, "the deploy plan "+plan+" never ran")
		}
	}
	for _, kind := range sorted(r.Unchecked) {
		missing = append(missing, fmt.Sprintf("histories of %s were not checked: %s", kind, r.Unchecked[kind]))
	}
	return missing
}

func sorted[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
