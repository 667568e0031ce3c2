package playground

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/labcluster"
	"github.com/ringmaster/ringmaster/internal/simview"
)

// machines carries out the user's commands to nodes, and describes the nodes and their partitions.
type machines struct {
	w                *sim.World
	inspector        simview.Inspector
	replicas         int
	paused, isolated map[int]bool
	// newest has the step in which each partition got its newest master.
	newest map[uint64]simview.Step
	// seen has each node as it was last described.
	seen map[int]node
}

func newMachines(w *sim.World, inspector simview.Inspector, replicas int) *machines {
	return &machines{
		w: w, inspector: inspector, replicas: replicas,
		paused: map[int]bool{}, isolated: map[int]bool{}, newest: map[uint64]simview.Step{}, seen: map[int]node{},
	}
}

func (m *machines) observe(s simview.Step) {
	if s.Name == replica.EventMaster && s.Term >= m.newest[s.Partition].Term {
		m.newest[s.Partition] = s
	}
}

// apply carries out a command, and reports whether it changed anything.
func (m *machines) apply(c command) bool {
	w, i := m.w, c.node
	switch {
	case c.verb == add:
		w.AddNode()
		m.rewire()
	case c.verb == kill && w.Running(i):
		w.Lose(i)
		m.paused[i] = false
	case c.verb == restart && !w.Running(i):
		w.Start(i)
	case c.verb == pause && w.Running(i) && !m.paused[i]:
		w.Pause(i)
		m.paused[i] = true
	case c.verb == resume && m.paused[i]:
		w.Resume(i)
		m.paused[i] = false
	case c.verb == isolate && !m.isolated[i], c.verb == heal && m.isolated[i]:
		m.isolated[i] = !m.isolated[i]
		m.rewire()
	default:
		return false
	}
	return true
}

// rewire cuts exactly the links of the isolated nodes. No time passes, so the other nodes notice only what changes.
func (m *machines) rewire() {
	m.w.Heal()
	for i := range m.w.Nodes() {
		if m.isolated[i] {
			m.w.Isolate(i)
		}
	}
}

// up reports whether a node's replicas can work. A partition's only replica needs no other node.
func (m *machines) up(i int) bool {
	return m.w.Running(i) && !m.paused[i] && (!m.isolated[i] || m.replicas == 1)
}

// entrance returns the node that the user calls first. It prefers one that is not the master, so that the call shows its whole path.
func (m *machines) entrance(partition uint64) int {
	master := m.w.MasterOf(partition)
	for i := range m.w.Nodes() {
		if i != master && m.up(i) && !m.isolated[i] {
			return i
		}
	}
	return m.after(master - 1)
}

// after returns the next node that accepts connections, or the first node if none does.
func (m *machines) after(node int) int {
	for i := range m.w.Nodes() {
		if next := (max(node+1, 0) + i) % m.w.Nodes(); m.w.Running(next) {
			return next
		}
	}
	return 0
}

func (m *machines) node(i int) node {
	n := node{Name: nodeName(i), Running: m.w.Running(i), Paused: m.paused[i], Isolated: m.isolated[i], id: m.w.NodeID(i)}
	was, known := m.seen[i]
	n.removed = ring.IsFormer(m.w.Table(), n.id)
	n.emptied = was.emptied || (known && n.id != was.id && !was.removed)
	m.seen[i] = n
	if !n.Running {
		return n
	}
	n.Masters = m.w.Masters(i)
	for _, p := range n.Masters {
		if newest, known := m.newest[p]; known && newest.Node != i {
			n.Replaced = append(n.Replaced, p)
		}
	}
	return n
}

func (m *machines) nodes() []node {
	list := make([]node, m.w.Nodes())
	for i := range list {
		list[i] = m.node(i)
	}
	return list
}

// partitions describes all partitions. Their states go by their own voters and masters, because the table learns of a move late.
func (m *machines) partitions() []labcluster.Partition {
	list := labcluster.Partitions(m.w, m.up)
	for i := range list {
		p := &list[i]
		m.markLost(p)
		p.Master = ""
		if master := m.w.MasterOf(p.ID); master >= 0 && m.up(master) && !slices.Contains(m.node(master).Replaced, p.ID) {
			p.Master = nodeName(master)
		}
		p.SetState(m.hasMajority(p.ID, m.up))
	}
	return list
}

// hasMajority reports whether most voters of a partition have their data, and are on nodes that count.
func (m *machines) hasMajority(partition uint64, counts func(node int) bool) bool {
	return !slices.ContainsFunc(m.inspector.Voters(partition), func(voters []int) bool {
		all := len(voters)
		return 2*len(slices.DeleteFunc(voters, func(node int) bool { return node < 0 || !counts(node) })) <= all
	})
}

// markLost renames the replicas whose node has given up its data, so that the picture doesn't give them to the empty node.
func (m *machines) markLost(p *labcluster.Partition) {
	const suffix = " (lost)"
	a := m.w.Table().GetAssignments()[p.ID]
	for i, r := range a.GetReplicas() {
		if m.w.NodeIndex(r.GetNodeId()) < 0 {
			p.Replicas[i].Node += suffix
		}
	}
	for i, r := range a.GetTarget() {
		if m.w.NodeIndex(r.GetNodeId()) < 0 {
			p.Target[i] += suffix
		}
	}
}

// stuckTicks is how long a partition may lack a master while no node has a fault. Several elections fit into it.
const stuckTicks = 50

// ruins finds the partitions that no command brings back, because disks have lost what they had confirmed. It must see each frame.
type ruins struct {
	m *machines
	// masterless counts the frames in a row in which each partition has had no master, and no node a fault.
	masterless map[uint64]int
	found      []uint64
}

// in returns the ruined partitions of a frame.
func (r *ruins) in(f *frame) []uint64 {
	faults := f.names(func(n node) bool { return !n.Running || n.Paused || n.Isolated })
	r.found = f.where(func(p labcluster.Partition) bool {
		r.masterless[p.ID]++
		if len(faults) > 0 || !lacksMaster(p) {
			r.masterless[p.ID] = 0
		}
		// The voters may have a majority that the replicas can't use, because they have lost the entry that names those voters.
		stuck := r.masterless[p.ID] > stuckTicks
		return stuck || slices.Contains(r.found, p.ID) || !r.m.hasMajority(p.ID, func(int) bool { return true })
	})
	return r.found
}
