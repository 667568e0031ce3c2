package committed

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// A handler gets its actor's state, its request, the time and random numbers. Running a
// turn again reveals two things. If it has other effects with the same input, it reads
// something else: a variable, the machine's clock, the order of a map. That is a bug. If it
// has other effects at another time, it depends on the clock or on random numbers, which is
// allowed. The histories of its kind are then checked in the order of the log only, with the
// recorded inputs.

const readsMore = "The handler reads something else: a variable, the machine's clock, the order of a map (docs/guides/turn-rules.md)"

// Guarantees that a program's handlers can violate in a cluster without any fault.
const (
	HandlersAreDeterministic = "handlers are deterministic"
	HandlersStartNoGoroutine = "handlers start no goroutines"
	ReplaysHaveSameEffects   = "replayed turns have the same effects"
	NumbersDoNotOverflow     = "numbers do not overflow"
)

// Mistake reports a mistake of a handler at a moment, once for each method and guarantee.
func (l *Log) Mistake(guarantee string, actor actors.ActorID, method string, at int64, format string, args ...any) {
	if key := [3]string{guarantee, actor.Kind, method}; !slices.Contains(l.mistakes, key) {
		l.mistakes = append(l.mistakes, key)
		l.World.Blame(at, actor)
		l.World.Violate(guarantee, format, args...)
	}
}

// IsMistake reports whether [Log.Mistake] has reported a guarantee.
func (l *Log) IsMistake(guarantee string) bool {
	return slices.ContainsFunc(l.mistakes, func(key [3]string) bool { return key[0] == guarantee })
}

// IsChecked reports whether the answers to a kind's queries are checked.
func (l *Log) IsChecked(kind string) bool { return !slices.Contains(l.Unchecked, kind) }

// IsSearchable reports whether a kind's answers follow from state and request alone, so that a
// search can order its operations without the log. During a deploy, they also depend on the release.
func (l *Log) IsSearchable(kind string) bool {
	return len(l.Previous) == 0 && l.IsChecked(kind) && !slices.Contains(l.unsearchable, kind) &&
		!slices.ContainsFunc(l.mistakes, func(m [3]string) bool { return m[1] == kind })
}

// markNondeterministic records that a kind depends on the clock or on random numbers.
func (l *Log) markNondeterministic(kind string) {
	if l.markUnsearchable(kind) {
		l.World.Reached("a kind depends on the clock or on random numbers: " + kind)
	}
}

// markUnsearchable records that state and request don't determine a kind's answers. It reports whether that is new.
func (l *Log) markUnsearchable(kind string) bool {
	if slices.Contains(l.unsearchable, kind) {
		return false
	}
	l.unsearchable = append(l.unsearchable, kind)
	return true
}

// repeats is how often a handler runs again. The order of a small map seldom changes, so the
// first turns of each method run many times, above all in shrunk runs.
func (l *Log) repeats(m *actors.Method) int {
	const shortRun = 100
	most := 8
	if len(l.ordered) < shortRun {
		most = 64
	}
	key := [2]string{m.Kind, m.Name}
	l.repeated[key]++
	return max(1, most/l.repeated[key])
}

// repeatable runs a turn again and reports whether it has the same effects each time.
func (l *Log) repeatable(b *actors.Behavior, before *consistency.ActorState, r *Turn, in actors.Input, first result) bool {
	for range l.repeats(in.Method) {
		var second result
		if l.startsGoroutine(r.Actor, r.Method, r.At, func() (end func()) {
			second, end = r.run(b, before, in)
			return end
		}) {
			return false
		}
		var difference string
		switch {
		case !bytes.Equal(first.effects, second.effects):
			difference = l.differences(r, before.State, first, second)
		case !slices.Equal(first.dues, second.dues):
			difference = "\n    it sets a timer to another time"
		default:
			continue
		}
		l.Mistake(HandlersAreDeterministic, r.Actor, r.Method, r.At,
			"%s: run twice with the same state, request, time and random numbers, it has different effects. %s%s",
			r.Place(), readsMore, difference)
		return false
	}
	return true
}

func (l *Log) startsGoroutine(actor actors.ActorID, method string, at int64, handler func() (endCoroutine func())) bool {
	const guarantee = HandlersStartNoGoroutine
	if slices.Contains(l.mistakes, [3]string{guarantee, actor.Kind, method}) {
		return true
	}
	site := record.LeakedGoroutine(handler)
	if site != "" {
		l.Mistake(guarantee, actor, method, at, "%s of %s starts one at %s that outlives the turn; use a task (docs/guides/turn-rules.md)",
			method, actor, site)
	}
	return site != ""
}

// repeatQueries runs each answered query again, on the state that was committed at its end.
func (l *Log) repeatQueries(paths map[actors.ActorID][]TurnState) {
	for _, op := range l.History.Ops() {
		if !op.Method.Query || op.Outcome != consistency.Acked || !l.IsChecked(op.Actor.Kind) {
			continue
		}
		b := l.behavior(op.Actor.Kind)
		path, state := paths[op.Actor], &consistency.ActorState{}
		if i, _ := slices.BinarySearchFunc(path, op.ReturnTime, func(s TurnState, at int64) int { return cmp.Compare(s.At, at) }); i > 0 {
			state = path[i-1].State
		}
		first := answer(b, op.Actor, state, op.Input())
		for range l.repeats(op.Method) {
			second := first
			l.startsGoroutine(op.Actor, op.Method.Name, op.ReturnTime, func() func() {
				second = answer(b, op.Actor, state, op.Input())
				return nil
			})
			if !protocol.SameUntyped(first.Reply, second.Reply) || first.Rejected != second.Rejected {
				l.Mistake(HandlersAreDeterministic, op.Actor, op.Method.Name, op.ReturnTime,
					"%s of %s: run twice with the same state, request and time, it answers differently. %s%s",
					op.Method.Name, op.Actor, readsMore, answerDifferences(op.Method, first, second))
				break
			}
		}
	}
}

func answerText(m *actors.Method, s consistency.Step) string {
	if s.Rejected != "" {
		return "rejected " + s.Rejected
	}
	return "{" + consistency.MessageText(m.Reply, s.Reply) + "}"
}
