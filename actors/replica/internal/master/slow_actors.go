package master

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// A slow or busy actor delays only its own commands. A batch that still runs at a tick ends
// after its current turn, so replies, workers and the time limit are shared out turn by turn.

// checkSlowActors handles the batches that still run at a tick.
func (rn *runner) checkSlowActors() {
	rn.longQueues = slices.DeleteFunc(rn.longQueues, func(a *activation) bool { return !a.hasLongQueue() })
	for _, a := range slices.Clone(rn.active.pool.Running()) {
		run := a.running
		rn.refuseOverdue(a)
		if a.waitsForWorker() {
			for _, t := range run.open() {
				rn.ledger.congestion.excludeAfter(briefTime, t.req)
			}
			if rn.withdrawsLate(run) {
				continue
			}
		}
		if run.waitsUntil != 0 {
			rn.checkWaitingBatch(run)
			continue
		}
		ran := a.Ran(&run.Batch, rn.env.Tick)
		if run.Begun() && !rn.plantedQueueTimedAsOne(a, &ran) {
			run.Yield()
			rn.takeFinished(run)
		}
		rn.checkSlowTurn(a, ran)
	}
}

// checkSlowTurn aborts a turn that has run for too many ticks, or else frees the queries behind a slow one.
func (rn *runner) checkSlowTurn(a *activation, ran uint64) {
	if ran > rn.turnTicks(a) {
		rn.abortTurn(a)
	} else if rn.isSlow(a) {
		rn.freeQueries(a)
	}
}

// takeFinished takes the results that a running batch has so far. A failed send and a refused turn are left to
// runner.finished, which holds back the turns behind them.
func (rn *runner) takeFinished(run *turnRun) {
	for end := run.Current(); run.taken < end && rn.mode.Allows(shared.ActivityRecord); run.taken++ {
		t, done := run.requests[run.taken], &run.Turns[run.taken]
		refused := rn.refuseEffects(run.act, t, done) != nil || rn.refuseOversized(run.act, t, done) != nil ||
			rn.mayCancelUnloaded(run.act, done)
		if refused || (done.Err != nil && done.Delivery != nil) {
			return
		}
		rn.env.Reached("a turn was answered while its batch ran")
		rn.takeResult(run, run.taken)
	}
}

// returnTurns sends the unfinished turns of all busy actors to the next master. Handlers change nothing
// outside their batch, so a handler that still runs has no effect.
func (rn *runner) returnTurns() {
	for _, a := range slices.Clone(rn.active.pool.Running()) {
		rn.env.Reached("a busy actor returned its turns")
		rn.takeFinished(a.running)
		rn.active.pool.End(a)
		rn.active.release(a)
		for _, t := range a.queue {
			rn.ledger.abandon(t, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER})
		}
		a.queue = nil
		rn.active.markIdle(a)
	}
}

func (a *activation) hasLongQueue() bool { return len(a.queue) > batchTurnsMax }

// noteLongQueue is called after an actor's queue may have grown.
func (rn *runner) noteLongQueue(a *activation) {
	if a.hasLongQueue() && !slices.Contains(rn.longQueues, a) {
		rn.longQueues = append(rn.longQueues, a)
	}
}

// queuedAtOthers counts the requests that wait for the other busy actors of a partition. It runs for each request over the limit,
// when thousands of actors may wait for a worker, so it looks only at the long queues.
func (rn *runner) queuedAtOthers(pt *apply.Partition, id actors.ActorID) int {
	n := 0
	for _, a := range rn.longQueues {
		// The list is pruned only at ticks, so a queue may have shrunk since. An actor gets no allowance for its own queue.
		if a.running != nil && a.hasLongQueue() && a.pt == pt && a.ID != id {
			n += len(a.queue)
		}
	}
	return n
}

// isSlow reports whether an activation runs a batch that began in an earlier tick.
func (rn *runner) isSlow(a *activation) bool {
	return a != nil && a.running != nil && a.Started < rn.env.Tick
}

// overtakes reports whether a query must not wait for its actor. An answer from the committed state decodes
// all unwritten entries. So a live query gives a lone turn one more tick: on a loaded node, many fast turns
// happen to span a tick.
func (rn *runner) overtakes(a *activation, query *call.Request) bool {
	// A read lock is kept in the activation, so its query must run there.
	if !rn.isSlow(a) || !rn.mayReadCommitted(a) || query.Call.GetCause().GetLock() != nil {
		return false
	}
	lone := len(a.running.requests) == 1 && (len(a.queue) == 0 || (len(a.queue) == 1 && a.queue[0].req == query))
	return !query.Evaluation || !lone || a.Started+1 < rn.env.Tick
}

// mayReadCommitted reports whether an actor's committed state can answer a query. That of an expired actor can't. Nor can
// that of a subscription, whose deliverer must see each recorded turn; see recordSubscription.
func (rn *runner) mayReadCommitted(a *activation) bool {
	return !protocol.PropertiesOf(a.ID.Kind).QueriesSeeAllTurns && !rn.hasExpired(a)
}

// queryCommitted answers a query without waiting for the slow turn of its actor.
func (rn *runner) queryCommitted(a *activation, req *call.Request, method *actors.Method) {
	query := func() {
		rn.ledger.finished(req)
		rn.reader.Query(req, method)
	}
	if !req.Call.GetCause().GetAsked() {
		query()
		return
	}
	// A client knows only committed turns. But a local send runs before its sender's turn commits, so an asker may know more.
	rd := rn.reads.arriveConfirmed()
	rd.ask = query
	rn.holdAsked(a, rd, heldReply{req: req})
}

// holdAsked holds the query of an ask until the recorded turns of its actor are committed.
func (rn *runner) holdAsked(a *activation, rd *read, g heldReply) {
	if a.changed == rn.pipeline.open {
		rn.host.Rounds.holdAnswer()
	}
	rn.reads.holdUntil(a.changed, rd, g)
}

// freeQueries takes the queries out of the queue of a slow actor.
func (rn *runner) freeQueries(a *activation) {
	// Other actors may already show the effects of a prepared turn, so the committed state would be stale. A
	// single query follows the rule for new ones, which spares a live query the cost.
	if a.prepared != nil || !rn.mayReadCommitted(a) || (len(a.queue) == 1 && !rn.overtakes(a, a.queue[0].req)) {
		return
	}
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		if !t.mayOvertake(guard.Busy) || t.readLock() != nil {
			return false
		}
		t.read.answered = true
		rn.queryCommitted(a, t.req, t.Method)
		return true
	})
}
