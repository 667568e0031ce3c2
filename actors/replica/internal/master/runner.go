package master

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// runner runs the queued turns of activations, a batch at a time, and takes their results.
type runner struct {
	env      *shared.Env
	log      Log
	mode     *shared.Mode
	reader   *query.Reader
	host     *Host
	ledger   *ledger
	clock    *apply.Clock
	reads    *reads
	kinds    *kinds
	failures *turns.Failures
	pipeline *pipeline
	active   *activations
	sets     *timers.Sets
	tasks    *tasks.Table
	recorder *recorder
	// transactions and the runner use each other: a turn prepares, and its decision starts the next turn.
	transactions *transactions
	crowds       *crowds
	contention   *contention
	asks         *asks
	verdicts     *verdicts
	// readLocked lists the actors that have had a read lock since the last tick.
	readLocked []*activation
	// longQueues lists the actors that have had more queued turns than a batch takes, since the last tick.
	longQueues []*activation

	stateReads stateReads
	// behindTasks are the actors whose turns wait until the tasks of their partitions are loaded.
	// loadsLeft is the number of partitions that were not loaded when they last tried to start.
	behindTasks []*activation
	loadsLeft   int
	// behindResults are the actors that wait for memory for their next result, the oldest first.
	behindResults []*activation
	// closed is set once the master's speculation is dropped. Results that arrive later do nothing.
	closed bool
}

// turnRun is a batch of turns on its way to an activation and back.
type turnRun struct {
	turns.Batch
	act      *activation
	runner   *runner
	requests []*turn // in the order of Batch.Turns
	// taken counts the turns whose results the master took while the batch still ran.
	taken int
	// waitsUntil is a tick if the batch has returned, but waits for the repetition of a recalled message.
	waitsUntil uint64
}

// open returns the turns of a running batch that have no answer.
func (run *turnRun) open() []*turn { return run.requests[run.taken:] }

// Deliver implements Result.
func (run *turnRun) Deliver() {
	env := run.runner.env // finished clears the batch for reuse
	run.runner.finished(run)
	env.Wake()
}

// enqueue queues a turn at its actor, which it activates if necessary.
func (rn *runner) enqueue(t *turn, id actors.ActorID, b *actors.Behavior) {
	a := rn.active.get(t.pt, id, b)
	rn.noteArrival(a, t)
	rn.limitWait(t)
	// Each of the three has disposed of the turn: it has joined the running batch, or has its answer.
	if rn.replacesRecalled(a, t) || rn.refuseLate(a, t) || (a.locked() && !rn.mayWait(a, t)) {
		return
	}
	if a.running == nil && !a.locked() && len(a.queue) == 0 {
		rn.countInProgress(t) // it may have to wait for the actor's state
	}
	a.queue = append(a.queue, t)
	rn.start(a)
}

// enqueueOwn queues a command of the master itself. Nothing repeats it.
func (rn *runner) enqueueOwn(id actors.ActorID, method string, request proto.Message, done func(*messages.Reply)) {
	req := &call.Request{
		Partition: rn.env.Cfg.PartitionOf(id.Kind, id.Key), Done: done,
		Call: &messages.Call{Kind: id.Kind, Key: id.Key, Method: method, Payload: encode(request)},
	}
	rn.ledger.started(req)
	t := rn.ledger.newTurn(req)
	b := rn.active.behaviorOrPlaceholder(id)
	t.Method, _ = b.Method(method)
	rn.enqueue(t, id, b)
}

func encode(m proto.Message) []byte { return rows.PutMessage(nil, m).Value }

// batchTurnsMax limits the turns of a batch, because a slow actor returns most of them unrun.
const batchTurnsMax = 256

