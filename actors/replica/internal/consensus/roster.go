package consensus

import (
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// roster is what a replica knows about the members of its group and their nodes.
//
// Raft's configuration, as far as it is applied here, decides which replicas belong to a
// group. The table only says where the group should move, and a message's sender proves nothing.
//
// A replica never moves: its ID is given once, to one node. So its address may be learned from any
// source — the row that created this replica, the table, the change that added the replica, the
// applied row, a snapshot, or a message — and is never wrong. A new member needs that: its master
// sends to it before it has any configuration. So does a slave that lags: an unknown member may ask
// for its vote.
type roster struct {
	env       *shared.Env
	state     *apply.State
	host      *Host
	peers     peers
	nodes     nodeStates
	conf      configuration
	placement placement
}

func newRoster(env *shared.Env, state *apply.State, host *Host) roster {
	return roster{
		env: env, state: state, host: host,
		peers: peers{
			node: map[uint64]string{}, repliedAt: map[uint64]uint64{},
			sentEmpty: map[uint64]uint64{}, sentEntries: map[uint64]sentEntries{},
		},
		nodes: nodeStates{down: map[string]bool{}, drained: map[string]bool{}, stopping: map[string]bool{}},
		conf:  configuration{state: &pb.ConfState{}},
	}
}

// peers is what a replica knows about the other replicas of its group, by replica ID.
type peers struct {
	node map[uint64]string
	// repliedAt is the tick of the newest answer. Raft's own mark is reset at each check
	// of the majority and set again by the next answer.
	repliedAt map[uint64]uint64
	// sentEmpty is the tick of the newest empty append.
	sentEmpty map[uint64]uint64
	// sentEntries is the newest append with entries.
	sentEntries map[uint64]sentEntries
}

// sentEntries identifies an append within its tick. The entries follow the index after.
type sentEntries struct {
	tick, term, after uint64
	count             int
}

// nodeStates are the nodes that are not in full service.
type nodeStates struct {
	down     map[string]bool // their links are broken
	drained  map[string]bool // they must not have masterships
	stopping map[string]bool // they are about to end
}

// configuration is raft's configuration as far as it is applied.
type configuration struct {
	state *pb.ConfState
	// epoch is the epoch of the ring table that caused the configuration.
	epoch uint64
	// changedAt is the newest change that was applied since the replica was loaded.
	changedAt uint64
	// changes are the entries in the log that change the configuration and that the stored commit
	// index does not cover yet.
	changes []uint64
	// former lists the configurations that the rows may still need, oldest first. Their index is that of the change that
	// replaced them.
	former []*messages.AppliedRow
}

// placement is where the newest table wants the group.
type placement struct {
	assignment *messages.Assignment
	epoch      uint64
	table      *messages.Table
	// partitions is the size of the group in the table.
	partitions  int
	masterZones protocol.MasterZones
}

// learn records the node of a replica.
func (p *peers) learn(id uint64, node string) {
	if _, known := p.node[id]; !known && id != 0 && node != "" {
		p.node[id] = node
	}
}

func (p *peers) learnAll(addresses []*messages.ReplicaAddress) {
	for _, a := range addresses {
		p.learn(a.GetReplicaId(), a.GetNodeId())
	}
}

func (n *nodeStates) linkChanged(p *call.PeerChanged) {
	delete(n.stopping, p.Node)
	if p.Up {
		delete(n.down, p.Node)
	} else {
		n.down[p.Node] = true
	}
}

// members are all replicas of a configuration, sorted.
func members(cs *pb.ConfState) []uint64 {
	ids := slices.Concat(cs.GetVoters(), cs.GetVotersOutgoing(), cs.GetLearners(), cs.GetLearnersNext())
	slices.Sort(ids)
	return slices.Compact(ids)
}

// voters are the replicas with a vote in either half of the configuration, sorted.
func (c *configuration) voters() []uint64 {
	ids := slices.Concat(c.state.GetVoters(), c.state.GetVotersOutgoing())
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (c *configuration) isVoter(id uint64) bool { return slices.Contains(c.voters(), id) }

// isJoint reports whether a change of the voters is in progress: both halves have to agree
// to everything.
func (c *configuration) isJoint() bool { return len(c.state.GetVotersOutgoing()) > 0 }

// noteChanges tracks the changes of the configuration that are in the log and not yet
// committed according to the store.
func (c *configuration) noteChanges(entries []*pb.Entry) {
	first := entries[0].GetIndex()
	c.changes = slices.DeleteFunc(c.changes, func(index uint64) bool { return index >= first })
	for _, e := range entries {
		if t := e.GetType(); t == pb.EntryConfChange || t == pb.EntryConfChangeV2 {
			c.changes = append(c.changes, e.GetIndex())
		}
	}
}

// wanted reports whether the table names a replica.
func (p *placement) wanted(id uint64) bool { return Wanted(p.assignment, id) }

// Wanted reports whether an assignment names a replica, as a current or a future member. A replica that is to
// be replaced on its own node does not count: a node has one replica of a group at a time.
func Wanted(a *messages.Assignment, id uint64) bool {
	is := func(a *messages.ReplicaAddress) bool { return a.GetReplicaId() == id }
	if slices.ContainsFunc(a.GetTarget(), is) {
		return true
	}
	i := slices.IndexFunc(a.GetReplicas(), is)
	return i >= 0 && !slices.ContainsFunc(a.GetTarget(), func(t *messages.ReplicaAddress) bool {
		return t.GetNodeId() == a.GetReplicas()[i].GetNodeId()
	})
}

// unreachable reports whether the links do not reach a replica's node.
func (ro *roster) unreachable(id uint64) bool {
	node := ro.peers.node[id]
	return node == "" || ro.nodes.down[node]
}

// active reports whether another replica answered recently and its node can be reached. An
// idle node answers less often.
func (ro *roster) active(id uint64) bool {
	at, ever := ro.peers.repliedAt[id]
	return ever && ro.env.Tick-at < uint64(ro.env.Cfg.Limits.ElectionTicks)+ro.host.Network.IdleTicks() && !ro.unreachable(id)
}

// rank orders the replicas as masters by their zones, the lowest first.
func (ro *roster) rank(id uint64) int {
	return ro.placement.masterZones.Rank(ring.MemberByID(ro.placement.table, ro.peers.node[id]))
}

// distance measures the round trips to the other members. A voter that can't be reached is not part of the nearest majority.
func (ro *roster) distance() (d shared.Distance) {
	roundTrip := ro.env.Cfg.RoundTrip
	if roundTrip == nil {
		return d
	}
	voters := ro.conf.state.GetVoters()
	trips := make([]time.Duration, 0, 8)
	for _, id := range voters {
		trip := roundTrip(ro.peers.node[id])
		d.Farthest = max(d.Farthest, trip)
		if id == ro.env.ID || !ro.unreachable(id) {
			trips = append(trips, trip)
		}
	}
	for _, id := range ro.conf.state.GetLearners() {
		d.Farthest = max(d.Farthest, roundTrip(ro.peers.node[id]))
	}
	if len(trips) > len(voters)/2 {
		slices.Sort(trips)
		d.Majority = trips[len(voters)/2]
	}
	return d
}

// reachesMajority reports whether the links reach a majority of the voters, of both halves if there are two.
// The links notice a failure sooner than raft. A master without a majority takes no requests, so that callers
// learn at once that their requests did not run.
func (ro *roster) reachesMajority() bool {
	reached := func(id uint64) bool { return id == ro.env.ID || !ro.unreachable(id) }
	return majorityOf(ro.conf.state.GetVoters(), reached) && majorityOf(ro.conf.state.GetVotersOutgoing(), reached)
}

// majorityOf reports whether holds is true for a majority of one half of a configuration. An
// empty half always agrees.
func majorityOf(half []uint64, holds func(id uint64) bool) bool {
	n := 0
	for _, id := range half {
		if holds(id) {
			n++
		}
	}
	return len(half) == 0 || n > len(half)/2
}

// withConfiguration puts the applied configuration and the addresses of its members into an
// applied row.
func (ro *roster) withConfiguration(a *messages.AppliedRow) {
	WithConfState(a, ro.conf.state)
	a.Peers = nil
	for _, id := range members(ro.conf.state) {
		if node := ro.peers.node[id]; node != "" {
			a.Peers = append(a.Peers, &messages.ReplicaAddress{ReplicaId: id, NodeId: node})
		}
	}
	a.TableEpoch = ro.conf.epoch
}

// keepFormer remembers the configuration that the change at an index replaces.
func (ro *roster) keepFormer(index uint64) {
	former := &messages.AppliedRow{Index: index}
	ro.withConfiguration(former)
	ro.conf.former = append(ro.conf.former, former)
}

// withConfigurationAtIndex is withConfiguration for the applied row of a write, which may end before the newest change.
func (ro *roster) withConfigurationAtIndex(a *messages.AppliedRow) {
	ro.conf.former = slices.DeleteFunc(ro.conf.former, func(f *messages.AppliedRow) bool { return f.GetIndex() <= a.GetIndex() })
	if len(ro.conf.former) > 0 {
		apply.CopyMembers(a, ro.conf.former[0])
	} else {
		ro.withConfiguration(a)
	}
}

// configureFrom takes the configuration from an applied row.
func (ro *roster) configureFrom(a *messages.AppliedRow, cs *pb.ConfState) {
	ro.conf.state = cs
	ro.conf.epoch = max(ro.conf.epoch, a.GetTableEpoch())
	ro.peers.learnAll(a.GetPeers())
}

// tableChanged takes the newest table, which says where the group should be. It reports whether the table is
// newer than the previous table.
func (ro *roster) tableChanged(t *messages.Table) bool {
	a := ring.AssignmentOf(t, ro.env.Group.First())
	if a == nil || a.GetShared() || t.GetEpoch() <= ro.placement.epoch {
		return false
	}
	ro.placement = placement{assignment: a, epoch: t.GetEpoch(), table: t, partitions: len(ring.Group(t, ro.env.Group.First()))}
	ro.placement.masterZones = protocol.MasterZonesOf(t.GetMembers())
	clear(ro.nodes.drained)
	for _, s := range t.GetStandings() {
		switch s.GetState() {
		case messages.StandingState_STANDING_STATE_DRAINED, messages.StandingState_STANDING_STATE_LEAVING:
			ro.nodes.drained[s.GetNodeId()] = true
		}
	}
	ro.peers.learnAll(a.GetReplicas())
	ro.peers.learnAll(a.GetTarget())
	return true
}

// destination is where the table wants the replicas, the preferred master first. A single
// replica cannot be replaced on its own node. If a move was canceled too late and left the
// group in that state, it first moves back.
func (ro *roster) destination() []*messages.ReplicaAddress {
	before := ro.placement.assignment.GetReplicas()
	target := ro.placement.assignment.GetTarget()
	if len(target) == 0 {
		return before
	}
	if only := ro.conf.state.GetVoters(); len(only) == 1 && len(target) == 1 && target[0].GetReplicaId() != only[0] &&
		target[0].GetNodeId() == ro.peers.node[only[0]] &&
		!slices.ContainsFunc(before, func(a *messages.ReplicaAddress) bool { return a.GetReplicaId() == only[0] }) {
		return before
	}
	return target
}

// splitDue reports whether the table has fewer partitions in this group than its log.
func (ro *roster) splitDue() bool {
	return ro.placement.assignment != nil && ro.placement.partitions < ro.state.Count()
}

func sortedKeys[V any](m map[uint64]V) []uint64 {
	if len(m) == 0 {
		return nil // the usual case at every tick
	}
	return slices.Sorted(maps.Keys(m))
}
