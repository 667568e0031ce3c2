// Package labcluster configures and describes the simulated clusters of the labs, for their recordings and for the playground.
// It does not import the dashboard's types, which would add the whole API to the playground's WebAssembly.
package labcluster

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/messages"
)

var sizes = map[string]struct{ nodes, partitions, replicas int }{
	"failover":        {3, 8, 3},
	"hashing":         {3, 24, 1},
	"partitions":      {3, 6, 3},
	"split":           {5, 6, 5},
	"supervision":     {3, 4, 3},
	"linearizability": {3, 1, 3},
	"escalation":      {3, 4, 3},
}

// Config returns the cluster of a lab, without a seed and behaviors, and whether the lab exists.
func Config(lab string) (sim.Config, bool) {
	s, found := sizes[lab]
	return sim.Config{Nodes: s.nodes, Partitions: s.partitions, Replicas: s.replicas, SeparateLogs: true, OpsMax: 1 << 30}, found
}

// Form waits until the cluster has formed, and every partition has a master and all replicas.
func Form(w *sim.World) {
	masterless := func(a *messages.Assignment) bool { return w.MasterOf(a.GetPartition()) < 0 }
	for w.Now() < time.Minute && (w.Placed() != "" || slices.ContainsFunc(w.Table().GetAssignments(), masterless)) {
		w.Sleep(10 * time.Millisecond)
	}
}

// The states of a partition, as the dashboard names them.
const (
	OK          = "ok"
	CopyMissing = "copy missing"
	Moving      = "moving"
	NoMaster    = "no master"
	NoMajority  = "no majority"
)

// Partition is one partition at one moment.
type Partition struct {
	ID    uint64 `json:"id"`
	State string `json:"state"`
	// Master is empty unless the newest master is up.
	Master   string    `json:"master"`
	Replicas []Replica `json:"replicas"`
	// Target has the nodes that the partition is moving to.
	Target []string `json:"target,omitempty"`
}

// Replica is a partition's replica on a node.
type Replica struct {
	Node string `json:"node"`
	Up   bool   `json:"up"`
}

// Partitions describes all partitions, by their IDs. up reports whether a node can take part in their work.
func Partitions(w *sim.World, up func(node int) bool) []Partition {
	var list []Partition
	for _, a := range w.Table().GetAssignments() {
		list = append(list, partition(w, a, up))
	}
	return list
}

func partition(w *sim.World, a *messages.Assignment, isUp func(node int) bool) Partition {
	master := w.MasterOf(a.GetPartition())
	p := Partition{ID: a.GetPartition()}
	up := 0
	for _, r := range a.GetReplicas() {
		node := w.NodeIndex(r.GetNodeId())
		replica := Replica{Node: ring.NameOf(w.Table(), r.GetNodeId()), Up: node >= 0 && isUp(node)}
		if replica.Up {
			up++
		}
		if replica.Up && node == master {
			p.Master = replica.Node
		}
		p.Replicas = append(p.Replicas, replica)
	}
	for _, r := range a.GetTarget() {
		p.Target = append(p.Target, ring.NameOf(w.Table(), r.GetNodeId()))
	}
	p.SetState(2*up > len(a.GetReplicas()))
	return p
}

// SetState derives the state from the other fields, and from whether a majority is up.
func (p *Partition) SetState(majority bool) {
	switch {
	case !majority:
		p.State = NoMajority
	case p.Master == "":
		p.State = NoMaster
	case len(p.Target) > 0:
		p.State = Moving
	case slices.ContainsFunc(p.Replicas, func(r Replica) bool { return !r.Up }):
		p.State = CopyMissing
	default:
		p.State = OK
	}
}