// start sends the queued turns to the activation, if it is free. Package guard lists the reasons to wait.
func (rn *runner) start(a *activation) {
	rn.noteLongQueue(a)
	if a.running != nil || len(a.queue) == 0 || a.prepared != nil {
		return // whatever ends the batch or the transaction calls start again
	}
	rn.dropLate(a)
	if len(rn.asks.sequences)+len(rn.asks.contended) > 0 {
		rn.asks.divert(a)
	}
	if left := a.backoff.Left(rn.env.Tick); left > 0 {
		rn.refuseBackingOff(a, left)
	}
	if a.crowd != nil {
		rn.crowds.divert(a)
	}
	if len(a.queue) == 0 {
		rn.active.markIdle(a)
		return
	}
	if a.needsBytes > 0 {
		return // startBehindResults calls start again
	}
	if rn.awaitsTasks(a) || (!a.warm && rn.awaitsState(a)) {
		return
	}
	if len(a.readLocks) > 0 && a.frontQueries() == 0 {
		return // the end of the last read lock calls start again
	}
	run := rn.host.spareRuns.get()
	run.act, run.runner, run.Results = a, rn, rn.ledger.results
	run.Now = time.Unix(0, rn.clock.Now())
	run.Seed = rn.env.Cfg.Rand.Uint64()
	if !a.warm {
		rn.activate(a, run)
	}
	run.requests = a.takeBatch()
	rn.resolveTimers(a, run)
	rn.dropCanceled(run)
	if len(run.requests) == 0 {
		a.warm = a.warm && run.Start == nil // its start was not sent
		rn.startOrIdle(a)
		return
	}
	rn.expireFirst(a, run)
	run.Make(len(run.requests))
	for i, t := range run.requests {
		run.Turns[i].Request, run.Turns[i].Span = t.Request, t.req.Span
		run.Turns[i].HasTasks = a.version == 0 && a.watchNeedsTasks(t) && rn.tasks.Has(a.pt, a.ID)
		run.Turns[i].Trace = t.req.Call.GetTrace()
		run.Turns[i].Limit = rn.limitNow(t)
		rn.crowds.endWait(a, t, false)
		rn.contention.endWait(a.ID, t)
		rn.countInProgress(t)
		rn.plantedCallerOfBatch(run, i)
	}
	a.running, a.effectBytes, a.worked = run, 0, 0
	rn.active.pool.Start(a, rn.env.Tick)
	rn.host.Turns.Run(&a.Activation, run, rn.env.PID)
}

// takeBatch removes the turns of the next batch from the queue. It ends with the first turn that will probably
// lock the actor, because no later turn would run.
func (a *activation) takeBatch() (batch []*turn) {
	n := min(len(a.queue), batchTurnsMax)
	if a.slow {
		n = min(n, 1) // the others could not be refused in time while they are in the batch
	}
	if len(a.readLocks) > 0 {
		n = min(n, a.frontQueries())
	} else if i := slices.IndexFunc(a.queue[:n], a.mayLock); i >= 0 {
		// A batch that ends with a reader also keeps later commands from changing what it has just locked.
		n = i + 1
	}
	batch = slices.Clip(a.queue[:n])
	a.queue = a.queue[n:]
	// An empty rest would keep the array, and with it the finished turns.
	if len(a.queue) == 0 {
		a.queue = nil
	}
	return batch
}

// activate makes a batch activate its actor from the newest recorded state. It answers the queued
// turns that can't run.
func (rn *runner) activate(a *activation, run *turnRun) {
	row, err := rn.takeState(a)
	a.damaged = false
	if rows.IsDamage(err) {
		rn.activateDamaged(a, run, err)
		return
	}
	if needState := a.Behavior.Hints().TimersNeedState; len(row.GetState()) == 0 && needState != nil && needState(a.ID.Key) {
		a.setTimers(nil) // which saves each new actor a scan of the store
	} else if err == nil {
		err = rn.loadTimers(a)
	}
	if err != nil {
		for _, t := range a.queue {
			rn.reads.answerError(t, rn.env.ErrorReply(t.req.Call, rows.ReadError(err)))
		}
		a.queue = nil
		return
	}
	if row == nil {
		rn.loadFilter(a.pt)
	}
	a.state = row.GetState()
	a.version = row.GetVersion()
	a.changed = rn.pipeline.newest[a.pt.Offset]
	a.timersChanged, a.activatedAt = a.changed, rn.reads.state.Applied
	run.Start = &turns.Start{
		Stored:     actors.Stored{State: a.state, Version: row.GetBehaviorVersion(), Timers: a.timers},
		Buckets:    &a.buckets,
		Unreadable: row.GetBehaviorVersion() > a.Behavior.Version(),
	}
	a.warm = true
	rn.active.weigh(a)
	if run.Start.Unreadable {
		for _, t := range a.takeRefused((*turn).needsReadableState) {
			rn.kinds.refuseNewer(t, a.ID, row.GetBehaviorVersion())
		}
	}
}

