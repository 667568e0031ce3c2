package machine

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// The classes of the faults at fault points.
const (
	FaultCrashPoint = "crash-point"
	FaultStallPoint = "stall-point"
)

// PointCounts counts the passes of fault points on all nodes, by name.
type PointCounts struct {
	Passed map[string]int
	// Fallible counts the passes of points whose steps can fail, Failed the failed steps.
	Fallible, Failed map[string]int
	// moves are the points that are steps of a move.
	moves map[string]bool
}

// points are the fault points of one life of a node.
type points struct {
	host *Host
	boot uint64
}

var _ fault.Points = (*points)(nil)

// PointFault is a prepared crash or stall at a fault point.
type PointFault struct {
	Point string
	// Countdown is the number of passes until it takes effect.
	Countdown int
	// Stall is how long the node stalls; 0: it crashes.
	Stall time.Duration
}

// Failing makes steps at one fault point fail for a while.
type Failing struct {
	Point string
	// Rate is the share of steps that fail.
	Rate float64
}

// Here counts the pass of a fault point, and crashes or stalls the node if that was
// prepared.
func (p *points) Here(point string) {
	h := p.host
	if h.Boot != p.boot {
		return
	}
	h.step()
	h.env.Points.Passed[point]++
	if h.env.Points.Passed[point] == 1 && isMovePoint(point) {
		h.env.Points.moves[point] = true
	}
	if h.env.Points.moves[point] {
		h.env.OnStep("point "+point, h, 0, false)
	}
	t := h.PointFault
	if t == nil || t.Point != point {
		return
	}
	t.Countdown--
	if t.Countdown > 0 {
		return
	}
	h.PointFault = nil
	if t.Stall > 0 {
		h.env.Journal.Injected("", FaultStallPoint, fmt.Sprintf("node %d stalls for %v at %s", h.Index, t.Stall, point))
		h.stallFor(t.Stall)
		return
	}
	h.env.Journal.Injected("", FaultCrashPoint, fmt.Sprintf("node %d: crash at %s", h.Index, point))
	h.Crash("at the fault point " + point)
	h.restartLater()
}

// Fails is Here for a step that can fail.
func (p *points) Fails(point string) bool {
	p.Here(point)
	h := p.host
	h.env.Points.Fallible[point]++
	if h.Boot != p.boot || h.Failing == nil || h.Failing.Point != point || !virtual.Chance(h.env.Random.Crash, h.Failing.Rate) {
		return false
	}
	h.env.Points.Failed[point]++
	return true
}

// stallFor stalls a node in the middle of an operation: its output leaves it only
// afterwards.
func (h *Host) stallFor(d time.Duration) {
	if h.Paused {
		return
	}
	h.stalledUntil = max(h.env.Scheduler.Now()+int64(d), h.busyUntil)
	h.stalledOutput = 0
	h.Pause()
	boot := h.Boot
	h.env.Scheduler.After(d, func() {
		if h.Boot == boot {
			h.Resume()
		}
	})
}

// Late delays the output of a stalled node. A crash in the meantime discards it. It returns
// false if the node is not stalled.
func (h *Host) Late(f func()) bool {
	if h.stalledUntil <= h.env.Scheduler.Now() || h.leaving {
		return false
	}
	boot := h.Boot
	h.env.Scheduler.After(time.Duration(h.stalledUntil-h.env.Scheduler.Now()+h.stalledOutput), func() {
		if h.Boot == boot {
			h.leaving = h.StepTime > 0 // the steps after an output don't delay it
			f()
			h.leaving = false
		}
	})
	h.stalledOutput++ // it leaves in order
	return true
}

// Reached counts that a state was reached.
func (p *points) Reached(state string) {
	if p.host.Boot == p.boot {
		p.host.env.Journal.Probe(state)
	}
}

// Planted reports whether a defect is enabled.
func (p *points) Planted(defect string) bool { return p.host.env.planted(defect) }

// isMovePoint reports whether a fault point belongs to a step of a move.
func isMovePoint(point string) bool {
	return slices.ContainsFunc([]string{
		"learner", "join", "leave", "dismiss", "transfer", "onfiguration", "Check", "Gone", "mayGo", "Remove", "snapshot", "settle", "move",
	}, func(part string) bool { return strings.Contains(point, part) })
}
