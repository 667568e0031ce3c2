package rehearsal

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// noteRemovals notes the methods and tasks that a kind loses, unless a finding names them already. The
// backup has only the work that was pending at one moment, so the deploy may still meet work that needs them.
func (r *Rehearsal) noteRemovals(p programs, report *Report) {
	found := slices.Concat(report.Findings, r.findings.list())
	note := func(kind, what string, old, now []*messages.MethodDescription, effect string) {
		for _, m := range old {
			name := m.GetName()
			kept := slices.ContainsFunc(now, func(n *messages.MethodDescription) bool { return n.GetName() == name })
			if kept || slices.ContainsFunc(found, func(f Finding) bool { return f.Kind == kind && f.Subject == name }) {
				continue
			}
			r.findings.addGeneral(Problem{
				Check: "removed", Kind: kind, Subject: name, Severity: Note,
				Text:   fmt.Sprintf("The release removes the %s %s. %s", what, name, effect),
				Advice: "If the deployed program or a client still uses it, keep it for one more release.",
			})
		}
	}
	for _, old := range p.old {
		for _, was := range old.GetKinds() {
			if now := p.now.Kind(was.GetName()); now != nil {
				note(was.GetName(), "method", was.GetMethods(), now.GetMethods(),
					"Calls would fail, and timers, sends and task results for it would get stuck.")
				note(was.GetName(), "task", was.GetTasks(), now.GetTasks(), "One that is pending at the deploy would get stuck.")
			}
		}
	}
}
