package sim

import (
	"regexp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/causes"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// uses records that the client's check looks at an actor.
func (c *Client) uses(id actors.ActorID) {
	if c.checks && !slices.Contains(c.used, id) {
		c.used = append(c.used, id)
	}
}

// suspects returns the actors that the first violation names, with scenario.Involving or in its text.
// If it names none, they are the actors with turns or failures that the failed check or step called.
func (r *Result) suspects() []actors.ActorID {
	if r.culprit == nil {
		return nil
	}
	if len(r.culprit.Named) > 0 {
		return r.culprit.Named
	}
	var all []actors.ActorID
	for _, ops := range r.History.AllByActor() {
		all = append(all, ops[0].Actor)
	}
	for _, id := range r.culprit.Actors { // the receiver of a failing send has no operation
		if !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	named := func(among []actors.ActorID, name func(actors.ActorID) string) []actors.ActorID {
		at := func(id actors.ActorID) int { return nameIn(r.culprit.Text, name(id)) }
		list := slices.DeleteFunc(slices.Clone(among), func(id actors.ActorID) bool { return at(id) < 0 })
		slices.SortStableFunc(list, func(a, b actors.ActorID) int { return at(a) - at(b) })
		return list
	}
	if list := named(all, actors.ActorID.String); len(list) > 0 {
		return list
	}
	seen := slices.Clone(r.culprit.Actors)
	for _, op := range r.History.Ops() {
		if r.isOfFailedStep(op) && !slices.Contains(seen, op.Actor) {
			seen = append(seen, op.Actor)
		}
	}
	if len(seen) == 0 && (r.culprit.Check != nil || r.culprit.Step != nil || r.violated[0] == testGuarantee) {
		seen = slices.DeleteFunc(all, func(id actors.ActorID) bool { return protocol.PropertiesOf(id.Kind).Reserved })
	}
	if list := named(seen, func(id actors.ActorID) string { return id.Key }); len(list) > 0 {
		return list
	}
	return slices.DeleteFunc(slices.Clone(seen), func(id actors.ActorID) bool {
		failed := slices.ContainsFunc(r.log.Failures(), func(f *committed.Failure) bool { return f.Actor == id })
		return len(r.log.Turns()[id]) == 0 && !failed
	})
}

// isOfFailedStep reports whether the step of a workload that failed has made an operation.
func (r *Result) isOfFailedStep(op *consistency.Op) bool {
	step := r.culprit.Step
	return step != nil && op.Client == step.Client && op.CallTime >= step.Since && op.CallTime <= int64(r.culprit.At)
}

// namesEngine matches a violation that can't be understood without the engine's events.
var namesEngine = regexp.MustCompile(`\b(entry|partition|group|node) \d|\bringmaster-(lease|topic|subscription)/`)

// blamesProgram reports whether the first violation is a failed check or step, or the mistake of a handler.
func (r *Result) blamesProgram() bool {
	return r.culprit.Check != nil || r.culprit.Step != nil || r.log.IsMistake(r.violated[0])
}

// trail returns the turns of the suspects, and those that caused them or followed from them.
func (r *Result) trail() *causes.Trail {
	return causes.Find(r.log, r.suspects(), int64(r.culprit.At), r.scripted()...)
}

// scripted returns the receivers of a shrunk run's requests, all of which are needed for it to fail.
func (r *Result) scripted() (ids []actors.ActorID) {
	if len(r.cfg.script) <= callsShown/2 {
		for _, s := range r.cfg.script {
			ids = append(ids, s.Actor())
		}
	}
	return ids
}

// involved returns the suspects, then the other actors of their trail.
func (r *Result) involved() []actors.ActorID {
	if len(r.suspects()) == 0 {
		return nil
	}
	return r.trail().Actors()
}

// Involved returns the names of the actors that took part in the first violation, the most
// relevant first.
func (r *Result) Involved() []string {
	var names []string
	for _, id := range r.involved() {
		names = append(names, causes.Printable(id.String()))
	}
	return names
}

// ChangedBy names the handlers and workflow steps that changed the actors involved in the first
// violation, in lines such as "order/o1: Place, Charged, Cancel (2x)".
func (r *Result) ChangedBy() []string {
	if len(r.suspects()) == 0 {
		return nil
	}
	return r.trail().ChangedBy()
}

// nameIn returns the index of a name in a text, but not within a longer name; -1 if it is
// not there.
func nameIn(text, name string) int {
	delimits := func(i int) bool { return i < 0 || i == len(text) || strings.IndexByte(" ,:;()[]\"'\n", text[i]) >= 0 }
	for from := 0; from < len(text); {
		i := strings.Index(text[from:], name)
		if i < 0 {
			break
		}
		i += from
		if delimits(i-1) && delimits(i+len(name)) {
			return i
		}
		from = i + 1
	}
	return -1
}
