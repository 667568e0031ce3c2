package simdriver

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// Driver distributes seeds to worker processes.
type Driver struct {
	Behaviors []*actors.Behavior
	// Job describes every run; its seed is the first one.
	Job Job
	// Command is the command line of a process that calls [Work].
	Command []string
	// Workers is the number of concurrent runs.
	Workers int
	// TimeLimit is the real time after which a run fails.
	TimeLimit time.Duration
	// Say reports progress.
	Say func(format string, args ...any)
}

// repeatedOneIn is the number of seeds for each one that runs twice. It keeps the cost of that
// check at five percent.
const repeatedOneIn = 20

// Run runs count seeds and stops early if one fails. A separate worker repeats the first seed and
// one in twenty.
func (d *Driver) Run(ctx context.Context, count int) (*Summary, error) {
	began := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	seeds := make([]uint64, count)
	for i := range seeds {
		seeds[i] = d.Job.Seed + uint64(i)
	}
	sum := newSummary(count, d.Say)
	again := make([]uint64, 0, len(seeds)/repeatedOneIn+1)
	for i := 0; i < len(seeds); i += repeatedOneIn {
		again = append(again, seeds[i])
	}
	var workers sync.WaitGroup
	errs := make([]error, d.Workers+1)
	next := sum.take(seeds)
	for i := range min(d.Workers, len(seeds)) {
		workers.Go(func() { errs[i] = d.work(ctx, next, sum.add) })
	}
	workers.Go(func() { errs[d.Workers] = d.work(ctx, sum.take(again), sum.compare) })
	workers.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	sum.end(time.Since(began))
	return sum, errors.Join(errs...)
}

// work runs seeds in one worker process.
func (d *Driver) work(ctx context.Context, next func() (uint64, bool), done func(*result)) error {
	w, err := startWorker(ctx, d.Command)
	if err != nil {
		return err
	}
	defer w.end()
	for seed, more := next(); more && ctx.Err() == nil; seed, more = next() {
		j := d.Job
		j.Seed = seed
		r := w.run(j, d.TimeLimit)
		if ctx.Err() != nil {
			return nil
		}
		done(r)
		if r.Lost {
			return nil
		}
	}
	return nil
}

// Explain reduces a failure in up to shrink runs, and writes its report below dir.
func (d *Driver) Explain(ctx context.Context, f *Failure, shrink int, dir string) {
	f.Again = d.Job.command(f.run.Repeat)
	if f.run.Lost {
		return // the run ended its process, and would end this one
	}
	d.Say("seed %d failed: %s", f.Seed, f.Violations[0])
	job := d.Job
	job.Seed = f.Seed
	b, done, err := job.openBackup(ctx)
	if err != nil {
		d.Say("%v", err)
		return
	}
	defer done()
	cfg := job.Config(d.Behaviors, b)
	var r *sim.Result
	if shrink > 0 {
		d.Say("reducing the failure in up to %d runs", shrink)
		_, r = sim.Shrink(cfg, nil, shrink)
	} else {
		r = sim.Run(cfg, nil)
	}
	if r.OK() {
		f.Timeline = []string{"the seed does not fail when run again in another process: something other than the seed affects the run"}
		return
	}
	f.FaultsBefore, f.Faults = f.run.faults(), r.Schedule
	f.RequestsBefore, f.Requests, f.Actors = f.run.Requests, r.Requests, r.Involved()
	path, err := r.Write(dir)
	f.Violations, f.Timeline, f.Again = r.Violations, r.Timeline(), d.Job.command(r.Repeat)
	if err != nil {
		d.Say("%v", err)
		return
	}
	f.Report, f.Picture = path, ""
	if picture := r.Picture(); picture != "" {
		f.Picture = filepath.Join(path, picture)
	}
}
