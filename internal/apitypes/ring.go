package apitypes

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// RingView is the response of GET /v1/ring: the assignment of replicas, and the current
// masters.
type RingView struct {
	Node      string `json:"node"`
	ClusterID string `json:"cluster_id"`
	Epoch     uint64 `json:"epoch"`
	// ReplicationFactor is the average number of replicas per partition.
	ReplicationFactor float64 `json:"replication_factor"`
	// Balance is the largest load of a node divided by the mean; 1 is perfect.
	Balance    float64        `json:"balance"`
	Nodes      []RingNode     `json:"nodes"`
	Partitions []RingAssigned `json:"partitions"`
}

// RingNode is a node's share of the ring according to the table.
type RingNode struct {
	Name   string `json:"name"`
	NodeID string `json:"node_id"`
	Zone   string `json:"zone"`
	Weight uint32 `json:"weight"`
	Copies int    `json:"copies"`
	// WantedMasters is how many partitions prefer the node as master, Masters how many it
	// is believed to be the master of.
	WantedMasters int `json:"wanted_masters"`
	Masters       int `json:"masters"`
}

// RingAssigned is one partition's hash range and its replicas.
type RingAssigned struct {
	ID uint64 `json:"id"`
	// From and To are the first and the last hash of its range, in hex; empty for
	// partition 0, which holds the ring's table.
	From     string   `json:"from,omitempty"`
	To       string   `json:"to,omitempty"`
	Master   string   `json:"master"`
	Replicas []string `json:"replicas"`
}

// RingOf combines the ring's table with the masters that a node knows.
func RingOf(table *messages.Table, route *messages.Route) RingView {
	figures := ring.Figures(table)
	view := RingView{
		Node: ring.NameOf(table, route.GetNodeId()), ClusterID: table.GetClusterId(), Epoch: table.GetEpoch(),
		ReplicationFactor: figures.ReplicationFactor(), Balance: figures.Balance,
	}
	masters := make(map[string]int)
	for _, a := range table.GetAssignments() {
		id := a.GetPartition()
		p := RingAssigned{ID: id, Replicas: []string{}}
		if id != ring.SystemPartition {
			from, to := ring.Slice(id, table.GetPartitionCount())
			p.From = fmt.Sprintf("%016x", from)
			p.To = fmt.Sprintf("%016x", to)
		}
		if id < uint64(len(route.GetMasters())) {
			if node := route.GetMasters()[id]; node != "" {
				p.Master = ring.NameOf(table, node)
				if id != ring.SystemPartition {
					masters[node]++
				}
			}
		}
		for _, r := range a.GetReplicas() {
			p.Replicas = append(p.Replicas, ring.NameOf(table, r.GetNodeId()))
		}
		view.Partitions = append(view.Partitions, p)
	}
	for _, n := range figures.Nodes {
		view.Nodes = append(view.Nodes, RingNode{
			Name: n.Name, NodeID: n.NodeID, Zone: n.Zone, Weight: n.Weight, Copies: n.Copies,
			WantedMasters: n.Masters, Masters: masters[n.NodeID],
		})
	}
	slices.SortStableFunc(view.Nodes, func(a, b RingNode) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.NodeID, b.NodeID))
	})
	return view
}

// NamesOf names the nodes of replicas.
func NamesOf(table *messages.Table, replicas []*messages.ReplicaAddress) []string {
	names := []string{}
	for _, r := range replicas {
		names = append(names, ring.NameOf(table, r.GetNodeId()))
	}
	return names
}
