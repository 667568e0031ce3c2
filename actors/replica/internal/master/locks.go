package master

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// An actor is locked by a prepared turn, and then runs nothing, or by readers of several actors, and then runs only
// queries. Other requests wait in its queue. That is harmless unless a request has locked other actors.
//
// Waiting in the order of actor IDs would prevent deadlocks too, but a transaction against that order could lose
// forever, and a stalled transaction would stall ever more others. So age decides:
//
//	arrives        at a younger lock                           at an older lock
//	atomic send    hurries a transaction; ends a read lock     waits while it is patient, then has a conflict
//	reader         hurries a transaction; shares a read lock   waits, or shares a read lock if no command waits
//
// Whoever hurries a transaction waits for it, and ends the patience of its sends; see hurry.go. In a cycle of waits, the
// youngest member waits for an older one, and an older one waits for it. So it has a conflict or loses its read lock, and no
// cycle lasts. A transaction or reader that starts again keeps its age, so it becomes the oldest and finishes. Clocks
// affect only who wins.
//
// Without patience, this is wait-die (Rosenkrantz et al., 1978). But most sends are younger than the locks that they
// meet, so most attempts at busy actors would be wasted.
//
// A read lock is in memory, and may end at any time. The reader asks afterwards whether it lasted; see
// actors/node/together.go.

// readLock is the lock of one query.
type readLock struct {
	id    uint64
	began int64
	until uint64 // tick
}

// stalledAfter is how long requests wait for a prepared turn. They would otherwise fill their partition's queue
// while another partition has no majority. It is shorter than the time after which coordinators repeat a request.
const stalledAfter = time.Second

// readerPatience replaces stalledAfter for a read of one moment. It needs all its actors, and in a slow cluster some
// transaction of theirs has always lasted that long.
const readerPatience = 5 * time.Second

func (a *activation) locked() bool { return a.prepared != nil || len(a.readLocks) > 0 }

// readLock returns the lock that a query asks for, or nil.
func (t *turn) readLock() *messages.ReadLock { return t.req.Call.GetCause().GetLock() }

// mayLock reports whether a turn is likely to lock its actor. It is certain for a reader.
func (a *activation) mayLock(t *turn) bool {
	return a.likelyPrepares(t) || len(t.Atomic.GetRest()) > 0 || t.readLock() != nil
}

// likelyPrepares reports whether a turn has the method of the actor's last prepared turn.
func (a *activation) likelyPrepares(t *turn) bool { return a.prepares != nil && t.Method == a.prepares }

// checkQueue applies mayWait to the queue of a locked actor. It is necessary whenever the locks change, and at each tick.
func (rn *runner) checkQueue(a *activation) {
	stalled := a.prepared != nil && a.prepared.stalled(rn.env)
	a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
		// A command that already waits holds no locks, so only a stall ends its wait.
		unaffected := t.waitsSince != 0 && t.Atomic == nil && t.read == nil && !stalled
		return !unaffected && !rn.mayWait(a, t)
	})
}

// mayWait reports whether a turn may wait for a locked actor. If not, the turn is answered.
func (rn *runner) mayWait(a *activation, t *turn) bool {
	p := a.prepared
	reader := t.readLock()
	if refusal := a.refusalOfStalled(rn.env); refusal != nil && (reader == nil || p.lastedOver(readerPatience, rn.env)) {
		rn.env.Reached("a request was refused behind a stalled transaction")
		rn.contention.endWait(a.ID, t)
		rn.ledger.abandon(t, refusal)
		return false
	}
	if p != nil || t.subjectTo(guard.ReadLock) {
		rn.contention.beginWait(t)
	}
	if p != nil && reader != nil && reader.GetBegan() <= p.row.GetBegan() {
		rn.transactions.hurry(p)
	}
	if rn.plantedAtomicSendAlwaysWaits(t) {
		return true
	}
	if t.Atomic == nil || rn.sendMayWait(a, t) {
		return true
	}
	rn.crowds.endWait(a, t, false)
	rn.contention.addConflict(a.ID, t)
	rn.refuseSend(a, t, abortOf(messages.Abort_ABORT_CONFLICT, a.ID.String()+" was locked"))
	return false
}

// refuseSend ends an atomic send whose handler has not run.
func (rn *runner) refuseSend(a *activation, t *turn, why *messages.Rejection) {
	// Nothing repeats a local send. Any other needs its refusal in the log, or a duplicate could still run.
	if t.sender != nil {
		rn.ledger.answer(t.req, &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: why})
	} else {
		rn.recorder.recordEnd(a.ID, t, why)
	}
}

// sendMayWait applies the rules of age to an atomic send.
func (rn *runner) sendMayWait(a *activation, t *turn) bool {
	if p := a.prepared; p != nil && older(t.Atomic, p) {
		rn.env.Reached("a transaction waited for another")
		rn.transactions.hurry(p)
		return true
	}
	if a.prepared == nil && !slices.ContainsFunc(a.readLocks, func(l readLock) bool { return l.began <= t.Atomic.GetBegan() }) {
		rn.env.ReachedIf(len(a.readLocks) > 0, "a transaction ended a read lock")
		a.readLocks = nil // all readers are younger, and start again when they learn of it
		return true
	}
	if !rn.mode.Allows(shared.ActivityRecord) {
		return true // until a tick after the pause
	}
	return t.patient && rn.env.Cfg.Steady()-t.waitsSince < int64(patienceMax)
}

// older reports whether the transaction of a send is older than that of a prepared turn. An actor starts one
// transaction at a time, so the first actors break a tie.
func older(send *messages.AtomicSend, p *preparedTurn) bool {
	first := send.GetLocked()[0]
	other := nameOf(p.act.ID)
	if locked := p.turn.Atomic.GetLocked(); len(locked) > 0 {
		other = locked[0]
	}
	return cmp.Or(cmp.Compare(send.GetBegan(), p.row.GetBegan()),
		cmp.Compare(first.GetKind(), other.GetKind()), cmp.Compare(first.GetKey(), other.GetKey())) < 0
}

