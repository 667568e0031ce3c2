package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
)

// points are the fault points of one life of a node.
type points struct {
	host *host
	boot uint64
}

var _ fault.Points = (*points)(nil)

// pointFault is a prepared crash or stall at a fault point.
type pointFault struct {
	point string
	// countdown is the number of passes until it takes effect.
	countdown int
	// stall is how long the node stalls; 0: it crashes.
	stall time.Duration
}

// failing makes steps at one fault point fail for a while.
type failing struct {
	point string
	// rate is the share of steps that fail.
	rate float64
}

// Here counts the pass of a fault point, and crashes or stalls the node if that was
// prepared.
func (p *points) Here(point string) {
	h := p.host
	if h.boot != p.boot {
		return
	}
	if h.w.points[point]++; h.w.points[point] == 1 && isMovePoint(point) {
		h.w.movePoints[point] = true
	}
	if h.w.movePoints[point] {
		h.w.step("point "+point, h, 0, false)
	}
	t := h.pointFault
	if t == nil || t.point != point {
		return
	}
	if t.countdown--; t.countdown > 0 {
		return
	}
	h.pointFault = nil
	if t.stall > 0 {
		h.w.faults.record(FaultStallPoint, fmt.Sprintf("node %d stalls for %v at %s", h.index, t.stall, point))
		h.stallFor(t.stall)
		return
	}
	h.w.faults.count("crash at "+point, h)
	h.crash("at the fault point " + point)
	h.w.faults.restartLater(h)
}

// Fails is Here for a step that can fail.
func (p *points) Fails(point string) bool {
	p.Here(point)
	h := p.host
	h.w.fallible[point]++
	if h.boot != p.boot || h.failing == nil || h.failing.point != point || !chance(h.w.rng.crash, h.failing.rate) {
		return false
	}
	h.w.failed[point]++
	return true
}

// stallFor stalls a node in the middle of an operation: its output leaves it only
// afterwards.
func (h *host) stallFor(d time.Duration) {
	if h.paused {
		return
	}
	h.stalledUntil, h.stalledOutput = h.w.now+int64(d), 0
	h.pause()
	boot := h.boot
	h.w.after(d, func() {
		if h.boot == boot {
			h.resume()
		}
	})
}

// late delays the output of a stalled node. A crash in the meantime discards it. It returns
// false if the node is not stalled.
func (h *host) late(f func()) bool {
	if h.stalledUntil <= h.w.now {
		return false
	}
	boot := h.boot
	h.w.after(time.Duration(h.stalledUntil-h.w.now+h.stalledOutput), func() {
		if h.boot == boot {
			f()
		}
	})
	h.stalledOutput++ // it leaves in order
	return true
}

// Reached counts that a state was reached.
func (p *points) Reached(state string) {
	if p.host.boot == p.boot {
		p.host.w.probe(state)
	}
}

// Planted reports whether a defect is enabled.
func (p *points) Planted(defect string) bool { return p.host.w.planted(defect) }

// knownPoints returns the points passed so far, sorted.
func (w *World) knownPoints() []string { return slices.Sorted(maps.Keys(w.points)) }

// isMovePoint reports whether a fault point belongs to a step of a move.
func isMovePoint(point string) bool {
	return slices.ContainsFunc([]string{
		"learner", "join", "leave", "dismiss", "transfer", "onfiguration", "Check", "Gone", "mayGo", "Remove", "snapshot", "settle", "move",
	}, func(part string) bool { return strings.Contains(point, part) })
}

// States in which guarantees are most easily violated.
const (
	// A replica became master while another node still believed to be it.
	probeTwoMasters  = "two masters of a partition at a time"
	probeReplayed    = "a retry got the stored answer"
	probeRenewed     = "a session was renewed"
	probeRedelivered = "a send was delivered again"
	probeWorked      = "a task ran"
	probeStale       = "a query was answered from an older state"
	probeGap         = "a watcher missed deleted events"
	probeMoved       = "a partition moved"
	probeRemoved     = "a replica was removed"
	probeOldCopy     = "an old copy of a disk was detected"
	probeFormer      = "a former member came back"
	probeWorkerTurn  = "a turn ran outside the loop"
	probeSlowTurn    = "a handler took virtual time"
	probeDiscarded   = "failing work was discarded"
	probeWorkersFull = "a turn was rejected because too many handlers were waiting"
	// probeCopyAccepted: the copy lacked nothing that other nodes knew of.
	probeCopyAccepted = "a node continued with a copy of its disk"
	// probeCanLose and probeRemovable: a node reported it, and the report was compared with the
	// disks.
	probeCanLose   = "any 1 node could be lost"
	probeRemovable = "the data of a former member could be deleted"
	// probeDamage: the store reported the damage, and the node stopped.
	probeDamage = "a node met a damaged block on its disk"
)
