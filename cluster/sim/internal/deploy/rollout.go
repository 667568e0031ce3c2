package deploy

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/coverage"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

const (
	// readyTime limits the wait for a restarted node, which faults may keep down.
	readyTime = 5 * time.Second
	// stayMin is the least time that a release has to write data.
	stayMin = 2 * time.Second
	// One node in killOneIn is killed instead of shut down.
	killOneIn = 4
	poll      = 100 * time.Millisecond
)

// Config configures a Rollout.
type Config struct {
	Plan Plan
	Seed uint64
	// Duration is that of the faults. The plan takes most of it.
	Duration time.Duration
	Fleet    *machine.Fleet
	// Log has both releases.
	Log *committed.Log
}

// Rollout carries out a plan. All nodes start with the previous release.
type Rollout struct {
	Config
	rng *rand.Rand
	// installed is the release with which each machine starts next, and started that of its last start.
	installed, started map[*machine.Host]committed.Release
	// target is the release of machines that are added.
	target committed.Release
	done   bool
	states *stateCheck
	// checkedWork counts the turns whose work has been checked.
	checkedWork int
}

// New returns a Rollout that has not begun.
func New(cfg Config) *Rollout {
	r := &Rollout{
		Config: cfg, rng: virtual.Stream(cfg.Seed, "deploy"), target: committed.PreviousRelease, states: newStateCheck(cfg.Log, cfg.Plan),
		installed: map[*machine.Host]committed.Release{}, started: map[*machine.Host]committed.Release{},
	}
	cfg.Log.Stranded = r.stranded
	return r
}

// Starting returns the release with which a node starts.
func (r *Rollout) Starting(h *machine.Host) committed.Release {
	release := r.releaseOf(h)
	if before := r.started[h]; before != "" && before != release {
		r.Fleet.Journal.Log("node %d changes from the %s to the %s", h.Index, before, release)
	} else if before == "" && release == committed.NewRelease {
		r.Fleet.Journal.Log("node %d has the %s", h.Index, release)
	}
	r.started[h] = release
	return release
}

func (r *Rollout) releaseOf(h *machine.Host) committed.Release {
	if r.installed[h] == "" {
		r.installed[h] = r.target
	}
	return r.installed[h]
}

// AnyRelease returns the release of a random node.
func (r *Rollout) AnyRelease(rng *rand.Rand) committed.Release {
	hosts := r.hosts()
	return r.releaseOf(hosts[rng.IntN(len(hosts))])
}

func (r *Rollout) hosts() []*machine.Host {
	return slices.DeleteFunc(slices.Clone(r.Fleet.Hosts), func(h *machine.Host) bool { return h.Gone })
}

// inUse reports whether a node has a release.
func (r *Rollout) inUse(release committed.Release) bool {
	return slices.ContainsFunc(r.hosts(), func(h *machine.Host) bool { return r.releaseOf(h) == release })
}

// Mixed reports whether both releases are in use.
func (r *Rollout) Mixed() bool {
	return r.inUse(committed.PreviousRelease) && r.inUse(committed.NewRelease)
}

// Begin starts the plan, after the previous release has had time to write data.
func (r *Rollout) Begin() {
	r.Fleet.Scheduler.Spawn(func(p *virtual.Process) {
		r.awaitTurn(p, committed.PreviousRelease)
		p.Sleep(max(r.Duration/5, stayMin))
		r.Fleet.Journal.Log("the upgrade begins (plan %s)", r.Plan)
		if nodes := len(r.hosts()); r.Plan.stopsHalfway() && nodes > 1 {
			count := 1 + r.rng.IntN(nodes-1)
			r.roll(p, committed.NewRelease, count)
			for ; count < nodes-1 && !r.hasRun(committed.NewRelease); count++ { // with few partitions, a node may master none
				r.roll(p, committed.NewRelease, 1)
			}
			r.Fleet.Journal.Log("the upgrade stops half-way")
		} else {
			r.roll(p, committed.NewRelease, everyNode)
		}
		if r.Plan.rollsBack() {
			r.awaitTurn(p, committed.NewRelease)
			p.Sleep(max(r.Duration/10, stayMin))
			r.Fleet.Journal.Log("the rollback begins")
			r.roll(p, committed.PreviousRelease, everyNode)
		}
		r.done = true
		r.Check()
	})
}

