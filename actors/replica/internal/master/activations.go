package master

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// activations holds the active actors of a group, and the states that the store does not have yet.
type activations struct {
	env    *shared.Env
	state  *apply.State
	host   *Host
	ledger *ledger
	pool   turns.Pool[*activation]
	// counts is the number of activations in each partition, by offset.
	counts    []uint64
	unwritten unwrittenRows
	// buckets are the writes of turns to buckets that are not in the store yet.
	buckets map[actors.ActorID]*rows.Overlay
	// releasedTimers is the memory of the changed timers of the actors that were passivated since the last write of rows.
	releasedTimers int
	// moreExpired is set if the last check for idle actors has reached its limit.
	moreExpired bool
	// listed is set while Host.active contains these activations. released is their share of Host.releasedBytes.
	listed   bool
	released shared.Usage
}

func newActivations(env *shared.Env, state *apply.State, host *Host, l *ledger) *activations {
	return &activations{
		env: env, state: state, host: host, ledger: l, counts: make([]uint64, len(l.parts)),
		buckets: map[actors.ActorID]*rows.Overlay{},
	}
}

// activation is the master's record of one active actor.
type activation struct {
	turns.Activation
	pt *apply.Partition
	// warm is set while the actor is activated, and continues from its own state.
	warm bool
	// slow is set if the actor's last handler took a tick or longer. worked is the time of all handlers of its last batch.
	slow   bool
	worked time.Duration
	// behindTasks is set while the activation is in runner.behindTasks.
	behindTasks bool
	// needsBytes is set while the activation is in runner.behindResults.
	needsBytes int
	// damaged is set if the actor was activated without its state, so that a turn can replace or delete the state.
	damaged bool
	// stored is the background read of the actor's state; nil once the actor is activated.
	stored  *stateRead
	version uint64
	// state and timers are as the newest recorded turn left them.
	state  []byte
	timers []*messages.TimerChange
	// changed is the newest batch that may have a turn of the actor, or nil.
	changed *batch
	// timersChanged is the newest batch that may have changed the actor's timers or deleted it. If it is nil, no
	// entry after activatedAt has.
	timersChanged *batch
	activatedAt   uint64
	queue         []*turn
	running       *turnRun
	// uninterruptibleMessage is the number of the last recalled message whose result was discarded, because its repetition
	// came too late. No recall interrupts the next run of that message; see recalls.go.
	uninterruptibleMessage uint64
	// prepared and readLocks lock the actor; see locks.go. It never has both.
	prepared  *preparedTurn
	readLocks []readLock
	// readersUpTo is the start time of the youngest reader that may share readLocks although commands wait.
	readersUpTo int64
	// readLocked is set while the activation is in runner.readLocked.
	readLocked bool
	// prepares is the method that most recently prepared a turn.
	prepares *actors.Method
	// busyUntil is the tick up to which the actor keeps the last place in transactions; see route.go.
	busyUntil uint64
	// lockTime is the recent mean duration of the actor's prepared turns.
	lockTime meanTime
	// crowd is set while the actor's transactions pass a gate.
	crowd *crowd
	// afterBatch, if set, is called once before the next batch starts.
	afterBatch func()
	backoff    turns.Backoff
	warned     bool // of a large state
	weight     int  // its share of shared.Totals.Active
	cacheBytes int  // the journal and the function of a workflow's run
	// timerBytes is the memory of timers. effectBytes is that of the writes to buckets that the actor keeps until its next batch.
	timerBytes, effectBytes int
	// unwritten keeps the actor's state until the store has it; see unwrittenRows.
	unwritten unwrittenRow
	// buckets reads through overlay, which is ownOverlay unless an earlier activation left unwritten entries.
	// They are embedded because each further object per actor makes garbage collections slower.
	buckets    cachedBuckets
	overlay    *rows.Overlay
	ownOverlay rows.Overlay
}

