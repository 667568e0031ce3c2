package pointintime

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Config describes a replay.
type Config struct {
	At time.Time
	// Since selects a base backup that is not newer, so that Keep sees all later turns. Default: At.
	Since time.Time
	// Only limits the result to the states, buckets, timers and tasks of a kind or, with a key, of one actor, and to
	// the rows that decide their prepared turns. Such a result cannot be restored into a new cluster.
	Only actors.ActorID
	// Keep, if set, gets the turns of Only, each actor's in order, and decides whether to apply them. Once it has
	// refused a turn, it must refuse the actor's later ones, whose states may be deltas. A transaction's turn counts
	// from the entry that ends its lock, so Keep gets no prepared turns, and the result has none.
	Keep func(Turn) (bool, error)
	// Mark, if set, gets each turn before Keep and Transactions do, and decides its field Marked.
	Mark func(Turn) bool
	// Transactions, if set, gets the committed transactions of all actors after the base backup. It needs Only.
	Transactions func(*Transaction)
	// Loaded, if set, gets how much of the base backup has been read. That precedes all turns.
	Loaded func(percent int)
	// Progress, if set, gets the time of the newest turn so far.
	Progress func(at time.Time)
}

// batchBytes of entries change the rows together. A larger batch writes a busy actor less often.
const batchBytes = 8 << 20

// replay applies entries to the rows of a base backup.
type replay struct {
	*State
	cfg      Config
	base     *backup.Reader
	logs     *logs
	streams  streams
	open     openTransactions
	releases *releases
	// batches has the unwritten changes by group, and unwritten their size.
	batches   map[uint64]*replica.Replay
	unwritten int
}

// Replay returns the state of the cluster at a time. The caller closes it.
func (a *Archive) Replay(ctx context.Context, cfg Config) (*State, error) {
	if cfg.Transactions != nil {
		return a.replay(ctx, cfg, actors.ActorID{})
	}
	state, err := a.replay(ctx, cfg, cfg.Only)
	if err != nil || cfg.Only.Key == "" {
		return state, err
	}
	locked, err := state.locked(cfg.Only)
	if !locked && err == nil {
		return state, nil
	}
	state.Close()
	if err != nil {
		return nil, err
	}
	return a.replay(ctx, cfg, actors.ActorID{}) // the decision is in another partition
}

// replay reads the partition of an actor or, without a key, all partitions.
func (a *Archive) replay(ctx context.Context, cfg Config, partitionOf actors.ActorID) (*State, error) {
	base, err := a.openBase(ctx, cmp.Or(cfg.Since, cfg.At), cfg.At)
	if err != nil {
		return nil, err
	}
	defer base.Close()
	state, err := newState(base, cfg)
	if err != nil {
		return nil, err
	}
	r := &replay{
		State: state, cfg: cfg, base: base, logs: a.logsAfter(base.Manifest(), partitionOf, cfg.At),
		streams: streams{}, releases: newReleases(), batches: map[uint64]*replica.Replay{},
		open: openTransactions{byFirst: map[actors.ActorID]*Transaction{}, visit: cfg.Transactions},
	}
	if err := r.run(ctx, partitionOf.Key != "", a.waitingBytes); err != nil {
		state.Close()
		return nil, err
	}
	return state, nil
}

func (r *replay) run(ctx context.Context, onePartition bool, memory int) (err error) {
	for p := r.logs.first; p <= r.logs.last; p++ {
		if err := r.load(ctx, p); err != nil {
			return fmt.Errorf("the base backup %s: %w", r.Base, err)
		}
		if r.cfg.Loaded != nil {
			r.cfg.Loaded(int(100 * (p - r.logs.first + 1) / (r.logs.last - r.logs.first + 1)))
		}
	}
	c := r.newCut(memory)
	if onePartition {
		err = r.logs.readPartition(ctx, r.apply) // one partition is consistent with itself
	} else {
		err = r.applyCut(ctx, c)
	}
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	if err := r.flush(); err != nil {
		return err
	}
	r.open.endAll()
	r.undated = r.logs.undated
	r.describe(min(r.logs.reached, c.complete()))
	return nil
}

