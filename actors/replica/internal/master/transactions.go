package master

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// transactions makes a turn and its atomic sends take effect together. docs/model/transaction.pml models it.
//
// Two-phase commit with a coordinator would need a record of its own, and someone to notice when the coordinator
// dies. Leases would let a clock decide about money. Instead, the actors form a chain, and each follows one rule:
//
//  1. Run the turn. If it rejects, or no atomic send remains, record it like any turn. That entry is the decision.
//  2. Otherwise log the effects as a prepared turn, which locks the actor; see locks.go.
//  3. Once that is committed, deliver the next atomic send as a numbered request, with the remaining sends.
//  4. Its answer is the decision. Record the prepared effects or the rejection, with this turn's own answer.
//
// So a decision travels back along the chain, and the caller's reply follows the last entry. A new master finds the
// prepared turns in its rows and repeats step 3; the receiver's session has the answer. No prepared turn times out.
//
// A prepared turn may be discarded only if the next send can never run. An error does not show that, because a
// duplicate may still be on its way. So the receiver logs each refusal as the send's answer, with a
// messages.Abort; see atomic_sends.go for the exception.
//
// Consecutive actors of one group take these steps together, and route.go makes them consecutive; see segments.go.
type transactions struct {
	env      *shared.Env
	state    *apply.State
	mode     *shared.Mode
	ledger   *ledger
	pipeline *pipeline
	sessions *sessions
	active   *activations
	recorder *recorder
	runner   *runner
	// admit takes an atomic send within a segment.
	admit func(*turn)

	numbers atomicNumbers
	// open lists the undecided turns, oldest first, and those that were decided since the last tick.
	open []*preparedTurn
	// ready are the last turns of the segments that wait to be recorded: with their decisions, or else as prepared.
	ready []*preparedTurn
	// hurried are the turns whose next actors may have to learn of it; see hurry.go.
	hurried []*preparedTurn
	// delayed are the turns that start again at the next tick.
	delayed []*preparedTurn
	// stalledAt has the partitions that get no further transactions; see stalled_partitions.go.
	stalledAt map[uint64]bool
	// usage is the master's part of shared.Totals.Prepared.
	usage shared.Usage
}

// transactionPart is what a turn knows of its transaction.
type transactionPart struct {
	// began is when the transaction began, or 0.
	began int64
	// decision, local and replyLost are set while the turn is recorded. replyLost concerns the reply that its sender has asked for.
	decision  *decision
	local     *messages.LocalPart
	replyLost bool
	// sender is the previous actor's turn, if that is in the same segment. unanswered is then messages.Turn.unanswered.
	sender     *preparedTurn
	unanswered *messages.RequestID
	// prepared is set once the turn has locked its actor.
	prepared *preparedTurn
	// visit is set once the turn was sent to a gate.
	visit *visit
	// receiver is the tag of the receiver whose gate the turn passes, or 0. crowded has the tags of those for which its sends have
	// waited long. wasLate is set once one has waited too long.
	receiver uint32
	crowded  []uint32
	wasLate  bool
	// queuedAt is the steady time at which an atomic send reached its actor.
	queuedAt int64
	// askedBefore is messages.Turn.asked of a turn that an earlier master has prepared.
	askedBefore string
	// conflicts counts the attempts that have lost a conflict.
	conflicts uint32
	// logged is set once the log may have the turn, so only its decision shows that it did not run.
	logged bool
	// inOrder is set if no send of the transaction may overtake another.
	inOrder bool
	// patient is set while an atomic send may wait for an older lock.
	patient bool
}

// preparedTurn is a turn from its handler's return until the commit of its decision.
type preparedTurn struct {
	act  *activation
	turn *turn
	row  *messages.PreparedTurn
	// broadcasts are not in the row, so another master sends none.
	broadcasts []*messages.Broadcast
	// forClient is set if a client's command has started the transaction. It is not in the row either.
	forClient bool
	// since is the tick from which this master has had the turn, and lockedAt the steady time.
	since    uint64
	lockedAt int64
	// held is set while the turn is only in memory. next is the next actor's turn, if that is in the same segment.
	held bool
	next *turn
	// bytes is the size of the row, and segmentBytes that of the segment up to this turn.
	bytes, segmentBytes int
	// weight is its part of transactions.usage.
	weight int
	atomicSend
	// numbers is in a lane if the turn starts its transaction.
	numbers *reservation
	// decision is nil until it is known.
	decision *decision
}

