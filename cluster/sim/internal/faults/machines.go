package faults

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

func injectCrash(f *Fault, h *machine.Host) (string, func()) {
	h.Crash("killed")
	h.RestartLater(f.Rand)
	return fmt.Sprintf("node %d", h.Index), nil
}

// injectMachine stops a node without closing its connections.
func injectMachine(f *Fault, h *machine.Host) (string, func()) {
	h.Silent = true
	h.Crash("machine lost power")
	h.RestartLater(f.Rand)
	return fmt.Sprintf("node %d", h.Index), nil
}

func injectPowerLoss(f *Fault) (string, func()) {
	for _, h := range f.fleet.Hosts {
		h.Crash("power loss of all")
		h.RestartLater(f.Rand)
	}
	return "all nodes", nil
}

// injectPoint crashes a node at one of the fault points that were passed so far.
func injectPoint(f *Fault) (string, func()) { return f.setPointFault(0) }

// injectStall stalls a node at such a point.
func injectStall(f *Fault) (string, func()) {
	return f.setPointFault(virtual.Between(f.Rand, 50*time.Millisecond, 6*time.Second))
}

// setPointFault prepares a crash or a stall at a fault point. At points that are passed
// often, it takes effect after a random number of passes.
func (f *Fault) setPointFault(stall time.Duration) (string, func()) {
	h := f.anyone()
	known := slices.Sorted(maps.Keys(f.fleet.Points.Passed))
	if h == nil || len(known) == 0 {
		return "", nil
	}
	t := &machine.PointFault{Point: known[f.Rand.IntN(len(known))], Countdown: 1, Stall: stall}
	if n := f.Rand.IntN(30); f.fleet.Points.Passed[t.Point] > 1000 {
		t.Countdown += n
	}
	h.PointFault = t
	what := "crash"
	if stall > 0 {
		what = fmt.Sprintf("stall for %v", stall)
	}
	return fmt.Sprintf("node %d will %s at %s", h.Index, what, t.Point), func() {
		if h.PointFault == t {
			h.PointFault = nil
		}
	}
}

// injectStepError makes some or all steps at one fault point of a node fail for a while.
func injectStepError(f *Fault) (string, func()) {
	h := f.anyone()
	known := slices.Sorted(maps.Keys(f.fleet.Points.Fallible))
	if h == nil || len(known) == 0 {
		return "", nil
	}
	e := &machine.Failing{Point: known[f.Rand.IntN(len(known))], Rate: 1}
	if f.Rand.IntN(3) > 0 {
		e.Rate = f.Rand.Float64()
	}
	h.Failing = e
	return fmt.Sprintf("node %d fails at %s, %.0f %% of the time", h.Index, e.Point, 100*e.Rate), func() {
		if h.Failing == e {
			h.Failing = nil
		}
	}
}

func injectPause(_ *Fault, h *machine.Host) (string, func()) {
	h.Pause()
	boot := h.Boot
	return fmt.Sprintf("node %d", h.Index), func() {
		if h.Boot == boot {
			h.Resume()
		}
	}
}

func injectSlowDisk(f *Fault) (string, func()) {
	h := f.fleet.Hosts[f.Rand.IntN(len(f.fleet.Hosts))]
	h.Disk.Slowness = 1 + f.Rand.Float64()*f.Rand.Float64()*1000
	return fmt.Sprintf("node %d, %.0f times", h.Index, h.Disk.Slowness), func() { h.Disk.Slowness = 1 }
}

func injectSlowProcessor(f *Fault) (string, func()) {
	h := f.fleet.Hosts[f.Rand.IntN(len(f.fleet.Hosts))]
	h.Slowness = 1 + f.Rand.Int64N(300)
	return fmt.Sprintf("node %d, %d times", h.Index, h.Slowness), func() { h.Slowness = 1 }
}

