package sim

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// program is the engine of one node.
type program interface {
	Submit(c *messages.Call, done func(*messages.Reply))
	Tick()
	PeerEvent(nodeID string, up bool)
	Drain(done func())
	Stop(done func())
}

// launcher starts the program of a host.
type launcher func(h *host, life *life) (program, error)

// life has what belongs to one start of a node. A crash ends it.
type life struct {
	boot   uint64
	system *actor.ActorSystem
	loop   *loop.Loop
	points fault.Points
	store  rows.Store
	// behaviors are those of the program.
	behaviors []*actors.Behavior
	// witnesses are the nodes that have answered whether the disk is current.
	witnesses map[string]bool
}

// host is one machine. Its disk and clock persist while its program crashes and restarts.
type host struct {
	w     *World
	index int
	// id is the node ID on the disk; for an empty disk, the ID that the node will get.
	// store is the disk's own ID.
	id, store string
	// name and address may change with each restart.
	name, address string
	// expect is how many nodes the node waits for to form a cluster; 0: it joins one.
	expect int
	launch launcher
	disk   *disk
	// gone: the machine is lost for good.
	gone bool
	// restored: the disk was replaced by an older copy of itself, and the cluster has not accepted
	// it yet; see acceptCopy.
	restored   bool
	restoredAt int64
	// resumed: the replicas on that copy have started, so their masters know what they have.
	resumed bool
	// corrupted are the replicas, by partition, that cannot start; see CorruptReplica.
	corrupted map[uint64]uint64

	// boot numbers the program's present life; 0: it is down. After a crash, nothing of an
	// earlier life reaches the disk or the network.
	boot, lives uint64
	life        *life
	program     program
	// self is the node's own member entry, clusterID the cluster that it claims to belong
	// to.
	self      *messages.Member
	clusterID string
	// masters are the partitions that the node believes it masters.
	masters map[uint64]bool
	// draining: the program is shutting down gracefully.
	draining bool
	// due: a pass of the node's actors is scheduled.
	due bool
	// A paused host receives no events; held stores them.
	paused bool
	held   []event
	// offset and drift are the errors of the clock, in nanoseconds and nanoseconds per
	// second.
	offset, drift int64
	// frozen, if not 0, is the time at which the clock stands still.
	frozen int64
	// slowness multiplies the delay before activated actors run; 1 is healthy.
	slowness int64
	// silent: the machine failed with the process, so no connection was closed.
	silent bool
	// pointFault crashes or stalls the node at a fault point, failing makes steps fail;
	// nil: none.
	pointFault *pointFault
	failing    *failing
	// stalledUntil is when the output of a stalled node leaves it, stalledOutput counts that
	// output; see stallFor.
	stalledUntil, stalledOutput int64
}

func newHost(w *World, index int, launch launcher) *host {
	name := fmt.Sprintf("n%d", index+1)
	h := &host{w: w, index: index, launch: launch, slowness: 1, id: w.newNodeID(), name: name, address: name, expect: w.cfg.Expect, corrupted: map[uint64]uint64{}}
	h.disk = newDisk(w, h)
	return h
}

func (h *host) running() bool { return h.boot != 0 }

// clock is the node's wall clock, in nanoseconds since 1970.
func (h *host) clock() int64 {
	if h.frozen != 0 {
		return h.frozen
	}
	now := h.w.epoch + h.w.now + h.offset + h.w.now/int64(time.Second)*h.drift
	h.w.clockMax = max(h.w.clockMax, now)
	return now
}

// steady is the node's monotonic clock.
func (h *host) steady() int64 {
	if h.frozen != 0 {
		return startOfTime + h.w.frozen
	}
	return startOfTime + h.w.now
}

// start starts the node on its existing disk.
func (h *host) start() {
	if h.running() || h.gone {
		return
	}
	if h.disk.full {
		h.w.probe("a node could not start because its disk was full")
		h.w.faults.restartLater(h)
		return
	}
	h.lives++
	h.boot = h.lives
	h.due, h.held, h.draining = false, nil, false
	h.life = &life{boot: h.boot, behaviors: h.w.observed, loop: loop.New(), points: &points{host: h, boot: h.boot}, witnesses: map[string]bool{}}
	h.masters = map[uint64]bool{}
	h.silent = false
	h.w.log("node %d starts, life %d", h.index, h.boot)
	boot := h.boot
	store, err := h.disk.open(boot)
	if err != nil {
		h.w.violate("a disk opens", "node %d: %v", h.index, err)
		h.boot = 0
		return
	}
	h.life.store = store
	p, err := h.launch(h, h.life)
	if h.boot != boot {
		return // it crashed while it started
	}
	if err != nil {
		h.w.violate("a node starts on its own disk", "node %d: %v", h.index, err)
		h.boot = 0
		return
	}
	h.program = p
	h.wakeUp()
	h.tickLater(between(h.w.rng.clocks, 1, int64(h.w.cfg.Tick)))
	h.w.net.started(h.index)
	h.w.gossip.join(h)
}