// takeRefused removes some turns from the queue, and the sends that would otherwise overtake them.
func (a *activation) takeRefused(refuses func(*turn) bool) (refused []*turn) {
	lanes := map[turnLane]bool{}
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		if !lanes[t.lane(guard.SendOrder)] && !refuses(t) {
			return false
		}
		lanes[t.lane(guard.SendOrder)] = t.subjectTo(guard.SendOrder)
		refused = append(refused, t)
		return true
	})
	return refused
}

// resolveTimers looks up the methods of the timers in a batch. Timers that are no longer
// set are answered here.
func (rn *runner) resolveTimers(a *activation, run *turnRun) {
	run.requests = slices.DeleteFunc(run.requests, func(t *turn) bool {
		if t.Fired == nil || t.Method != nil {
			return false
		}
		change := timers.Find(a.timers, t.Fired)
		timer := change.GetTimer()
		if timer == nil {
			// OK makes the queue of timers forget this firing. A new due time has its own.
			rn.env.Reached("a timer was changed just before it fired")
			rn.ledger.abandon(t, &messages.Reply{Code: messages.Code_CODE_OK})
			return true
		}
		if protocol.IsExpiry(change) && rn.holdsExpiry(run, t, timer.GetDue()) {
			rn.ledger.abandon(t, &messages.Reply{Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs})
			return true
		}
		method, ok := a.Behavior.Method(timer.GetMethod())
		// A discard and an expiry run no handler, so they need no method.
		if !ok && !t.Fired.GetGiveUp() && !protocol.IsExpiry(change) {
			rn.ledger.abandon(t, &messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: fmt.Sprintf(
				"%s has no method %q, which its timer %q calls", a.ID.Kind, timer.GetMethod(), t.Fired.GetName())})
			return true
		}
		t.Method = method
		t.Payload = timer.GetPayload()
		if change.GetName() == protocol.FailingTimer {
			t.Payload = rn.verdicts.review(a.ID, t.Payload)
		}
		if trace := change.GetTrace(); trace != nil && t.req.Span == nil {
			t.req.Call.Method = timer.GetMethod()
			t.req.Call.Trace = trace
			rn.env.Trace(t.req)
		}
		return false
	})
}

// dropCanceled answers the turns of tasks that an earlier batch has canceled. The activation handles
// cancellations within a batch.
func (rn *runner) dropCanceled(run *turnRun) {
	run.requests = slices.DeleteFunc(run.requests, func(t *turn) bool {
		if t.Task == nil || !rn.tasks.Ended(t.pt, attempt.TaskOf(t.req.Call.GetCause())) || plantedTaskCanceledDelivered(rn.env) {
			return false
		}
		rn.env.Reached("a task was canceled while its turn was queued")
		rn.ledger.abandon(t, &messages.Reply{Code: messages.Code_CODE_OK})
		return true
	})
}

