package sim

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/explore"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/script"
)

// startOfTime is where virtual time begins: 2026-01-01 00:00 UTC, in nanoseconds since
// 1970.
const startOfTime = int64(1767225600e9)

// World is a simulated cluster with its network, disks, clocks and clients. One goroutine
// runs all of it, including the bodies of clients and of the test.
type World struct {
	cfg        Config
	rng        streams
	eventQueue eventQueue
	// now is the virtual time since the start of the run, in nanoseconds.
	now     int64
	hosts   []*host
	net     *network
	gossip  *gossip
	history consistency.History
	clients []*Client
	procs   []*process
	faults  *injection
	// director runs the test's body, and then the second phase.
	director *process
	verdicts []consistency.Verdict
	atEnd    []func(c *Client)
	trace    *xxhash.Digest
	scratch  [40]byte
	events   int
	// burst counts the events of the current virtual second, burstBytes their size.
	burst, burstBytes int
	// lines is a ring buffer of the newest log lines.
	lines      []line
	linesNext  int
	violations []string
	// violated are the names of the violated guarantees.
	violated []string
	// culprit is the subject of the first violation.
	culprit *culprit
	points  map[string]int
	// fallible counts the passes of points whose steps can fail, failed the failed steps.
	fallible, failed map[string]int
	// probes counts how often each of the states was reached that Probes lists.
	probes map[string]int
	// claims holds the master of each partition and term.
	claims      map[[2]uint64]string
	masterships []Mastership
	// newestMaster is when each partition last got a master.
	newestMaster map[uint64]int64
	// committed has all entries that partitions committed.
	committed *committed.Log
	// observed are the behaviors that the nodes run; see executed.
	observed []*actors.Behavior
	// turnTimes is how long the commands of slow kinds take. While a slow job runs, spend lets
	// time pass for it.
	turnTimes map[string]time.Duration
	spend     func(d time.Duration)
	// explorer generates the requests of Explore, and has seen so many committed turns.
	explorer *explore.Explorer
	explored int
	// keyed are the requests with idempotency keys of the user.
	keyed map[keyedRequest]bool
	// script has the requests of the workload so far.
	script []script.Step
	// outcomes, stale and watchers are compared with it besides the history.
	outcomes []reportedOutcome
	stale    []*staleRead
	watchers []*Watcher
	// endpoints are those of the subscriptions, by name.
	endpoints map[string]*endpoint
	// clockMax is the latest time that a node's clock showed.
	clockMax int64
	// ahead is the largest lead of a partition's time over the true time, frozen is when
	// the clocks were stopped.
	ahead, frozen int64
	// restoredKeys are the keys of the backup's actors, by kind.
	restoredKeys map[string][]string
	// epoch is when virtual time begins, in nanoseconds since 1970.
	epoch int64
	// advanced is the sum of the jumps of all clocks, which epoch includes.
	advanced time.Duration
	// operator discards failing work when failingReported is set.
	operator        *Client
	failingReported bool
	// draining: clients should finish.
	draining bool
	// callID numbers the calls of all clients.
	callID uint64
	keys   map[string]*actorPool
	// ring has the ring's table and all replicas that ever existed.
	ring *ringAudit
	// crashPoints wait for steps of moves; steps counts these.
	crashPoints []*CrashPoint
	steps       map[string]int
	// movePoints are the fault points that are such steps.
	movePoints map[string]bool
	// moving: nodes joined, left, or lost their disks.
	moving bool
	// diskLostAt is when a disk was last lost or replaced by an older copy; 0: never.
	diskLostAt int64
	// nodeIDs and storeIDs count the assigned IDs.
	nodeIDs, storeIDs int
	launch            launcher
	// copies are the copies of disks.
	copies []*DiskCopy
}

