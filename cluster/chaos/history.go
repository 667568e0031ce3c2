package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/chaos/internal/verify"
)

// recorded is a target whose nodes may write a record of their turns.
type recorded interface {
	// recordFile returns "" if they write none, or if the cluster had data before it.
	recordFile() string
	partitions() int
}

// startRecord removes the record of an earlier cluster. If that cluster's data is still there, the nodes write none.
func (p *Processes) startRecord() error {
	if !p.cfg.Record {
		return nil
	}
	file := p.recordFile()
	_, err := os.Stat(filepath.Join(p.cfg.Dir, "n1", "data"))
	p.cfg.Record = err != nil
	return os.RemoveAll(file)
}

func (p *Processes) recordFile() string {
	if !p.cfg.Record {
		return ""
	}
	return filepath.Join(p.cfg.Dir, "turns.record")
}

func (p *Processes) partitions() int { return p.cfg.Partitions }

func (c Config) recordFile() string {
	if t, ok := c.Target.(recorded); ok {
		return t.recordFile()
	}
	return ""
}

// errNoRecord is the error of a question that only the record can answer.
var errNoRecord = errors.New("the nodes don't record their turns")

// checkEvery is how often the checks read the record. Generated requests build on what they find.
const checkEvery = 10 * time.Millisecond

// startChecks starts to check the record, if the nodes write one.
func (r *run) startChecks() (err error) {
	file := r.cfg.recordFile()
	if file == "" {
		return nil
	}
	r.bench.generator = newGenerator(r.bench, r.clock.Now)
	r.checker, err = verify.Open(r.target.(recorded).partitions(), verify.Config{
		File: file, Behaviors: r.cfg.Behaviors, Start: r.rec.zero, Committed: r.bench.generator.committed,
		Violation: func(text string) { r.verifier.violate("%s", text) },
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(r.ctx)
	var reading sync.WaitGroup
	reading.Go(func() {
		for ctx.Err() == nil && r.checker.CatchUp() == nil { // finalChecks reports the error
			r.pause(ctx, checkEvery)
		}
	})
	r.stopChecks = func() {
		cancel()
		reading.Wait()
	}
	r.bench.cleanups = append(r.bench.cleanups, r.stopChecks, r.checker.Close)
	return nil
}

// checked returns a client whose calls are compared with the record, if there is one.
func (r *run) checked(index int) actors.Directory {
	c := r.clients[index%len(r.clients)]
	if r.checker == nil {
		return c
	}
	return r.checker.Client(c, index)
}

// pending returns what a cluster has yet to do. busy describes some sends, tasks and timers that are due. due is when
// one-time timers and retries of tasks are due later, by the cluster's clock.
func (r *run) pending() (busy []string, due []time.Time, err error) {
	if r.checker == nil {
		return nil, nil, errNoRecord
	}
	now := r.clock.Now()
	if err := r.checker.CatchUp(); err != nil {
		return nil, nil, err
	}
	busy, due = r.checker.Pending(now)
	return busy, due, nil
}

// finalChecks checks that sends, timers, live queries and stored states have reached the end of the log, and
// counts what the record proves.
func (r *run) finalChecks() error {
	if r.checker == nil {
		return nil
	}
	if err := r.awaitOverdue(); err != nil {
		return err
	}
	r.bench.generator.finishLiveClients()
	r.readAll(r.checker.Actors())
	r.stopChecks()
	if err := r.checker.CatchUp(); err != nil {
		return err
	}
	r.summary = r.checker.Summary(r.bench.generator.expected)
	r.rec.addCoverage(r.cfg, r.summary.Coverage)
	return nil
}

// awaitOverdue checks that the sends and timers that are due now happen.
func (r *run) awaitOverdue() error {
	for since := time.Now(); ; r.pause(r.ctx, pollEvery) {
		if err := r.checker.CatchUp(); err != nil {
			return err
		}
		switch actor, text, excused := r.checker.Overdue(since, r.clock.Ahead()); {
		case text == "":
			return nil
		case excused && time.Since(since) > r.cfg.CallTimeout:
			r.rec.skipped(actor.Kind, "when the run ended, "+text)
			return nil
		case time.Since(since) > r.cfg.Patience:
			r.verifier.violate("a healed cluster completes pending work: after %v, %s", r.cfg.Patience, text)
			return nil
		}
	}
}

// readers is the number of concurrent reads at the end.
const readers = 16

// readAll reads the stored states of actors, as many as the patience allows.
func (r *run) readAll(ids []actors.ActorID) {
	deadline := time.Now().Add(r.cfg.Patience)
	var all sync.WaitGroup
	for first := range readers {
		c := r.checked(first)
		all.Go(func() {
			for i := first; i < len(ids) && time.Now().Before(deadline); i += readers {
				r.bench.await(time.Now().Add(r.cfg.Patience), func() error {
					if _, err := c.ReadActor(r.ctx, ids[i]); err != nil && actors.CodeOf(err) != actors.CodeNotFound {
						return fmt.Errorf("cannot read %s: %w", ids[i], err)
					}
					return nil
				})
			}
		})
	}
	all.Wait()
}
