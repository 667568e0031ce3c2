package master

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// verdicts decides which actors are failing, for their watchers. A failed turn commits nothing, so each verdict is a turn of
// its own: protocol.FailingMethod. The failures are only in memory. The actor stores what its watchers know, so no master
// repeats a notice.
type verdicts struct {
	env     *shared.Env
	failing *failing.List
	runner  *runner
	// since is the tick from which this master has seen all failures.
	since  uint64
	actors map[actors.ActorID]*failureHistory
	// rotation has the histories in the order in which ticks examine them, and may have some that have ended. added counts
	// those that are new since the last examination.
	rotation []*failureHistory
	added    int
}

// failureHistory has the recent failures of an actor.
type failureHistory struct {
	id    actors.ActorID
	pt    *apply.Partition
	count int
	last  uint64 // tick
	cause string
	// work has the timers and tasks that have failed, and sends the actors whose sends have.
	work  map[*failing.Record]bool
	sends map[turnLane]bool
	// first is the tick of the first failure. Until the tick pausedUntil, the topic pausedBy may keep a message that has failed.
	first, pausedUntil uint64
	pausedBy           actors.ActorID
	// reported is set if the actor's watchers need no verdict. watched is set if it has had one.
	reported, watched bool
}

const (
	// unwatchedMax limits the actors whose failures are kept although they have no watcher yet.
	unwatchedMax = 1024
	// verdictTicks is the interval of verdicts.
	verdictTicks = 4
	// verdictsMax limits the verdicts of one tick.
	verdictsMax = 256
	// examinedMax limits the histories that one tick examines, besides one for each new history.
	examinedMax = 2048
)

// add counts a failure. It returns nil if the actor's failures are not kept. Held work has already failed repeatedly.
func (vs *verdicts) add(id actors.ActorID, cause string, held bool) *failureHistory {
	e := vs.actors[id]
	if e == nil {
		pt := vs.runner.active.state.PartitionAt(vs.env.Cfg.PartitionOf(id.Kind, id.Key))
		if pt == nil || (len(vs.actors) >= unwatchedMax && !vs.isWatched(pt, id)) {
			return nil
		}
		e = &failureHistory{id: id, pt: pt, first: vs.env.Tick, work: map[*failing.Record]bool{}, sends: map[turnLane]bool{}}
		vs.actors[id] = e
		vs.rotation = append(vs.rotation, e)
		vs.added++
	}
	e.count++
	if held {
		e.count = max(e.count, protocol.FailingAfter)
	}
	e.last = vs.env.Tick
	e.cause = actors.ErrorText(cause, turns.ReasonBytes)
	return e
}

// turnFailed counts the failure of a call or a send. Those of timers and tasks come from the list of failing work.
func (vs *verdicts) turnFailed(t *turn, cause string, held bool) {
	if t.Fired != nil || t.Task != nil {
		return
	}
	if e := vs.add(t.actor(), cause, held); e != nil && t.Delivery != nil {
		e.sends[t.lane(guard.SendOrder)] = true
	}
}

// errorReturned counts the error of a send, and of held work. A client's own request may have caused that of a call.
func (vs *verdicts) errorReturned(t *turn, reply *messages.Reply) {
	held := reply.GetHold() != 0
	sendFailed := t.Delivery != nil && failing.Fails(reply)
	// An atomic send is invalid if its transaction breaks a limit, which is not the receiver's fault. One that ran early runs again.
	atomicFailed := t.Atomic != nil && !t.Atomic.GetOvertakes() && reply.GetCode() == messages.Code_CODE_FAILED
	if held || sendFailed || atomicFailed {
		vs.turnFailed(t, reply.GetMessage(), held)
	}
}

// checkActivation counts the error of a call or query if the actor's state has caused it, as with a broken upgrade.
func (vs *verdicts) checkActivation(t *turn, err error) {
	// errorReturned counts those of sends.
	if t.Delivery == nil && t.Atomic == nil && errors.Is(err, protocol.ErrUnreadableState) {
		vs.turnFailed(t, actors.ToReply(err).GetMessage(), false)
	}
}

// workFailed counts the failure of a timer or task. The list has the sends of this group, not those to it.
func (vs *verdicts) workFailed(r *failing.Record) {
	w := r.Work
	if w.GetType() == messages.WorkType_WORK_TYPE_SEND {
		return
	}
	if e := vs.add(actors.ActorID{Kind: w.GetKind(), Key: w.GetKey()}, w.GetReason(), w.GetHold() != 0); e != nil {
		e.work[r] = true
	}
}

// failedWithin reports whether an actor has failed recently, or has work that still fails.
func (vs *verdicts) failedWithin(e *failureHistory, d time.Duration) bool {
	maps.DeleteFunc(e.work, func(r *failing.Record, _ bool) bool { return !vs.failing.Has(r) })
	return vs.within(e.last, d) || vs.env.Tick < e.pausedUntil || len(e.work)+len(e.sends) > 0
}

func (vs *verdicts) within(tick uint64, d time.Duration) bool {
	return vs.env.Tick-tick < uint64(d/vs.env.Cfg.Limits.Tick)
}

// sendEnded notes the end of a send, with or without a handler. Only the oldest one of a sender can fail or end.
func (vs *verdicts) sendEnded(t *turn) {
	if e := vs.actors[t.actor()]; e != nil {
		delete(e.sends, t.lane(guard.SendOrder))
		vs.notePause(e, t)
	}
}

