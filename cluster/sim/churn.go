package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Names of the changes to the cluster's membership.
const (
	FaultAdd          = "node-added"
	FaultDecommission = "decommission"
	FaultDestroy      = "destroyed"
	FaultWipe         = "wiped-disk"
	FaultOldCopy      = "old-copy"
	FaultRename       = "renamed"
	FaultStand        = "drained-by-order"
	// FaultMove is the common name by which they are numbered.
	FaultMove = "move"
)

// nodesMost limits the number of machines, without the destroyed ones.
const nodesMost = 7

// churn adds, removes and replaces nodes in the first phase of a run. Each seed draws which
// changes occur and how often. A disk is lost only while every other replica is in place,
// so that no partition loses its majority for good.
type churn struct {
	w       *World
	c       *Client
	rng     *rand.Rand
	every   time.Duration
	actions []churnAction
	// old is an older copy of a node's disk that may be restored.
	old     *DiskCopy
	oldNode int
	oldID   string
	names   int
}

// churnAction is one change of the membership.
type churnAction struct {
	name string
	do   func(s *churn) (report string)
}

func churnActions() []churnAction {
	return []churnAction{
		{FaultAdd, (*churn).add},
		{FaultDecommission, (*churn).decommission},
		{FaultDestroy, (*churn).destroy},
		{FaultWipe, (*churn).wipe},
		{FaultOldCopy, (*churn).oldCopy},
		{FaultRename, (*churn).rename},
		{FaultStand, (*churn).stand},
	}
}

// ChurnFaults returns the names of the faults that Config.Moves injects.
func ChurnFaults() []string {
	var names []string
	for _, w := range churnActions() {
		names = append(names, w.name)
	}
	return append(names, FaultMoveCrash)
}

// startChurn changes the membership until the first phase ends.
func (w *World) startChurn() {
	w.moving = true
	w.spawn(func(p *process) {
		s := &churn{w: w, rng: w.rng.moves, c: w.newClient(p)}
		s.every = between(s.rng, 3*time.Second, 15*time.Second)
		for _, action := range churnActions() {
			if s.rng.IntN(3) > 0 {
				s.actions = append(s.actions, action)
			}
		}
		s.c.patience = 5 * time.Second
		for n := 1; !w.faults.over; n++ {
			one := w.faults.one(FaultMove, n)
			s.rng = one.rng
			p.sleep(time.Duration(s.rng.ExpFloat64() * float64(s.every)))
			if w.faults.over || w.ring.table == nil || len(s.actions) == 0 || !one.wanted() {
				continue
			}
			s.addCrashPoint()
			action := s.actions[s.rng.IntN(len(s.actions))]
			if report := action.do(s); report != "" {
				one.record(action.name, report)
			}
		}
	})
}

// addCrashPoint adds a crash point for the move that may follow.
func (s *churn) addCrashPoint() {
	if s.rng.IntN(2) == 0 || len(s.w.crashPoints) > 1 {
		return
	}
	a := &CrashPoint{Role: Roles()[s.rng.IntN(len(Roles()))], Nth: s.rng.IntN(12), Silent: s.rng.IntN(3) == 0}
	if steps := s.w.Steps(); len(steps) > 0 && s.rng.IntN(3) > 0 {
		a.Step, a.Nth = steps[s.rng.IntN(len(steps))], s.rng.IntN(3)
	}
	if s.rng.IntN(2) == 0 {
		a.After = between(s.rng, 0, 300*time.Millisecond)
	}
	s.w.AddCrashPoint(a)
}

// members returns the machines whose nodes are members and take replicas.
func (s *churn) members() []*host {
	t := s.w.ring.table
	return slices.DeleteFunc(slices.Clone(s.w.hosts), func(h *host) bool {
		return h.gone || ring.MemberByID(t, h.id) == nil || !s.w.takes(t, h.id)
	})
}

// expendable returns a machine whose disk may be lost; nil if there is none.
func (s *churn) expendable() *host {
	list := s.members()
	if !s.mayLose(list) {
		return nil
	}
	return list[s.rng.IntN(len(list))]
}

