package committed

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// Together checks an answered read of one moment: at some moment during the call, the actors had the states that
// give the replies, and none lacked its part of a committed transaction. call has the client, its caller, and the
// positions and times of the call and its return.
func (a *Answers) Together(call *consistency.Op, read *messages.ReadTogether, answer *messages.TogetherReplies) bool {
	queries := read.GetQueries()
	replies := answer.GetReplies()
	if len(queries) != len(replies) {
		return a.violate(readIsOfOneMoment, call.Actor, call.ReturnTime, "%d queries got %d replies", len(queries), len(replies))
	}
	var ops []*consistency.Op
	var holdsAt []func(moment int64) bool
	var turns []TurnState
	moments := []int64{call.Call}
	for i, q := range queries {
		op := *call
		op.Actor = actors.ActorID{Kind: q.GetKind(), Key: q.GetKey()}
		op.Method = a.log.method(q.GetKind(), q.GetMethod())
		op.Payload = q.GetPayload()
		op.Outcome = consistency.Acked
		op.Reply = replies[i].GetPayload()
		op.Rejection = replies[i].GetRejection()
		if op.Method == nil || !a.log.IsChecked(op.Actor.Kind) {
			continue
		}
		path, from, to := a.during(&op)
		for _, t := range path[from:to] {
			moments = append(moments, t.before)
		}
		turns = append(turns, path[from:to]...)
		ops = append(ops, &op)
		holdsAt = append(holdsAt, a.explainedAt(&op, path))
	}
	for _, moment := range slices.Backward(moments) {
		if !slices.ContainsFunc(holdsAt, func(holds func(int64) bool) bool { return !holds(moment) }) && !splitsLocal(turns, moment) {
			return true
		}
	}
	var text strings.Builder
	for _, op := range ops {
		fmt.Fprintf(&text, "\n    %s", op)
	}
	return a.violate(readIsOfOneMoment, ops[0].Actor, call.ReturnTime, "no moment during the call explains these replies:%s", &text)
}

// explainedAt returns a function that reports whether a query has its answer at a position in the order of all events.
func (a *Answers) explainedAt(op *consistency.Op, path []TurnState) func(moment int64) bool {
	explained := map[int]bool{}
	return func(moment int64) bool {
		n := countUntil(path, func(t TurnState) bool { return t.before > moment })
		if _, known := explained[n]; !known {
			explained[n] = a.log.Explains(stateAfter(path, n), op)
		}
		return explained[n] && a.committedLock(op.Actor, path[n:], moment) == nil
	}
}

// committedLock returns the lock that an actor had at a moment, if its transaction was committed by then. later are the
// actor's turns after that moment.
func (a *Answers) committedLock(actor actors.ActorID, later []TurnState, moment int64) *lock {
	k := a.log.locks[actor]
	if len(later) > 0 {
		k = later[0].lock
	}
	if k == nil || k.commit == nil || k.commit.before > moment {
		return nil
	}
	return k
}