// hasRun reports whether a handler of a release has committed a turn.
func (r *Rollout) hasRun(release committed.Release) bool {
	return slices.ContainsFunc(r.Log.Ordered(), func(t *committed.Turn) bool {
		return t.Release() == release && t.Method != "" && r.Log.BehaviorOf(t) != nil
	})
}

// awaitTurn waits until a release has run, unless faults prevent that for too long.
func (r *Rollout) awaitTurn(p *virtual.Process, release committed.Release) {
	await(p, max(r.Duration/2, readyTime), func() bool { return r.hasRun(release) })
}

// Await waits for the end of the plan.
func (r *Rollout) Await(p *virtual.Process) {
	for !r.done {
		p.Sleep(poll)
	}
}

const everyNode = -1

// roll installs a release on some nodes, one at a time and in random order.
func (r *Rollout) roll(p *virtual.Process, release committed.Release, nodes int) {
	for r.target = release; nodes != 0; nodes-- {
		left := slices.DeleteFunc(r.hosts(), func(h *machine.Host) bool { return r.releaseOf(h) == release })
		if len(left) == 0 {
			return
		}
		r.install(p, left[r.rng.IntN(len(left))], release)
		if !r.done {
			p.Sleep(virtual.Between(r.rng, 0, r.Duration/time.Duration(2*len(r.hosts()))))
		}
	}
}

// install restarts a node with a release. A node that is down gets it when its fault ends.
func (r *Rollout) install(p *virtual.Process, h *machine.Host, release committed.Release) {
	r.installed[h] = release
	kill := r.rng.IntN(killOneIn) == 0
	down := virtual.Between(r.rng, 20*time.Millisecond, time.Second)
	if !h.Running() {
		return
	}
	boot, restart := h.Boot, func() { r.Fleet.Scheduler.After(down, h.Start) }
	if kill || h.Paused {
		h.Crash("killed by the deploy")
		restart()
	} else {
		h.Retire(0, restart)
	}
	for h.Boot == boot {
		p.Sleep(poll)
	}
	ready := false
	await(p, readyTime, func() bool {
		h.AskStatus(func(s *node.Status) { ready = s.ClusterID != "" && s.Waiting == "" && s.Lacks == "" })
		return ready && len(h.Masters) > 0 // only a master runs the release's handlers
	})
}

// await waits for a condition, but no longer than a limit.
func await(p *virtual.Process, limit time.Duration, ready func() bool) {
	for waited := time.Duration(0); !ready() && waited < limit; waited += poll {
		p.Sleep(poll)
	}
}

// Check reports the work and the states so far that the other release could not take over. The
// coverage counts the plan once both releases have run.
func (r *Rollout) Check() {
	if r.hasRun(committed.PreviousRelease) && r.hasRun(committed.NewRelease) {
		r.Log.Coverage.Plans[string(r.Plan)] = 1
	}
	r.checkWork()
	r.states.check()
}

// Unblock finishes an upgrade that has stopped half-way if actors wait for it, because no invariant
// about them could hold otherwise. It reports whether it did.
func (r *Rollout) Unblock(p *virtual.Process) bool {
	if !r.Mixed() {
		return false
	}
	id, waits := r.waitingActor()
	if !waits {
		return false
	}
	var e coverage.Evidence
	e.Suspect(coverage.Suspicion{Warning: coverage.Warning{
		Code: "waits_for_upgrade", Kind: id.Kind, Actor: id.String(), Seed: r.Seed,
		Text: "actors of " + id.Kind + " wait while an upgrade stays half-way, so the simulation finished it",
		Fix:  "Don't pause this deploy. For a workflow, deploy workflow.KeepVersion one release earlier.",
	}})
	r.Log.Coverage.Warn(e)
	r.Fleet.Journal.Log("the upgrade continues, because %s waits for it", id)
	r.roll(p, committed.NewRelease, everyNode)
	return true
}
