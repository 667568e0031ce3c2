package replica

import (
	"cmp"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// activation is the master's record of one active actor.
type activation struct {
	turns.Activation
	pt *apply.Partition
	// warm: the actor is activated, and continues from its own state.
	warm bool
	// stored is the read of its state in the background, until it is activated.
	stored  *stateRead
	version uint64
	// state and timers are as the newest recorded turn left them.
	state   []byte
	timers  []*messages.TimerChange
	queue   []*turn
	running *turnRun
	backoff turns.Backoff
	warned  bool // of a large state
	weight  int  // its share of Host.activeBytes
	// live is its state until the store has it; see liveRows.
	live liveRow
	// buckets reads through overlay, which is ownOverlay unless an earlier activation left unwritten
	// entries. They are fields because each object per actor makes garbage collections slower.
	buckets    rows.Buckets
	overlay    *rows.Overlay
	ownOverlay rows.Overlay
}

// activationOverhead is about what an active actor costs beside its state, in bytes, including
// the garbage collector's headroom.
const activationOverhead = 3 << 10

// activation returns the record of an actor that is about to run.
func (m *master) activation(pt *apply.Partition, id actors.ActorID, b *actors.Behavior) *activation {
	a := m.active.Get(id)
	if a == nil {
		m.makeRoom()
		id.Kind = b.Kind() // one string for all actors
		a = &activation{Activation: turns.Activation{ID: id, Behavior: b}, pt: pt}
		a.overlay = cmp.Or(m.unwritten[id], &a.ownOverlay)
		a.buckets = *rows.NewBuckets(m.r.env.Cfg.Store, pt.Space, id, a.overlay)
		m.parts[pt.Offset].active++
		m.active.Add(a)
	}
	m.active.Use(a)
	return a
}

// makeRoom passivates the least recently used idle actors when there are too many.
func (m *master) makeRoom() {
	for m.active.Len() >= m.r.rows.ForAll(m.r.env.Cfg.Limits.Activations) || m.r.env.Fails("replica.letGo") {
		a, ok := m.active.LeastRecent()
		if !ok {
			return
		}
		m.r.env.Reached("an actor was let go to make room")
		m.passivate(a)
	}
}

// idle marks an actor without requests as idle, and passivates the least recently used
// ones while the node's active actors take too much memory.
func (m *master) idle(a *activation) {
	host := m.r.host
	if !m.active.Idle(a, host.node.Cfg.Steady()) {
		return
	}
	m.weigh(a, activationOverhead+3*len(a.state)) // the state is kept decoded, at about twice its size, and encoded
	for host.activeBytes > host.node.Cfg.Limits.ActivationBytes {
		oldest, ok := m.active.LeastRecent()
		if !ok {
			return
		}
		m.passivate(oldest)
	}
}

// weigh updates an actor's share of the node's memory.
func (m *master) weigh(a *activation, bytes int) {
	m.r.host.activeBytes += bytes - a.weight
	a.weight = bytes
}

// expiredMax limits the idle actors that a large group checks at a time, per partition.
const expiredMax = 32

func (m *master) passivateExpired() {
	for _, a := range m.active.Expired(m.r.env.Cfg.Steady(), m.r.env.Cfg.Limits.IdleAfter, max(256, m.r.rows.ForAll(expiredMax))) {
		m.passivate(a)
	}
}

// passivate removes an idle actor from memory; its next request activates it again.
func (m *master) passivate(a *activation) {
	m.release(a)
	m.weigh(a, 0)
	m.active.Remove(a)
	m.parts[a.pt.Offset].active--
}

// release stops the actor behind an activation. A batch that it still runs is lost.
func (m *master) release(a *activation) {
	m.r.host.turns.Passivate(&a.Activation)
	a.warm = false
	m.rows.publish(a)
	if run := a.running; run != nil {
		a.running = nil
		run.Yield()
		for _, t := range run.requests[run.taken:] {
			m.abandon(t, &messages.Reply{Code: messages.Code_CODE_NOT_MASTER, MasterNode: m.hint()})
		}
	}
}

// warm makes a batch activate its actor from the newest recorded state. It answers the queued
// turns that can't run.
func (m *master) warm(a *activation, run *turnRun) {
	row, err := m.takeState(a)
	if err == nil {
		a.timers, err = m.timers.of(a.pt, a.ID, false)
	}
	if err != nil {
		for _, t := range a.queue {
			m.conclude(t, actors.ToReply(rows.ReadError(err)))
		}
		a.queue = nil
		return
	}
	a.state, a.version = row.GetState(), row.GetVersion()
	run.Start = &turns.Start{
		Stored:     actors.Stored{State: a.state, Version: row.GetBehaviorVersion(), Timers: a.timers},
		Buckets:    &a.buckets,
		Unreadable: row.GetBehaviorVersion() > a.Behavior.Version(),
	}
	a.warm = true
	if run.Start.Unreadable {
		a.queue = slices.DeleteFunc(a.queue, func(t *turn) bool {
			refused := t.NeedsState()
			if refused {
				m.refuseNewer(t, a.ID, row.GetBehaviorVersion())
			}
			return refused
		})
	}
}

// actorRow is the state of an actor that is not warm, after the newest recorded turn.
func (m *master) actorRow(pt *apply.Partition, id actors.ActorID) (*messages.ActorRow, error) {
	if live := m.rows.get(id); live != nil {
		m.r.env.Reached("an actor came back with effects that were not in the rows")
		if live.version == 0 {
			return &messages.ActorRow{}, nil // deleted, so no behavior version applies
		}
		return &messages.ActorRow{State: live.state, Version: live.version, BehaviorVersion: live.behaviorVersion}, nil
	}
	return pt.StoredActor(id)
}

// turnTicks is how long a turn of an actor may take.
func (m *master) turnTicks(a *activation) uint64 {
	limits := &m.r.env.Cfg.Limits
	return turns.LimitTicks(a.Behavior, limits.Tick, limits.TurnTicks)
}

// turnTime is turnTicks as a duration, for messages.
func (m *master) turnTime(a *activation) time.Duration {
	return time.Duration(m.turnTicks(a)) * m.r.env.Cfg.Limits.Tick
}