func (p *preparedTurn) stalled(env *shared.Env) bool { return p.lastedOver(stalledAfter, env) }

func (p *preparedTurn) lastedOver(d time.Duration, env *shared.Env) bool {
	return env.Tick-p.since > uint64(d/env.Cfg.Limits.Tick)
}

// refusalOfStalled returns the reply to a request for an actor whose transaction has stalled, or nil. a may be nil.
func (a *activation) refusalOfStalled(env *shared.Env) *messages.Reply {
	stalled := a != nil && a.prepared != nil && a.prepared.stalled(env)
	if !stalled || plantedTransactionsAlwaysWait(env) {
		return nil
	}
	lock := a.prepared.describe(env)
	cause := fmt.Sprint("partition ", lock.GetPartition())
	if a.prepared.held {
		cause = "a slow actor of the kind " + lock.GetWaitsFor().GetKind() // the caller may not be allowed to know its key
	}
	return &messages.Reply{
		Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: 4 * shared.QueueRetryMs,
		Message: fmt.Sprintf("%s is locked by a transaction that waits for %s; retry later, or see 'ringmaster status'", a.ID, cause),
	}
}

// promoteWaiting moves queries to the head of the queue when a prepared turn ends. If that turn began its transaction,
// the waiting atomic sends move too. They belong to older transactions. If the turn started again ahead of them, it would
// lock the actor, and lose the same conflict again. The sends must not always go first, or they could starve the actor's
// other commands.
func (a *activation) promoteWaiting(sendsToo bool) {
	a.toFront(func(t *turn) bool { return t.mayOvertake(guard.Transaction) && (sendsToo || t.Atomic == nil) })
}

// frontQueries moves the queries that may run despite the read locks to the head of the queue, and counts them.
func (a *activation) frontQueries() int {
	commandWaits := a.queueSubjectTo(guard.ReadLock)
	return a.toFront(func(t *turn) bool {
		lock := t.readLock()
		// If every new reader shared the lock, it might never end.
		starvesCommand := lock != nil && commandWaits && lock.GetBegan() > a.readersUpTo
		return t.mayOvertake(guard.ReadLock) && !starvesCommand
	})
}

// toFront moves some turns to the head of the queue, in their order, and counts them.
func (a *activation) toFront(selects func(*turn) bool) (n int) {
	for i, t := range a.queue {
		if selects(t) {
			copy(a.queue[n+1:i+1], a.queue[n:i])
			a.queue[n] = t
			n++
		}
	}
	return n
}

// addReadLock locks an actor whose query has just run, and returns the lock's ID. The readers that are queued by then share
// the first lock. In the order of the queue, each command between them would cost a round trip.
func (rn *runner) addReadLock(a *activation, ask *messages.ReadLock) uint64 {
	if !a.readLocked {
		a.readLocked = true
		rn.readLocked = append(rn.readLocked, a)
	}
	if len(a.readLocks) == 0 {
		a.readersUpTo = 0
		for _, t := range a.queue {
			a.readersUpTo = max(a.readersUpTo, t.readLock().GetBegan())
		}
	}
	a.readersUpTo = max(a.readersUpTo, ask.GetBegan())
	lease := time.Duration(ask.GetLeaseMs()) * time.Millisecond
	// The ID 0 means no lock. The current tick is partly over, so it does not count toward the lease.
	lock := readLock{id: rn.env.Cfg.Rand.Uint64() | 1, began: ask.GetBegan(), until: rn.env.Tick + 1 + uint64(lease/rn.env.Cfg.Limits.Tick)}
	a.readLocks = append(a.readLocks, lock)
	return lock.id
}

// unlock ends a read lock, and tells the reader whether it has lasted. Only a majority can confirm that no other
// master has changed the actor.
func (rn *runner) unlock(req *call.Request, ask *messages.ReadUnlock) {
	a := rn.active.pool.Get(actors.ActorID{Kind: ask.GetActor().GetKind(), Key: ask.GetActor().GetKey()})
	lasted := a != nil && rn.removeReadLocks(a, func(l readLock) bool { return l.id == ask.GetLock() })
	if !lasted && !plantedReadLockUnchecked(rn.env) {
		rn.env.Reached("a reader lost a lock")
		rn.ledger.answer(req, &messages.Reply{Code: messages.Code_CODE_CONFLICT})
		return
	}
	rn.reads.arriveQuestion(req, func() { rn.ledger.answer(req, &messages.Reply{Code: messages.Code_CODE_OK}) })
}

// endReadLocks ends the read locks whose leases are over at a tick.
func (rn *runner) endReadLocks(tick uint64) {
	rn.readLocked = slices.DeleteFunc(rn.readLocked, func(a *activation) bool {
		rn.removeReadLocks(a, func(l readLock) bool { return l.until <= tick })
		a.readLocked = len(a.readLocks) > 0
		return !a.readLocked
	})
}

// removeReadLocks ends some read locks of an actor, and reports whether there were any.
func (rn *runner) removeReadLocks(a *activation, ends func(readLock) bool) bool {
	before := len(a.readLocks)
	a.readLocks = slices.DeleteFunc(a.readLocks, ends)
	ended := len(a.readLocks) < before
	if len(a.readLocks) > 0 && slices.ContainsFunc(a.queue, func(t *turn) bool { return t.Atomic != nil }) {
		rn.checkQueue(a) // which may end the other locks
	}
	if before > 0 && len(a.readLocks) == 0 {
		rn.startOrIdle(a)
	}
	return ended
}
