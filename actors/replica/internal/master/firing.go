package master

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/outbox"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// firing turns the timers that are due into turns.
type firing struct {
	env      *shared.Env
	mode     *shared.Mode
	ledger   *ledger
	pipeline *pipeline
	active   *activations
	sets     *timers.Sets
	failing  *failing.List
	recorder *recorder
	runner   *runner
	queue    *timers.Queue
	quota    *shared.Quota
	outbox   *outbox.Outbox

	declarations *declarations
	// pausedAt is the newest tick at which timers were paused.
	pausedAt uint64
}

// ticked starts declared schedules, and queues the timers that are due.
func (f *firing) ticked(now int64) {
	f.declarations.ticked()
	if f.paused() {
		f.pausedAt = f.env.Tick
	}
	f.queue.SetPaused(f.paused())
	if err := f.queue.Tick(now); err != nil && !rows.IsDamage(err) { // after damage, a later tick reads them
		panic(fmt.Errorf("group %d: read the timers: %w", f.env.Group, err))
	}
}

func (f *firing) paused() bool { return f.env.Paused(protocol.PauseTimers) }

// fireReady fires the timers that have their slots, as far as the node's throttle allows.
func (f *firing) fireReady() {
	f.queue.SetPaused(f.paused())
	if !f.queue.HasReady() {
		return
	}
	take := f.quota.Take
	if f.outbox.Congested() {
		take = f.quota.TakeFew // or their sends would move the backlog from the disk into memory
	}
	for f.queue.HasReady() {
		slot, ok := take()
		if !ok {
			return
		}
		f.fire(f.queue.TakeReady(), slot)
	}
}

// fire puts a timer's turn into its actor's queue.
func (f *firing) fire(d *timers.Due, slot shared.Slot) {
	f.env.At("replica.fire")
	fired := &messages.Fired{Name: d.Name, Due: d.At, GiveUp: d.Failure.Discarding()}
	t := f.ledger.startFiring(f.ledger.parts[d.Offset].Number, d.Actor, fired, func(reply *messages.Reply) {
		f.env.Post(&timerEnded{firing: f, timer: d, slot: slot, discard: fired.GetGiveUp(), reply: reply})
	})
	if refusal := f.runner.refuseForSpace(d.Actor, t); refusal != nil {
		f.ledger.abandon(t, refusal)
		return
	}
	if protocol.IsScheduleTimer(d.Name) {
		if wait := f.declarations.hold(d.Actor, t); wait != nil {
			f.ledger.abandon(t, wait)
			return
		}
	}
	b := f.env.Cfg.Behaviors[d.Actor.Kind]
	if b == nil {
		f.fireWithoutKind(d, t)
		return
	}
	f.runner.enqueue(t, d.Actor, b)
}

// fireWithoutKind handles a timer of a kind that this node lacks. It can only wait, or be removed.
func (f *firing) fireWithoutKind(d *timers.Due, t *turn) {
	list, err := f.timersOf(d)
	switch a := f.active.pool.Get(d.Actor); {
	case err != nil:
		f.ledger.abandon(t, f.env.ErrorReply(t.req.Call, rows.ReadError(err)))
	case timers.Find(list, t.Fired) == nil:
		f.ledger.abandon(t, &messages.Reply{Code: messages.Code_CODE_OK})
	case t.Fired.GetGiveUp() && (a == nil || a.prepared == nil):
		// Without a behavior, no activation can remove the timer. A prepared turn may still change it, so the discard waits for that.
		e := &messages.Turn{Kind: d.Actor.Kind, Key: d.Actor.Key, Timers: []*messages.TimerChange{{Name: d.Name, WasDue: d.At}}}
		f.sets.Change(t.pt, d.Actor, list, e.GetTimers(), &f.pipeline.open.index)
		f.recorder.appendTurn(t, e, &messages.Reply{Code: messages.Code_CODE_OK}, 0, &actors.Effects{})
		f.env.Wake()
	default:
		f.ledger.abandon(t, shared.WaitForProgram(shared.NoBehavior(d.Actor.Kind)))
	}
}

// timersOf returns all timers of a due timer's actor. Its only error is damage.
func (f *firing) timersOf(d *timers.Due) ([]*messages.TimerChange, error) {
	if a := f.active.pool.Get(d.Actor); a != nil && a.warm {
		return a.timers, nil
	}
	return f.sets.All(f.ledger.parts[d.Offset].Partition, d.Actor)
}

// retry fires a timer again after a pause, because its turn changed nothing.
func (f *firing) retry(d *timers.Due, reply *messages.Reply) {
	// A refusal for overload says nothing about the timer, so operators don't see it as failing work.
	if d.Failure == nil && failing.Fails(reply) {
		list, _ := f.timersOf(d) // the record of a damaged timer has no method
		timer := timers.Find(list, &messages.Fired{Name: d.Name, Due: d.At}).GetTimer()
		f.queue.SetFailure(d, failing.NewRecord(f.env.Group.Partition(d.Offset), d.Offset, &messages.FailingWork{
			Type: messages.WorkType_WORK_TYPE_TIMER, Kind: d.Actor.Kind, Key: d.Actor.Key,
			Name: d.Name, Method: timer.GetMethod(), Payload: timer.GetPayload(),
		}, uint64(d.At)))
	}
	f.failing.RetryLater(d.Failure, reply, func() { f.queue.Enqueue(d) })
}

// timerEnded is the answer to a timer's turn.
type timerEnded struct {
	firing  *firing
	timer   *timers.Due
	slot    shared.Slot
	discard bool
	reply   *messages.Reply
}

// Deliver implements Result.
func (e *timerEnded) Deliver() {
	f, d := e.firing, e.timer
	defer f.env.Wake()
	f.env.At("replica.timerEnded")
	if f.runner.closed {
		f.env.Reached("a timer's turn ended after its mastership")
		return
	}
	f.queue.Dequeue(d)
	f.quota.Release(e.slot)
	if failing.Ends(e.reply) {
		f.failing.Ended(d.Failure, e.discard)
		f.queue.Done(d)
	} else if !f.queue.Skip(d) {
		f.retry(d, e.reply)
	}
	// The slot is free now. Waiting for the next tick would limit a backlog to one window per tick.
	if f.mode.Allows(shared.ActivityBackground) {
		f.fireReady()
	}
}
