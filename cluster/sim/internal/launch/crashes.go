package launch

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

// Process is one life of a node, as its user code sees it. It implements crashes.Recorder. Other crashes
// than those of End are power losses, which leave no evidence.
type Process struct {
	fleet *machine.Fleet
	h     *machine.Host
	l     *machine.Life
	store string

	labels  map[*virtual.Process]string
	slots   map[int]crashes.Running
	aliveAt int64
	// saved and death are what the next life finds.
	saved *messages.CrashRecords
	death *crashes.Death
}

// startProcess returns the guard of a new life. It also gives the life the program of ProgramOf, if that is set.
func (s *Launcher) startProcess(h *machine.Host, l *machine.Life) *crashes.Guard {
	p := &Process{fleet: s.fleet, h: h, l: l, store: h.Store, labels: map[*virtual.Process]string{}, slots: map[int]crashes.Running{}}
	guard := crashes.New(crashes.Config{Node: h.Name, Clock: h.Clock, Steady: h.Steady, Recorder: p, Logger: h.Logger()})
	if before := s.processes[h]; before != nil && before.store == h.Store {
		guard.Recover(before.saved, before.death)
	}
	s.processes[h] = p
	if s.ProgramOf != nil {
		l.Behaviors = s.ProgramOf(p)
	}
	return guard
}

// Kill ends the process of a running node, as kill -9 does.
func (s *Launcher) Kill(h *machine.Host) { s.processes[h].End(false) }

// End ends the process, with a crash report of the calling goroutine or without any. The node starts again
// later. End returns false if the process has already ended, because its code runs on for a moment.
func (p *Process) End(report bool) bool {
	if !p.alive() {
		return false
	}
	p.death = &crashes.Death{AliveAt: p.aliveAt}
	if report {
		p.death.Cause = "panic"
		p.death.Label = p.labels[p.fleet.Scheduler.Current()]
	}
	for _, slot := range slices.Sorted(maps.Keys(p.slots)) {
		if work := p.slots[slot]; work.ID != 0 {
			p.death.Running = append(p.death.Running, work)
		}
	}
	p.h.Crash("its process ended")
	p.h.RestartLater(p.fleet.Random.Crash)
	return true
}

func (p *Process) alive() bool { return p.h.Boot == p.l.Boot }

// Label implements crashes.Recorder.
func (p *Process) Label(label string) {
	if goroutine := p.fleet.Scheduler.Current(); label == "" {
		delete(p.labels, goroutine)
	} else {
		p.labels[goroutine] = label
	}
}

// Write implements crashes.Recorder.
func (p *Process) Write(slot int, work crashes.Running) { p.slots[slot] = work }

// Alive implements crashes.Recorder.
func (p *Process) Alive(now int64) { p.aliveAt = now }

// Save implements crashes.Recorder.
func (p *Process) Save(records *messages.CrashRecords) {
	if p.alive() {
		p.saved = records
	}
}

// Flush implements crashes.Recorder.
func (p *Process) Flush() {}