// injectClock makes a clock wrong: a jump of up to ten minutes, or a drift of up to 5 %.
func injectClock(f *Fault) (string, func()) {
	h := f.fleet.Hosts[f.Rand.IntN(len(f.fleet.Hosts))]
	if f.Rand.IntN(2) == 0 {
		h.Offset = virtual.Between(f.Rand, -int64(10*time.Minute), int64(10*time.Minute))
		return fmt.Sprintf("node %d is %v off", h.Index, time.Duration(h.Offset)), nil
	}
	h.Drift = virtual.Between(f.Rand, -int64(50*time.Millisecond), int64(50*time.Millisecond))
	return fmt.Sprintf("node %d drifts %v a second", h.Index, time.Duration(h.Drift)), nil
}

// injectStrobe makes a clock jump back and forth several times a second.
func injectStrobe(f *Fault) (string, func()) {
	h := f.fleet.Hosts[f.Rand.IntN(len(f.fleet.Hosts))]
	by := virtual.Between(f.Rand, int64(50*time.Millisecond), int64(2*time.Minute))
	every := virtual.Between(f.Rand, 50*time.Millisecond, 600*time.Millisecond)
	before, on := h.Offset, true
	f.again(every, &on, func(n int) { h.Offset = before + int64(n%2)*by })
	return fmt.Sprintf("the clock of node %d jumps by %v every %v", h.Index, time.Duration(by), every), func() {
		on, h.Offset = false, before
	}
}

// injectDiskFull makes every write of a node fail until there is space again. The node
// stops and cannot start before.
func injectDiskFull(_ *Fault, h *machine.Host) (string, func()) {
	h.Disk.Full = true
	return fmt.Sprintf("node %d", h.Index), func() { h.Disk.Full = false }
}

// injectGossip makes a node believe for a while that all others are gone.
func injectGossip(f *Fault) (string, func()) {
	h := f.fleet.Hosts[f.Rand.IntN(len(f.fleet.Hosts))]
	wait := virtual.Between(f.Rand, time.Second, 10*time.Second)
	f.fleet.Gossip.Lie(h.Index, wait)
	return fmt.Sprintf("node %d believes for %v that all others are gone", h.Index, wait), nil
}

// injectBrokenDisk makes every write of a node fail until it restarts.
func injectBrokenDisk(_ *Fault, h *machine.Host) (string, func()) {
	h.Disk.Broken = true
	return fmt.Sprintf("node %d", h.Index), nil
}

// injectRolling shuts down and restarts every node, one after the other.
func injectRolling(f *Fault) (string, func()) {
	for i, n := range f.shuffled() {
		h := f.fleet.Hosts[n]
		f.fleet.Scheduler.After(time.Duration(i)*4*time.Second, func() {
			if !f.over {
				h.Retire(0, func() { h.RestartLater(f.Rand) })
			}
		})
	}
	return "all nodes, one by one", nil
}

// injectDrain shuts one node down gracefully and restarts it.
func injectDrain(f *Fault, h *machine.Host) (string, func()) {
	h.Retire(0, func() { h.RestartLater(f.Rand) })
	return fmt.Sprintf("node %d", h.Index), nil
}

// injectSlowHandlers slows down the commands of one kind on all nodes, so that their requests queue.
func injectSlowHandlers(f *Fault) (string, func()) {
	behaviors := f.Behaviors
	if len(behaviors) == 0 {
		return "", nil
	}
	kind := behaviors[f.Rand.IntN(len(behaviors))].Kind()
	if f.TurnTimes.Slow(kind) {
		return "", nil
	}
	most := f.TurnTimes.DelayMax(kind)
	d := virtual.Between(f.Rand, most/40, most)
	f.TurnTimes.Set(kind, d)
	return fmt.Sprintf("commands of %s take up to %v", kind, d.Round(time.Millisecond)), func() { f.TurnTimes.Set(kind, 0) }
}

// injectDamage damages a block of a node's disk for a while.
func injectDamage(f *Fault, h *machine.Host) (string, func()) {
	n, from := h.Disk.Damage(f.Rand)
	if n == 0 {
		return "", nil
	}
	return fmt.Sprintf("%d rows of node %d from %x on", n, h.Index, from), h.Disk.Repair
}
