package driver

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

// Failure is the error of an invariant, a step or the setup, or the panic of a fake.
type Failure struct {
	// Rule is what failed, such as `invariant "no order pays twice"`.
	Rule  string
	Error string
	// Actors are those that most likely explain it.
	Actors []actors.ActorID
}

// suspectsMax limits the actors of a failure whose error involves none.
const suspectsMax = 3

// fail records the first failure of a rule, and stops the workloads.
func (d *Driver) fail(rule string, err error, called []actors.ActorID) {
	f := Failure{Rule: rule, Error: fmt.Sprint(err), Actors: scenario.Involved(err)}
	if len(f.Actors) == 0 {
		f.Actors = newest(slices.Concat(d.cfg.Actors(), called), func(id actors.ActorID) bool { return mentions(f.Error, id.Key) })
	}
	if len(f.Actors) == 0 {
		f.Actors = newest(called, func(actors.ActorID) bool { return true })
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.stopped.Store(true)
	if d.noVerdict == "" && !d.hasFailed(rule) {
		d.failures = append(d.failures, f)
	}
}

func (d *Driver) hasFailed(rule string) bool {
	return slices.ContainsFunc(d.failures, func(f Failure) bool { return f.Rule == rule })
}

// newest returns the last few different actors that match.
func newest(ids []actors.ActorID, match func(actors.ActorID) bool) (found []actors.ActorID) {
	for _, id := range slices.Backward(ids) {
		if len(found) < suspectsMax && !slices.Contains(found, id) && match(id) {
			found = append(found, id)
		}
	}
	return found
}

// mentions reports whether a text has a key that is not the beginning of a longer one.
func mentions(text, key string) bool {
	_, rest, found := strings.Cut(text, key)
	return found && strings.IndexFunc(rest, func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '-' }) != 0
}
