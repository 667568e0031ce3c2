package machine

import (
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// Program is the engine of one node.
type Program interface {
	Submit(c *messages.Call, done func(*messages.Reply))
	Tick()
	PeerEvent(nodeID string, up bool)
	Drain(done func())
	Stop(done func())
}

// Launcher starts the program of a host.
type Launcher func(h *Host, l *Life) (Program, error)

// Life has what belongs to one start of a node. A crash ends it.
type Life struct {
	Boot   uint64
	system *actor.ActorSystem
	// Loops begins with the first loop. The launcher may add others.
	Loops  []*loop.Loop
	Points fault.Points
	Store  rows.Store
	// Behaviors are those of the program.
	Behaviors []*actors.Behavior
	// witnesses are the nodes that have answered whether the disk is current.
	witnesses map[string]bool
}

// Host is one machine. Its disk and clock persist while its program crashes and restarts.
type Host struct {
	env   *Env
	Index int
	// ID is the node ID on the disk; for an empty disk, the ID that the node will get.
	// Store is the disk's own ID.
	ID, Store string
	// Name and Address may change with each restart.
	Name, Address string
	// Skewed is set if all disks have returned to snapshots of different moments, so a replica may have abandoned entries.
	Skewed bool
	// Expect is how many nodes the node waits for to form a cluster; 0: it joins one.
	Expect int
	Disk   *Disk
	// Gone: the machine is lost for good.
	Gone bool
	// Restored: the disk was replaced by an older copy of itself, and the cluster has not accepted
	// it yet; see Fleet.acceptCopy.
	Restored   bool
	restoredAt int64
	// Resumed: the replicas on that copy have started, so their masters know what they have.
	Resumed bool
	// corrupted are the replicas, by partition, that cannot start; see Corrupt.
	corrupted map[uint64]uint64

	// Boot numbers the program's present life; 0: it is down. After a crash, nothing of an
	// earlier life reaches the disk or the network.
	Boot uint64
	// lives counts the starts.
	lives   uint64
	Life    *Life
	Program Program
	// Self is the node's own member entry, ClusterID the cluster that it claims to belong
	// to.
	Self      *messages.Member
	ClusterID string
	// Masters are the partitions that the node believes it masters.
	Masters map[uint64]bool
	// Draining: the program is shutting down gracefully.
	Draining bool
	// due: a pass of the node's actors is scheduled.
	due bool
	// A paused host receives no events; held stores them.
	Paused bool
	held   []virtual.Event
	// Offset and Drift are the errors of the clock, in nanoseconds and nanoseconds per
	// second.
	Offset, Drift int64
	// frozen, if not 0, is the time at which the clock stands still.
	frozen int64
	// Slowness multiplies the delay before activated actors run; 1 is healthy.
	Slowness int64
	// StepTime is the CPU time of each step of the engine; 0: none. busyUntil is when the steps so far end.
	// See cpu.go.
	StepTime  time.Duration
	busyUntil int64
	// Silent: the machine failed with the process, so no connection was closed.
	Silent bool
	// PointFault crashes or stalls the node at a fault point, Failing makes steps fail;
	// nil: none.
	PointFault *PointFault
	Failing    *Failing
	// stalledUntil is when the output of a stalled node leaves it, stalledOutput counts that
	// output; see stallFor.
	stalledUntil, stalledOutput int64
	// leaving is set while delayed output leaves.
	leaving bool
}

// Running reports whether the program runs.
func (h *Host) Running() bool { return h.Boot != 0 }

// Start starts the node on its existing disk.
func (h *Host) Start() {
	if h.Running() || h.Gone {
		return
	}
	if h.Disk.Full {
		h.env.Journal.Probe("a node could not start because its disk was full")
		h.restartLater()
		return
	}
	h.lives++
	h.Boot = h.lives
	h.due = false
	h.held = nil
	h.Draining = false
	h.busyUntil = 0
	h.Life = &Life{Boot: h.Boot, Loops: []*loop.Loop{loop.New()}, Points: &points{host: h, boot: h.Boot}, witnesses: map[string]bool{}}
	h.Masters = map[uint64]bool{}
	h.Silent = false
	h.env.Journal.Log("node %d starts, life %d", h.Index, h.Boot)
	boot := h.Boot
	store, err := h.Disk.Open(boot)
	if err != nil {
		h.env.Journal.Violate("a disk opens", "node %d: %v", h.Index, err)
		h.Boot = 0
		return
	}
	h.Life.Store = store
	p, err := h.env.Launch(h, h.Life)
	if h.Boot != boot {
		return // it crashed while it started
	}
	if err != nil {
		h.env.Journal.Violate("a node starts on its own disk", "node %d: %v", h.Index, err)
		h.Boot = 0
		return
	}
	h.Program = p
	h.WakeUp()
	h.tickLater(virtual.Between(h.env.Random.Clocks, 1, int64(h.env.Tick)))
	h.env.Network.Started(h.Index)
	h.env.Gossip.Join(h.Index)
}

// tickLater schedules ticks. Each node ticks at its own phase.
func (h *Host) tickLater(after int64) {
	h.env.Scheduler.Schedule(virtual.Event{
		At: h.env.Scheduler.Now() + after, Kind: virtual.KindTick, Node: h.Index, Boot: h.Boot,
		Run: func() {
			h.Program.Tick()
			every := int64(h.env.Tick)
			h.tickLater(every - every*h.Drift/int64(time.Second) + virtual.Between(h.env.Random.Clocks, 0, int64(200*time.Microsecond)))
		},
	})
}

// WakeUp lets the node's actors run: usually at once, sometimes a little later, so that
// several events meet in one pass.
func (h *Host) WakeUp() {
	if !h.Running() || h.due {
		return
	}
	r := h.env.Random.Schedule
	if h.Slowness <= 1 && r.IntN(4) > 0 {
		h.runActors()
		return
	}
	h.runActorsAt(h.env.Scheduler.Now() + h.Slowness*virtual.Between(r, int64(2*time.Microsecond), int64(150*time.Microsecond)))
}

// runActorsAt schedules the next pass. Until then, messages collect in the mailboxes.
func (h *Host) runActorsAt(at int64) {
	h.due = true
	h.env.Scheduler.Schedule(virtual.Event{
		At: at, Kind: virtual.KindRun, Node: h.Index, Boot: h.Boot,
		Run: func() {
			h.due = false
			h.runActors()
		},
	})
}

// Crash stops the node at this instant. Its disk keeps what was synced and a random part of
// the rest.
func (h *Host) Crash(why string) {
	if !h.Running() {
		return
	}
	h.env.Journal.Log("node %d crashes: %s", h.Index, why)
	if err := h.Disk.Crash(); err != nil {
		h.env.Journal.Violate("a disk survives a crash", "node %d: %v", h.Index, err)
	}
	h.Boot = 0
	h.Paused = false
	h.held, h.PointFault, h.Failing = nil, nil, nil
	h.stalledUntil = 0
	h.env.Network.NodeChanged(h.Index)
	h.env.OnCrash(h)
}

// Pause stops the node as SIGSTOP does.
func (h *Host) Pause() {
	if !h.Running() || h.Paused {
		return
	}
	h.env.Journal.Log("node %d pauses", h.Index)
	h.Paused = true
	h.env.Network.NodeChanged(h.Index)
}

// Resume continues a paused node. The missed events arrive at once, in order, except for
// ticks, of which a stopped process gets one.
func (h *Host) Resume() {
	if !h.Paused {
		return
	}
	h.env.Journal.Log("node %d resumes with %d events", h.Index, len(h.held))
	h.Paused = false
	held := h.held
	h.held = nil
	for i, e := range held {
		e.At = h.env.Scheduler.Now() + int64(i)
		h.env.Scheduler.Schedule(e)
	}
	h.env.Network.NodeChanged(h.Index)
}

// retireTime is how long a node may take to shut down before it is killed.
const retireTime = 10 * time.Second

// Retire shuts the node down gracefully, as SIGTERM does: it transfers its masterships, lets its tasks
// finish, then stops. After retireTime it is killed; forTasks extends that once only tasks are left.
func (h *Host) Retire(forTasks time.Duration, gone func()) {
	if !h.Running() || h.Draining {
		return
	}
	h.env.Journal.Log("node %d drains", h.Index)
	h.Draining = true
	boot := h.Boot
	end := func(why string) {
		if h.Boot == boot {
			h.Crash(why)
			gone()
		}
	}
	drained, finished := false, true
	stop := func() {
		if h.Boot == boot && drained && finished {
			h.Program.Stop(func() { h.env.Scheduler.After(0, func() { end("graceful stop") }) })
		}
	}
	if n, is := h.Program.(interface{ FinishTasks(done func()) }); is {
		finished = false
		n.FinishTasks(func() { finished = true; stop() })
	}
	h.Program.Drain(func() { drained = true; stop() })
	h.WakeUp()
	h.env.Scheduler.After(retireTime, func() {
		if !drained || finished {
			forTasks = 0
		}
		h.env.Scheduler.After(forTasks, func() { end("killed while draining") })
	})
}

// Logger adds the node's number to its log lines.
func (h *Host) Logger() *slog.Logger { return h.env.Logger.With("node", h.Index) }

// NewSystem returns the actor system of one start of a node. Its address is the node ID,
// and it reaches other nodes through the simulated network.
func (h *Host) NewSystem(l *Life) *actor.ActorSystem {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return h.Logger() }))
	system.ProcessRegistry.Address = h.ID
	system.ProcessRegistry.RegisterAddressResolver(h.env.Network.Resolver(h.Index, l.Boot))
	l.system = system
	return system
}