// decision is the outcome of a prepared turn.
type decision struct {
	// rejection is nil if the transaction is committed.
	rejection *messages.Rejection
	// after is the entry with the next actor's answer; nil if there is none.
	after *messages.LogPosition
	// answer is the next actor's, which may have a forwarded reply. It may be nil.
	answer *messages.Reply
	// lost is set if the next actor no longer has its answer.
	lost bool
}

// undecided reports whether the turn still locks its actor.
func (p *preparedTurn) undecided() bool { return p.act.prepared == p }

func (ts *transactions) lock(a *activation, t *turn, row *messages.PreparedTurn) *preparedTurn {
	a.prepared = &preparedTurn{act: a, turn: t, row: row, since: ts.env.Tick, lockedAt: ts.env.Cfg.Steady(), numbers: &reservation{}}
	t.prepared = a.prepared
	ts.open = append(ts.open, a.prepared)
	return a.prepared
}

// prepare locks an actor whose turn has atomic sends, and holds or logs the turn's effects.
func (ts *transactions) prepare(a *activation, t *turn, done *actors.Effects) {
	ts.env.At("replica.prepare")
	p := ts.lock(a, t, preparedRow(a, t, done))
	p.row.Sends = ts.route(t, done.Atomic)
	p.broadcasts = done.Broadcasts
	p.forClient = t.Atomic.GetForClient() || t.class() == guard.Command
	if t.Atomic != nil {
		t.began = t.Atomic.GetBegan()
	} else if t.began == 0 { // a turn that runs again keeps its age
		t.began, _ = ts.env.Cfg.ClusterTime()
	}
	p.row.Began, a.prepares = t.began, t.Method
	p.bytes = preparedBytes(p.row)
	ts.weigh(p, p.bytes)
	if !ts.hold(p) {
		ts.logSegment(p)
	}
}

// committed continues the transactions of an entry that was just committed.
func (ts *transactions) committed(b *batch) {
	for _, p := range b.decided {
		p.numbers.settled = true
		if p.decision.lost {
			ts.reportLostDecision(p)
		}
	}
	for _, p := range b.prepared {
		ts.ledger.congestion.notePrepared(p)
		ts.deliver(p)
	}
	b.prepared, b.decided = nil, nil
	if n, counts := b.outcomes, &ts.env.Transactions; n.committed+n.rejected > 0 {
		counts.Committed.Add(n.committed)
		counts.Local.Add(n.local)
		counts.Rejected.Add(n.rejected)
	}
}

// decide takes the decision of a prepared turn. Without one, the turn's segment is to be logged.
func (ts *transactions) decide(p *preparedTurn, d *decision) {
	p.decision = d
	ts.ready = append(ts.ready, p)
	ts.env.Wake()
}

// advance records the known decisions. They wait during a backup's pause, a transfer and a split.
func (ts *transactions) advance() {
	if len(ts.ready)+len(ts.hurried) == 0 {
		return
	}
	allowed := ts.mode.Allows(shared.ActivityBackground)
	ts.plantedDecisionInPause(&allowed)
	if !allowed {
		return
	}
	ts.passHurry()
	ready := ts.ready
	ts.ready = nil // recording a decision can cause others
	for _, p := range ready {
		switch {
		case p.decision == nil:
			ts.logSegment(p)
		case p.held:
			ts.discardSegment(p) // recordLastSegment takes all other outcomes
		case ts.loadSegment(p):
			ts.decideSegment(p)
		default:
			ts.ready = append(ts.ready, p)
		}
	}
}

