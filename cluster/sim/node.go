package sim

import (
	"errors"
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/bootstrap"
	"github.com/ringmaster/ringmaster/actors/coordinator"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/actors/supervisor"
	"github.com/ringmaster/ringmaster/messages"
)

// Run runs one simulation and checks it. body controls the first phase and may block in
// virtual time; with nil, the clients of the Config run for its Duration. Only one
// simulation runs at a time in a process.
func Run(cfg Config, body func(w *World)) *Result {
	return run(cfg, body, launchNode)
}

// launchNode starts the real engine on a host.
func launchNode(h *host, l *life) (program, error) {
	cfg := h.w.cfg
	who, err := h.identities(l)
	if err != nil {
		return nil, err
	}
	self := &messages.Member{
		NodeId: h.id, Name: h.name, Boot: who.Identity().GetBoot(), StoreId: h.store,
		ApiAddress: h.address + ":7420", PeerAddress: h.address + ":7421", Level: node.Level,
	}
	h.self, h.clusterID = self, who.Identity().GetClusterId()
	return node.Start(node.Config{
		System: newSystem(h, l), Loop: l.loop, Self: self, Store: l.store, Identities: who, Behaviors: l.behaviors,
		KindsOf: h.w.kindsOf, VersionOf: h.w.versionOf,
		Clock: h.clock, Steady: h.steady, Seed: xxhash.Sum64String(fmt.Sprintf("%d/%d/%d", cfg.Seed, h.index, l.boot)),
		After: func(d time.Duration, f func()) { l.after(h, d, f) },
		Work:  func(f func()) { l.runTask(h, f) }, Workers: &workers{h: h, l: l},
		Background: func(f func()) { l.after(h, between(h.w.rng.tasks, 10*time.Microsecond, 2*time.Millisecond), f) },
		Synced:     func() uint64 { return h.disk.number }, SyncedAtStart: h.disk.found,
		TickInterval: cfg.Tick, Expect: uint32(h.expect), Partitions: uint32(cfg.Partitions), Replication: uint32(cfg.Replicas), SharedLogs: cfg.SharedLogs,
		ReplicaLimits: cfg.Limits, CoordinatorLimits: cfg.CoordinatorLimits, OwnerLimits: cfg.OwnerLimits, Manual: cfg.Manual, Faults: l.points, Logger: h.logger(), Observer: h.observer(l),
		DiskFull:  func() bool { return h.disk.reserveOnly },
		Checked:   func() { h.resumed = h.resumed || h.boot == l.boot },
		Clustered: func(id string) { h.clusterID = id },
		Fatal:     func(err error) { h.fatal(l, err) },
	})
}

// behaviorsOf returns the behaviors with which a node last started. Real nodes learn them when a
// link connects.
func (w *World) behaviorsOf(node string) []*actors.Behavior {
	if h := w.byID(node); h != nil && h.life != nil {
		return h.life.behaviors
	}
	return nil
}

func (w *World) kindsOf(node string) (kinds []string) {
	for _, b := range w.behaviorsOf(node) {
		kinds = append(kinds, b.Kind())
	}
	return kinds
}

func (w *World) versionOf(node, kind string) uint64 {
	for _, b := range w.behaviorsOf(node) {
		if b.Kind() == kind {
			return b.Version()
		}
	}
	return 0
}

// after calls f after a delay, if the node still runs.
func (l *life) after(h *host, d time.Duration, f func()) {
	h.w.schedule(event{at: h.w.now + int64(d), kind: evTimer, node: h.index, boot: l.boot, run: f})
}

// runTask runs a task of a behavior after a delay, which is usually short, unless the node stops
// first.
func (l *life) runTask(h *host, f func()) {
	r := h.w.rng.tasks
	wait := between(r, time.Millisecond, 300*time.Millisecond)
	if r.IntN(10) == 0 {
		wait = between(r, time.Second, 8*time.Second)
	}
	l.after(h, wait, func() {
		h.w.probe(probeWorked)
		f()
	})
}

// fatal stops the node, as a process whose disk failed does.
func (h *host) fatal(l *life, err error) {
	if h.boot != l.boot {
		return
	}
	if old, is := errors.AsType[*node.OldCopyError](err); is {
		h.setAside(old)
		return
	}
	if !h.disk.failed {
		h.w.violate("a node with an intact disk keeps running", "node %d stopped using its store: %v", h.index, err)
	}
	h.crash(fmt.Sprintf("it stopped itself: %v", err))
	h.w.faults.restartLater(h)
}

