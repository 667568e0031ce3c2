package apitypes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// PlanView is the response of GET /v1/rebalance/plan: the moves that would balance the
// cluster.
type PlanView struct {
	Node  string `json:"node"`
	Epoch uint64 `json:"epoch"`
	// ID identifies the plan for POST /v1/rebalance/apply?plan=ID. Empty: no moves needed.
	ID   string `json:"id"`
	Mode string `json:"mode"`
	// Partitions is the number of partitions, Moving how many of them would move, Copies how
	// many replicas that would create.
	Partitions int        `json:"partitions"`
	Moving     int        `json:"moving"`
	Copies     int        `json:"copies"`
	Moves      []MoveView `json:"moves"`
	// UnderWay counts the moves that are running already.
	UnderWay int        `json:"under_way"`
	Nodes    []PlanNode `json:"nodes"`
	Problems []string   `json:"problems"`
	Waits    string     `json:"waits,omitempty"`
}

// PlanNode is a node's load before and after a plan, in replicas and masterships.
type PlanNode struct {
	Name          string `json:"name"`
	Zone          string `json:"zone"`
	Weight        uint32 `json:"weight"`
	Standing      string `json:"standing,omitempty"`
	CopiesBefore  int    `json:"copies_before"`
	CopiesAfter   int    `json:"copies_after"`
	MastersBefore int    `json:"masters_before"`
	MastersAfter  int    `json:"masters_after"`
}

// PlanOf combines a plan with this node's view of the table.
func PlanOf(node string, table *messages.Table, view *messages.OwnerView) PlanView {
	v := PlanView{
		Node: node, Epoch: view.GetEpoch(), ID: view.GetPlanId(), Mode: modeOf(view), Partitions: int(table.GetPartitionCount()),
		Moving: len(view.GetPlan()), Moves: []MoveView{}, Problems: nonNil(view.GetWishes()), Waits: view.GetWaits(),
	}
	goals := make(map[uint64][]*messages.ReplicaAddress)
	for _, a := range view.GetPlan() {
		from := ring.ReplicasOf(table, a.GetPartition())
		move := changeOf(table, from, protocol.Destination(a))
		move.Partition = a.GetPartition()
		move.Reason = a.GetReason()
		v.Copies += len(move.Added)
		v.Moves = append(v.Moves, move)
		goals[a.GetPartition()] = protocol.Destination(a)
	}
	for _, m := range view.GetMoves() {
		if m.GetSince() != 0 {
			v.UnderWay++
		}
	}
	if v.Moving == 0 {
		v.ID = ""
		v.Waits = settlingMembers(table, view)
	}
	v.Nodes = planNodes(table, goals)
	return v
}

// settlingMembers names the members that get replicas later; empty: none.
func settlingMembers(table *messages.Table, view *messages.OwnerView) string {
	var waits []string
	for _, m := range view.GetMembers() {
		if m.GetSettlesMs() > 0 && !m.GetSilent() {
			left := time.Duration(m.GetSettlesMs()) * time.Millisecond
			waits = append(waits, fmt.Sprintf("%s gets replicas after another %v of uptime",
				ring.NameOf(table, m.GetNodeId()), left.Truncate(time.Second)+time.Second))
		}
	}
	return strings.Join(waits, "; ")
}

// planNodes counts the load of each member. goals are the new replicas of the partitions
// that the plan moves.
func planNodes(table *messages.Table, goals map[uint64][]*messages.ReplicaAddress) []PlanNode {
	var nodes []PlanNode
	index := map[string]int{}
	for i, m := range table.GetMembers() {
		index[m.GetNodeId()] = i
		nodes = append(nodes, PlanNode{
			Name: m.GetName(), Zone: m.GetZone(), Weight: max(m.GetWeight(), 1),
			Standing: StandingName(ring.MemberState(table, m.GetNodeId()).GetState()),
		})
	}
	add := func(replicas []*messages.ReplicaAddress, copies, masters func(*PlanNode) *int) {
		for i, r := range replicas {
			at, ok := index[r.GetNodeId()]
			if !ok {
				continue
			}
			*copies(&nodes[at])++
			if i == 0 {
				*masters(&nodes[at])++
			}
		}
	}
	for _, a := range table.GetAssignments() {
		if a.GetPartition() == ring.SystemPartition {
			continue
		}
		add(a.GetReplicas(), func(n *PlanNode) *int { return &n.CopiesBefore }, func(n *PlanNode) *int { return &n.MastersBefore })
		goal, moves := goals[a.GetPartition()]
		if !moves {
			goal = protocol.Destination(a)
		}
		add(goal, func(n *PlanNode) *int { return &n.CopiesAfter }, func(n *PlanNode) *int { return &n.MastersAfter })
	}
	slices.SortStableFunc(nodes, func(a, b PlanNode) int { return cmp.Compare(a.Name, b.Name) })
	return nodes
}
