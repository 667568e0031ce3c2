package cmd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/sim"
)

// A simulation controls the random numbers of its process, so a process can run only one at
// a time. Runs therefore go to worker processes of the same executable. This also verifies
// that a seed gives the same run in another process, and survives handlers that never
// return or exit the process.

// simJob describes one run to a worker.
type simJob struct {
	Seed     uint64        `json:"seed"`
	Shuffle  uint64        `json:"shuffle,omitempty"`
	Duration time.Duration `json:"duration"`
	Nodes    int           `json:"nodes,omitempty"`
	Clients  int           `json:"clients"`
	Actors   int           `json:"actors"`
	Kinds    []string      `json:"kinds,omitempty"`
	Faults   []string      `json:"faults,omitempty"`
	Only     []string      `json:"only"`
	Plant    []string      `json:"plant,omitempty"`
	Works    bool          `json:"works,omitempty"`
	Backup   string        `json:"backup,omitempty"`
	Hints    []string      `json:"hints,omitempty"`
	Requests string        `json:"requests,omitempty"`
	Overflow bool          `json:"overflow,omitempty"`
}

// simRun is the result of a job.
type simRun struct {
	Seed       uint64           `json:"seed"`
	Trace      uint64           `json:"trace"`
	Violations []string         `json:"violations"`
	Repeat     string           `json:"repeat"`
	Virtual    time.Duration    `json:"virtual"`
	Wall       time.Duration    `json:"wall"`
	Operations int              `json:"operations"`
	Replayed   int              `json:"replayed"`
	Events     int              `json:"events"`
	Faults     map[string]int   `json:"faults"`
	Probes     map[string]int   `json:"probes"`
	Requests   int              `json:"requests"`
	Coverage   *coverage.Report `json:"coverage"`
	// Lost is set if the worker process ended or did not answer.
	Lost bool `json:"lost"`
}

func (r *simRun) faults() int {
	sum := 0
	for _, n := range r.Faults {
		sum += n
	}
	return sum
}

// faultEvery is the mean interval of each requested fault.
const faultEvery = 10 * time.Second

// simConfigOf returns the simulation of a job.
func (a *app) simConfigOf(j simJob, b sim.Backup) sim.Config {
	behaviors := a.behaviors
	if len(j.Kinds) > 0 {
		behaviors = slices.DeleteFunc(slices.Clone(behaviors), func(b *actors.Behavior) bool { return !slices.Contains(j.Kinds, b.Kind()) })
	}
	if !j.Works {
		sim.PretendWorks(behaviors...)
	}
	faults := sim.Swarm()
	if len(j.Faults) > 0 {
		faults.Every = map[string]time.Duration{}
		for _, class := range sim.Classes() {
			faults.Every[class] = 0
			if slices.Contains(j.Faults, class) {
				faults.Every[class] = faultEvery
			}
		}
	}
	faults.Only = j.Only
	return sim.Vary(sim.Config{
		Seed: j.Seed, Shuffle: j.Shuffle, Duration: j.Duration, Nodes: j.Nodes, Clients: j.Clients, Actors: j.Actors,
		Behaviors: behaviors, Faults: faults, Plant: j.Plant, Backup: b, Hints: j.Hints, Requests: j.Requests, AllowOverflow: j.Overflow,
	})
}

// openedBackup opens the backup that runs start from; without a path, it returns nil.
func openedBackup(path string) (b sim.Backup, done func(), err error) {
	if path == "" {
		return nil, func() {}, nil
	}
	r, err := backup.Open(path)
	if err != nil {
		return nil, nil, err
	}
	return r, r.Close, nil
}

// workerReady is the line that a worker prints before its results. What precedes it is the
// program's own output.
const workerReady = "simulation worker ready\n"

// simWork runs jobs from stdin, one per line, until its end. It uses the streams of the
// process, because those are the ones that its parent holds.
func (a *app) simWork(ctx context.Context) error {
	fmt.Fprint(os.Stdout, workerReady)
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for ctx.Err() == nil {
		var j simJob
		if err := in.Decode(&j); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read a job: %w", err)
		}
		b, done, err := openedBackup(j.Backup)
		if err != nil {
			return err
		}
		r := sim.Run(a.simConfigOf(j, b), nil)
		done()
		err = out.Encode(simRun{
			Seed: r.Seed, Trace: r.Trace, Violations: r.Violations, Repeat: r.Repeat, Virtual: r.Virtual, Wall: r.Wall,
			Operations: r.Ops, Replayed: r.Replayed, Events: r.Events, Faults: r.Faults, Probes: r.Probes, Requests: r.Requests, Coverage: r.Coverage,
		})
		if err != nil {
			return fmt.Errorf("write a result: %w", err)
		}
	}
	return ctx.Err()
}