// mayLose reports whether one more disk may be lost: every partition has all its replicas,
// and none is on a disk that was replaced by an older copy, which will be discarded.
func (s *churn) mayLose(members []*host) bool {
	back := slices.ContainsFunc(s.w.hosts, func(h *host) bool { return h.restored && !h.gone })
	return !back && s.w.cfg.Replicas >= 3 && len(members) >= 3 && s.w.Placed() == ""
}

func (s *churn) add() string {
	there := 0
	for _, h := range s.w.hosts {
		if !h.gone {
			there++
		}
	}
	if there >= nodesMost {
		return ""
	}
	n := s.w.AddNode()
	if s.rng.IntN(2) == 0 && s.w.cfg.Expect > 1 { // a node that expects only itself would form another cluster
		s.w.hosts[n].expect = s.w.cfg.Expect // like the others
	}
	return fmt.Sprintf("node %d", n)
}

func (s *churn) decommission() string {
	list := s.members()
	if len(list) <= max(3, s.w.cfg.Replicas) {
		return ""
	}
	h := list[s.rng.IntN(len(list))]
	err := s.c.Ring("Stand", &messages.StandRequest{
		Node: h.id, State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "decommissioned by the test",
	})
	if err != nil {
		return ""
	}
	return fmt.Sprintf("node %d", h.index)
}

func (s *churn) destroy() string {
	h := s.expendable()
	if h == nil || len(s.members()) <= max(3, s.w.cfg.Replicas) {
		return ""
	}
	s.w.Destroy(h.index)
	return fmt.Sprintf("node %d", h.index)
}

func (s *churn) wipe() string {
	h := s.expendable()
	for _, other := range s.w.hosts {
		if !other.gone && isFormer(s.w.ring.table, other.id) {
			h = other // a machine that was taken out of the cluster comes back to it
		}
	}
	if h == nil {
		return ""
	}
	s.w.Wipe(h.index)
	s.w.faults.restartLater(h)
	return fmt.Sprintf("node %d", h.index)
}

// oldCopy copies a disk, or restores the previous copy.
func (s *churn) oldCopy() string {
	if s.old == nil || s.w.hosts[s.oldNode].gone || s.w.hosts[s.oldNode].id != s.oldID {
		h := s.w.hosts[s.rng.IntN(len(s.w.hosts))]
		if !h.gone {
			s.old, s.oldNode, s.oldID = s.w.CopyDisk(h.index), h.index, h.id
		}
		return ""
	}
	h := s.w.hosts[s.oldNode]
	if !s.mayLose(s.members()) {
		return ""
	}
	at := s.old.at
	s.w.RestoreDisk(h.index, s.old)
	s.old = nil
	s.w.faults.restartLater(h)
	return fmt.Sprintf("node %d has its disk of %v", h.index, at)
}

// rename restarts a node with another name or address.
func (s *churn) rename() string {
	h := s.w.hosts[s.rng.IntN(len(s.w.hosts))]
	if h.gone {
		return ""
	}
	s.names++
	name, address := h.name, fmt.Sprintf("%s-%d", h.name, s.names)
	if s.rng.IntN(2) == 0 {
		name = address
	}
	s.w.Rename(h.index, name, address)
	h.crash("renamed")
	s.w.faults.restartLater(h)
	return fmt.Sprintf("node %d is %s at %s", h.index, name, address)
}

// stand drains a node, or ends its drain.
func (s *churn) stand() string {
	list := s.members()
	if len(list) == 0 {
		return ""
	}
	h, state := list[s.rng.IntN(len(list))], messages.StandingState_STANDING_STATE_DRAINED
	if standing(s.w.ring.table, h.id) == state || s.rng.IntN(3) == 0 {
		state = messages.StandingState_STANDING_STATE_UNSPECIFIED
	}
	if s.c.Ring("Stand", &messages.StandRequest{Node: h.id, State: state, Reason: "requested by the test"}) != nil {
		return ""
	}
	return fmt.Sprintf("node %d: %v", h.index, state)
}
