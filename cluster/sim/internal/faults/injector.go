// Package faults injects random faults into the machines and the network of a simulation.
//
// Each fault has a name and its own random numbers, which follow from the seed and that name.
// Omitting some faults therefore leaves the others as they are, which lets a failing run shrink.
// After [Injector.Stop], no fault starts or remains, and all machines that exist are started.
package faults

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/launch"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// Config selects the faults. The type Faults of package sim describes Swarm, Every and Only.
type Config struct {
	Seed  uint64
	Swarm bool
	Every map[string]time.Duration
	Only  []string
	// Behaviors are those whose handlers may become slow, through TurnTimes.
	Behaviors []*actors.Behavior
	TurnTimes *launch.TurnTimes
}

// Injector injects the faults of a run.
type Injector struct {
	Config
	fleet *machine.Fleet
	every []interval
	over  bool
}

// New draws the fault classes of a run and their intervals.
func New(cfg Config, fleet *machine.Fleet) *Injector {
	in, r := &Injector{Config: cfg, fleet: fleet}, fleet.Random.Faults
	for _, c := range classes() {
		var mean time.Duration
		// The number of draws is constant, so that disabling one class does not change the
		// others.
		on := r.IntN(2) == 0
		drawn := virtual.Between(r, c.often, c.seldom)
		if cfg.Swarm && on {
			mean = drawn
		}
		if set, given := cfg.Every[c.name]; given {
			mean = set
		}
		if mean > 0 {
			in.every = append(in.every, interval{class: c, mean: mean})
		}
	}
	return in
}

// Over reports whether the first phase has ended, so that no fault starts.
func (in *Injector) Over() bool { return in.over }

type interval struct {
	class class
	mean  time.Duration
}

// Begin schedules the first fault of each class.
func (in *Injector) Begin() {
	for _, i := range in.every {
		in.next(i, 1)
	}
}

// next schedules the nth fault of a class.
func (in *Injector) next(i interval, n int) {
	one := in.One(i.class.name, n)
	in.fleet.Scheduler.After(time.Duration(one.Rand.ExpFloat64()*float64(i.mean)), func() {
		if in.over {
			return
		}
		if one.Wanted() {
			one.inject(i.class)
		}
		in.next(i, n+1)
	})
}

// One returns the nth fault of a class, with its name and random numbers.
func (in *Injector) One(class string, n int) *Fault {
	name := fmt.Sprintf("%s.%d", class, n)
	return &Fault{Injector: in, Rand: virtual.Stream(in.Seed, "fault "+name), name: name}
}

// Stop ends the first phase: it ends all faults and starts all nodes.
func (in *Injector) Stop() {
	in.over = true
	in.fleet.Journal.Log("first phase ends: faults are removed, nodes are started")
	in.fleet.Network.Heal()
	in.TurnTimes.Clear()
	for _, h := range in.fleet.Hosts {
		h.Slowness = 1
		h.Disk.Slowness = 1
		h.Drift = 0
		h.PointFault, h.Failing = nil, nil
		h.Disk.Repair()
		h.Resume()
		h.Disk.Full = false
		if h.Disk.Failed() || h.Disk.Broken {
			h.Crash("killed with a broken disk")
		}
		if h.Draining {
			h.Crash("killed while draining")
		}
		h.Start()
	}
}
