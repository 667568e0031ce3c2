package autobackup

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// checkInterval is how often a writer with a schedule looks for due work. It reads the clock
	// each time, so it follows a clock that is corrected.
	checkInterval = time.Second
	// reloadInterval is how often it reads the state, in case it was not told about a change.
	reloadInterval = time.Minute
	// sweepInterval is how often it lists the location between backups.
	sweepInterval = 10 * time.Minute
	// sweepRetry replaces sweepInterval after an error.
	sweepRetry = time.Minute
)

// errNotDue ends a change that the newest state does not call for.
var errNotDue = errors.New("no backup is due")

// writer runs the schedule for as long as its node is the ring owner.
type writer struct {
	cfg     *Config
	catalog catalog
	nodes   nodes
	files   *files
	guard   *guard
	// archived is Service.archived.
	archived *atomic.Pointer[messages.ArchiveState]
	// changed signals a newer state.
	changed chan struct{}
	// nextSweep is when to list the location, and swept describes the last time. Only run uses them.
	nextSweep time.Time
	swept     sweepInputs
	// dueSince is since when a backup waits for the archive to start. Only run uses it.
	dueSince time.Time

	mu     sync.Mutex
	known  version // its State is nil until the first load, and is never changed
	loaded time.Time
	// origin is the monotonic time at which State.Elapsed was 0, had it never stood still.
	origin  time.Time
	running *attempt
}

func newWriter(cfg *Config, f *files, archived *atomic.Pointer[messages.ArchiveState]) *writer {
	w := &writer{cfg: cfg, catalog: catalog{cfg.Engine}, nodes: nodes{cfg}, files: f, archived: archived, changed: make(chan struct{}, 1)}
	w.guard = &guard{w: w, files: newFiles(f.node, f.space), changed: make(chan struct{}, 1)}
	return w
}

func (w *writer) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-w.changed:
		}
		err := w.step(ctx)
		if err != nil {
			w.cfg.Logger.Debug("cannot read or change the backup schedule; retrying", "error", err)
		}
		if err == nil && w.state().Schedule == nil && len(w.state().Garbage) == 0 {
			timer.Reset(reloadInterval) // lets an idle node sleep
		} else {
			timer.Reset(checkInterval)
		}
	}
}

// step does the next thing that is due. A commit signals changed, so the next step follows at once.
func (w *writer) step(ctx context.Context) error {
	if err := w.refresh(ctx); err != nil {
		return err
	}
	switch s := w.state(); {
	case s.Running != nil:
		w.nextSweep = time.Time{}
		return w.update(ctx, func(s *backups.ScheduleState) error {
			s.TakeOver(time.Now().UTC())
			return nil
		})
	case s.Schedule == nil && len(s.Garbage) == 0:
		return nil
	case s.Schedule != nil && w.guard.role(s) != backups.Owner:
		return w.failWhileBlocked(ctx, s)
	case !time.Now().Before(w.nextSweep) || w.swept != w.sweepInputs(s):
		return w.sweep(ctx)
	case w.due(s):
		return w.backUp(ctx)
	}
	return nil
}

// failWhileBlocked records a due backup as failed if a candidate cannot use the location.
func (w *writer) failWhileBlocked(ctx context.Context, s *backups.ScheduleState) error {
	cause := w.guard.blocked(s)
	now := time.Now().UTC()
	if cause == nil || !s.Due(now) {
		return nil
	}
	return w.update(ctx, func(s *backups.ScheduleState) error {
		if !s.Due(now) {
			return errNotDue
		}
		a := s.Begin(w.cfg.Engine.Route().GetClusterId(), w.cfg.Self.GetName(), now)
		return s.Fail(a, cause.Error(), now)
	})
}

// refresh reads the state if that is due.
func (w *writer) refresh(ctx context.Context) error {
	w.mu.Lock()
	fresh := w.known.ScheduleState != nil && time.Since(w.loaded) < reloadInterval
	w.mu.Unlock()
	if fresh {
		return nil
	}
	return w.reload(ctx)
}

func (w *writer) reload(ctx context.Context) error {
	v, err := w.catalog.load(ctx)
	if err == nil {
		w.learn(v)
	}
	return err
}

