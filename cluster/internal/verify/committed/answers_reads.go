package committed

import (
	"bytes"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// countUntil returns the number of turns before the first one that is later. later must be false, then true.
func countUntil(path []TurnState, later func(TurnState) bool) int {
	return sort.Search(len(path), func(i int) bool { return later(path[i]) })
}

// stateAfter returns the state after the first n turns.
func stateAfter(path []TurnState, n int) *consistency.ActorState {
	if n == 0 {
		return &consistency.ActorState{}
	}
	return path[n-1].State
}

// isForgotten reports whether a [Stream] no longer has the state after the first n turns.
func isForgotten(path []TurnState, n int) bool { return n == 0 && len(path) > 0 && path[0].forgotten }

// anyState reports whether the state after the first n turns matches, for any n with from <= n <= to.
func anyState(path []TurnState, from, to int, matches func(*consistency.ActorState) bool) bool {
	for n := from; n <= to; n++ {
		if matches(stateAfter(path, n)) {
			return true
		}
	}
	return false
}

// during returns the turns of an operation's actor, and how many of them were committed at its call and at its return.
func (a *Answers) during(op *consistency.Op) (path []TurnState, from, to int) {
	path = a.path(op.Actor)
	from = countUntil(path, func(t TurnState) bool { return t.before > op.Call })
	return path, from, countUntil(path, func(t TurnState) bool { return t.before > op.Return })
}

func (a *Answers) explains(op *consistency.Op) func(*consistency.ActorState) bool {
	return func(state *consistency.ActorState) bool { return a.log.Explains(state, op) }
}

// lastOf names the last of the first n turns, for the end of a sentence.
func lastOf(path []TurnState, n int) string {
	if n == 0 || path[n-1].restored {
		return ""
	}
	return fmt.Sprintf("; it had to see %s, committed at %v", path[n-1].Place(), time.Duration(path[n-1].At))
}

// Query checks that an answered query saw a state that its actor had during the call. The state must include a
// transaction that was committed before the call, because other actors may already have shown its effects.
func (a *Answers) Query(op *consistency.Op) bool { return a.query(op, queryIsCurrent) }

func (a *Answers) query(op *consistency.Op, guarantee string) bool {
	path, from, to := a.during(op)
	if !a.log.IsChecked(op.Actor.Kind) {
		return true
	}
	if k := a.committedLock(op.Actor, path[from:], op.Call); k != nil {
		i := slices.IndexFunc(path[from:to], func(t TurnState) bool { return t.Message.GetDecides() })
		if i < 0 {
			return a.violate(queryIsStrict, op.Actor, op.ReturnTime, "%s, without %s, whose transaction was committed at %v",
				op, k.by.Place(), time.Duration(k.commit.At))
		}
		from += i + 1
	}
	if anyState(path, from, to, a.explains(op)) {
		return true
	}
	want := answer(a.log.behavior(op.Actor.Kind), op.Actor, stateAfter(path, from), op.Input())
	return a.violate(guarantee, op.Actor, op.ReturnTime,
		"%s, but no state that the actor had during the call gives that answer%s. Log -> client:%s",
		op, lastOf(path, from), answerDifferences(op.Method, want, answerOf(op)))
}

// StoredState checks that op.Reply is a state that the actor had while a client read it. op has no Method.
func (a *Answers) StoredState(op *consistency.Op) bool {
	path, from, to := a.during(op)
	if anyState(path, from, to, func(s *consistency.ActorState) bool { return bytes.Equal(s.State, op.Reply) }) {
		return true
	}
	changes := schema.DiffEncoded(a.log.behavior(op.Actor.Kind).State(), stateAfter(path, to).State, op.Reply)
	return a.violate(storedIsLogged, op.Actor, op.ReturnTime, "%s, from the log to the store: %s%s", op.Actor, changes, lastOf(path, from))
}

// Staleness has the limits of a stale read.
type Staleness struct {
	// MaxLag is the age of the state that the client accepts, and Lag the age that the answer reports.
	MaxLag, Lag time.Duration
	// MinIndex is the newest entry of the partition that the client's session had seen before the call.
	MinIndex uint64
}

// StaleRead checks an answered stale read. Its state must have been current at some time between its reported age
// before the call and its return, and must include what its session had seen. op.Index is 0 if the answer has none.
func (a *Answers) StaleRead(op *consistency.Op, s Staleness) bool {
	if s.Lag > s.MaxLag+time.Duration(op.ReturnTime-op.CallTime)+time.Millisecond {
		return a.violate(staleRespectsLag, op.Actor, op.ReturnTime, "%s may be %v old and is %v", op, s.MaxLag, s.Lag)
	}
	if op.Index != 0 && op.Index < s.MinIndex {
		return a.violate(staleIsMonotonic, op.Actor, op.ReturnTime, "%s at entry %d, but the session had seen entry %d",
			op, op.Index, s.MinIndex)
	}
	// The age is in whole milliseconds, and the clock that measured it may be wrong by 5 %.
	oldest := op.CallTime - int64(s.Lag+time.Millisecond)*11/10
	path := a.path(op.Actor)
	from := countUntil(path, func(t TurnState) bool { return t.At > oldest && t.Index > s.MinIndex })
	to := countUntil(path, func(t TurnState) bool { return t.At > op.ReturnTime })
	if isForgotten(path, from) || anyState(path, from, to, a.explains(op)) {
		return true
	}
	return a.violate(staleIsRecent, op.Actor, op.ReturnTime, "%s, called at %v and answered at %v with age %v at entry %d (at least %d)%s",
		op, time.Duration(op.CallTime), time.Duration(op.ReturnTime), s.Lag, op.Index, s.MinIndex, lastOf(path, from))
}

// LiveUpdate checks an answer to a live query against the state at its entry, op.Index. minIndex is the entry of the
// client's previous answer. current is set if the answer must include every change before its call, as the first one
// must, and one that reports no change.
func (a *Answers) LiveUpdate(op *consistency.Op, minIndex uint64, current bool) bool {
	violate := func(guarantee, why string) bool {
		return a.violate(guarantee, op.Actor, op.ReturnTime, "%s at entry %d, called at %v, but %s",
			op, op.Index, time.Duration(op.CallTime), why)
	}
	if op.Index < minIndex {
		return violate(liveIsMonotonic, fmt.Sprintf("the client had entry %d", minIndex))
	}
	path := a.path(op.Actor)
	seen := countUntil(path, func(t TurnState) bool { return t.Index > op.Index })
	if isForgotten(path, seen) {
		return true
	}
	if seen > 0 && path[seen-1].At > op.ReturnTime {
		return violate(liveIsCommitted, path[seen-1].Place()+" was committed later")
	}
	for _, t := range path[seen:] {
		if !current || t.At >= op.CallTime {
			break
		}
		if t.Message.GetState() != nil || len(t.Message.GetBuckets()) > 0 {
			return violate(liveMissesNoChange, t.Place()+" was committed before the call")
		}
	}
	evaluated := *op
	evaluated.CallTime = 0 // the master may have evaluated the query before the call, for another client
	if a.log.IsChecked(op.Actor.Kind) && !a.log.Explains(stateAfter(path, seen), &evaluated) {
		return violate(liveIsCommitted, "the state at that entry gives another answer")
	}
	return true
}