func newWorld(cfg Config, launch launcher) *World {
	w := &World{
		cfg: cfg, rng: newStreams(cfg.Seed, cfg.Shuffle), trace: xxhash.New(), keyed: map[keyedRequest]bool{}, turnTimes: map[string]time.Duration{},
		points: map[string]int{}, fallible: map[string]int{}, failed: map[string]int{}, probes: map[string]int{}, claims: map[[2]uint64]string{}, keys: map[string]*actorPool{},
		newestMaster: map[uint64]int64{}, launch: launch, steps: map[string]int{}, movePoints: map[string]bool{}, epoch: startOfTime, restoredKeys: map[string][]string{},
	}
	if cfg.Backup != nil {
		w.epoch = cfg.Backup.Manifest().GetTime()
	}
	w.committed = committed.New(committed.Config{
		World: auditedWorld{w}, History: &w.history, Behaviors: cfg.Behaviors, Partitions: cfg.Partitions, Unchecked: cfg.Unjudged,
	})
	w.deploy(cfg.Behaviors)
	w.ring = newRingAudit(w)
	for i := range cfg.Nodes {
		w.hosts = append(w.hosts, newHost(w, i, launch))
	}
	w.net = newNetwork(w, cfg.Nodes)
	w.gossip = newGossip(w, cfg.Nodes)
	w.faults = newInjector(w, cfg.Faults)
	return w
}

// deploy sets the behaviors of the nodes that start from now on. Their handlers must do the
// same as those of Config.Behaviors.
func (w *World) deploy(behaviors []*actors.Behavior) {
	w.observed = nil
	for _, b := range behaviors {
		w.observed = append(w.observed, b.Observed(w.executed))
	}
}

// auditedWorld shows a World to the log of committed entries.
type auditedWorld struct{ *World }

func (w auditedWorld) Now() int64 { return w.now }

func (w auditedWorld) LatestClock() int64 { return w.latestClock() }

func (w auditedWorld) MasterSince(partition uint64, at int64) bool {
	return w.masterSince(partition, at)
}

func (w auditedWorld) Stamped(time int64) { w.stamped(time) }

func (w auditedWorld) TableChanged(t *committed.Turn) { w.ring.changed(t) }

func (w auditedWorld) Violate(guarantee, format string, args ...any) {
	w.violate(guarantee, format, args...)
}

func (w auditedWorld) Blame(at int64, actor actors.ActorID) {
	w.blame(culprit{at: time.Duration(at), actors: []actors.ActorID{actor}})
}

func (w auditedWorld) Reached(state string) { w.probe(state) }

// Now is the virtual time since the start of the run.
func (w *World) Now() time.Duration { return time.Duration(w.now) }

// Nodes is the number of nodes.
func (w *World) Nodes() int { return len(w.hosts) }

// schedule adds an event.
func (w *World) schedule(e event) {
	e.at = max(e.at, w.now)
	e.tie = w.rng.schedule.Uint64()
	w.eventQueue.push(e)
}

// after schedules a change that belongs to no node.
func (w *World) after(d time.Duration, f func()) {
	w.schedule(event{at: w.now + int64(d), kind: evWorld, node: -1, run: f})
}

// Limits of the load in one virtual second. A busy cluster of five nodes has a few thousand
// events and a megabyte of messages; far more means that nodes answer each other in a loop.
const (
	eventsMax = 200_000
	bytesMax  = 48 << 20
)

// run processes events until done returns true or virtual time runs out.
func (w *World) run(done func() bool, until time.Duration) {
	for !done() && w.eventQueue.len() > 0 {
		e := w.eventQueue.pop()
		if e.at > int64(until) {
			w.violate("the run ends", "it did not end within %v of virtual time", until)
			return
		}
		if second := e.at / int64(time.Second); second != w.now/int64(time.Second) {
			w.burst, w.burstBytes = 0, 0
		}
		w.now = e.at
		w.deliver(&e)
		w.burst, w.burstBytes = w.burst+1, w.burstBytes+e.size
		if w.burst > eventsMax || w.burstBytes > bytesMax {
			w.violate("bounded load", "%d events with %d bytes in one second: nodes answer each other in a loop", w.burst, w.burstBytes)
			return
		}
	}
}