// record adds a decision to the open entry, and unlocks the actor. It returns the decision of the previous actor, or nil if
// the transaction has ended without an answer.
func (ts *transactions) record(p *preparedTurn, d *decision) *decision {
	a, t, why := p.act, p.turn, d.rejection
	p.decision = d
	ts.unlock(p)
	if why.GetAbort() != messages.Abort_ABORT_UNSPECIFIED && t.Atomic == nil {
		// Without an answer in the log, the request may run again.
		ts.recorder.appendUnanswered(t, &messages.Turn{
			Kind: a.ID.Kind, Key: a.ID.Key, Method: t.Name(), Rejection: why, Decides: true, After: d.after,
		}, len(why.GetMessage()))
		return nil
	}
	return &decision{rejection: why, answer: ts.recordAnswer(p)}
}

// unlock ends the lock of a turn that has its decision.
func (ts *transactions) unlock(p *preparedTurn) {
	a := p.act
	a.prepared = nil
	a.lockTime.add(min(time.Duration(ts.env.Cfg.Steady()-p.lockedAt), lockTimeMax))
	ts.runner.crowds.noteDecision(p)
	ts.usage.Add(&ts.env.Prepared, -p.weight)
	if p.decision.rejection != nil && !plantedAbortedStateKept(ts.env) {
		ts.active.release(a) // its memory has the discarded effects
	}
	if span := p.turn.req.Span; span != nil {
		span.Phase("commit")
	}
}

// startNext continues with the queue of an unlocked actor.
func (ts *transactions) startNext(p *preparedTurn) {
	p.act.promoteWaiting(protocol.StartsTransaction(p.row))
	ts.runner.startOrIdle(p.act)
}

// recordAnswer records the effects or the rejection of an unlocked turn, and returns its answer.
func (ts *transactions) recordAnswer(p *preparedTurn) *messages.Reply {
	a, t, why := p.act, p.turn, p.decision.rejection
	switch counts := &ts.pipeline.open.outcomes; {
	case t.Atomic != nil: // only the first actor counts the transaction
	case why != nil:
		counts.rejected++
	case p.held:
		counts.local++
		counts.committed++
	default:
		counts.committed++
	}
	ts.env.ReachedIf(t.Fired != nil, "a timer started a transaction")
	ts.env.ReachedIf(t.Task != nil, "a task's result started a transaction")
	t.decision = p.decision
	defer func() { t.decision = nil }()
	if why != nil {
		t.reports = nil // they concern its discarded effects
		reply := &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why}
		ts.recorder.record(a, t, ts.rejected(p), reply)
		ts.releaseReservations(t)
		return reply
	}
	done := effectsOf(p.row)
	done.Broadcasts = p.broadcasts
	reply := &messages.Reply{Code: messages.Code_CODE_OK, Payload: done.Reply}
	p.takeForwarded(done, reply)
	ts.recorder.record(a, t, done, reply)
	return reply
}

// rejected returns the effects of a discarded turn. An abort is an error, so it does not count as a command.
func (ts *transactions) rejected(p *preparedTurn) *actors.Effects {
	a := p.act
	done := &actors.Effects{Rejection: p.decision.rejection}
	if done.Rejection.GetAbort() != messages.Abort_ABORT_UNSPECIFIED {
		return done
	}
	now := ts.runner.clock.Now()
	if a.version > 0 { // a timer would create the actor
		done.Timers = protocol.RestartExpiry(a.timers, a.Behavior.ExpireAfter(), now)
	}
	if plantedRejectedTimerKept(ts.env) {
		return done
	}
	// If this node can't read the schedule, the timer stays due, and its next firing reports that.
	advanced, _ := protocol.AdvanceTimer(a.timers, p.turn.Fired, now)
	done.Timers = append(done.Timers, advanced...)
	return done
}

