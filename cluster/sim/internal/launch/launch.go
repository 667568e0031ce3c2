// Package launch starts the real engine on a simulated machine. It gives the engine its clocks,
// timers, workers and endpoints in virtual time, and passes the engine's events to the checks.
// It ignores the events of a life that has crashed.
package launch

import (
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/journal"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// States in which guarantees are most easily violated.
const (
	// ProbeTwoMasters: a replica became master while another node still believed to be it.
	ProbeTwoMasters  = "two masters of a partition at a time"
	ProbeTask        = "a task ran"
	ProbeSlowTurn    = "a handler took virtual time"
	probeLoops       = "a node ran its groups on several loops"
	probeWorkerTurn  = "a turn ran outside the loop"
	probeWorkersFull = "a turn was rejected because too many handlers were waiting"
)

// Config has the settings of the nodes. The Config of package sim describes them.
type Config struct {
	Seed                 uint64
	Partitions, Replicas int
	SharedLogs, Manual   bool
	Behaviors            []*actors.Behavior
	Limits               replica.Limits
	CoordinatorLimits    coordinator.Limits
	OwnerLimits          ringowner.Limits
	// Zones are those of the machines, in turn. MasterZones is the setting of each node.
	Zones, MasterZones []string
	// AwaitRestore is set if the cluster starts from a backup.
	AwaitRestore bool
	// Swarm makes workers slow or full at times, and gives some nodes several loops.
	Swarm bool
}

// Launcher starts nodes. A change of its Config applies to those that start afterwards.
type Launcher struct {
	Config
	TurnTimes *TurnTimes
	// Endpoints are those of the subscriptions, by name.
	Endpoints map[string]*Endpoint
	// TaskClient returns the client for the tasks of a node.
	TaskClient func(*Tasks) actors.Directory
	// ReleaseOf, if set, decides whether a node starts with Previous instead of Behaviors.
	ReleaseOf func(*machine.Host) committed.Release
	Previous  []*actors.Behavior
	// ProgramOf, if set, replaces both with behaviors that can end their process.
	ProgramOf func(*Process) []*actors.Behavior
	// Archive is how far the log is archived; nil until a test starts the archive.
	Archive *messages.ArchiveProgress
	// OnReplica, if set, receives the events of all replicas.
	OnReplica func(node int, e replica.Event)
	// OnCoordinator, if set, receives the events of all coordinators.
	OnCoordinator func(node int, e coordinator.Event)

	fleet     *machine.Fleet
	committed *committed.Log
	// processes has the newest life of each host.
	processes map[*machine.Host]*Process
}

// New returns a Launcher whose nodes report the entries that they apply to a log.
func New(cfg Config, fleet *machine.Fleet, entries *committed.Log) *Launcher {
	return &Launcher{
		Config: cfg, TurnTimes: newTurnTimes(cfg, fleet.Env), Endpoints: map[string]*Endpoint{},
		fleet: fleet, committed: entries, processes: map[*machine.Host]*Process{},
	}
}

// Start starts the real engine on a host.
func (s *Launcher) Start(h *machine.Host, l *machine.Life) (machine.Program, error) {
	cfg := s.Config
	var release committed.Release
	if s.ReleaseOf != nil {
		release = s.ReleaseOf(h)
	}
	l.Behaviors = s.Behaviors
	if release == committed.PreviousRelease {
		l.Behaviors = s.Previous
	}
	who, err := h.Identities(l)
	if err != nil {
		return nil, err
	}
	seed := xxhash.Sum64String(fmt.Sprintf("%d/%d/%d", cfg.Seed, h.Index, l.Boot))
	for range s.groupLoops(seed) {
		l.Loops = append(l.Loops, loop.New())
	}
	self := &messages.Member{
		NodeId: h.ID, Name: h.Name, Boot: who.Identity().GetBoot(), StoreId: h.Store,
		ApiAddress: h.Address + ":7420", PeerAddress: h.Address + ":7421", Level: node.Level, Loops: uint32(len(l.Loops) - 1),
	}
	if len(cfg.Zones) > 0 {
		self.Zone, self.MasterZones = cfg.Zones[h.Index%len(cfg.Zones)], cfg.MasterZones
	}
	h.Self = self
	h.ClusterID = who.Identity().GetClusterId()
	tasks := &Tasks{fleet: s.fleet, h: h, l: l}
	guard := s.startProcess(h, l)
	return node.Start(node.Config{
		System: h.NewSystem(l), Loop: l.Loops[0], GroupLoops: l.Loops[1:],
		Self: self, Store: l.Store, Identities: who, Behaviors: l.Behaviors,
		KindsOf: s.kindsOf, VersionOf: s.versionOf, SchedulesOf: s.schedulesOf, AwaitRestore: cfg.AwaitRestore, Crashes: guard,
		Clock: h.Clock, Steady: h.Steady, Seed: seed,
		After: func(d time.Duration, f func()) { h.After(l, d, f) },
		Work:  tasks.run, TaskWait: tasks.wait, TaskClient: s.TaskClient(tasks), TasksMax: tasksMax, TaskHandover: s.taskHandover(),
		Workers: &workers{times: s.TurnTimes, h: h, l: l}, RoundTrip: func(to string) time.Duration { return s.roundTrip(h, to) },
		Background: func(f func()) {
			h.After(l, virtual.Between(s.fleet.Random.Tasks, 10*time.Microsecond, 2*time.Millisecond), f)
		},
		Synced: h.Disk.Synced, SyncedAtStart: h.Disk.SyncedAtStart(),
		TickInterval: s.fleet.Tick, Expect: uint32(h.Expect), Partitions: uint32(cfg.Partitions),
		Replication: uint32(cfg.Replicas), SharedLogs: cfg.SharedLogs,
		ReplicaLimits: cfg.Limits, CoordinatorLimits: cfg.CoordinatorLimits, OwnerLimits: cfg.OwnerLimits,
		Manual: cfg.Manual, Faults: l.Points, Logger: h.Logger(), Observer: s.observer(h, l, release),
		Archived:  func(epoch, partition uint64) uint64 { return archive.Archived(s.Archive, epoch, partition) },
		DiskFull:  func() bool { return h.Disk.ReserveOnly },
		Checked:   func() { h.Resumed = h.Resumed || h.Boot == l.Boot },
		Clustered: func(id string) { h.ClusterID = id },
		Fatal:     func(err error) { h.Fatal(l, err) },
	})
}

// groupLoops returns the number of further loops for one start of a node. In a third of the swarm's runs, each start gets
// none, or two to five.
func (s *Launcher) groupLoops(start uint64) int {
	if n := int(start % 6); s.Swarm && s.Seed%3 == 2 && n > 1 {
		s.fleet.Journal.Probe(probeLoops)
		return n
	}
	return 0
}

// roundTrip returns what a node has measured for its link to another one. No guarantee may depend on that. So in a quarter
// of the swarm's runs, nodes believe that all others are far away.
func (s *Launcher) roundTrip(from *machine.Host, node string) time.Duration {
	to := s.fleet.ByID(node)
	if to == nil || to == from {
		return 0
	}
	measured := s.fleet.Network.RoundTrip(from.Index, to.Index)
	if s.Swarm && s.Seed%4 == 3 {
		return max(measured, 10*time.Millisecond)
	}
	return measured
}

// behaviorsOf returns the behaviors with which a node last started. Real nodes learn them when a
// link connects.
func (s *Launcher) behaviorsOf(node string) []*actors.Behavior {
	if h := s.fleet.ByID(node); h != nil && h.Life != nil {
		return h.Life.Behaviors
	}
	return nil
}

func (s *Launcher) kindsOf(node string) (kinds []string) {
	for _, b := range s.behaviorsOf(node) {
		kinds = append(kinds, b.Kind())
	}
	return kinds
}

func (s *Launcher) versionOf(node, kind string) uint64 {
	for _, b := range s.behaviorsOf(node) {
		if b.Kind() == kind {
			return b.Version()
		}
	}
	return 0
}

func (s *Launcher) schedulesOf(node string) (list []*messages.DeclaredSchedule, linked bool) {
	if h := s.fleet.ByID(node); h == nil || !h.Running() {
		return nil, false
	}
	return protocol.DeclaredSchedules(s.behaviorsOf(node)), true
}

// observer observes one life of a node.
func (s *Launcher) observer(h *machine.Host, l *machine.Life, release committed.Release) node.Observer {
	alive := func() bool { return h.Boot == l.Boot }
	return node.Observer{
		Replica: func(e replica.Event) {
			if alive() {
				s.fleet.Journal.Probes["replica: "+e.Name]++
				s.replicaEvent(h, e)
				if s.OnReplica != nil {
					s.OnReplica(h.Index, e)
				}
				if e.Name == replica.EventMaster {
					s.committed.Elected(e.Partition, e.Term, release)
				}
				if !routineEvents[e.Name] {
					s.fleet.Journal.LogOf(e.Partition, "node %d: %s, partition %d: %s", h.Index, e.Name, e.Partition, e.Detail)
					s.fleet.OnStep("replica: "+e.Name, h, e.Partition, true)
				}
			}
		},
		Applied: func(partition, index, term uint64, data []byte) {
			if alive() {
				s.committed.Applied(h.Index, partition, index, term, data)
			}
		},
		Subscription: s.deliver(h, l),
		Supervisor: func(e supervisor.Event) {
			switch {
			case !alive():
			case h.IsCorrupted(e.Who):
				if e.Kind == supervisor.GaveUp {
					s.fleet.Journal.Probe("a replica failed for good")
				}
			case e.Kind == supervisor.GaveUp && h.HasDamagedLog(e.Who):
				s.fleet.Ring.Moving = true
				s.fleet.Journal.Probe("a replica failed for good")
			case e.Kind == supervisor.GaveUp && h.Skewed:
				s.fleet.Ring.Moving = true
				s.fleet.Journal.Probe("a replica failed for good")
			default:
				s.fleet.Journal.Violate("no actor fails", "node %d: %s %s: %s", h.Index, e.Who, e.Kind, e.Why)
			}
		},
		Coordinator: func(e coordinator.Event) {
			if alive() {
				s.fleet.Journal.Probes[fmt.Sprintf("coordinator: %v", e.Kind)]++
				if s.OnCoordinator != nil {
					s.OnCoordinator(h.Index, e)
				}
			}
		},
		RingOwner: func(e ringowner.Event) {
			if alive() {
				s.fleet.Journal.Probes[fmt.Sprintf("ring owner: %v", e.Kind)]++
				if ownerStep(e.Kind) {
					s.fleet.OnStep(fmt.Sprintf("owner: %v", e.Kind), h, e.Partition, true)
				}
				s.fleet.Journal.LogOf(journal.Details, "node %d: ring owner: %v partition %d node %s epoch %d %s",
					h.Index, e.Kind, e.Partition, e.Node, e.Epoch, e.Detail)
			}
		},
		Bootstrap: func(e bootstrap.Event) {
			if alive() {
				s.fleet.Journal.LogOf(journal.Details, "node %d: bootstrap: %v %s", h.Index, e.Kind, e.Detail)
			}
		},
	}
}

// ownerStep reports whether a decision of the ring owner is a step of a move.
func ownerStep(kind ringowner.EventKind) bool {
	switch kind {
	case ringowner.MoveStarted, ringowner.MoveSettled, ringowner.MoveCalledOff, ringowner.MemberStateChanged,
		ringowner.Removed, ringowner.Registered, ringowner.SplitStarted, ringowner.SplitSettled:
		return true
	default:
		return false
	}
}

// replicaEvent tracks which node masters which partition.
func (s *Launcher) replicaEvent(h *machine.Host, e replica.Event) {
	switch e.Name {
	case replica.EventMaster:
		s.fleet.Journal.LogOf(e.Partition, "node %d: master of partition %d in term %d", h.Index, e.Partition, e.Term)
		m := ringaudit.Mastership{At: s.fleet.Scheduler.Elapsed(), Node: h.Index, Partition: e.Partition, Term: e.Term}
		s.fleet.Ring.Masters.Began(m, h.ID)
		h.Masters[e.Partition] = true
		for _, other := range s.fleet.Hosts {
			if other != h && other.Running() && other.Masters[e.Partition] {
				s.fleet.Journal.Probe(ProbeTwoMasters)
			}
		}
	case replica.EventSlave:
		s.fleet.Journal.LogOf(e.Partition, "node %d: no longer master of partition %d", h.Index, e.Partition)
		delete(h.Masters, e.Partition)
	case replica.EventConfiguration:
		s.fleet.Ring.Configured(e)
	case replica.EventSplit:
		s.fleet.OnStep("split: "+e.Detail, h, e.Partition, true)
	case replica.EventOverstay:
		// Each simulated turn stays below its limit, however long its queue is.
		s.fleet.Journal.Violate("no handler times out", "node %d, partition %d: %s", h.Index, e.Partition, e.Actor)
	case replica.EventSnapshot:
		s.fleet.Journal.LogOf(e.Partition, "node %d: snapshot of partition %d at %d", h.Index, e.Partition, e.Index)
	}
}

// routineEvents are the replica events that are not steps of a move.
var routineEvents = map[string]bool{
	"request": true, "turn": true, "propose": true, "append": true, "durable": true, "commit": true, "reply": true,
	"became master": true, "became slave": true, "handler panicked": true, "handler overstayed": true, "rows written": true,
	"send delivered": true, "request fenced": true, "mastership offered": true,
}
