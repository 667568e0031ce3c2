package status

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// memberList combines the members of the table with the members that gossip sees.
func (r *Reader) memberList(s *node.Status, table *messages.Table, partitions []apitypes.PartitionStatus) []apitypes.MemberStatus {
	masters := map[string]int{}
	for _, p := range partitions {
		masters[p.MasterID]++
	}
	var list []apitypes.MemberStatus
	seen := map[string]bool{}
	known := r.cfg.Gossip.Members()
	clocks := members.ClockAhead(known)
	for _, m := range known {
		seen[m.NodeID] = true
		list = append(list, apitypes.MemberStatus{
			Name: m.Name, NodeID: m.NodeID, Zone: m.Zone, State: m.State.String(), Since: m.Since, Self: m.Self,
			RTTMillis: float64(m.RTT.Microseconds()) / 1000, Version: m.Version, Boot: m.Boot,
			APIAddress: m.APIAddress, PeerAddress: m.PeerAddress, GossipAddress: m.GossipAddress,
			ClockAheadMillis: clocks[m.NodeID].Milliseconds(),
		})
	}
	for _, m := range table.GetMembers() {
		if seen[m.GetNodeId()] {
			continue
		}
		list = append(list, apitypes.MemberStatus{
			Name: m.GetName(), NodeID: m.GetNodeId(), Zone: m.GetZone(), State: "unknown", Version: m.GetVersion(), Boot: m.GetBoot(),
			APIAddress: m.GetApiAddress(), PeerAddress: m.GetPeerAddress(), GossipAddress: m.GetGossipAddress(),
		})
	}
	for i := range list {
		m := &list[i]
		m.Linked = m.Self || slices.Contains(s.Reachable, m.NodeID)
		m.Masters = masters[m.NodeID]
		addTableEntry(m, table)
		if m.Self {
			m.Release = r.cfg.Self.GetRelease()
		}
	}
	// Gossip remembers former members for a while, and nodes that never belonged to the
	// cluster. A refused node has no link, and does not affect the cluster's health.
	list = slices.DeleteFunc(list, func(m apitypes.MemberStatus) bool {
		foreign := table.GetEpoch() > 0 && ring.MemberByID(table, m.NodeID) == nil
		alive := m.State == gossip.Alive.String()
		former := m.Standing == apitypes.StandingFormer
		return (former && !alive) || (foreign && !former && (!alive || !m.Linked))
	})
	slices.SortStableFunc(list, func(a, b apitypes.MemberStatus) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.NodeID, b.NodeID))
	})
	return list
}

// addTableEntry adds what the table has about a member.
func addTableEntry(m *apitypes.MemberStatus, table *messages.Table) {
	entry := ring.MemberByID(table, m.NodeID)
	m.Weight = max(entry.GetWeight(), 1)
	m.Level = entry.GetLevel()
	if entry.GetBoot() >= m.Boot { // otherwise the table describes an earlier process
		m.Release = entry.GetRelease()
	}
	if entry != nil {
		m.Name = entry.GetName() // gossip may have a name that was rejected
	}
	for _, s := range table.GetStandings() {
		if s.GetNodeId() == m.NodeID {
			m.Standing = apitypes.StandingName(s.GetState())
			m.StandingSince = protocol.TimeOf(s.GetSince())
			m.StandingReason = s.GetReason()
		}
	}
	for _, f := range table.GetFormer() {
		if f.GetNodeId() == m.NodeID {
			m.Standing = apitypes.StandingFormer
			m.StandingSince = protocol.TimeOf(f.GetSince())
			m.StandingReason = f.GetReason()
		}
	}
	on := func(list []*messages.ReplicaAddress) bool {
		return slices.ContainsFunc(list, func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == m.NodeID })
	}
	for _, a := range table.GetAssignments() {
		here := on(a.GetReplicas())
		wanted := on(a.GetTarget())
		if here {
			m.Copies++
		}
		switch {
		case len(a.GetTarget()) == 0:
		case wanted && !here:
			m.Arriving++
		case here && !wanted:
			m.Leaving++
		}
	}
}

// joinProblems returns why a node could not join the nodes of --join, as far as gossip
// knows.
func joinProblems(members []gossip.Member, unreached map[string]error) []string {
	var list []string
	clusters := map[string]string{}
	for _, m := range members {
		if m.State == gossip.Alive && m.ClusterID != "" && clusters[m.ClusterID] == "" {
			clusters[m.ClusterID] = fmt.Sprintf("%s at %s of cluster %s", m.Name, m.GossipAddress, m.ClusterID)
		}
	}
	if len(clusters) > 1 {
		list = append(list, "--join names nodes of different clusters: "+strings.Join(slices.Sorted(maps.Values(clusters)), ", "))
	}
	for _, address := range slices.Sorted(maps.Keys(unreached)) {
		list = append(list, unreached[address].Error())
	}
	const most = 5
	if more := len(list) - most; more > 0 {
		list = append(list[:most], fmt.Sprintf("and %d more", more))
	}
	return list
}
