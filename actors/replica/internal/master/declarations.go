package master

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// declarations records the changes that a timers.ScheduleWatcher plans for the timers of declared schedules.
type declarations struct {
	env      *shared.Env
	state    *apply.State
	mode     *shared.Mode
	clock    *apply.Clock
	ledger   *ledger
	kinds    *kinds
	pipeline *pipeline
	active   *activations
	sets     *timers.Sets
	recorder *recorder
	watcher  *timers.ScheduleWatcher

	census *timers.ScheduleCensus
	// actors are the group's actors that have or need such timers.
	actors map[actors.ActorID]*scheduledActor
}

// scheduledActor is an actor that has or needs the timers of declared schedules.
type scheduledActor struct {
	id actors.ActorID
	pt *apply.Partition
	// planned is the census for which the actor's timers were last updated.
	planned *timers.ScheduleCensus
	// waiting is why a schedule can't start, and warnAt the tick at which to log the reason, or 0.
	waiting string
	warnAt  uint64
}

// waitingWarnAfter is how long a schedule may wait to start without a warning. In a new cluster, all
// wait for a moment.
const waitingWarnAfter = 10 * time.Second

// ticked brings the timers up to date with the census.
func (ds *declarations) ticked() {
	if census := ds.watcher.Census(ds.env.Tick); census != ds.census {
		ds.census = census
		for _, id := range census.Actors() {
			if pt := ds.state.PartitionAt(ds.env.Cfg.PartitionOf(id.Kind, id.Key)); pt != nil {
				ds.track(pt, id)
				if census.Open() && ds.env.Cfg.Behaviors[id.Kind] == nil {
					ds.kinds.want(id.Kind)
				}
			}
		}
	}
	var ready []actors.ActorID
	for id, s := range ds.actors {
		if s.planned != ds.census || (s.warnAt != 0 && s.warnAt <= ds.env.Tick) {
			ready = append(ready, id)
		}
	}
	slices.SortFunc(ready, rows.CompareActors)
	for _, id := range ready {
		s := ds.actors[id]
		ds.update(s)
		if s.warnAt != 0 && s.warnAt <= ds.env.Tick {
			s.warnAt = 0
			ds.env.Logger.Warn("a declared schedule has not started", "actor", id.String(), "reason", s.waiting)
		}
	}
}

func (ds *declarations) track(pt *apply.Partition, id actors.ActorID) *scheduledActor {
	if ds.actors[id] == nil {
		ds.actors[id] = &scheduledActor{id: id, pt: pt}
	}
	return ds.actors[id]
}

// update records the changes that an actor's timers need. Its activation has a copy of the timers, so a
// running batch or a transaction must end first, and the next batch activates the actor again.
func (ds *declarations) update(s *scheduledActor) {
	if s.planned == ds.census || !ds.mode.Allows(shared.ActivityBackground) {
		return
	}
	stored, err := ds.sets.All(s.pt, s.id)
	if err != nil {
		return // a tick after the repair plans them
	}
	var own []*messages.TimerChange
	now := ds.clock.Now()
	if b := ds.env.Cfg.Behaviors[s.id.Kind]; b != nil {
		own = b.Schedules(time.Unix(0, now))[s.id.Key]
	}
	changes, waiting := ds.census.Plan(s.id, stored, own, now)
	ds.plantedScheduleRestarted(s, stored, own, &changes)
	if waiting == "" {
		s.warnAt = 0
	} else if waiting != s.waiting {
		s.warnAt = ds.env.Tick + uint64(waitingWarnAfter/ds.env.Cfg.Limits.Tick)
	}
	s.waiting = waiting
	if a := ds.active.pool.Get(s.id); a != nil && len(changes) > 0 {
		if a.running != nil || a.prepared != nil {
			ds.env.Reached("a declared schedule changed while its actor ran")
			a.afterBatch = func() { ds.update(s) }
			return
		}
		ds.active.release(a)
	}
	s.planned = ds.census
	if len(changes) > 0 {
		ds.record(s, stored, changes)
	}
}

func (ds *declarations) record(s *scheduledActor, stored, changes []*messages.TimerChange) {
	req := &call.Request{Partition: s.pt.Number, Call: &messages.Call{Kind: s.id.Kind, Key: s.id.Key}, Done: func(reply *messages.Reply) {
		if reply.GetCode() == messages.Code_CODE_OK {
			ds.logChanges(s.id, changes)
		}
	}}
	ds.ledger.started(req)
	ds.sets.Change(s.pt, s.id, stored, changes, &ds.pipeline.open.index)
	e := &messages.Turn{Kind: s.id.Kind, Key: s.id.Key, Method: protocol.ScheduleMethod, Timers: changes}
	ds.recorder.appendTurn(ds.ledger.newTurn(req), e, &messages.Reply{Code: messages.Code_CODE_OK}, 0, &actors.Effects{})
	ds.env.Wake()
}

func (ds *declarations) logChanges(id actors.ActorID, changes []*messages.TimerChange) {
	for _, c := range changes {
		if timer := c.GetTimer(); timer != nil {
			ds.env.Logger.Info("set a declared schedule",
				"actor", id.String(), "timer", c.GetName(), "next_run", time.Unix(0, timer.GetDue()).UTC())
		} else {
			ds.env.Logger.Info("removed a schedule", "actor", id.String(), "timer", c.GetName())
		}
	}
}

// hold returns the reply that makes a due timer of a declared schedule wait, or nil if it may fire. This
// is also how a master finds the timers of actors that no program mentions any more.
func (ds *declarations) hold(id actors.ActorID, t *turn) *messages.Reply {
	if ds.state.WaitsForRestore() != "" {
		// A run of the schedule would fill the partition, which would then refuse the backup.
		return &messages.Reply{Code: messages.Code_CODE_OVERLOADED, RetryAfterMs: shared.SlowRetryMs}
	}
	s := ds.track(t.pt, id)
	ds.update(s)
	stored, err := ds.sets.All(s.pt, s.id)
	if err != nil {
		return ds.env.ErrorReply(t.req.Call, rows.ReadError(err))
	}
	timer := timers.Find(stored, t.Fired)
	b := ds.env.Cfg.Behaviors[id.Kind]
	if timer == nil || t.Fired.GetGiveUp() {
		return nil
	}
	if !ds.census.Declares(id, timer) {
		ds.env.Reached("a schedule that no node declares waited")
		return shared.WaitForProgram(&messages.Reply{
			Message: "no linked node declares this schedule; it ends or changes once all members are up",
		})
	}
	if b != nil {
		if _, ok := b.Method(timer.GetTimer().GetMethod()); !ok {
			return shared.WaitForProgram(&messages.Reply{
				Message: "only other nodes declare this schedule and have its command; finish the upgrade",
			})
		}
	}
	return nil
}