// newCut returns a cut that starts at the base backup.
func (r *replay) newCut(memory int) *cut {
	c := &cut{
		streams: r.streams, passed: slices.Clone(r.logs.index), recovered: map[uint64]bool{},
		logs: map[uint64]*waitingLog{}, store: r.store, memory: memory,
	}
	for p, applied := range r.applied {
		c.recovered[uint64(p)] = applied.GetRecoveredIndex() > 0
	}
	return c
}

// passedEntries may wait between the two goroutines of applyCut.
const passedEntries = 32

// applyCut applies the entries that pass a cut. Decoding and cutting take a third of the time, so they have a
// goroutine of their own.
func (r *replay) applyCut(ctx context.Context, c *cut) error {
	group, ctx := errgroup.WithContext(ctx)
	passed := make(chan *entry, passedEntries)
	c.apply = func(e *entry) error {
		select {
		case passed <- e:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	group.Go(func() error {
		defer close(passed)
		return r.logs.read(ctx, c.add, func() error { return c.advance(r.logs.covered()) })
	})
	group.Go(func() error {
		for e := range passed {
			if err := r.apply(e); err != nil {
				return err
			}
			e.release()
		}
		return nil
	})
	return group.Wait()
}

// apply adds an entry to its group's batch.
func (r *replay) apply(e *entry) error {
	if r.cfg.Only.Kind != "" {
		if err := r.filter(e); err != nil {
			return err
		}
	}
	batch := r.batches[e.group]
	if batch == nil {
		batch = replica.NewReplay(r.store, *r.logs.limits.Load(), e.group, r.applied[e.group:][:e.count])
		r.batches[e.group] = batch
	}
	patched, err := batch.Add(e.index, e.effects)
	r.Turns += uint64(len(e.effects.GetTurns()))
	r.unwritten += e.size() + patched
	// After a split, other batches continue with some of this batch's partitions.
	if err != nil || (r.unwritten < batchBytes && len(e.effects.GetSplit()) == 0) {
		return err
	}
	if r.cfg.Progress != nil {
		r.cfg.Progress(time.Unix(0, e.time))
	}
	return r.flush()
}

// filter removes the effects that the result does not need. Sends stay, because they may be for a selected actor.
// So do the prepared turns and decisions of all actors.
func (r *replay) filter(e *entry) (err error) {
	r.releases.enter(e)
	kept := e.effects.GetTurns()[:0]
	for _, t := range e.effects.GetTurns() {
		turn := r.releases.turn(e, t)
		if r.cfg.Mark != nil && r.selects(t.GetKind(), t.GetKey()) && !isProvisional(t) {
			turn.Marked = r.cfg.Mark(turn)
		}
		turn.Transaction = r.open.add(turn)
		keep := r.selects(t.GetKind(), t.GetKey()) && !isProvisional(t)
		if keep && r.cfg.Keep != nil {
			keep, err = r.cfg.Keep(turn)
			if err != nil {
				return err
			}
		}
		if r.cfg.Keep != nil {
			t.Prepared, t.Decides, t.Request = nil, false, nil
		} else if !protocol.IsAtomicSession(string(t.GetRequest().GetClient())) {
			t.Request = nil
		}
		if keep {
			t.Events = nil
			kept = append(kept, t)
		} else if len(t.GetSends()) > 0 || t.Prepared != nil || t.GetDecides() || t.Request != nil {
			kept = append(kept, &messages.Turn{
				Kind: t.GetKind(), Key: t.GetKey(), Offset: t.GetOffset(), Sends: t.GetSends(),
				Prepared: t.GetPrepared(), Decides: t.GetDecides(), Request: t.GetRequest(), Rejection: t.GetRejection(),
			})
		}
	}
	e.effects.Turns, e.effects.Indexes = kept, nil
	return nil
}

// isProvisional reports whether a turn only locks its actor, or ends an attempt of a transaction that no behavior
// has rejected. Neither is a result of a command.
func isProvisional(t *messages.Turn) bool {
	return t.Prepared != nil || protocol.IsAborted(t)
}

// flush writes all batches.
func (r *replay) flush() error {
	for _, group := range slices.Sorted(maps.Keys(r.batches)) {
		applied, ops, err := r.batches[group].Finish()
		if err != nil {
			return err
		}
		if err := r.store.write(ops...); err != nil {
			return err
		}
		copy(r.applied[group:], applied)
	}
	clear(r.batches)
	r.unwritten = 0
	return nil
}