// get returns the record of an actor that is about to run.
func (as *activations) get(pt *apply.Partition, id actors.ActorID, b *actors.Behavior) *activation {
	a := as.pool.Get(id)
	if a == nil {
		as.makeRoom()
		if !as.listed {
			as.host.active = append(as.host.active, as)
			as.listed = true
		}
		id.Kind = b.Kind() // one string for all actors
		a = &activation{Activation: turns.Activation{ID: id, Behavior: b}, pt: pt}
		a.overlay = cmp.Or(as.buckets[id], &a.ownOverlay)
		a.buckets.Buckets = *rows.NewBuckets(as.env.Cfg.Store, pt.Space, id, a.overlay)
		as.plantedScanEndsEarly(a)
		as.counts[pt.Offset]++
		as.pool.Add(a)
	}
	as.pool.Use(a)
	return a
}

// makeRoom passivates the least recently used idle actors when there are too many.
func (as *activations) makeRoom() {
	for as.pool.Len() >= as.state.ForAll(as.env.Cfg.Limits.Activations) || as.env.Fails("replica.letGo") {
		a, ok := as.pool.LeastRecent()
		if !ok {
			// All actors are busy. The limits of requests bound their number.
			return
		}
		as.env.Reached("an actor was passivated to make room")
		as.passivate(a)
	}
}

// markIdle records that an actor has no requests, so that it may be passivated to free memory.
func (as *activations) markIdle(a *activation) {
	// Passivation would lose the actor's locks, and the turns at a gate refer to this activation.
	if !a.locked() && !a.crowd.waits() && as.pool.Idle(a, as.env.Cfg.Steady()) {
		as.weigh(a)
		as.shrink()
	}
}

// A group passivates up to expiredPerPartition idle actors for each partition at a time, and a
// small group up to expiredPerGroup. Actors that were activated together expire together, and would
// block the loop.
const expiredPerGroup, expiredPerPartition = 256, 32

// passivationTicks is the interval at which idle actors are checked, unless the last check left expired actors
// in memory.
const passivationTicks = 20

// passivateExpired passivates the actors that have been idle for Limits.IdleAfter. It is called at each tick.
func (as *activations) passivateExpired() {
	as.shrink() // the limit may have fallen
	if as.env.Tick%passivationTicks != 0 && !as.moreExpired {
		return
	}
	limit := max(expiredPerGroup, as.state.ForAll(expiredPerPartition))
	expired := as.pool.Expired(as.env.Cfg.Steady(), as.env.Cfg.Limits.IdleAfter, limit)
	for _, a := range expired {
		as.passivate(a)
	}
	as.moreExpired = len(expired) == limit
}

// passivate removes an idle actor from memory; its next request activates it again.
func (as *activations) passivate(a *activation) {
	as.release(a)
	// Timers that the store lacks stay in memory after their actor has left.
	if b := a.timersChanged; b != nil && (b.index == 0 || b.index > as.state.Stored) {
		as.releasedTimers += a.timerBytes
	}
	as.setWeight(a, 0)
	as.pool.Remove(a)
	as.counts[a.pt.Offset]--
}

// release stops the actor behind an activation. A batch that is still running is discarded.
func (as *activations) release(a *activation) {
	as.host.Turns.Passivate(&a.Activation)
	a.warm, a.cacheBytes = false, 0
	a.buckets.forget()
	as.unwritten.publish(a)
	if run := a.running; run != nil {
		a.running = nil
		run.Yield()
		for _, t := range run.open() {
			as.ledger.abandon(t, as.ledger.notMaster())
		}
	}
}

// actorRow is the state of an actor that is not warm, after the newest recorded turn.
func (as *activations) actorRow(pt *apply.Partition, id actors.ActorID) (*messages.ActorRow, error) {
	if unwritten := as.unwritten.get(id); unwritten != nil {
		as.env.Reached("an actor came back with effects that were not in the rows")
		if unwritten.damage != nil {
			return nil, unwritten.damage
		}
		if unwritten.version == 0 {
			return &messages.ActorRow{}, nil // deleted, so no behavior version applies
		}
		return &messages.ActorRow{State: unwritten.state, Version: unwritten.version, BehaviorVersion: unwritten.behaviorVersion}, nil
	}
	return pt.StoredActor(id)
}