// tickLater schedules ticks. Each node ticks at its own phase.
func (h *host) tickLater(after int64) {
	h.w.schedule(event{at: h.w.now + after, kind: evTick, node: h.index, boot: h.boot, run: func() {
		h.program.Tick()
		every := int64(h.w.cfg.Tick)
		h.tickLater(every - every*h.drift/int64(time.Second) + between(h.w.rng.clocks, 0, int64(200*time.Microsecond)))
	}})
}

// wakeUp lets the node's actors run: usually at once, sometimes a little later, so that
// several events meet in one pass.
func (h *host) wakeUp() {
	if !h.running() || h.due {
		return
	}
	r := h.w.rng.schedule
	if h.slowness <= 1 && r.IntN(4) > 0 {
		h.runActors()
		return
	}
	h.due = true
	h.w.schedule(event{
		at: h.w.now + h.slowness*between(r, int64(2*time.Microsecond), int64(150*time.Microsecond)), kind: evRun, node: h.index, boot: h.boot,
		run: func() {
			h.due = false
			h.runActors()
		},
	})
}

func (h *host) runActors() { h.life.loop.Drain(h.w.rng.schedule.IntN) }

// receive delivers a message from the network to an actor.
func (h *host) receive(b []byte) {
	l, err := decodeEnvelope(b)
	if err != nil {
		h.w.violate("message between nodes", "%v", err)
		return
	}
	switch m := l.body.(type) {
	case *messages.NodeReport:
		h.w.ring.heard(h, m)
	case *messages.MemoryAnswer:
		h.life.witnesses[l.sender.GetAddress()] = true
	}
	registry := h.life.system.ProcessRegistry
	process, found := registry.GetLocal(l.target)
	if !found {
		return
	}
	to := actor.NewPID(h.id, l.target)
	if l.sender == nil {
		process.SendUserMessage(to, l.body)
		return
	}
	process.SendUserMessage(to, &actor.MessageEnvelope{Message: l.body, Sender: l.sender})
}

// peerEvent reports to the node that a link came up or went down.
func (h *host) peerEvent(peer *host, up bool) { h.program.PeerEvent(peer.id, up) }

// crash stops the node at this instant. Its disk keeps what was synced and a random part of
// the rest.
func (h *host) crash(why string) {
	if !h.running() {
		return
	}
	h.w.log("node %d crashes: %s", h.index, why)
	if err := h.disk.crash(); err != nil {
		h.w.violate("a disk survives a crash", "node %d: %v", h.index, err)
	}
	h.boot = 0
	h.paused, h.held, h.pointFault, h.failing, h.stalledUntil = false, nil, nil, nil, 0
	h.w.net.nodeChanged(h.index)
	for _, c := range h.w.clients {
		c.connectionLost(h.index, h.silent)
	}
}

// pause stops the node as SIGSTOP does.
func (h *host) pause() {
	if !h.running() || h.paused {
		return
	}
	h.w.log("node %d pauses", h.index)
	h.paused = true
	h.w.net.nodeChanged(h.index)
}

// resume continues a paused node. The missed events arrive at once, in order, except for
// ticks, of which a stopped process gets one.
func (h *host) resume() {
	if !h.paused {
		return
	}
	h.w.log("node %d resumes with %d events", h.index, len(h.held))
	h.paused = false
	held := h.held
	h.held = nil
	for i, e := range held {
		e.at = h.w.now + int64(i)
		h.w.schedule(e)
	}
	h.w.net.nodeChanged(h.index)
}

// retire shuts the node down gracefully, as SIGTERM does: it transfers its masterships,
// then stops. After a time limit it is killed.
func (h *host) retire(gone func()) {
	if !h.running() || h.draining {
		return
	}
	h.w.log("node %d drains", h.index)
	h.draining = true
	boot := h.boot
	end := func(why string) {
		if h.boot == boot {
			h.crash(why)
			gone()
		}
	}
	h.program.Drain(func() {
		if h.boot == boot {
			h.program.Stop(func() { h.w.after(0, func() { end("graceful stop") }) })
		}
	})
	h.wakeUp()
	h.w.after(10*time.Second, func() { end("killed while draining") })
}

// logger adds the node's number to its log lines.
func (h *host) logger() *slog.Logger { return h.w.cfg.Logger.With("node", h.index) }

// newSystem returns the actor system of one start of a node. Its address is the node ID,
// and it reaches other nodes through the simulated network.
func newSystem(h *host, l *life) *actor.ActorSystem {
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return h.logger() }))
	system.ProcessRegistry.Address = h.id
	system.ProcessRegistry.RegisterAddressResolver(h.w.net.resolver(h, l.boot))
	l.system = system
	return system
}