// RestartLater restarts a crashed node after a delay that it draws from r.
func (h *Host) RestartLater(r *rand.Rand) {
	wait := virtual.Between(r, 20*time.Millisecond, 2*time.Second)
	if r.IntN(5) == 0 {
		wait = virtual.Between(r, 2*time.Second, 15*time.Second)
	}
	lives := h.lives
	h.env.Scheduler.After(wait, func() {
		if h.lives == lives {
			h.Start()
		}
	})
}

// restartLater is RestartLater for a crash that no numbered fault caused.
func (h *Host) restartLater() { h.RestartLater(h.env.Random.Faults) }

// After calls f after a delay, if that life of the node still runs.
func (h *Host) After(l *Life, d time.Duration, f func()) {
	h.env.Scheduler.Schedule(virtual.Event{
		At: h.env.Scheduler.Now() + int64(d), Kind: virtual.KindTimer, Node: h.Index, Boot: l.Boot, Run: f,
	})
}

// AskStatus requests a node's status. If the node does not answer, then is not called.
func (h *Host) AskStatus(then func(*node.Status)) {
	n, is := h.Program.(interface {
		Status(reply func(*node.Status))
	})
	if !is || !h.Running() || h.Paused {
		return
	}
	boot := h.Boot
	n.Status(func(s *node.Status) {
		if h.Boot == boot {
			then(s)
		}
	})
	h.WakeUp()
}
