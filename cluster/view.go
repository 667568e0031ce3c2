package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/messages"
)

// view gives the API access to the node. It implements api.Engine.
type view struct{ n *Node }

// Submit implements api.Engine.
func (v view) Submit(c *messages.Call, done func(*messages.Reply)) { v.n.engine.Submit(c, done) }

// Route implements api.Engine.
func (v view) Route() *messages.Route { return v.n.engine.Route() }

// Table implements api.Engine.
func (v view) Table() *messages.Table { return v.n.engine.Table() }

// Kinds implements api.Engine.
func (v view) Kinds() []*actors.Behavior { return v.n.cfg.Behaviors }

// NodesWith implements api.KindFinder.
func (v view) NodesWith(kind string) []string {
	var names []string
	for _, m := range v.n.engine.Table().GetMembers() {
		if slices.Contains(v.n.links.KindsOf(m.GetNodeId()), kind) {
			names = append(names, m.GetName())
		}
	}
	slices.Sort(names)
	return names
}

// Status implements api.Engine.
func (v view) Status(ctx context.Context) (*api.Status, error) {
	if v.n.failed() { // the engine no longer answers
		return v.n.status(&node.Status{}), nil
	}
	return afterHandovers(ctx, v.Route, v.statusNow)
}

// statusNow returns the status at this moment.
func (v view) statusNow(ctx context.Context) (*api.Status, error) {
	got := make(chan *node.Status, 1)
	v.n.engine.Status(func(s *node.Status) { got <- s })
	select {
	case s := <-got:
		status := v.n.status(s)
		status.Reasons = status.Unready()
		status.Cluster = operator.Judge(status)
		return status, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("node %s: %w", v.n.Name(), ctx.Err())
	}
}

// Unready returns why the node cannot serve, or why no other node should be stopped now, like
// GET /readyz. Without reasons, the node is ready.
func (n *Node) Unready(ctx context.Context) (reasons []string, err error) {
	status, err := view{n}.Status(ctx)
	if err != nil {
		return nil, err
	}
	return status.Unready(), nil
}

// Clustered reports whether the node belongs to a cluster.
func (n *Node) Clustered() bool { return n.clusterID() != "" }

// status combines the status of the engine, gossip and the links.
func (n *Node) status(s *node.Status) *api.Status {
	table := n.engine.Table()
	status := &api.Status{
		Name: n.Name(), NodeID: n.ID(), Version: n.cfg.Version, Started: n.started,
		ClusterID: s.ClusterID, Draining: s.Draining, Waiting: s.Waiting,
		Epoch: table.GetEpoch(), PartitionCount: int(table.GetPartitionCount()), ReplicationFactor: int(table.GetReplicationFactor()),
		Level: table.GetLevel(), Rebalance: n.cfg.Rebalance, ReplaceAfterMillis: n.cfg.ReplaceAfter.Milliseconds(),
		Coordinators: s.Coordinators, Supervised: n.stats.failures(), Former: []api.FormerStatus{}, Approved: api.ApprovedOf(table),
		Handlers: n.handlers(), Workers: n.workers.status(), MissingReplicas: s.Missing, Lacks: s.Lacks, Health: api.HealthOf(s.Health, table),
	}
	if status.Lacks == "" && n.awaitsLevel(s, table) {
		status.Lacks = "the nodes are preparing their stores"
	}
	for _, f := range table.GetFormer() {
		status.Former = append(status.Former, api.FormerStatus{Name: f.GetName(), NodeID: f.GetNodeId(), Since: timeOf(f.GetSince()), Reason: f.GetReason()})
	}
	status.Certificates = n.certificateStatus(time.Now())
	status.Alerts = append(status.Alerts, n.accessAlerts(time.Now())...)
	status.Alerts = append(status.Alerts, n.diskAlerts(s.BlockingDisks)...)
	status.Alerts = append(status.Alerts, engineAlerts(n.Name(), status.Supervised)...)
	status.JoinProblems = joinProblems(n.gossip.Members(), n.gossip.Problems())
	if err := n.failure.get(); err != nil {
		status.Failure = err.Error()
	}
	status.Partitions = n.partitions(s, table)
	status.OpenStates = api.OpenStates(table, status.Partitions)
	status.Alerts = append(status.Alerts, n.delivery.Alerts()...)
	status.Members = n.memberList(s, table, status.Partitions)
	status.LostPartitions, status.LeftoverKinds = ring.Lost(table), n.leftoverKinds(s)
	status.Alerts = slices.Concat(status.Alerts, lostAlerts(status.LostPartitions), leftoverAlerts(status.LeftoverKinds),
		refusedAlerts(n.gossip.Members(), s.Reachable, table, time.Now()))
	return status
}

