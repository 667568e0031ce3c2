package workflows

import (
	"cmp"
	"maps"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/internal/runlist"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Steps count by what they do, because their names may come from the input.

func signalEffect(kind, name string) string { return "signal " + kind + "." + name }

func completionEffect(kind string) string { return "completion of " + kind }

func compensationEffect(kind, toKind, method string) string {
	return "compensation " + kind + " -> " + cmp.Or(toKind, kind) + "." + method
}

// externalEffect names a compensation, call or child; "" for any other step. Tasks count as those of behaviors do.
func externalEffect(kind string, s *runpb.Step) string {
	switch {
	case s.GetCompensates() != "":
		return compensationEffect(kind, s.GetKind(), s.GetMethod())
	case s.GetType() == Call:
		return "call " + kind + " -> " + s.GetKind() + "." + s.GetMethod()
	case s.GetType() == Child:
		return "child " + kind + " -> " + s.GetKind()
	}
	return ""
}

// timeEffect names the end of a sleep, or the timeout of a signal; "" for any other step.
func timeEffect(kind string, s *runpb.Step) string {
	switch {
	case s.GetType() == sleep:
		return "sleep of " + kind
	case s.GetType() == Signal && s.GetDueTime() != nil:
		return "timeout of " + signalEffect(kind, s.GetMethod())
	}
	return ""
}

// Expect records that a workflow has a step, and its compensation.
func Expect(report *coverage.Report, kind string, s *runpb.Step) {
	if name := cmp.Or(externalEffect(kind, s), timeEffect(kind, s)); name != "" {
		report.Expect(name)
	}
	if undo := s.GetUndo(); undo != nil {
		report.Expect(compensationEffect(kind, undo.GetKind(), undo.GetMethod()))
	}
}

// count adds the steps that a turn has started or ended to the coverage.
func (r *run) count(c *change) {
	report, kind := r.log.Coverage, c.Actor.Kind
	for i, s := range r.steps {
		isNew := i >= len(c.steps)
		if isNew {
			Expect(report, kind, s)
		}
		expired := (s.GetType() == sleep && s.GetStatus() == done) || (s.GetType() == Signal && s.GetStatus() == failed)
		if expired && (isNew || c.steps[i].GetStatus() == open) {
			report.Effects[timeEffect(kind, s)]++
		}
	}
	if c.continued && c.Method == Wake { // the step that ended is gone with its round
		for _, s := range c.previous {
			if name := timeEffect(kind, s); name != "" && s.GetStatus() == open &&
				s.GetDueTime().AsTime().UnixNano() == c.Message.GetCause().GetFired().GetDue() {
				report.Effects[name]++
			}
		}
	}
	if c.answer != nil && !isWorkerMethod(c.Method) {
		r.countAnswer(c, r.effects[c.answer.stepID].step)
	}
	switch info := r.state.GetInfo(); {
	case c.continued, info.GetStatus() == Completed && !c.before.GetInfo().GetEnded():
		report.Effects[completionEffect(kind)]++
	case info.GetEnded() && !c.before.GetInfo().GetEnded():
		report.Effects[info.GetStatus()+" run of "+kind]++
	}
}

func (r *run) countAnswer(c *change, s *runpb.Step) {
	if name := externalEffect(c.Actor.Kind, s); name != "" && (s.GetCompensates() == "" || !c.answer.failed) {
		r.log.Coverage.Effects[name]++
	}
}

// Cover adds the runs to the coverage. Call it after the last turn.
//
// It leaves in the coverage what the program has written, and drops the library's own methods,
// sends and timers. A scenario need not cancel, retry, follow, save, fork or erase a run.
func (c *Checker) Cover() {
	report := c.log.Coverage
	for _, b := range c.log.Behaviors {
		if !runlist.IsWorkflow(b) {
			continue
		}
		kind := b.Kind()
		report.Expect(completionEffect(kind))
		for _, m := range runlist.Signals(b) {
			report.Expect(signalEffect(kind, m.Name))
		}
		for _, m := range b.Methods() {
			optional := m.Name == Cancel || m.Name == Retry || rundebug.IsOptional(b, m)
			if counts := report.Method(m.String()); counts.Error == "" && (m.Internal || (optional && counts.Succeeded == 0)) {
				delete(report.Methods, m.String())
			}
		}
		internal := func(name string, _ int) bool {
			return strings.HasPrefix(name, "send "+kind+".") ||
				strings.HasSuffix(name, " -> "+kind+"."+StepEnded) || name == coverage.Timer(kind, Wake)
		}
		maps.DeleteFunc(report.Effects, internal)
	}
}
