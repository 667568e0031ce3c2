package storage

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// Purge removes what the finished writes have deleted or overwritten in a scope from all files of the
// store, keys included, and then calls done. It returns at once, and never calls done if the store
// fails or closes first. The rows do not change, so a crash at any point loses nothing.
//
// A purge waits for the open snapshots to close, and for disk space. To limit disk load, it sleeps half the time,
// and the next purge rests before it starts.
func (s *Store) Purge(scope rows.Scope, done func()) {
	p := &s.purges
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ctx.Err() != nil {
		return
	}
	p.running.Go(func() {
		p.turn <- struct{}{}
		defer func() { <-p.turn }()
		_ = sched.Sleep(p.ctx, time.Until(p.rested)) // the loop checks the context
		for e := s.engine; p.ctx.Err() == nil && e.Err() == nil; {
			began := time.Now()
			attempt := &purge{engine: e, scope: scope}
			err := attempt.run(p.ctx)
			if err == nil {
				p.rested = time.Now().Add(restFactor * attempt.worked)
				e.cfg.Logger.Info("removed erased data from the files", "partitions", len(scope.Partitions), "took", time.Since(began))
				done()
				return
			}
			if p.ctx.Err() == nil && e.Err() == nil {
				e.cfg.Logger.Error("cannot remove erased data from the files; trying again", "error", err)
				_ = sched.Sleep(p.ctx, purgeRetry)
			}
		}
	})
}

// purges tracks the calls of Purge that have not ended. mu orders new calls and stop.
type purges struct {
	mu      sync.Mutex
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	// turn lets one purge run at a time. Purges sleep, so a mutex would stop a virtual clock.
	turn chan struct{}
	// rested is the earliest start of the next purge. turn guards it.
	rested time.Time
}

func (p *purges) stop() {
	p.mu.Lock()
	p.cancel()
	p.mu.Unlock()
	p.running.Wait()
}

const (
	// purgePoll is how often a purge looks for the end of a snapshot or a file.
	purgePoll = 20 * time.Millisecond
	// purgeRetry is the pause after an error that has not ended the store.
	purgeRetry = 10 * time.Second
	// restFactor is the rest after a purge, as a multiple of its work. With their pauses, purges then take at most a fifth of the time.
	restFactor = 8
)

// purge is one run of Store.Purge.
//
// Deleting a row only adds a tombstone, which repeats the row's key. The obvious remedy, a compaction of the scope's
// range, is not enough. Pebble moves a table to the next level unchanged if it can, keeps whatever an open snapshot can
// read, and skips a table of the bottom level that no newer write overlaps. And tables are only one of four places with old
// data. So a purge has four steps. Each step leaves deleted data only in files that a later step removes:
//
//  1. Value files. The collector empties each file that may hold a dead value of the scope. That deletes the file's
//     references, which are rows that list keys, so this step precedes the tables.
//  2. Tables. purgeTables flushes the memtables, waits for older snapshots, and compacts the scope into the bottom level.
//     To force the rewrite of a table there, it writes one of the table's rows again; see purgeSection.
//  3. Write-ahead logs. A log holds every recent write, and a reused log keeps old records beyond its end. replaceLogs
//     starts a log in a new file, and waits until the older logs and the replaced tables and value files are deleted.
//  4. The manifest. It lists the first and last key of every table since its creation, including the tables that step 2
//     has replaced, so it comes last; see replaceManifest.
//
// A sync of the directory then makes the deletions durable. No step changes a row, so a purge stores no progress: after
// an error it starts over, and after a crash the caller asks again.
type purge struct {
	engine *Engine
	scope  rows.Scope
	// everywhere is set if tables share a file, which may then hold rows outside the bounds of any of these tables.
	everywhere bool
	// resumed is the end of the last pause.
	resumed time.Time
	// worked excludes pauses and waits. A purge that has waited an hour for a backup must not delay the next one by hours.
	worked time.Duration
}