// learn notes a committed state.
func (w *writer) learn(v version) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.loaded = time.Now()
	if w.known.ScheduleState != nil && v.revision <= w.known.revision {
		return
	}
	if w.known.ScheduleState == nil || time.Since(w.origin) < v.Elapsed {
		w.origin = time.Now().Add(-v.Elapsed)
	}
	w.known = v
	sched.Notify(w.changed)
	sched.Notify(w.guard.changed)
}

// state returns the newest known state with the elapsed time of now; nil before the first load.
// The caller must not change what it refers to.
func (w *writer) state() *backups.ScheduleState {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.known.ScheduleState == nil {
		return nil
	}
	s := *w.known.ScheduleState
	s.Elapsed = time.Since(w.origin)
	return &s
}

// archives reports whether the known schedule has an archive. w may be nil.
func (w *writer) archives() bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.known.ScheduleState != nil && w.known.Schedule.LogEvery() > 0
}

// abandoning reports whether the cluster has left its history in the location, and has no new one. w may be nil.
func (w *writer) abandoning() bool {
	if w == nil {
		return false
	}
	s := w.state()
	return s != nil && s.Ownership.Abandoning
}

// update commits a change, together with the elapsed time.
func (w *writer) update(ctx context.Context, change func(*backups.ScheduleState) error) error {
	v, err := w.catalog.update(ctx, func(s *backups.ScheduleState) error {
		s.Elapsed = max(s.Elapsed, w.state().Elapsed)
		return change(s)
	})
	if err != nil {
		w.mu.Lock()
		w.loaded = time.Time{} // the known state may be outdated
		w.mu.Unlock()
		return err
	}
	w.learn(v)
	return nil
}

// backUp makes one attempt and commits its outcome.
func (w *writer) backUp(ctx context.Context) error {
	a := &attempt{cfg: w.cfg, files: w.files, phase: phaseChecking}
	err := w.update(ctx, func(s *backups.ScheduleState) error {
		if w.guard.role(s) != backups.Owner || !w.due(s) {
			return errNotDue
		}
		s.Begin(w.cfg.Engine.Route().GetClusterId(), w.cfg.Self.GetName(), time.Now().UTC())
		a.Attempt = s.SetBase(w.chain(s).Base)
		a.schedule = *s.Schedule
		return nil
	})
	if err != nil {
		return err
	}
	w.setRunning(a)
	defer w.setRunning(nil)
	result, failure := a.run(ctx, w)
	if phase, _ := a.progress(); phase != phaseChecking { // else the location is out of reach
		w.nextSweep = time.Time{}
	}
	// A backup that is complete must not be lost to a short outage of the system partition.
	for {
		err := w.update(ctx, func(s *backups.ScheduleState) error {
			if failure != nil {
				return s.Fail(a.Attempt, failure.Error(), time.Now().UTC())
			}
			return s.Succeed(a.Attempt, result)
		})
		if err == nil || errors.Is(err, backups.ErrSuperseded) || sched.Sleep(ctx, checkInterval) != nil {
			w.logOutcome(a, result, cmp.Or(failure, err))
			return err
		}
	}
}

func (w *writer) logOutcome(a *attempt, r backups.Result, err error) {
	at := backups.Join(a.Location, a.Name)
	if err != nil {
		w.cfg.Logger.Warn("scheduled backup failed", "backup", at, "error", err)
		return
	}
	w.cfg.Logger.Info("scheduled backup written and verified",
		"backup", at, "bytes", r.Bytes, "took_ms", r.TookMillis, "partial", r.Partial)
}

func (w *writer) setRunning(a *attempt) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running = a
}

// view describes the newest known state; nil before the first load.
func (w *writer) view() *backups.View {
	s := w.state()
	if s == nil {
		return nil
	}
	v := s.View(time.Now().UTC(), backups.Join)
	v.Archive = s.ArchiveView(w.chain(s), time.Now().UTC())
	if s.Schedule != nil {
		v.Role = w.guard.role(s)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if a := w.running; a != nil && s.Runs(a.Attempt) {
		v.Running.Phase, v.Running.Bytes = a.progress()
	}
	return v
}
