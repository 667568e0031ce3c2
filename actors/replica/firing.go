package replica

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// firing takes timers from the moment they are due until their turn is committed. A timer needs
// a slot of its actor, then one of its kind, so that busy actors and kinds delay no others.
type firing struct {
	master *master
	// due has all of them; queued counts those that are not waiting for a retry.
	due     map[hint]*dueTimer
	queued  int
	byActor slots[actors.ActorID]
	byKind  slots[string]
	// ready have both slots.
	ready []*dueTimer
}

// dueTimer is a timer that is due.
type dueTimer struct {
	hint
	since uint64 // tick
	// again: the timer was set for the same time while its turn was pending.
	again   bool
	failure *failure // nil until its turn fails
}

const (
	// firingMax limits the timers of a kind and partition that fire at a time,
	// firingPerActor those of one actor.
	firingMax      = 256
	firingPerActor = 16
	// dueMax limits the timers of a group that wait for a slot, about 16 MiB.
	dueMax = 64 << 10
)

// slots limits how many timers of one key fire at a time. The others wait in order.
type slots[K comparable] struct {
	limit int
	users map[K]*slotUsers
}

type slotUsers struct {
	holding int
	waiting []*dueTimer
}

// take reports whether a timer got a slot. If not, it waits.
func (s *slots[K]) take(key K, d *dueTimer) bool {
	u := s.users[key]
	if u == nil {
		u = &slotUsers{}
		s.users[key] = u
	}
	if u.holding >= s.limit {
		u.waiting = append(u.waiting, d)
		return false
	}
	u.holding++
	return true
}

// free passes a slot to the next timer and returns it; nil if none waits.
func (s *slots[K]) free(key K) *dueTimer {
	u := s.users[key]
	if len(u.waiting) > 0 {
		next := u.waiting[0]
		u.waiting[0], u.waiting = nil, u.waiting[1:]
		return next
	}
	if u.holding--; u.holding == 0 {
		delete(s.users, key)
	}
	return nil
}

func newFiring(m *master) firing {
	return firing{
		master: m, due: map[hint]*dueTimer{},
		byActor: slots[actors.ActorID]{firingPerActor, map[actors.ActorID]*slotUsers{}},
		byKind:  slots[string]{min(max(m.r.rows.ForAll(firingMax), firingMax), hintsMax), map[string]*slotUsers{}},
	}
}

// becameDue takes a hint whose time has come.
func (f *firing) becameDue(h hint) {
	if d := f.due[h]; d != nil {
		f.master.r.env.Reached("a timer was set again while it fired")
		d.again = !f.master.r.env.Planted("timer-hint-dropped")
		return
	}
	d := &dueTimer{hint: h, since: f.master.r.env.Tick}
	f.due[h] = d
	f.enqueue(d)
}

func (f *firing) enqueue(d *dueTimer) {
	f.queued++
	if f.byActor.take(d.id, d) && f.byKind.take(d.id.Kind, d) {
		f.ready = append(f.ready, d)
	}
}

func (f *firing) dequeue(d *dueTimer) {
	f.queued--
	if next := f.byKind.free(d.id.Kind); next != nil {
		f.ready = append(f.ready, next)
	}
	if next := f.byActor.free(d.id); next != nil && f.byKind.take(next.id.Kind, next) {
		f.ready = append(f.ready, next)
	}
}

// fireReady fires the timers that have their slots.
func (f *firing) fireReady() {
	ready := f.ready
	f.ready = nil
	for _, d := range ready {
		f.fire(d)
	}
}

