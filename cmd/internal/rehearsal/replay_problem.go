package rehearsal

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/ringmaster/ringmaster/messages/runpb"
)

// replayProblem keeps a run from continuing, now or later.
type replayProblem struct {
	replayCause
	// Step is the name of the step, or of a queued signal. It is empty before the first step.
	Step string
	// Detail is what is particular to the run.
	Detail string
}

// replayCause is the part of a problem that many runs can share.
type replayCause struct {
	// Parks is set if the run would be parked, and Existing if it has the problem with the old program too.
	Parks, Existing bool
	// Mismatch is set if the function has other steps than the journal.
	Mismatch bool
	Advice   string

	reason string
	// signal is set if the problem concerns a queued signal.
	signal string
	// target is what the step does, as far as the journal tells, and word the first word of its name.
	target, word string
}

func targetOf(s *runpb.Step) string { return s.GetType() + " " + s.GetKind() + " " + s.GetMethod() }

// Group returns the same value for problems at the same place in the function. The names of such steps
// may differ by an index or an ID, but they start with the same word.
func (p *replayProblem) Group() replayCause {
	group, notLetter := p.replayCause, func(r rune) bool { return !unicode.IsLetter(r) }
	group.word = strings.TrimLeftFunc(p.Step, notLetter)
	if end := strings.IndexFunc(group.word, notLetter); end >= 0 {
		group.word = group.word[:end]
	}
	return group
}

// Text describes the problem of a group, whose steps have a name or a [replayPattern].
func (c replayCause) Text(step string) string {
	at := fmt.Sprintf("at step %q", step)
	if step == "" {
		at = "before their first step"
	}
	switch {
	case c.signal != "":
		return fmt.Sprintf("These runs have the signal %s queued, but %s.", c.signal, c.reason)
	case !c.Parks:
		return fmt.Sprintf("Step %q of these runs %s.", step, c.reason)
	case c.Existing:
		return fmt.Sprintf("These runs are already parked, and would stay parked %s, because %s.", at, c.reason)
	}
	return fmt.Sprintf("These runs would be parked %s, because %s.", at, c.reason)
}

// replayPattern summarizes the names of steps. The zero value has none.
type replayPattern struct {
	// prefix and suffix are common to all names.
	prefix, suffix []rune
	seen, varies   bool
}

// Add adds a name.
func (p *replayPattern) Add(name string) {
	runes := []rune(name)
	if !p.seen {
		p.prefix, p.suffix, p.seen = runes, runes, true
	}
	start, end := 0, 0
	for start < min(len(p.prefix), len(runes)) && p.prefix[start] == runes[start] {
		start++
	}
	for end < min(len(p.suffix), len(runes)) && p.suffix[len(p.suffix)-1-end] == runes[len(runes)-1-end] {
		end++
	}
	p.varies = p.varies || start < max(len(p.prefix), len(runes))
	p.prefix, p.suffix = p.prefix[:start], p.suffix[len(p.suffix)-end:]
}

// String returns the name if all are equal. Otherwise, a star replaces the part that varies, with the
// digits next to it, as in "charge *".
func (p *replayPattern) String() string {
	if !p.varies {
		return string(p.prefix)
	}
	if prefix := strings.TrimRightFunc(string(p.prefix), unicode.IsDigit); prefix != "" {
		return prefix + "*"
	}
	return "*" + strings.TrimLeftFunc(string(p.suffix), unicode.IsDigit)
}