// awaitsLevel reports whether a new node waits for the cluster to reach its feature level.
// Until then, calls that use schedules, indexes or replies to sends fail. It does not wait for
// members that are down.
func (n *Node) awaitsLevel(s *node.Status, table *messages.Table) bool {
	select {
	case <-n.ready:
		return false
	default:
	}
	down := func(m *messages.Member) bool {
		return m.GetNodeId() != n.ID() && !slices.Contains(s.Reachable, m.GetNodeId())
	}
	return !ring.Allows(table, ring.LevelNeeded(table)) && !slices.ContainsFunc(table.GetMembers(), down) && n.store.Identity().GetBoot() == 1
}

// partitions returns what the node knows about each partition, in the order of their IDs.
func (n *Node) partitions(s *node.Status, table *messages.Table) []api.PartitionStatus {
	masters := n.engine.Route().GetMasters()
	reports := map[uint64]*messages.ReplicaReport{}
	for _, r := range s.Replicas {
		reports[r.GetPartition()] = r
	}
	list := make([]api.PartitionStatus, 0, len(masters))
	for i, master := range masters {
		id := uint64(i)
		p := api.PartitionStatus{ID: id, Group: ring.GroupOf(table, id), Role: api.RoleNone, Master: ring.NameOf(table, master), MasterID: master}
		if i < len(s.Terms) {
			p.Term = s.Terms[i]
		}
		p.Replicas = api.NamesOf(table, ring.ReplicasOf(table, id))
		if a := ring.AssignmentOf(table, id); len(a.GetTarget()) > 0 {
			p.Target, p.MoveReason, p.MoveSince = api.NamesOf(table, a.GetTarget()), a.GetReason(), timeOf(a.GetSince())
		}
		if r := reports[id]; r != nil {
			n.reported(&p, r, table)
		}
		list = append(list, p)
	}
	return list
}

// reported adds what the replica on this node reports.
func (n *Node) reported(p *api.PartitionStatus, r *messages.ReplicaReport, table *messages.Table) {
	p.Role, p.Term, p.Commit, p.Applied, p.Failure = r.GetRole(), max(p.Term, r.GetTerm()), r.GetCommit(), r.GetApplied(), r.GetFailure()
	p.LiveActors, p.SendsWaiting, p.WorksOpen, p.Outdated = r.GetLiveActors(), r.GetSendsWaiting(), r.GetWorksOpen(), r.GetOutdated()
	p.Troubled, p.Bytes = n.troubled(r.GetTroubled()), r.GetBytes()
	if p.Failure != "" {
		p.Role = api.RoleStopped
	}
	if p.Role != api.RoleMaster {
		return
	}
	p.Recovered, p.Blocked = r.GetRecovered(), r.GetBlocked()
	p.Turns, p.Reads, p.CallsPerSec = r.GetTurns(), r.GetReads(), n.stats.rate(p.ID, r.GetTerm())
	nodes := map[uint64]string{}
	a := ring.AssignmentOf(table, p.ID)
	for _, address := range slices.Concat(a.GetReplicas(), a.GetTarget()) {
		nodes[address.GetReplicaId()] = ring.NameOf(table, address.GetNodeId())
	}
	names := func(ids []uint64) (out []string) {
		for _, id := range ids {
			name := nodes[id]
			if name == "" {
				name = fmt.Sprintf("replica %d", id) // left from an earlier move, about to be removed
			}
			out = append(out, name)
		}
		return out
	}
	p.Voters, p.Outgoing, p.Learners = names(r.GetVoters()), names(r.GetOutgoing()), names(r.GetLearners())
	p.Copying = api.CopyingOf(r.GetCopies(), nodes)
}

// timeOf converts a time of the table; 0 is the zero time.
func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}

