package simdriver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
)

// Driver distributes seeds to worker processes.
type Driver struct {
	// Env supplies the program, and receives the progress reports.
	*cli.Env
	// Selected names the runs of each seed; see [Job.Select].
	Selected []string
	// Job describes every run; its seed is the first one.
	Job Job
	// Command is the command line of a process that calls [Work].
	Command []string
	// Workers is the number of concurrent runs.
	Workers int
	// TimeLimit is the real time after which a run is ended.
	TimeLimit time.Duration
	// Cover makes [Driver.Test] measure which lines of the handlers run.
	Cover bool

	// variables extend the environment of the workers.
	variables []string
}

// DefaultReportDir is the default of --report.
const DefaultReportDir = "ringmaster-sim"

// CheckReportDir checks the value of --report. It accepts the default, so that a simulation can pass in a read-only directory.
func CheckReportDir(dir string) error {
	if dir == DefaultReportDir {
		return nil
	}
	return cli.CheckOutputDir("report", dir)
}

// Test runs count seeds in processes of the program, and explains the first failure; see [Driver.Explain].
func (d *Driver) Test(ctx context.Context, count, shrink int, dir string) (*Summary, error) {
	executable, err := d.Program.Restartable(ctx, "sim")
	if err != nil {
		return nil, err
	}
	d.Command = slices.Concat([]string{executable}, d.Program.Prefix, []string{"sim", "--worker"})
	run := d.Run
	if d.Cover {
		run = d.runCovered
	}
	sum, err := run(ctx, count)
	if err != nil {
		return nil, err
	}
	if f := cmp.Or(sum.Failure, sum.Unfinished); f != nil {
		d.Explain(ctx, f, shrink, dir)
		f.Again = d.Pasteable(f.Again)
	}
	if f := sum.Failure; f != nil && f.Picture == "" {
		d.writePicture(f, dir)
	}
	return sum, nil
}

// One seed in repeatedOneIn runs twice, which keeps the cost of that check at five percent.
const repeatedOneIn = 20

// Run runs count seeds and stops early if one fails. A separate worker repeats the first seed and
// one in twenty.
func (d *Driver) Run(ctx context.Context, count int) (*Summary, error) {
	began := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var runs, again []runID
	for i := range count {
		for _, name := range d.Selected {
			id := runID{d.Job.Seed + uint64(i), name}
			runs = append(runs, id)
			if i%repeatedOneIn == 0 {
				again = append(again, id)
			}
		}
	}
	sum := newSummary(count, d.Selected, d.Say)
	sum.replays = d.Job.Requests != ""
	var workers sync.WaitGroup
	errs := make([]error, d.Workers+1)
	next := sum.take(runs)
	for i := range min(d.Workers, len(runs)) {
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

// work does runs in one worker process.
func (d *Driver) work(ctx context.Context, next func() (runID, bool), done func(*result)) error {
	w, err := startWorker(ctx, d.Command, d.variables)
	if err != nil {
		return err
	}
	defer w.end()
	for id, more := next(); more && ctx.Err() == nil; id, more = next() {
		j := d.Job
		j.Seed, j.Scenario = id.seed, id.scenario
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
	job := d.Job
	job.Seed = f.Seed
	if len(d.Scenarios) > 0 || isScenario(f.Scenario) {
		job.Scenario = f.Scenario
	}
	f.Again = job.command(f.run.Repeat)
	if f.run.Lost { // a lost run would end or block this process, too
		if err := d.writeSummary(f, dir); err != nil {
			d.Say("write the report: %v", err)
		}
		return
	}
	d.Say("%s failed: %s", f.Run(), f.Violations[0])
	b, done, err := job.openBackup(ctx)
	if err != nil {
		d.Say("%v", err)
		return
	}
	defer done()
	cfg := job.Config(d.Env, b)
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
	f.reduced = shrink > 0
	f.FaultsBefore = f.run.faults()
	f.Faults = r.Schedule
	f.Actors = r.Involved()
	f.RequestsBefore, f.Requests = f.run.Requests, r.Requests
	f.ChangedBy = r.ChangedBy()
	f.excerpt = r.Excerpt(timelineShown)
	path, err := r.Write(dir)
	f.Violations = r.Violations
	f.Timeline = r.Timeline()
	f.Again = job.command(r.Repeat)
	if err != nil {
		d.Say("%v", err)
		return
	}
	f.Report = path
	f.Picture = filepath.Join(path, r.Picture())
	if text, err := os.ReadFile(filepath.Join(path, "timeline.wide.txt")); err == nil { // otherwise, the excerpt is printed
		f.wide = strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	}
}

// writePicture writes the page of a failure that has no run to draw.
func (d *Driver) writePicture(f *Failure, dir string) {
	r := &sim.Result{Seed: f.Seed, Violations: f.Violations, Repeat: f.Again}
	path, err := r.Write(dir)
	if err != nil {
		d.Say("%v", err)
		return
	}
	f.Picture = filepath.Join(path, r.Picture())
}

// writeSummary writes the report of a failure that has no timeline.
func (d *Driver) writeSummary(f *Failure, dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	path := filepath.Join(dir, fmt.Sprintf("seed-%d.txt", f.Seed))
	text := fmt.Sprintf("%s: %s\nrepeat with: %s\n", f.Run(), f.Violations[0], d.Pasteable(f.Again))
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		return err
	}
	f.Report = path
	return nil
}