func (p *purge) run(ctx context.Context) (err error) {
	e := p.engine
	defer e.failure.guard(&err)
	p.resumed = time.Now()
	pause := func() error { return p.pause(ctx) }
	var doomed []string
	err = e.tables.around(func() (err error) {
		doomed, err = e.values.collector.Purge(ctx, func(key []byte) bool { return p.scope.Overlaps(key, key) }, pause)
		return err
	})
	if err == nil {
		err = e.damage.saveValues() // obsolete records of damage contain keys, too
	}
	if err != nil {
		if ctx.Err() == nil {
			return e.failure.fail("purge value files", err)
		}
		return err
	}
	for again := true; again; {
		again, err = p.purgeTables(ctx)
		if err != nil {
			return err
		}
	}
	if err := p.replaceLogs(ctx, doomed); err != nil {
		return err
	}
	if err := e.replaceManifest(ctx, pause); err != nil {
		return err
	}
	// After a failure, Pebble's files are in memory, and its success means nothing.
	return cmp.Or(e.syncDirectory(), e.Err())
}

// pause sleeps for as long as the purge has run since the last pause.
func (p *purge) pause(ctx context.Context) error {
	return p.sleep(ctx, max(p.countWork(), purgePoll))
}

// countWork adds the time since the last pause to worked, and returns it. While a full disk or
// damage pauses the compactions, the purge only waits for them.
func (p *purge) countWork() time.Duration {
	took := time.Since(p.resumed)
	if until := p.engine.compactions.db.pausedUntil.Load(); until != nil {
		took = max(0, min(took, time.Since(*until)))
	}
	p.worked += took
	return took
}

func (p *purge) sleep(ctx context.Context, d time.Duration) error {
	err := sched.Sleep(ctx, d)
	p.resumed = time.Now()
	return cmp.Or(err, p.engine.Err())
}

// await returns once a condition holds.
func (p *purge) await(ctx context.Context, holds func() (bool, error)) error {
	p.countWork()
	for {
		ok, err := holds()
		p.resumed = time.Now()
		if ok || err != nil {
			return err
		}
		if err := p.sleep(ctx, purgePoll); err != nil {
			return err
		}
	}
}

// flush writes the memtables to tables, and starts a new write-ahead log.
func (e *Engine) flush(ctx context.Context) error {
	flushed, err := e.db.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-flushed:
		return e.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// replaceLogs makes all write-ahead logs obsolete. It then waits until these logs are deleted, together
// with the value files in doomed, the replaced tables and the unfinished tables.
func (p *purge) replaceLogs(ctx context.Context, doomed []string) error {
	e := p.engine
	e.logs.forget()
	if err := e.flush(ctx); err != nil {
		return err
	}
	names, err := e.failure.fs.List(e.cfg.Dir)
	if err != nil {
		return err
	}
	var newest uint64
	for _, name := range names {
		if number, isLog := logNumber(name); isLog {
			newest = max(newest, number)
		}
	}
	for _, name := range names {
		if number, isLog := logNumber(name); (isLog && number < newest) ||
			strings.HasSuffix(name, ".sst") || strings.HasSuffix(name, ".dbtmp") {
			doomed = append(doomed, name)
		}
	}
	return p.await(ctx, func() (bool, error) {
		e.logs.forget() // a log that filled up during the flush must not stay as the spare
		levels, err := e.db.SSTables()
		err = errors.Join(err, e.values.collector.Release())
		if err != nil {
			return false, err
		}
		live := map[string]bool{}
		for _, table := range slices.Concat(levels...) {
			live[tableName(table)] = true
		}
		doomed = slices.DeleteFunc(doomed, func(name string) bool {
			if live[name] {
				return true
			}
			_, err := e.failure.fs.Stat(e.failure.fs.PathJoin(e.cfg.Dir, name))
			return errors.Is(err, fs.ErrNotExist)
		})
		return len(doomed) == 0, nil
	})
}

func tableName(t pebble.SSTableInfo) string { return t.BackingSSTNum.String() + ".sst" }

// syncDirectory makes the deletions of files durable.
func (e *Engine) syncDirectory() error {
	return cmp.Or(syncDir(e.opts.FS, e.cfg.Dir), e.Err())
}