// deliver processes one event, and then the actors of its node run.
func (w *World) deliver(e *event) {
	if e.node < 0 {
		w.note(e)
		e.run()
		return
	}
	h := w.hosts[e.node]
	if !h.running() || e.boot != h.boot {
		return // it was meant for an earlier life
	}
	if h.paused {
		h.held = append(h.held, *e)
		return
	}
	w.note(e)
	e.run()
	if e.kind != evRun {
		h.wakeUp()
	}
}

// note adds an event to the trace: equal seeds have equal hashes.
func (w *World) note(e *event) {
	w.events++
	b := w.scratch[:0]
	b = binary.LittleEndian.AppendUint64(b, uint64(e.at))
	b = binary.LittleEndian.AppendUint64(b, uint64(e.node)<<8|uint64(e.kind))
	b = binary.LittleEndian.AppendUint64(b, uint64(e.size))
	b = binary.LittleEndian.AppendUint64(b, e.digest)
	_, _ = w.trace.Write(b)
	if w.cfg.Trace != nil {
		w.cfg.Trace(fmt.Sprintf("%d %s node %d size %d digest %x", e.at, e.kind, e.node, e.size, e.digest))
	}
}

// log adds a line to the log of the run.
func (w *World) log(format string, args ...any) { w.logOf(everybody, format, args...) }

// logOf adds a line about one partition, or a detail.
func (w *World) logOf(partition uint64, format string, args ...any) {
	l := line{at: time.Duration(w.now), partition: partition, text: fmt.Sprintf(format, args...)}
	if len(w.lines) < linesMax {
		w.lines = append(w.lines, l)
	} else {
		w.lines[w.linesNext%linesMax] = l
	}
	w.linesNext++
	if w.cfg.Trace != nil {
		w.cfg.Trace(l.String())
	}
}

// newestLines returns the log, oldest line first.
func (w *World) newestLines() []line {
	first := w.linesNext % len(w.lines)
	if w.linesNext <= linesMax {
		first = 0
	}
	return slices.Concat(w.lines[first:], w.lines[:first])
}

// violationsMax limits the violations of a run that fails everywhere.
const violationsMax = 50

// violate records a violation of a guarantee.
func (w *World) violate(guarantee, format string, args ...any) {
	line := fmt.Sprintf("%s: ", guarantee) + fmt.Sprintf(format, args...)
	if len(w.violations) == 0 {
		w.blame(culprit{at: w.Now()})
		w.culprit.text = fmt.Sprintf(format, args...)
	}
	w.log(violation+" %s", line)
	if !slices.Contains(w.violated, guarantee) {
		w.violated = append(w.violated, guarantee)
	}
	if len(w.violations) < violationsMax {
		w.violations = append(w.violations, fmt.Sprintf("at %v: %s", time.Duration(w.now), line))
	}
}

// testGuarantee is the name of what Fail violates.
const testGuarantee = "test"

// Fail records a violation that the test found.
func (w *World) Fail(format string, args ...any) { w.violate(testGuarantee, format, args...) }

// claim records that a node acted as master of a partition in a term. Two in one term are a
// violation.
func (w *World) claim(partition, term uint64, node string) {
	key := [2]uint64{partition, term}
	switch before, known := w.claims[key]; {
	case !known:
		w.claims[key] = node
	case before != node:
		w.violate("one master in a term", "partition %d has two masters in term %d: %s and %s", partition, term, before, node)
	}
}

// probe counts that a state was reached.
func (w *World) probe(state string) { w.probes[state]++ }

// byID returns the node with an ID; nil if there is none.
func (w *World) byID(id string) *host {
	for _, h := range w.hosts {
		if h.id == id {
			return h
		}
	}
	return nil
}

// planted reports whether a defect is enabled.
func (w *World) planted(defect string) bool { return slices.Contains(w.cfg.Plant, defect) }

// String returns the name of the event's kind.
func (k eventKind) String() string {
	return [...]string{"world", "run", "tick", "message", "peer", "member", "timer", "disk", "done", "call", "reply", "wake"}[k]
}