// unwrittenBuckets returns the overlay that keeps the writes to an actor's buckets until the store has them.
func (as *activations) unwrittenBuckets(id actors.ActorID) *rows.Overlay {
	if a := as.pool.Get(id); a != nil {
		as.buckets[id] = a.overlay
	} else if as.buckets[id] == nil {
		as.buckets[id] = &rows.Overlay{}
	}
	return as.buckets[id]
}

// standIn returns a placeholder behavior for deleting an actor whose kind this node lacks. It returns the
// argument missing as the reply if the actor does not exist. A deletion runs no handler, and an empty message
// accepts any state. An erasure needs only that the group once had the kind.
func (as *activations) standIn(t *turn, id actors.ActorID, missing *messages.Reply) (*actors.Behavior, *messages.Reply) {
	if a := as.pool.Get(id); a != nil {
		return a.Behavior, nil
	}
	row, err := as.actorRow(t.pt, id)
	had := slices.ContainsFunc(as.state.Base.GetKinds(), func(k *messages.KindVersion) bool { return k.GetKind() == id.Kind })
	switch {
	case rows.IsDamage(err): // it exists; its activation handles the damage
	case err != nil:
		return nil, actors.ToReply(rows.ReadError(err))
	case row.GetVersion() == 0 && (!t.Erase || !had):
		return nil, missing
	}
	return placeholder(id.Kind, row.GetBehaviorVersion()), nil
}

// placeholder returns a behavior without commands, for an actor whose kind this node lacks.
func placeholder(kind string, version uint64) *actors.Behavior {
	unused := actors.NewQuery[*emptypb.Empty, *emptypb.Empty](kind, "Unused")
	return actors.Define(kind, actors.Version(max(version, 1)),
		actors.Read(unused, func(actors.View[*emptypb.Empty], *emptypb.Empty) (*emptypb.Empty, error) {
			return &emptypb.Empty{}, nil
		}),
	)
}

// backoffOf is how many ticks an actor still has to back off.
func (as *activations) backoffOf(id actors.ActorID) uint64 {
	if a := as.pool.Get(id); a != nil {
		return a.backoff.Left(as.env.Tick)
	}
	return 0
}

// dropAll stops all actors, and redirects their queued turns.
func (as *activations) dropAll() {
	for _, a := range as.pool.Sorted() {
		for _, t := range a.queue {
			as.ledger.abandon(t, as.ledger.notMaster())
		}
		if a.prepared != nil {
			as.ledger.abandon(a.prepared.turn, as.ledger.notMaster())
		}
		a.queue = nil
		as.release(a)
		as.setWeight(a, 0)
	}
	as.host.active = slices.DeleteFunc(as.host.active, func(other *activations) bool { return other == as })
	as.released.Set(&as.env.Released, 0)
}

// replay loads the state and the bucket writes of a turn that is committed, but not in the rows yet.
func (as *activations) replay(pt *apply.Partition, t *messages.Turn, index uint64) error {
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	if change := t.GetState(); change != nil {
		unwritten := &unwrittenRow{
			state: change.GetWhole(), version: t.GetVersion(), behaviorVersion: t.GetBehaviorVersion(), index: index,
			offset: pt.Offset,
		}
		if d := change.GetDelta(); d != nil {
			before, err := as.actorRow(pt, id)
			switch {
			case rows.IsDamage(err):
				unwritten.damage = err
			case err != nil:
				return err
			default:
				unwritten.state = apply.Patch(id, before, d, t.GetVersion())
			}
		}
		as.unwritten.put(id, unwritten)
		if change.GetDeleted() {
			as.unwrittenBuckets(id).Clear(&index)
		}
	}
	if len(t.GetBuckets()) > 0 {
		as.unwrittenBuckets(id).Add(t.GetBuckets(), &index)
	}
	return nil
}

// written forgets the states and buckets that the store has now.
func (as *activations) written(index uint64) {
	as.unwritten.written(index)
	as.releasedTimers = 0
	as.released.Set(&as.env.Released, as.unwritten.bytes)
	maps.DeleteFunc(as.buckets, func(_ actors.ActorID, o *rows.Overlay) bool { return o.Flushed(index) })
}
