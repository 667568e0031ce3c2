package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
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

// nodesMax limits the number of machines, without the destroyed ones. Each one makes a run
// slower.
const nodesMax = 7

// churn adds, removes and replaces nodes in the first phase of a run. Each seed draws which
// changes occur and how often. A disk is lost only while every other replica is in place,
// so that no partition loses its majority for good. It uses the World as the body of a test does.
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
		{FaultStand, (*churn).toggleDrain},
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
func startChurn(w *World) {
	w.fleet.Ring.Moving = true
	w.scheduler.Spawn(func(p *virtual.Process) {
		s := &churn{w: w, rng: w.fleet.Random.Moves, c: w.clients.add(p)}
		s.every = virtual.Between(s.rng, 3*time.Second, 15*time.Second)
		for _, action := range churnActions() {
			if s.rng.IntN(3) > 0 {
				s.actions = append(s.actions, action)
			}
		}
		s.c.patience = 5 * time.Second
		for n := 1; !w.faults.Over(); n++ {
			one := w.faults.One(FaultMove, n)
			s.rng = one.Rand
			p.Sleep(time.Duration(s.rng.ExpFloat64() * float64(s.every)))
			if w.faults.Over() || w.fleet.Ring.Table() == nil || len(s.actions) == 0 || !one.Wanted() {
				continue
			}
			s.addCrashPoint()
			action := s.actions[s.rng.IntN(len(s.actions))]
			if report := action.do(s); report != "" {
				one.Record(action.name, report)
			}
		}
	})
}

// addCrashPoint adds a crash point for the move that may follow.
func (c *churn) addCrashPoint() {
	if c.rng.IntN(2) == 0 || len(c.w.crashPoints.waiting) > 1 {
		return
	}
	a := &CrashPoint{Role: Roles()[c.rng.IntN(len(Roles()))], Nth: c.rng.IntN(12), Silent: c.rng.IntN(3) == 0}
	if steps := c.w.Steps(); len(steps) > 0 && c.rng.IntN(3) > 0 {
		a.Step = steps[c.rng.IntN(len(steps))]
		a.Nth = c.rng.IntN(3)
	}
	if c.rng.IntN(2) == 0 {
		a.After = virtual.Between(c.rng, 0, 300*time.Millisecond)
	}
	c.w.AddCrashPoint(a)
}

// members returns the machines whose nodes are members and take replicas.
func (c *churn) members() []*machine.Host {
	t := c.w.fleet.Ring.Table()
	return slices.DeleteFunc(slices.Clone(c.w.fleet.Hosts), func(h *machine.Host) bool {
		return h.Gone || ring.MemberByID(t, h.ID) == nil || !c.w.fleet.Ring.Takes(t, h.ID)
	})
}

// expendable returns a machine whose disk may be lost; nil if there is none.
func (c *churn) expendable() *machine.Host {
	list := c.members()
	if !c.mayLose(list) {
		return nil
	}
	return list[c.rng.IntN(len(list))]
}

// mayLose reports whether one more disk may be lost: every partition has all its replicas,
// and none is on a disk that was replaced by an older copy, which will be discarded.
func (c *churn) mayLose(members []*machine.Host) bool {
	back := slices.ContainsFunc(c.w.fleet.Hosts, func(h *machine.Host) bool { return h.Restored && !h.Gone })
	return !back && c.w.cfg.Replicas >= 3 && len(members) >= 3 && c.w.Placed() == ""
}

func (c *churn) add() string {
	there := 0
	for _, h := range c.w.fleet.Hosts {
		if !h.Gone {
			there++
		}
	}
	if there >= nodesMax {
		return ""
	}
	n := c.w.AddNode()
	if c.rng.IntN(2) == 0 && c.w.cfg.Expect > 1 { // a node that expects only itself would form another cluster
		c.w.fleet.Hosts[n].Expect = c.w.cfg.Expect // like the others
	}
	return fmt.Sprintf("node %d", n)
}

func (c *churn) decommission() string {
	list := c.members()
	if len(list) <= max(3, c.w.cfg.Replicas) {
		return ""
	}
	h := list[c.rng.IntN(len(list))]
	err := c.c.Ring("Stand", &messages.StandRequest{
		Node: h.ID, State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "decommissioned by the test",
	})
	if err != nil {
		return ""
	}
	return fmt.Sprintf("node %d", h.Index)
}

func (c *churn) destroy() string {
	h := c.expendable()
	if h == nil || len(c.members()) <= max(3, c.w.cfg.Replicas) {
		return ""
	}
	c.w.Destroy(h.Index)
	return fmt.Sprintf("node %d", h.Index)
}

func (c *churn) wipe() string {
	h := c.expendable()
	for _, other := range c.w.fleet.Hosts {
		if !other.Gone && ring.IsFormer(c.w.fleet.Ring.Table(), other.ID) {
			h = other // a machine that was taken out of the cluster comes back to it
		}
	}
	if h == nil {
		return ""
	}
	c.w.Wipe(h.Index)
	h.RestartLater(c.w.fleet.Random.Faults)
	return fmt.Sprintf("node %d", h.Index)
}

// oldCopy copies a disk, or restores the previous copy.
func (c *churn) oldCopy() string {
	if c.old == nil || c.w.fleet.Hosts[c.oldNode].Gone || c.w.fleet.Hosts[c.oldNode].ID != c.oldID {
		h := c.w.fleet.Hosts[c.rng.IntN(len(c.w.fleet.Hosts))]
		if !h.Gone {
			c.old = c.w.CopyDisk(h.Index)
			c.oldNode, c.oldID = h.Index, h.ID
		}
		return ""
	}
	h := c.w.fleet.Hosts[c.oldNode]
	if !c.mayLose(c.members()) {
		return ""
	}
	at := c.old.disk.At
	c.w.RestoreDisk(h.Index, c.old)
	c.old = nil
	h.RestartLater(c.w.fleet.Random.Faults)
	return fmt.Sprintf("node %d has its disk of %v", h.Index, at)
}

// rename restarts a node with another name or address.
func (c *churn) rename() string {
	h := c.w.fleet.Hosts[c.rng.IntN(len(c.w.fleet.Hosts))]
	if h.Gone {
		return ""
	}
	c.names++
	name := h.Name
	address := fmt.Sprintf("%s-%d", h.Name, c.names)
	if c.rng.IntN(2) == 0 {
		name = address
	}
	c.w.Rename(h.Index, name, address)
	h.Crash("renamed")
	h.RestartLater(c.w.fleet.Random.Faults)
	return fmt.Sprintf("node %d is %s at %s", h.Index, name, address)
}

// toggleDrain drains a node, or ends its drain.
func (c *churn) toggleDrain() string {
	list := c.members()
	if len(list) == 0 {
		return ""
	}
	h := list[c.rng.IntN(len(list))]
	state := messages.StandingState_STANDING_STATE_DRAINED
	if ringaudit.MemberState(c.w.fleet.Ring.Table(), h.ID) == state || c.rng.IntN(3) == 0 {
		state = messages.StandingState_STANDING_STATE_UNSPECIFIED
	}
	if c.c.Ring("Stand", &messages.StandRequest{Node: h.ID, State: state, Reason: "requested by the test"}) != nil {
		return ""
	}
	return fmt.Sprintf("node %d: %v", h.Index, state)
}