// notePause keeps a subscriber failing while it backs off in its topic. The repetition of its message is a batch of its own.
func (vs *verdicts) notePause(e *failureHistory, t *turn) {
	if h := t.topicHeader(); t.Delivery.GetGiveUp() == protocol.TakenBackForPause {
		tick := vs.env.Cfg.Limits.Tick
		pause := min(vs.env.Tick-e.first, uint64(protocol.SubscriberPauseMax/tick))
		e.pausedUntil = vs.env.Tick + pause + uint64(2*protocol.ProbeInterval/tick)
		e.pausedBy = t.From()
	} else if t.From() == e.pausedBy && h.Alone() {
		e.pausedUntil = 0
	}
}

// ticked reports the actors that have started to fail.
func (vs *verdicts) ticked() {
	if len(vs.rotation) == 0 || !vs.env.Every(verdictTicks) {
		return
	}
	var started []actors.ActorID
	count := min(len(vs.rotation), examinedMax+vs.added)
	vs.added = 0
	for range count {
		e := vs.rotation[0]
		vs.rotation[0], vs.rotation = nil, vs.rotation[1:]
		if vs.actors[e.id] != e {
			continue
		}
		if !vs.failedWithin(e, protocol.FailuresCountFor) {
			delete(vs.actors, e.id)
			continue
		}
		vs.rotation = append(vs.rotation, e)
		if !e.reported && e.count >= protocol.FailingAfter && vs.failedWithin(e, protocol.RecoveredAfter) {
			started = append(started, e.id)
		}
	}
	slices.SortFunc(started, rows.CompareActors)
	for _, id := range started[:min(len(started), verdictsMax)] {
		vs.report(id, vs.actors[id])
	}
}

func (vs *verdicts) report(id actors.ActorID, e *failureHistory) {
	e.reported = true
	if vs.env.Cfg.Behaviors[id.Kind] == nil || !vs.isWatched(e.pt, id) {
		return
	}
	vs.env.Reached("a watched actor started to fail")
	e.watched = true
	vs.runner.enqueueOwn(id, protocol.FailingMethod, &actors.Notice{Change: actors.Failing, Cause: e.cause}, func(reply *messages.Reply) {
		// The verdict is repeated if it has failed, or if a watch has begun in the meantime.
		e.reported = e.reported && reply.GetCode() == messages.Code_CODE_OK
	})
}

// review returns the request for the timer of an actor that is known as failing. notice is the timer's own.
func (vs *verdicts) review(id actors.ActorID, notice []byte) []byte {
	// A new master has not seen the failures under the previous one, so it waits for a whole period.
	if e := vs.actors[id]; vs.within(vs.since, protocol.RecoveredAfter) || (e != nil && vs.failedWithin(e, protocol.RecoveredAfter)) {
		return notice
	}
	vs.env.Reached("a watched actor recovered")
	delete(vs.actors, id)
	return encode(&actors.Notice{Change: actors.Recovered})
}

// recorded takes a turn that has succeeded. A supervisor may have removed the cause of the failures, so the actor
// no longer backs off, and its requests leave the quarantine.
func (vs *verdicts) recorded(a *activation, t *turn, done *actors.Effects) {
	e := vs.actors[a.ID]
	if e == nil || done.Rejection != nil {
		return
	}
	changed := (done.Changed || len(done.Buckets) > 0) && t.NeedsState()
	// Other actors' changes don't count, or ordinary traffic would keep ending the backoff.
	if e.watched && (done.Deleted || (changed && a.watchedBy(t))) {
		a.backoff = turns.Backoff{}
		vs.runner.failures.Erase(a.ID)
	}
	maps.DeleteFunc(e.work, func(r *failing.Record, _ bool) bool { // the list has a canceled timer until its next attempt
		return r.Work.GetType() == messages.WorkType_WORK_TYPE_TIMER &&
			slices.ContainsFunc(done.Timers, func(c *messages.TimerChange) bool { return c.GetName() == r.Work.GetName() })
	})
	if protocol.BeginsWatch(t.Name()) {
		e.reported = false // the new watcher may need the verdict
	}
	if done.Deleted {
		delete(vs.actors, a.ID)
	}
}

// isWatched reports whether an actor may have a watcher.
func (vs *verdicts) isWatched(pt *apply.Partition, id actors.ActorID) (watched bool) {
	overlay := cmp.Or(vs.runner.active.buckets[id], &rows.Overlay{})
	err := rows.NewBuckets(vs.env.Cfg.Store, pt.Space, id, overlay).Each(protocol.WatchersBucket, func(_, _ []byte) bool {
		watched = true
		return false
	})
	// The unreadable rows may have a watcher, unless the cluster has no watches yet.
	return watched || (err != nil && vs.env.Writes(feature.Relations))
}

// watchedBy reports whether a turn handles a send of one of the actor's watchers.
func (a *activation) watchedBy(t *turn) bool {
	from := t.From()
	if t.Atomic != nil {
		from = actors.ActorID{Kind: t.Atomic.GetFromKind(), Key: t.Atomic.GetFromKey()}
	}
	if from.Kind == "" {
		return false
	}
	_, found, _ := a.buckets.Get(protocol.WatchersBucket, []byte(from.String()))
	return found
}
