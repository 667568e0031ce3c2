package sim

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/script"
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
	lines    []line
	log      *committed.Log
	culprit  *culprit
	script   []script.Step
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

// String summarizes the run on one line.
func (r *Result) String() string {
	verdict := "ok"
	if !r.OK() {
		verdict = "FAILED: " + strings.Join(r.Violations, "; ")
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

// run is Run for any program.
func run(cfg Config, body func(w *World), launch launcher) *Result {
	cfg = cfg.withDefaults()
	start := time.Now()
	defer lazyCollector()()
	invalid := cfg.parse()
	w := newWorld(cfg, launch)
	if invalid != nil {
		w.violate("the configuration is valid", "%v", invalid)
		return w.result()
	}
	release := replaceEntropy(w.rng.entropy)
	defer release()
	apart := 200 * time.Millisecond
	if cfg.Expect < cfg.Nodes {
		apart, w.moving = time.Second, true
	}
	for _, h := range w.hosts {
		w.after(between(w.rng.clocks, 0, apart), h.start)
	}
	w.watchVerdicts()
	if body == nil {
		body = (*World).RunWorkload
	}
	w.director = w.spawn(func(*process) {
		w.faults.begin()
		if cfg.Moves {
			w.startChurn()
		}
		w.restore()
		w.startLookups()
		body(w)
		w.conclude()
	})
	w.run(func() bool { return w.director.done || w.failFast() }, cfg.Duration+virtualMax)
	for _, p := range w.procs {
		p.stop()
	}
	for _, h := range w.hosts {
		if err := h.disk.close(); err != nil {
			w.violate("a disk closes", "node %d: %v", h.index, err)
		}
	}
	for _, c := range w.copies {
		if c.engine != nil {
			if err := c.engine.Close(); err != nil {
				w.violate("a disk closes", "a disk copy: %v", err)
			}
		}
	}
	if !w.failFast() {
		w.checkHistories()
	}
	r := w.result()
	r.Wall = time.Since(start)
	return r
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

// failFast reports whether the run may end because it has failed.
func (w *World) failFast() bool { return w.cfg.failFast && len(w.violations) > 0 }

// RunWorkload starts the clients of the Config and waits for its Duration, as a test without a
// body does. Call it at the end of a body that only adds checks.
func (w *World) RunWorkload() {
	for range w.cfg.Clients {
		w.Go(w.cfg.Workload)
	}
	w.Sleep(w.cfg.Duration)
}

// result collects the results of the run.
func (w *World) result() *Result {
	r := &Result{
		Seed: w.cfg.Seed, Faults: w.faults.counts, Schedule: w.faults.records, Points: w.points, Failed: w.failed, Probes: w.probes,
		Trace: w.trace.Sum64(), Events: w.events, Virtual: time.Duration(w.now), Violations: w.violations,
		Repeat: cmp.Or(w.cfg.unscripted, w.cfg.repeat()), Log: logText(w.newestLines()), lines: w.newestLines(), log: w.committed, cfg: w.cfg, violated: w.violated, History: &w.history, Masterships: w.masterships, Replayed: w.committed.Replayed(), verdicts: w.verdicts,
		Coverage: w.committed.Coverage, culprit: w.culprit, script: w.script, clients: w.clients,
	}
	for _, s := range w.script {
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

// Sleep waits for virtual time to pass; for the body of a test.
func (w *World) Sleep(d time.Duration) { w.director.sleep(d) }

// AtEnd runs f at the end of the second phase, when the cluster is healthy, before
// histories are checked.
func (w *World) AtEnd(f func(c *Client)) { w.atEnd = append(w.atEnd, f) }

// History returns the operations so far.
func (w *World) History() *consistency.History { return &w.history }

// Client returns a client for the body of a test.
func (w *World) Client() *Client { return w.newClient(w.director) }

// Crash kills a node, which stays down until Start.
func (w *World) Crash(node int) { w.hosts[node].crash("requested by the test") }

// Lose stops a node like a power failure of its machine: its connections stay open and
// silent. It stays down until Start.
func (w *World) Lose(node int) {
	w.hosts[node].silent = true
	w.hosts[node].crash("the test stops its machine")
}

// Start starts a node that is down.
func (w *World) Start(node int) { w.hosts[node].start() }

// Retire shuts a node down gracefully, as SIGTERM does: it transfers its masterships first.
// It stays down until Start.
func (w *World) Retire(node int) { w.hosts[node].retire(func() {}) }

// Running reports whether a node runs.
func (w *World) Running(node int) bool { return w.hosts[node].running() }

// Masters returns the partitions that a node believes it masters, sorted.
func (w *World) Masters(node int) []uint64 {
	return slices.Sorted(maps.Keys(w.hosts[node].masters))
}

// Pause stops a node as SIGSTOP does, until Resume.
func (w *World) Pause(node int) { w.hosts[node].pause() }

// Resume continues a paused node.
func (w *World) Resume(node int) { w.hosts[node].resume() }

// Slow makes a node's processor and disk slower by these factors; 1 is healthy.
func (w *World) Slow(node int, processor int64, disk float64) {
	w.hosts[node].slowness, w.hosts[node].disk.slowness = processor, disk
}

// Cut cuts the link from one node to another, in this direction only.
func (w *World) Cut(from, to int) { w.net.setCut(from, to, 1) }

// Isolate cuts all links between a node and the others. Clients still reach it.
func (w *World) Isolate(node int) {
	for other := range w.hosts {
		if other != node {
			w.net.setCut(node, other, 1)
			w.net.setCut(other, node, 1)
		}
	}
}

// Heal restores all links and good network conditions.
func (w *World) Heal() { w.net.heal() }

// NodeID returns the ID of a node.
func (w *World) NodeID(node int) string { return w.hosts[node].id }

// NodeIndex returns the index of the node with an ID; -1 if there is none.
func (w *World) NodeIndex(id string) int {
	return slices.IndexFunc(w.hosts, func(h *host) bool { return h.id == id })
}

// behavior returns the run's behavior of a kind; nil if there is none.
func (w *World) behavior(kind string) *actors.Behavior {
	for _, b := range w.cfg.Behaviors {
		if b.Kind() == kind {
			return b
		}
	}
	return nil
}