func (n *Node) troubled(list []*messages.TroubledActor) []api.FailingActor {
	var out []api.FailingActor
	for _, t := range list {
		out = append(out, api.FailingActor{
			Actor: t.GetKind() + "/" + t.GetKey(), Panics: t.GetPanics(), Overstays: t.GetOverstays(), Quarantined: t.GetQuarantined(),
			Reason: t.GetReason(), AgoMillis: t.GetAgoMs(), RestsMillis: t.GetRestsMs(),
			Stack: n.stats.stackOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}),
		})
	}
	return out
}

// memberList combines the members of the table with those that gossip sees.
func (n *Node) memberList(s *node.Status, table *messages.Table, partitions []api.PartitionStatus) []api.MemberStatus {
	masters := map[string]int{}
	for _, p := range partitions {
		masters[p.MasterID]++
	}
	linked := map[string]bool{}
	for _, id := range s.Reachable {
		linked[id] = true
	}
	var list []api.MemberStatus
	seen := map[string]bool{}
	known := n.gossip.Members()
	clocks := clocksAhead(known)
	for _, m := range known {
		seen[m.NodeID] = true
		list = append(list, api.MemberStatus{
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
		list = append(list, api.MemberStatus{
			Name: m.GetName(), NodeID: m.GetNodeId(), Zone: m.GetZone(), State: "unknown", Version: m.GetVersion(), Boot: m.GetBoot(),
			APIAddress: m.GetApiAddress(), PeerAddress: m.GetPeerAddress(), GossipAddress: m.GetGossipAddress(),
		})
	}
	for i := range list {
		m := &list[i]
		m.Linked = m.Self || linked[m.NodeID]
		m.Masters = masters[m.NodeID]
		decided(m, table)
	}
	// Gossip remembers former members for a while, and nodes that never belonged to the
	// cluster. A refused node has no link, and does not affect the cluster's health.
	list = slices.DeleteFunc(list, func(m api.MemberStatus) bool {
		foreign := table.GetEpoch() > 0 && !inTable(table, m.NodeID)
		alive, former := m.State == gossip.Alive.String(), m.Standing == api.StandingFormer
		return former && !alive || foreign && !former && (!alive || !m.Linked)
	})
	slices.SortFunc(list, func(a, b api.MemberStatus) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.NodeID, b.NodeID))
	})
	return list
}

// decided adds what the table has about a member.
func decided(m *api.MemberStatus, table *messages.Table) {
	entry := ring.MemberByID(table, m.NodeID)
	m.Weight, m.Level = max(entry.GetWeight(), 1), entry.GetLevel()
	if entry != nil {
		m.Name = entry.GetName() // gossip may have a name that was rejected
	}
	for _, s := range table.GetStandings() {
		if s.GetNodeId() == m.NodeID {
			m.Standing, m.StandingSince, m.StandingReason = api.StandingName(s.GetState()), timeOf(s.GetSince()), s.GetReason()
		}
	}
	for _, f := range table.GetFormer() {
		if f.GetNodeId() == m.NodeID {
			m.Standing, m.StandingSince, m.StandingReason = api.StandingFormer, timeOf(f.GetSince()), f.GetReason()
		}
	}
	on := func(list []*messages.ReplicaAddress) bool {
		return slices.ContainsFunc(list, func(r *messages.ReplicaAddress) bool { return r.GetNodeId() == m.NodeID })
	}
	for _, a := range table.GetAssignments() {
		here, wanted := on(a.GetReplicas()), on(a.GetTarget())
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

// handlers returns the measured times of this node's methods, the slowest first.
func (n *Node) handlers() []api.HandlerStatus {
	var list []api.HandlerStatus
	n.engine.HandlerTimes(func(kind, method string, turns int64, total time.Duration) {
		if !actors.ReservedKind(kind) {
			list = append(list, api.HandlerStatus{Kind: kind, Method: method, Turns: turns, MeanMillis: total.Seconds() * 1000 / float64(turns)})
		}
	})
	slices.SortFunc(list, func(a, b api.HandlerStatus) int {
		return cmp.Or(cmp.Compare(b.MeanMillis, a.MeanMillis), cmp.Compare(a.Kind+"/"+a.Method, b.Kind+"/"+b.Method))
	})
	return list
}