// simWorker is a worker process.
type simWorker struct {
	process *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Reader
	// said holds the beginning of its stderr.
	said *tailWriter
}

func startWorker(ctx context.Context, command []string) (_ *simWorker, err error) {
	w := &simWorker{process: exec.CommandContext(ctx, command[0], command[1:]...), said: &tailWriter{}}
	w.process.Stderr = w.said
	if w.in, err = w.process.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := w.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	w.out = bufio.NewReader(out)
	if err := w.process.Start(); err != nil {
		return nil, fmt.Errorf("start a simulation process: %w", err)
	}
	for line := ""; !strings.HasSuffix(line, workerReady); {
		if line, err = w.out.ReadString('\n'); err != nil {
			w.end()
			return nil, fmt.Errorf("a simulation process ended before its first run: %s: %s", w.process.ProcessState, w.said)
		}
	}
	return w, nil
}

// run runs one job. If the process ends or takes too long, the result reports that.
func (w *simWorker) run(j simJob, timeLimit time.Duration) *simRun {
	late := time.AfterFunc(timeLimit, func() { _ = w.process.Process.Kill() })
	lost := func(err error) *simRun {
		why := fmt.Sprintf("the process of the run ended: %v: %s", err, w.said)
		if !late.Stop() {
			why = fmt.Sprintf("the run did not finish within %v; a handler may never return", timeLimit)
		}
		return &simRun{Seed: j.Seed, Violations: []string{why}, Repeat: fmt.Sprintf("-sim.seed=%d", j.Seed), Lost: true}
	}
	if err := json.NewEncoder(w.in).Encode(j); err != nil {
		return lost(errors.Join(err, w.process.Wait()))
	}
	line, err := w.out.ReadBytes('\n')
	if err != nil {
		return lost(w.process.Wait())
	}
	late.Stop()
	r := &simRun{}
	if err := json.Unmarshal(line, r); err != nil {
		return lost(fmt.Errorf("unexpected output %q: %w", line, err))
	}
	return r
}

// end closes the input of the worker and waits for its exit.
func (w *simWorker) end() {
	_ = w.in.Close()
	_ = w.process.Wait() // its results have been read
}

// tailWriter keeps the first bytes written to it.
type tailWriter struct {
	mu   sync.Mutex
	text []byte
}

const tailKept = 2000

func (t *tailWriter) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if left := tailKept - len(t.text); left > 0 { // the first lines of a panic have its cause
		t.text = append(t.text, b[:min(left, len(b))]...)
	}
	return len(b), nil
}

func (t *tailWriter) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.text))
}

// repeatedOneIn: one in so many seeds runs twice, to compare the traces.
const repeatedOneIn = 20

// simPool distributes seeds to workers.
type simPool struct {
	app *app
	// worker is the command line of a worker.
	worker    []string
	job       simJob
	jobs      int
	timeLimit time.Duration
}

// run runs the seeds until one fails. A separate worker repeats the first seed and one in
// twenty.
func (p *simPool) run(ctx context.Context, seeds []uint64) (*simSummary, error) {
	began := time.Now()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sum := newSimSummary(p.app, seeds)
	again := make([]uint64, 0, len(seeds)/repeatedOneIn+1)
	for i := 0; i < len(seeds); i += repeatedOneIn {
		again = append(again, seeds[i])
	}
	var workers sync.WaitGroup
	errs := make([]error, p.jobs+1)
	next := sum.take(seeds)
	for i := range min(p.jobs, len(seeds)) {
		workers.Go(func() { errs[i] = p.work(ctx, next, sum.add) })
	}
	workers.Go(func() { errs[p.jobs] = p.work(ctx, sum.take(again), sum.compare) })
	workers.Wait()
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	sum.end(time.Since(began))
	return sum, errors.Join(errs...)
}

// work runs seeds in one worker process.
func (p *simPool) work(ctx context.Context, next func() (uint64, bool), done func(*simRun)) error {
	w, err := startWorker(ctx, p.worker)
	if err != nil {
		return err
	}
	defer w.end()
	for seed, more := next(); more && ctx.Err() == nil; seed, more = next() {
		j := p.job
		j.Seed = seed
		r := w.run(j, p.timeLimit)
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