// finished takes the results of a batch that has returned.
func (rn *runner) finished(run *turnRun) {
	a := run.act
	rn.env.At("replica.turnsDone")
	if rn.closed || a.running != run {
		// Whoever took the batch from its actor has answered or requeued its turns.
		rn.env.Reached("turns ended after their mastership")
		run.Results.Return(&run.Batch)
		return
	}
	if rn.waitsForRepetition(run) {
		return
	}
	a.running, a.cacheBytes = nil, run.CacheBytes
	rn.active.pool.End(a)
	if run.Detached {
		rn.logSlowTurn(a, run)
	}
	if run.Detached || run.NotActivated {
		rn.active.release(a)
	}
	rn.plantedTurnsReordered(run)
	yielded := !run.Turns[0].Ran // so it is late, or has more to prepare, for any time
	var unrun, failed []*turn
	refused := false // the later turns have seen discarded effects
	for i := run.taken; i < len(run.requests); i++ {
		t, done := run.requests[i], &run.Turns[i]
		refusal := rn.refuseEffects(a, t, done)
		if refusal == nil && !refused {
			refusal = rn.refuseOversized(a, t, done)
		}
		switch {
		case refusal != nil:
			rn.active.release(a)
			rn.answerFailure(t, refusal)
			failed = append(failed, t)
			refused = true
		case !done.Ran || refused:
			unrun = append(unrun, t)
		case rn.mayCancelUnloaded(a, done):
			rn.active.release(a)
			t.cancelsTasks, refused = true, true
			unrun = append(unrun, t)
		case rn.crowds.holdsBack(a, t, done):
			rn.active.release(a)
			refused = true
			unrun = append(unrun, t)
		case done.Panic != nil:
			rn.handlePanic(a, t, done.Panic)
			failed = append(failed, t)
		default:
			rn.takeResult(run, i)
			// A turn that waits for answers has not failed. The sends behind it wait with it.
			if done.Err != nil && protocol.Unanswered(done.Err) == nil {
				failed = append(failed, t)
			}
		}
	}
	if len(unrun) > 0 {
		a.requeue(unrun)
	}
	// This follows requeue, because the unrun turns may include later sends of the same lane.
	for _, t := range failed {
		if t.Delivery != nil {
			rn.returnSendsBehind(a, t)
		}
	}
	// These turns were queued before the batch locked the actor, so enqueue has not checked them for deadlocks.
	if a.locked() && !plantedLockQueueUnchecked(rn.env) {
		rn.checkQueue(a)
	}
	run.Results.Return(&run.Batch)
	if run.NeedsBytes > 0 {
		rn.awaitResultMemory(a, run.NeedsBytes)
	} else if (a.Started < rn.env.Tick || yielded) && len(a.queue) > 0 {
		rn.freeQueries(a)
	}
	if !run.Detached { // the watchdog may still read a detached batch
		rn.host.spareRuns.put(run)
	}
	rn.startOrIdle(a)
}

// takeResult takes the result of a turn whose handler returned.
func (rn *runner) takeResult(run *turnRun, i int) {
	t, done := run.requests[i], &run.Turns[i]
	t.slow, run.act.slow = run.OnWorker, done.Took >= rn.env.Cfg.Limits.Tick
	t.reports = done.Reports
	rn.ledger.takeResultBytes(t, done)
	run.act.worked += done.Took
	if done.Took >= slowHandler {
		rn.ledger.congestion.exclude(t.req)
	}
	if done.Err != nil && rn.runsAgain(run, i) {
		return
	}
	if t.Earlier != nil {
		rn.asks.memory.ended(t)
	}
	rn.recordResult(run.act, t, done)
	rn.plantedTurnsRepeated(run, t, done)
}

// runsAgain handles the errors that another run of the turn can overcome, and reports whether the turn has one.
func (rn *runner) runsAgain(run *turnRun, i int) bool {
	a, t, err := run.act, run.requests[i], run.Turns[i].Err
	if missing := protocol.Unanswered(err); missing != nil {
		w := rn.asks.wait(a, t, missing, run.Seed+uint64(i))
		if protocol.ContendedAsks(err) {
			rn.asks.holdCommands(a, w)
		}
		return true
	}
	// No repair is coming, and the deletion is the only way out of the damage. It gets one more run, which skips the unreadable rows.
	if t.req.Call.GetDelete() && !t.DespiteDamage && rn.env.Unrepaired(err) {
		t.DespiteDamage = true
		a.queue = append(a.queue, t)
		return true
	}
	return false
}

// requeue puts turns that did not run back at the head of the queue.
func (a *activation) requeue(unrun []*turn) {
	for _, t := range unrun {
		if t.Fired != nil {
			t.Method, t.Payload = nil, nil // the timer is looked up again
		}
	}
	a.queue = append(unrun, a.queue...)
}

// startOrIdle runs what is queued at a free activation, or marks it as idle.
func (rn *runner) startOrIdle(a *activation) {
	if f := a.afterBatch; f != nil && a.running == nil && a.prepared == nil {
		a.afterBatch = nil
		f()
	}
	if len(a.queue) > 0 {
		rn.start(a)
	} else if a.running == nil {
		rn.active.markIdle(a)
	}
}

