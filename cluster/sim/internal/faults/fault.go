package faults

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
)

// Fault is one fault of a class.
type Fault struct {
	*Injector
	Rand *rand.Rand
	name string
}

// Record records that the fault was injected.
func (f *Fault) Record(class, what string) { f.fleet.Journal.Injected(f.name, class, what) }

// Wanted reports whether Faults.Only allows the fault.
func (f *Fault) Wanted() bool { return f.Only == nil || slices.Contains(f.Only, f.name) }

// inject injects one fault of a class.
func (f *Fault) inject(c class) {
	report, end := c.inject(f)
	if report == "" {
		return
	}
	f.Record(c.name, report)
	if end == nil {
		return
	}
	f.fleet.Scheduler.After(virtual.Between(f.Rand, c.lasts, c.lastsMax), func() {
		if !f.over {
			f.fleet.Journal.Log("end of %s", f.name)
			end()
		}
	})
}

// anyone returns a random running node; nil if there is none.
func (f *Fault) anyone() *machine.Host {
	running := slices.DeleteFunc(slices.Clone(f.fleet.Hosts), func(h *machine.Host) bool { return !h.Running() || h.Paused })
	if len(running) == 0 {
		return nil
	}
	return running[f.Rand.IntN(len(running))]
}

// shuffled returns all node numbers in random order.
func (f *Fault) shuffled() []int { return f.Rand.Perm(len(f.fleet.Hosts)) }

// onRunningNode injects a fault into a random running node, if there is one.
func onRunningNode(inject func(*Fault, *machine.Host) (string, func())) func(*Fault) (string, func()) {
	return func(f *Fault) (string, func()) {
		if h := f.anyone(); h != nil {
			return inject(f, h)
		}
		return "", nil
	}
}

// betweenNodes injects a fault that needs at least two nodes. It passes all node numbers in random order.
func betweenNodes(inject func(f *Fault, order []int) (string, func())) func(*Fault) (string, func()) {
	return func(f *Fault) (string, func()) {
		if order := f.shuffled(); len(order) >= 2 {
			return inject(f, order)
		}
		return "", nil
	}
}

// again repeats an action until on is false or the first phase ends.
func (f *Fault) again(every time.Duration, on *bool, do func(n int)) {
	var next func(n int)
	next = func(n int) {
		f.fleet.Scheduler.After(every, func() {
			if *on && !f.over {
				do(n)
				next(n + 1)
			}
		})
	}
	next(1)
}
