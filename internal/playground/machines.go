package playground

import "github.com/ringmaster/ringmaster/cluster/sim"

// machines carries out the user's commands to nodes, and remembers their faults.
type machines struct {
	w                *sim.World
	replicas         int
	paused, isolated map[int]bool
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

// entrance returns the node that the user calls. It prefers one that is not the master, so that the call shows its whole path.
func (m *machines) entrance(partition uint64) int {
	master := m.w.MasterOf(partition)
	for i := range m.w.Nodes() {
		if i != master && m.up(i) && !m.isolated[i] {
			return i
		}
	}
	return master
}

func (m *machines) nodes() []node {
	list := make([]node, m.w.Nodes())
	for i := range list {
		list[i] = node{Name: nodeName(i), Running: m.w.Running(i), Paused: m.paused[i], Isolated: m.isolated[i]}
		if list[i].Running {
			list[i].Masters = m.w.Masters(i)
		}
	}
	return list
}
