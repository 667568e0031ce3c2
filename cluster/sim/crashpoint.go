package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/faults"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// A move has many short steps on several nodes. A crash point crashes a node exactly at one of
// them, so that short steps are tested as often as long ones.

// Role selects the node of a move that a crash point crashes.
type Role string

// The roles of nodes in a move.
const (
	// RoleSource gives a replica away, RoleTarget receives one.
	RoleSource Role = "source"
	RoleTarget Role = "target"
	// RoleOwner is the ring owner, RoleMaster the group's master.
	RoleOwner  Role = "owner"
	RoleMaster Role = "master"
	// RoleSelf is the node that executes the step.
	RoleSelf Role = "self"
)

// Roles returns all roles.
func Roles() []Role { return []Role{RoleSource, RoleTarget, RoleOwner, RoleMaster, RoleSelf} }

// CrashPoint crashes one node at a step of a move.
type CrashPoint struct {
	// Step is one of World.Steps; empty: any step.
	Step string
	Role Role
	// Nth selects an occurrence of the step; 0 is the first.
	Nth int
	// After is the delay between the step and the crash.
	After time.Duration
	// Silent: the whole machine fails, so that connections are not closed.
	Silent bool

	fired bool
}

// AddCrashPoint crashes a node at a future step of a move.
func (w *World) AddCrashPoint(a *CrashPoint) {
	w.crashPoints.waiting = append(w.crashPoints.waiting, a)
}

// Fired reports whether the crash happened.
func (p *CrashPoint) Fired() bool { return p.fired }

// Steps returns the steps of moves that have occurred so far, sorted.
func (w *World) Steps() []string { return slices.Sorted(maps.Keys(w.crashPoints.steps)) }

// crashPoints fires crash points at the steps of moves.
type crashPoints struct {
	fleet   *machine.Fleet
	faults  *faults.Injector
	waiting []*CrashPoint
	// steps are those that have occurred.
	steps map[string]bool
}

// step records a step of a move on h. The partition is known for some steps only.
func (p *crashPoints) step(name string, h *machine.Host, partition uint64, known bool) {
	p.steps[name] = true
	for _, a := range p.waiting {
		if a.fired || (a.Step != "" && a.Step != name) {
			continue
		}
		if a.Nth > 0 {
			a.Nth--
			continue
		}
		victim := p.victim(a.Role, h, partition, known)
		if victim == nil || !victim.Running() {
			continue
		}
		a.fired = true
		p.crashLater(a, name, victim)
	}
	p.waiting = slices.DeleteFunc(p.waiting, func(a *CrashPoint) bool { return a.fired })
}

// crashLater crashes the victim as a separate event and restarts it later.
func (p *crashPoints) crashLater(a *CrashPoint, step string, victim *machine.Host) {
	life := victim.Boot
	p.fleet.Scheduler.After(a.After, func() {
		if victim.Boot != life || p.faults.Over() {
			return
		}
		victim.Silent = a.Silent
		what := "process"
		if a.Silent {
			what = "machine"
		}
		p.fleet.Journal.Injected("", FaultMoveCrash, fmt.Sprintf("node %d, %s, %s, %v after %s", victim.Index, what, a.Role, a.After, step))
		p.fleet.Journal.Probe(fmt.Sprintf("move crash: %s at %s", a.Role, step))
		victim.Crash("crash point at " + step)
		victim.RestartLater(p.fleet.Random.Faults)
	})
}

// victim returns the running node that has a role in a move; nil if there is none.
func (p *crashPoints) victim(role Role, h *machine.Host, partition uint64, known bool) *machine.Host {
	switch role {
	case RoleSelf:
		return h
	case RoleOwner:
		return p.fleet.MasterOf(0)
	}
	table := p.fleet.Ring.Table()
	if table == nil {
		return nil
	}
	if !known {
		i := slices.IndexFunc(table.GetAssignments(), func(a *messages.Assignment) bool { return len(a.GetTarget()) > 0 })
		if i < 0 {
			return nil
		}
		partition = uint64(i)
	}
	if role == RoleMaster {
		return p.fleet.MasterOf(partition)
	}
	if partition >= uint64(len(table.GetAssignments())) {
		return nil
	}
	a := table.GetAssignments()[partition]
	from := a.GetReplicas()
	to := a.GetTarget()
	if role == RoleTarget {
		from, to = to, from
	}
	for _, r := range from {
		if !slices.ContainsFunc(to, func(o *messages.ReplicaAddress) bool { return o.GetReplicaId() == r.GetReplicaId() }) {
			if v := p.fleet.ByID(r.GetNodeId()); v != nil && v.Running() {
				return v
			}
		}
	}
	return nil
}
