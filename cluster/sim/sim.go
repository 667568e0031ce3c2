package sim

import (
	"cmp"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// Result is the outcome of a run.
type Result struct {
	Seed uint64
	// Ops counts the operations of clients; each is acknowledged, refused or of unknown
	// outcome.
	Ops, Acked, Refused, Unknown int
	// Faults counts the faults of each class.
	Faults map[string]int
	// Schedule lists them in order.
	Schedule []FaultRecord
	// Points counts how often each fault point was passed.
	Points map[string]int
	// Failed counts the failed steps at each fault point.
	Failed map[string]int
	// Probes counts how often critical states were reached, such as two masters at a time;
	// see Probes.
	Probes map[string]int
	// Replayed counts the committed turns that were run again and compared.
	Replayed int
	// Coverage counts what ran, and lists what did not.
	Coverage *coverage.Report
	// Requests counts the operations of the workload, without those of checks.
	Requests int
	// Trace is a hash of all events. Two runs of a seed have equal traces.
	Trace uint64
	// Events counts the events.
	Events int
	// Virtual and Wall are the durations of the run in virtual and in real time.
	Virtual, Wall time.Duration
	// Violations describes the violated guarantees; empty if the run succeeded.
	Violations []string
	// Repeat has the flags that repeat the run.
	Repeat string
	// Log holds the newest log lines; see also Timeline.
	Log []string
	// History holds the operations.
	History *consistency.History
	// Masterships lists all changes of masters, in order.
	Masterships []Mastership

	verdicts []consistency.Verdict
	// violated are the names of the violated guarantees.
	violated []string
	lines    []journal.Line
	log      *committed.Log
	culprit  *journal.Culprit
	script   []journal.ScriptStep
	clients  []*Client
	cfg      Config
}

// Mastership is the moment at which a replica became master.
type Mastership struct {
	At        time.Duration
	Node      int
	Partition uint64
	Term      uint64
}

// OK reports whether no guarantee was violated.
func (r *Result) OK() bool { return len(r.Violations) == 0 }

// String summarizes the run on one line. Details of a violation and further violations follow on their own.
func (r *Result) String() string {
	verdict := "ok"
	if !r.OK() {
		verdict = "FAILED: " + strings.Join(r.Violations, "\n")
	} else if r.Coverage != nil && len(r.Coverage.Missing()) > 0 {
		verdict = "ok, but INCOMPLETE"
	}
	faults := 0
	for _, n := range r.Faults {
		faults += n
	}
	return fmt.Sprintf("seed %d: %d ops (%d acked, %d refused, %d unknown), %d faults, %v virtual in %v, %d events, trace %016x: %s",
		r.Seed, r.Ops, r.Acked, r.Refused, r.Unknown, faults, r.Virtual.Round(time.Second), r.Wall.Round(time.Millisecond),
		r.Events, r.Trace, verdict)
}

// virtualMax limits the time after the first phase; a run that exceeds it hangs.
const virtualMax = 30 * time.Minute

// Run runs one simulation and checks it. body controls the first phase and may block in
// virtual time; with nil, the clients of the Config run for its Duration. Only one
// simulation runs at a time in a process.
func Run(cfg Config, body func(w *World)) *Result {
	return run(cfg, body, launchNode)
}

// run is Run for any program.
func run(cfg Config, body func(w *World), program launcher) *Result {
	cfg = cfg.withDefaults()
	start := time.Now()
	defer lazyCollector()()
	invalid := cfg.parse()
	w := newWorld(cfg, program)
	if invalid == nil {
		invalid = w.startScenario()
	}
	if invalid != nil {
		w.journal.Violate("the configuration is valid", "%v", invalid)
		return w.result()
	}
	if w.rollout != nil && !w.rollout.Compare() {
		return w.result()
	}
	release := virtual.ReplaceEntropy(w.fleet.Random.Entropy)
	defer release()
	apart := 200 * time.Millisecond
	if cfg.Expect < cfg.Nodes {
		apart, w.fleet.Ring.Moving = time.Second, true
	}
	for _, h := range w.fleet.Hosts {
		w.scheduler.After(virtual.Between(w.fleet.Random.Clocks, 0, apart), h.Start)
	}
	watchHealth(w.fleet, w.settler)
	if body == nil {
		body = (*World).RunWorkload
	}
	w.director = w.scheduler.Spawn(func(*virtual.Process) {
		if !w.begin() {
			return
		}
		startLookups(w)
		startLiveClients(w)
		body(w)
		if !w.committed.Abandoned { // otherwise the body has its own checks
			w.final.conclude()
		}
	})
	failedFast := func() bool { return cfg.failFast && len(w.journal.Violations) > 0 }
	done := func() bool {
		w.reportProgress(false)
		return w.director.Done() || failedFast()
	}
	if o := w.scheduler.Run(done, cfg.Duration+virtualMax); o != nil {
		w.journal.Violate(o.Guarantee, "%s", o.Text)
	}
	if w.scenario != nil {
		w.scenario.over = true
	}
	w.scheduler.Stop()
	w.fleet.Close()
	w.reportProgress(true)
	if !failedFast() && !w.committed.Abandoned {
		w.final.checkHistories()
	}
	r := w.result()
	r.Wall = time.Since(start)
	return r
}

func (w *World) reportProgress(ended bool) {
	if w.cfg.Progress != nil {
		w.cfg.Progress(w.Now(), ended)
	}
}

// begin starts the faults and restores the backup. With a scenario, the faults start last, after its
// setup. It reports whether the run can continue.
func (w *World) begin() bool {
	startFaults := func() {
		w.faults.Begin()
		if w.cfg.Moves {
			startChurn(w)
		}
	}
	if w.scenario == nil {
		startFaults()
	}
	if w.cfg.Backup != nil {
		restore(w.Client(), w.cfg.Backup)
	}
	if w.scenario != nil {
		if !w.scenario.setUp() {
			return false
		}
		startFaults()
	}
	if w.rollout != nil {
		w.rollout.Begin()
	}
	return true
}

// watchHealth asks one node after the other for its status, once a second, and checks its claims.
func watchHealth(fleet *machine.Fleet, s *settler) {
	fleet.Scheduler.After(time.Second, func() {
		h := fleet.Hosts[int(fleet.Scheduler.Now()/int64(time.Second))%len(fleet.Hosts)]
		h.AskStatus(func(status *node.Status) {
			fleet.Reported(h, status)
			s.noteFailing(status.Health)
		})
		watchHealth(fleet, s)
	})
}

// collectorPercent is Go's GOGC during a run, unless that is set: a simulation has much
// garbage and few live objects.
const collectorPercent = 300

func lazyCollector() (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(collectorPercent)
	return func() { debug.SetGCPercent(before) }
}

// result collects the results of the run.
func (w *World) result() *Result {
	j := w.journal
	lines := w.journal.Lines()
	r := &Result{
		Seed: w.cfg.Seed, Repeat: cmp.Or(w.cfg.unscripted, w.cfg.repeat()), Virtual: w.Now(), History: w.history,
		Faults: map[string]int{}, Points: w.fleet.Points.Passed, Failed: w.fleet.Points.Failed, Probes: j.Probes,
		Violations: j.Violations, Log: journal.Text(lines), Replayed: w.committed.Replayed(), Coverage: w.committed.Coverage,
		verdicts: w.final.verdicts, violated: j.Violated, lines: lines, culprit: j.Culprit,
		log: w.committed, script: w.clients.script, clients: w.clients.all, cfg: w.cfg,
	}
	r.Trace, r.Events = w.scheduler.Trace()
	for _, f := range j.Faults {
		r.Faults[f.Class]++
		r.Schedule = append(r.Schedule, FaultRecord(f))
	}
	for _, m := range w.fleet.Ring.Masters.List {
		r.Masterships = append(r.Masterships, Mastership(m))
	}
	for _, s := range w.clients.script {
		if s.Jump == 0 {
			r.Requests++
		}
	}
	for _, op := range w.history.Ops() {
		r.Ops++
		switch op.Outcome {
		case consistency.Acked:
			r.Acked++
		case consistency.Refused:
			r.Refused++
		default:
			r.Unknown++
		}
	}
	return r
}