// abort ends an attempt at the transaction's first actor. After a conflict, the request runs again.
func (ts *transactions) abort(p *preparedTurn) {
	a, t, why := p.act, p.turn, p.decision.rejection
	switch {
	case p.loaded: // it has no payload, so its caller must repeat it
	case why.GetAbort() == messages.Abort_ABORT_CONFLICT:
		ts.restart(p)
		return
	case why.GetCode() == lateCode && ts.runner.crowds.restartsLate(p):
		return
	case why.GetAbort() == messages.Abort_ABORT_OUT_OF_ORDER:
		ts.env.Reached("a transaction started again in the order of its sends")
		t.inOrder = true
		a.requeue([]*turn{t})
		return
	}
	reply := abortReply(t, why)
	if why.GetCode() == lateCode {
		reply.RetryAfterMs = turns.LatePause(t.timeLeft(ts.env), ts.runner.handlersTime(p.row.GetSends()))
	}
	ts.countAbort(reply)
	ts.releaseReservations(t)
	ts.runner.answerFailure(t, reply)
	if t.Delivery != nil {
		ts.runner.returnSendsBehind(a, t)
	}
}

// restartTicks is the age up to which a transaction without patient sends starts again immediately after a conflict. An older
// one waits for the next tick: it probably keeps losing to a slow transaction or reader, and each attempt writes to several logs.
const restartTicks = 2

// restart runs a turn again. A send is never delayed, because later sends would overtake it.
func (ts *transactions) restart(p *preparedTurn) {
	t := p.turn
	ts.env.Reached("a transaction started again after a conflict")
	if ts.env.Writes(feature.PatientSends) {
		ts.runner.crowds.lostConflict(p)
	} else if now, _ := ts.env.Cfg.ClusterTime(); t.Delivery == nil && now-t.began >= int64(restartTicks*ts.env.Cfg.Limits.Tick) {
		ts.delayed = append(ts.delayed, p)
		return
	}
	p.act.requeue([]*turn{t})
}

// drop redirects the delayed turns.
func (ts *transactions) drop() {
	for _, p := range ts.delayed {
		ts.ledger.abandon(p.turn, ts.ledger.notMaster())
	}
}

// load continues the transactions of the previous master. Their requests count as running, so a retry waits for the
// decision, and no fence takes their numbers.
func (ts *transactions) load() error {
	list, reserved, err := ts.state.PreparedTurns()
	if err != nil {
		return err
	}
	if now, _ := ts.env.Cfg.ClusterTime(); ts.env.Writes(feature.Histories) {
		reserved = history.Skip(reserved, now) // receivers may know numbers whose entries a recovery has lost
	}
	ts.numbers = atomicNumbers{first: ts.env.Group.First(), partitions: ts.state.Count(), reserved: reserved}
	for _, stored := range list {
		if plantedLockForgotten(ts.env) {
			break
		}
		ts.env.Reached("a new master found a prepared turn")
		e := stored.GetTurn()
		t := ts.ledger.startPrepared(stored)
		b := ts.env.Cfg.Behaviors[e.GetKind()]
		if b == nil {
			b = placeholder(e.GetKind(), e.GetBehaviorVersion()) // the decision needs no handler
		}
		p := ts.lock(ts.active.get(t.pt, actorOf(e), b), t, stored.PreparedTurn)
		p.loaded, p.hurried = true, true // the row does not say whether something older waits
		if err := ts.runner.tasks.ReplayPrepared(t.pt, t.req); err != nil {
			return err
		}
		ts.weigh(p, preparedBytes(p.row))
		if id := e.GetRequest(); id != nil {
			s := ts.sessions.get(t.pt, id.GetClient())
			if s.unreadable != nil {
				return s.unreadable
			}
			s.seen, t.session = true, s
			if !plantedPreparedNotRunning(ts.env) {
				s.running.Add(id.GetSequence(), t)
			}
		}
	}
	ts.numbers.resume(ts.open)
	for _, p := range ts.open {
		if p.row.GetCommitted() { // a restore has taken the decision
			ts.decide(p, &decision{answer: restoredAnswer(p.row)})
		} else {
			ts.deliver(p)
		}
	}
	return nil
}