// fire puts a timer's turn into its actor's queue.
func (f *firing) fire(d *dueTimer) {
	m := f.master
	m.r.env.At("replica.fire")
	d.again = false
	fired := &messages.Fired{Name: d.name, Due: d.due, GiveUp: d.failure.discarding()}
	root, self, generation := m.r.env.Cfg.System.Root, m.r.env.PID, m.generation
	pt := m.parts[d.offset].Partition
	req := &call.Request{
		Partition: pt.Number,
		Call:      &messages.Call{Kind: d.id.Kind, Key: d.id.Key, Cause: &messages.Cause{Cause: &messages.Cause_Fired{Fired: fired}}},
		Done: func(reply *messages.Reply) {
			root.Send(self, &timerEnded{master: m, generation: generation, timer: d, discard: fired.GetGiveUp(), reply: reply})
		},
	}
	m.started(req)
	t := m.newTurn(req)
	t.Fired = fired
	if refusal := m.refuseForSpace(d.id, t); refusal != nil {
		m.abandon(t, refusal)
		return
	}
	b := m.r.env.Cfg.Behaviors[d.id.Kind]
	if b == nil {
		f.fireWithoutKind(d, t)
		return
	}
	a := m.activation(pt, d.id, b)
	a.queue = append(a.queue, t)
	m.start(a)
}

// fireWithoutKind handles a timer of a kind that this node lacks. It can only wait, or be removed.
func (f *firing) fireWithoutKind(d *dueTimer, t *turn) {
	m, list := f.master, f.timersOf(d)
	switch {
	case findTimer(list, t.Fired) == nil:
		m.abandon(t, &messages.Reply{Code: messages.Code_CODE_OK})
	case t.Fired.GetGiveUp():
		e := &messages.Turn{Kind: d.id.Kind, Key: d.id.Key, Timers: []*messages.TimerChange{{Name: d.name, WasDue: d.due}}}
		m.timers.sets[d.id] = &timerSet{list: applyTimers(list, e.GetTimers()), batch: m.open}
		m.seal(t, e, &messages.Reply{Code: messages.Code_CODE_OK}, 0)
		m.r.env.Wake()
	default:
		m.abandon(t, waitForProgram(shared.NoBehavior(d.id.Kind)))
	}
}

// timersOf returns all timers of a due timer's actor.
func (f *firing) timersOf(d *dueTimer) []*messages.TimerChange {
	m := f.master
	if a := m.active.Get(d.id); a != nil && a.warm {
		return a.timers
	}
	list, err := m.timers.of(m.parts[d.offset].Partition, d.id, true)
	if err != nil {
		panic(fmt.Errorf("group %d: read the timers of %s: %w", m.r.env.Group, d.id, err))
	}
	return list
}

// timerEnded is the answer to a timer's turn.
type timerEnded struct {
	master     *master
	generation uint64
	timer      *dueTimer
	discard    bool
	reply      *messages.Reply
}

func (r *Replica) timerEnded(e *timerEnded) {
	m := r.master
	r.env.At("replica.timerEnded")
	if m == nil || m != e.master || m.generation != e.generation {
		r.env.Reached("a timer's turn ended after its mastership")
		return
	}
	f, d := &m.timers.firing, e.timer
	f.dequeue(d)
	if ends(e.reply) {
		m.failing.ended(d.failure, e.discard)
		if delete(f.due, d.hint); d.again {
			f.becameDue(d.hint)
		}
	} else {
		f.retry(d, e.reply)
	}
	if m.mode.Allows(mode.StartWork) {
		f.fireReady()
	}
}

// retry fires a timer again after a pause: its turn changed nothing.
func (f *firing) retry(d *dueTimer, reply *messages.Reply) {
	m := f.master
	if d.failure == nil && fails(reply) {
		timer := findTimer(f.timersOf(d), &messages.Fired{Name: d.name, Due: d.due}).GetTimer()
		d.failure = newFailure(m.parts[d.offset].Partition, &messages.FailingWork{
			Type: messages.WorkType_WORK_TYPE_TIMER, Kind: d.id.Kind, Key: d.id.Key,
			Name: d.name, Method: timer.GetMethod(), Payload: timer.GetPayload(),
		}, uint64(d.due))
	}
	m.failing.retryLater(d.failure, reply, func() { f.enqueue(d) })
}