// recordResult records the effects of a command. Queries and errors change nothing, so their replies only wait
// for the commit of the state that they saw.
func (rn *runner) recordResult(a *activation, t *turn, done *turns.Turn) {
	if rn.env.Observed() {
		rn.env.ObserveRequest(t.req, shared.Event{Name: shared.EventTurn, Partition: a.pt.Number, Actor: a.ID.String(), Detail: t.Name()})
	}
	if t.req.Span != nil {
		t.req.Span.Phase(waitAfter(t, done))
	}
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: done.Effects.Reply}
	if done.Effects.Rejection != nil {
		reply.Code, reply.Rejection = messages.Code_CODE_REJECTED, done.Effects.Rejection
	}
	if refusal := done.Refusal(); refusal != nil {
		reply = refusal
	} else if done.Err != nil {
		reply = rn.env.ErrorReply(t.req.Call, done.Err)
		rn.verdicts.checkActivation(t, done.Err)
	}
	if t.read != nil {
		reply.DependsOnCaller, reply.DependsOnTime = done.Effects.DependsOnCaller, done.Effects.DependsOnTime
		if lock := t.readLock(); lock != nil && done.Err == nil {
			reply.Lock = rn.addReadLock(a, lock)
		}
		switch g := (heldReply{t.req, reply}); {
		case t.req.Evaluation:
			rn.reads.holdValue(t.read, g, a.ID, a.changed)
		case t.req.Call.GetCause().GetAsked(): // the partition's other turns may wait for the asker, to share its round
			rn.holdAsked(a, t.read, g)
		default:
			rn.reads.holdReply(t.read, g)
		}
		return
	}
	switch {
	case done.Err != nil:
		rn.answerFailure(t, reply)
	case done.Effects.Stale:
		rn.ledger.abandon(t, reply) // the timer or task was canceled: nothing happened
	case len(done.Effects.Atomic) > 0:
		t.took = done.Took
		rn.transactions.prepare(a, t, &done.Effects)
	case t.sender != nil:
		t.took = done.Took
		rn.transactions.recordLastSegment(a, t, &done.Effects, reply)
	default:
		// The method no longer predicts a lock. A rejection shows nothing, because it discards any atomic sends.
		if a.prepares == t.Method && done.Effects.Rejection == nil {
			a.prepares = nil
		}
		t.took = done.Took
		rn.recorder.record(a, t, &done.Effects, reply)
	}
}

// answerFailure answers a turn whose handler returned an error. An uncommitted state may have
// caused the failure, so the answer waits for its commit.
func (rn *runner) answerFailure(t *turn, reply *messages.Reply) {
	rn.verdicts.errorReturned(t, reply)
	if t.req.Call.GetCause() == nil {
		rn.reads.answerError(t, reply)
		return
	}
	t.drop(reply)
	b := rn.pipeline.newest[t.pt.Offset]
	// The cluster retries its own work, so this failure is not final, and needs no check of the majority.
	for _, req := range append([]*call.Request{t.req}, t.again...) {
		g := heldReply{req, cloneReply(reply)}
		if b == nil {
			rn.ledger.answer(g.req, g.reply)
		} else {
			b.replies = append(b.replies, g)
		}
	}
}

// turnTicks is how long a turn of an actor may take.
func (rn *runner) turnTicks(a *activation) uint64 {
	limits := &rn.env.Cfg.Limits
	return turns.LimitTicks(a.Behavior, limits.Tick, limits.TurnTicks)
}

// turnTime is turnTicks as a duration, for messages.
func (rn *runner) turnTime(a *activation) time.Duration {
	return time.Duration(rn.turnTicks(a)) * rn.env.Cfg.Limits.Tick
}

// returnSendsBehind refuses the queued sends in the lane of one that has failed. The sender
// delivers them again, in order.
func (rn *runner) returnSendsBehind(a *activation, failed *turn) {
	blocked := failed.lane(guard.SendOrder)
	kept := a.queue[:0]
	for _, t := range a.queue {
		if d := t.Delivery; d != nil && t.lane(guard.SendOrder) == blocked {
			rn.ledger.abandon(t, turns.TooEarly(d.GetAfter()))
			continue
		}
		kept = append(kept, t)
	}
	clear(a.queue[len(kept):])
	a.queue = kept
}

// waitAfter names what a reply waits for after its handler.
func waitAfter(t *turn, done *turns.Turn) string {
	if t.Query() || done.Err != nil {
		return "confirm master"
	}
	if len(done.Effects.Atomic) > 0 {
		return "transaction"
	}
	return "commit"
}
