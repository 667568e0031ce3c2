package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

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
func (w *World) AddCrashPoint(a *CrashPoint) { w.crashPoints = append(w.crashPoints, a) }

// Fired reports whether the crash happened.
func (p *CrashPoint) Fired() bool { return p.fired }

// Steps returns the steps of moves that have occurred so far, sorted.
func (w *World) Steps() []string { return slices.Sorted(maps.Keys(w.steps)) }

// step records a step of a move on h. The partition is known for some steps only.
func (w *World) step(name string, h *host, partition uint64, known bool) {
	w.steps[name]++
	for _, a := range w.crashPoints {
		if a.fired || a.Step != "" && a.Step != name {
			continue
		}
		if a.Nth > 0 {
			a.Nth--
			continue
		}
		victim := w.victim(a.Role, h, partition, known)
		if victim == nil || !victim.running() {
			continue
		}
		a.fired = true
		w.crashLater(a, name, victim)
	}
	w.crashPoints = slices.DeleteFunc(w.crashPoints, func(a *CrashPoint) bool { return a.fired })
}

// crashLater crashes the victim as a separate event and restarts it later.
func (w *World) crashLater(a *CrashPoint, step string, victim *host) {
	life := victim.boot
	w.after(a.After, func() {
		if victim.boot != life || w.faults.over {
			return
		}
		victim.silent = a.Silent
		what := "process"
		if a.Silent {
			what = "machine"
		}
		w.faults.record(FaultMoveCrash, fmt.Sprintf("node %d, %s, %s, %v after %s", victim.index, what, a.Role, a.After, step))
		w.probe(fmt.Sprintf("move crash: %s at %s", a.Role, step))
		victim.crash("crash point at " + step)
		w.faults.restartLater(victim)
	})
}

// victim returns the running node that has a role in a move; nil if there is none.
func (w *World) victim(role Role, h *host, partition uint64, known bool) *host {
	switch role {
	case RoleSelf:
		return h
	case RoleOwner:
		return w.masterOf(0)
	}
	table := w.ring.table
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
		return w.masterOf(partition)
	}
	if partition >= uint64(len(table.GetAssignments())) {
		return nil
	}
	a := table.GetAssignments()[partition]
	from, to := a.GetReplicas(), a.GetTarget()
	if role == RoleTarget {
		from, to = to, from
	}
	for _, r := range from {
		if !slices.ContainsFunc(to, func(o *messages.ReplicaAddress) bool { return o.GetReplicaId() == r.GetReplicaId() }) {
			if v := w.byID(r.GetNodeId()); v != nil && v.running() {
				return v
			}
		}
	}
	return nil
}

// masterOf returns the master of a partition; of two claimed masters, the one with the
// newest term.
func (w *World) masterOf(partition uint64) *host {
	for _, m := range slices.Backward(w.masterships) {
		if h := w.hosts[m.Node]; m.Partition == partition && h.running() && h.masters[partition] {
			return h
		}
	}
	return nil
}

// routineEvents are the replica events that are not steps of a move.
var routineEvents = map[string]bool{
	"request": true, "turn": true, "propose": true, "append": true, "durable": true, "commit": true, "reply": true,
	"became master": true, "became slave": true, "handler panicked": true, "handler overstayed": true, "rows written": true,
	"send delivered": true, "request fenced": true,
}