// setAside handles the discovery that a disk is an older copy, or that its node was
// removed: the node sets its data aside and restarts as a new node.
func (h *host) setAside(old *node.OldCopyError) {
	if !h.restored && !isFormer(h.w.ring.table, h.id) {
		h.w.violate("an intact disk is not mistaken for an old copy", "node %d (%s): %v", h.index, h.id, old)
	}
	if old.Former != "" {
		h.w.probe(probeFormer)
	} else {
		h.w.probe(probeOldCopy)
	}
	h.crash(fmt.Sprintf("it stopped itself: %v", old))
	h.disk.retire()
	h.id, h.restored, h.w.moving, h.w.diskLostAt = h.w.newNodeID(), false, true, h.w.now
	h.w.faults.restartLater(h)
}

// observer observes one life of a node.
func (h *host) observer(l *life) node.Observer {
	alive := func() bool { return h.boot == l.boot }
	return node.Observer{
		Replica: func(e replica.Event) {
			if alive() {
				h.w.probes["replica: "+e.Name]++
				h.replicaEvent(e)
				if !routineEvents[e.Name] {
					h.w.logOf(e.Partition, "node %d: %s, partition %d: %s", h.index, e.Name, e.Partition, e.Detail)
					h.w.step("replica: "+e.Name, h, e.Partition, true)
				}
			}
		},
		Applied: func(partition, index, term uint64, data []byte) {
			if alive() {
				h.w.committed.Applied(h.index, partition, index, term, data)
			}
		},
		Subscription: h.deliver(l),
		Supervisor: func(e supervisor.Event) {
			switch {
			case !alive():
			case h.isCorrupted(e.Who):
				if e.Kind == supervisor.GaveUp {
					h.w.probe("a replica failed for good")
				}
			default:
				h.w.violate("no actor fails", "node %d: %s %s: %s", h.index, e.Who, e.Kind, e.Why)
			}
		},
		Coordinator: func(e coordinator.Event) {
			if alive() {
				h.w.probes[fmt.Sprintf("coordinator: %v", e.Kind)]++
			}
		},
		RingOwner: func(e ringowner.Event) {
			if alive() {
				h.w.probes[fmt.Sprintf("ring owner: %v", e.Kind)]++
				if ownerStep(e.Kind) {
					h.w.step(fmt.Sprintf("owner: %v", e.Kind), h, e.Partition, true)
				}
				h.w.logOf(details, "node %d: ring owner: %v partition %d node %s epoch %d %s", h.index, e.Kind, e.Partition, e.Node, e.Epoch, e.Detail)
			}
		},
		Bootstrap: func(e bootstrap.Event) {
			if alive() {
				h.w.logOf(details, "node %d: bootstrap: %v %s", h.index, e.Kind, e.Detail)
			}
		},
	}
}

// ownerStep reports whether a decision of the ring owner is a step of a move.
func ownerStep(kind ringowner.EventKind) bool {
	switch kind {
	case ringowner.MoveStarted, ringowner.MoveSettled, ringowner.MoveCalledOff, ringowner.Stood, ringowner.Removed, ringowner.Registered,
		ringowner.SplitStarted, ringowner.SplitSettled:
		return true
	default:
		return false
	}
}

// replicaEvent tracks which node masters which partition.
func (h *host) replicaEvent(e replica.Event) {
	switch e.Name {
	case replica.EventMaster:
		h.w.logOf(e.Partition, "node %d: master of partition %d in term %d", h.index, e.Partition, e.Term)
		h.w.claim(e.Partition, e.Term, h.id)
		h.w.masterships = append(h.w.masterships, Mastership{At: h.w.Now(), Node: h.index, Partition: e.Partition, Term: e.Term})
		h.masters[e.Partition] = true
		h.w.newestMaster[e.Partition] = h.w.now
		for _, other := range h.w.hosts {
			if other != h && other.running() && other.masters[e.Partition] {
				h.w.probe(probeTwoMasters)
			}
		}
	case replica.EventSlave:
		h.w.logOf(e.Partition, "node %d: no longer master of partition %d", h.index, e.Partition)
		delete(h.masters, e.Partition)
	case replica.EventConfiguration:
		h.w.ring.configured(e)
	case replica.EventSplit:
		h.w.step("split: "+e.Detail, h, e.Partition, true)
	case replica.EventOverstay:
		// Each simulated turn stays below its limit, however long its queue is.
		h.w.violate("no handler times out", "node %d, partition %d: %s", h.index, e.Partition, e.Actor)
	case replica.EventSnapshot:
		h.w.logOf(e.Partition, "node %d: snapshot of partition %d at %d", h.index, e.Partition, e.Index)
	}
}
