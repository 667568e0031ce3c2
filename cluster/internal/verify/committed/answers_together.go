package committed

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/messages"
)

// Together checks the answer to a read of several actors at one moment. At some moment during the call, all actors must have
// had the states that give the replies, and no actor may have lacked its part of a committed transaction. A moment is a
// position in the order of all events. call has the client, its caller, and the positions and times of the call and its return.
func (a *Answers) Together(call *consistency.Op, read *messages.ReadTogether, answer *messages.TogetherReplies) bool {
	queries := read.GetQueries()
	replies := answer.GetReplies()
	if len(queries) != len(replies) {
		return a.violate(readIsOfOneMoment, call.Actor, call.ReturnTime, "%d queries got %d replies", len(queries), len(replies))
	}
	var ops []*consistency.Op
	var checks []replyCheck
	var turns []TurnState
	// Besides the start of the call, only the moments at which one of the actors changed are candidates.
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
		checks = append(checks, a.replyCheckOf(&op, path))
	}
	for _, moment := range slices.Backward(moments) {
		if allPass(checks, moment) && !splitsLocal(turns, moment) {
			return true
		}
	}
	var text strings.Builder
	for _, op := range ops {
		fmt.Fprintf(&text, "\n    %s", op)
	}
	return a.violate(readIsOfOneMoment, ops[0].Actor, call.ReturnTime, "no moment during the call explains these replies:%s", &text)
}

// replyCheck reports whether a query could have got its reply at a moment.
type replyCheck func(moment int64) bool

func allPass(checks []replyCheck, moment int64) bool {
	for _, passes := range checks {
		if !passes(moment) {
			return false
		}
	}
	return true
}

// replyCheckOf returns the check of one query. path has the committed turns of the query's actor.
func (a *Answers) replyCheckOf(op *consistency.Op, path []TurnState) replyCheck {
	explained := map[int]bool{} // by the number of turns before the moment, because many moments share a state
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
		k = later[0].lock // each turn records the lock that its actor had before it
	}
	if k == nil || k.commit == nil || k.commit.before > moment {
		return nil
	}
	return k
}
