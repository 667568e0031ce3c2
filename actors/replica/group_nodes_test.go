package replica

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/loop"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

type groupNode struct {
	g    *testGroup
	id   string
	life int
	up   bool
	// crashed says that it died in the middle of a pass.
	crashed bool
	system  *actor.ActorSystem
	loop    *loop.Loop
	disk    *memstore.Store
	host    *Host
	parent  *actor.PID
	// table is the newest one the node has; it outlives the process.
	table *messages.Table
	row   *messages.ReplicaRow
	pid   *actor.PID
	// splitOff are the replicas of the groups that splits created, by group; nil while one is being made.
	splitOff map[uint64]*actor.PID
	// removing says that the replica is being removed, making that one is being made.
	removing, making bool
	term             uint64
	master           string
}

// Here implements fault.Points.
func (n *groupNode) Here(point string) {
	n.g.steps[point]++
	if n.g.crash != nil && n.up && n.g.crash(n.id, point) {
		n.up, n.crashed = false, true
	}
}

// Fails implements fault.Points.
func (n *groupNode) Fails(point string) bool {
	n.Here(point)
	return n.g.fails != nil && n.g.fails(point)
}

// Reached implements fault.Points.
func (*groupNode) Reached(string) {}

// Planted implements fault.Points.
func (n *groupNode) Planted(defect string) bool { return defect == n.g.defect }

func (n *groupNode) spawn(row *messages.ReplicaRow) {
	pid, err := n.system.Root.SpawnNamed(n.host.Props(row), Name(row.GetPartition()))
	if err != nil {
		n.g.t.Fatal(err)
	}
	if row.GetPartition() == groupPartition {
		n.row, n.making, n.pid = row, false, pid
	} else {
		n.splitOff[row.GetPartition()] = pid
	}
	for _, other := range n.g.order {
		if !n.g.nodes[other].up && other != n.id {
			n.system.Root.Send(pid, &call.PeerChanged{Node: other})
		}
	}
	if n.table != nil {
		n.system.Root.Send(pid, &call.TableChanged{Table: n.table})
	}
}

// make brings the replica into being that the table gives the node.
func (n *groupNode) make() {
	if n.row != nil || n.making || n.table == nil {
		return
	}
	a := n.table.GetAssignments()[groupPartition]
	peers := slices.Concat(a.GetReplicas(), a.GetTarget())
	last, err := Tombstone(n.disk, groupPartition)
	if err != nil {
		n.g.t.Fatal(err)
	}
	for _, p := range peers {
		if p.GetNodeId() == n.id && p.GetReplicaId() > last {
			row := &messages.ReplicaRow{Partition: groupPartition, ReplicaId: p.GetReplicaId(), Peers: peers}
			w := CreateLearner(row)
			w.Done = func(error) {
				n.g.note("%s has a new, empty replica", n.id)
				n.spawn(row)
			}
			n.making = true
			n.host.Submit(w)
			return
		}
	}
}

func (n *groupNode) receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *call.MasterChanged:
		n.master, n.term = m.Node, m.Term
	case *Resized:
		n.resized(m)
	case *Removable:
		if n.row.GetReplicaId() == m.ReplicaID && !n.removing {
			n.removing = true
			ctx.Watch(n.pid)
			ctx.Stop(n.pid)
		}
	case *actor.Terminated:
		row := n.row
		n.pid = nil
		removed := func() {
			n.g.note("%s removed its replica", n.id)
			n.row, n.removing = nil, false
			n.make()
		}
		if err := n.host.Remove(row, removed); err != nil {
			n.g.t.Error(err)
		}
	}
}

// broadcast sends a message to all replicas of the node.
func (n *groupNode) broadcast(message any) {
	if n.pid != nil {
		n.system.Root.Send(n.pid, message)
	}
	for _, g := range slices.Sorted(maps.Keys(n.splitOff)) {
		if pid := n.splitOff[g]; pid != nil {
			n.system.Root.Send(pid, message)
		}
	}
}

// resized runs the replicas that a split created.
func (n *groupNode) resized(m *Resized) {
	if !n.up {
		return
	}
	if m.Row.GetPartition() == groupPartition {
		n.row = m.Row
	}
	for _, row := range slices.Backward(m.Created) {
		n.g.note("%s has a replica of group %d", n.id, row.GetPartition())
		n.spawn(row)
		if m.Master {
			n.system.Root.Send(n.splitOff[row.GetPartition()], &Campaign{})
		}
	}
	n.makeSplitOff()
}

// makeSplitOff creates empty replicas of the groups whose split the node's replica has skipped.
func (n *groupNode) makeSplitOff() {
	if n.row == nil {
		return
	}
	for _, a := range ring.Groups(n.table) {
		g := a.GetPartition()
		id, assigned := ring.ReplicaOn(n.table, g, n.id)
		if _, exists := n.splitOff[g]; exists || !assigned || g <= groupPartition+uint64(n.row.GetOthers()) {
			continue
		}
		row := &messages.ReplicaRow{Partition: g, ReplicaId: id, Peers: a.GetReplicas(), Others: uint32(len(ring.Group(n.table, g)) - 1)}
		w := CreateLearner(row)
		w.Done = func(error) {
			n.g.note("%s has an empty replica of group %d", n.id, g)
			n.spawn(row)
		}
		n.splitOff[g] = nil
		n.host.Submit(w)
	}
}

// replicaOf returns the replica that serves a partition on the node, or nil.
func (n *groupNode) replicaOf(partition uint64) *Replica {
	for _, r := range n.host.replicas {
		if n.up && r.state.PartitionAt(partition) != nil {
			return r
		}
	}
	return nil
}