// loadFor reads what recorder.record needs of an actor that is not activated. It returns false while the actor's tasks
// are not loaded, or its rows wait for a repair. The prepared state replaces one that no replica can repair.
func (rn *runner) loadFor(p *preparedTurn) bool {
	a := p.act
	cancelsTasks := len(p.row.GetCanceledTasks()) > 0 || p.row.GetTurn().Erasure != nil
	if cancelsTasks && rn.tasks.Loading(a.pt) {
		rn.tasks.Await(a.pt)
		return false
	}
	row, err := rn.active.actorRow(a.pt, a.ID)
	a.state = row.GetState()
	a.version = row.GetVersion()
	a.damaged = rn.env.Unrepaired(err)
	if a.damaged {
		a.version, err = 1, nil // see activateDamaged
	}
	if err == nil {
		err = rn.loadTimers(a)
	}
	if err != nil && !rows.IsDamage(err) {
		panic(fmt.Errorf("partition %d: read %s: %w", a.pt.Number, a.ID, err))
	}
	return err == nil
}

// ticked restarts the delayed turns, repeats the deliveries that got no decision, and frees the requests that have
// waited too long.
func (ts *transactions) ticked() {
	if ts.mode.Allows(shared.ActivityRecord) {
		delayed := ts.delayed
		ts.delayed = nil
		for _, p := range delayed {
			ts.runner.enqueue(p.turn, p.act.ID, p.act.Behavior)
		}
	}
	ts.open = slices.DeleteFunc(ts.open, func(p *preparedTurn) bool { return !p.undecided() })
	ts.findStalledPartitions()
	for _, p := range ts.open {
		if p.retryAt != 0 && p.retryAt <= ts.env.Tick {
			ts.deliver(p)
		}
		ts.runner.checkQueue(p.act)
		ts.runner.refuseOverdue(p.act)
		if p.stalled(ts.env) {
			ts.dropOldRetries(p.turn)
		}
		ts.excludeWaiting(p)
	}
}

// retriesKept limits the repetitions of a request that wait for its stalled transaction. Their callers give up
// long before, and they count toward Limits.QueuedRequests.
const retriesKept = 4

func (ts *transactions) dropOldRetries(t *turn) {
	for ; len(t.again) > retriesKept; t.again = t.again[1:] {
		ts.ledger.answer(t.again[0], &messages.Reply{Code: messages.Code_CODE_OUTCOME_UNKNOWN, MasterNode: ts.env.Cfg.NodeID})
	}
}

// waitingRequests counts the requests that only a decision can end.
func (ts *transactions) waitingRequests() (n int) {
	for _, p := range ts.open {
		if p.undecided() {
			n += 1 + len(p.turn.again)
			for _, t := range p.act.queue {
				n += 1 + len(t.again)
			}
		}
	}
	return n
}

// lockedListedMax limits the locked actors that a report names.
const lockedListedMax = 16

// report adds the actors that have been locked for long.
func (ts *transactions) report(b *messages.Backlog) {
	for _, p := range ts.open {
		if !p.undecided() || !p.lockedForLong(ts.env) {
			continue
		}
		b.LockedActors++
		if len(b.GetLocked()) < lockedListedMax {
			b.Locked = append(b.Locked, p.describe(ts.env))
		}
	}
}

// lockedForLong reports whether the turn has locked its actor for over blockedAfter. A turn of an earlier master
// counts from the start of its transaction.
func (p *preparedTurn) lockedForLong(env *shared.Env) bool {
	if p.loaded && env.ClusterTime()-p.row.GetBegan() >= int64(blockedAfter) {
		return true
	}
	return p.lastedOver(blockedAfter, env)
}

func (p *preparedTurn) describe(env *shared.Env) *messages.LockedActor {
	last := p.lastOfSegment()
	next := last.row.GetSends()[0]
	return &messages.LockedActor{
		Actor: nameOf(p.act.ID), Method: p.turn.Name(), Since: p.row.GetBegan(), Reason: last.reason,
		WaitsFor:  &messages.ActorName{Kind: next.GetKind(), Key: next.GetKey()},
		Partition: env.Cfg.PartitionOf(next.GetKind(), next.GetKey()),
	}
}

func nameOf(id actors.ActorID) *messages.ActorName {
	return &messages.ActorName{Kind: id.Kind, Key: id.Key}
}
