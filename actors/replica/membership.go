package replica

import (
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Raft's configuration, as far as it is applied here, decides which replicas belong to a
// partition's group. The table only says where the group should move, and a message's
// sender proves nothing.
//
// A replica never moves: its id is given once, to one node. So its address may be learned
// from any source — the row that created this replica, the table, the change that added the
// replica, the applied row, a snapshot, or a message — and is never wrong. A new member
// needs that: its master sends to it before it has any configuration. So does a slave that
// lags: an unknown member may ask for its vote.

// peers is what a replica knows about the others of its group, by replica id.
type peers struct {
	node map[uint64]string
	// repliedAt is the tick of the newest answer. Raft's own mark is reset at each check
	// of the majority and set again by the next answer.
	repliedAt map[uint64]uint64
	// sentEmpty is the tick of the newest empty append.
	sentEmpty map[uint64]uint64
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
	// epoch is that of the table which the configuration follows.
	epoch uint64
	// changes are the entries in the log that change the configuration and are not known
	// to be committed by what is written.
	changes []uint64
}

// placement is where the newest table wants the partition.
type placement struct {
	assignment *messages.Assignment
	epoch      uint64
	table      *messages.Table
	// partitions is the size of the group in the table.
	partitions int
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

// unreachable reports whether the links do not reach a replica's node.
func (r *Replica) unreachable(id uint64) bool {
	node := r.peers.node[id]
	return node == "" || r.nodes.down[node]
}

func (n *nodeStates) linkChanged(p *call.PeerChanged) {
	delete(n.stopping, p.Node)
	if p.Up {
		delete(n.down, p.Node)
	} else {
		n.down[p.Node] = true
	}
}

// active reports whether another replica answered recently and its node can be reached. An
// idle node answers less often.
func (r *Replica) active(id uint64) bool {
	at, ever := r.peers.repliedAt[id]
	return ever && r.env.Tick-at < uint64(r.env.Cfg.Limits.ElectionTicks)+r.host.RestTicks() && !r.unreachable(id)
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

// majority reports whether the links reach a majority of the voters, of both halves if
// there are two. The links notice a failure sooner than raft. A master without a majority
// takes no requests, so that callers learn at once that theirs did not run.
func (r *Replica) majority() bool {
	reached := func(id uint64) bool { return id == r.env.ID || !r.unreachable(id) }
	return most(r.conf.state.GetVoters(), reached) && most(r.conf.state.GetVotersOutgoing(), reached)
}

// most reports whether holds is true for a majority of one half of a configuration. An
// empty half always agrees.
func most(half []uint64, holds func(id uint64) bool) bool {
	n := 0
	for _, id := range half {
		if holds(id) {
			n++
		}
	}
	return len(half) == 0 || n > len(half)/2
}

// applyConfChange applies the next configuration. All replicas apply the same one at the
// same index; an entry that cannot be read means a broken log.
func (r *Replica) applyConfChange(e *pb.Entry) {
	cc, err := decodeConfChange(e)
	shared.Invariant(err == nil, "configuration change at %d: %v", e.GetIndex(), err)
	context := &messages.ChangeContext{}
	if err := proto.Unmarshal(cc.AsV2().GetContext(), context); err != nil {
		shared.Invariant(false, "decode the context of the configuration change at %d: %v", e.GetIndex(), err)
	}
	r.peers.learnAll(context.GetAdded())
	r.conf.state = r.rn.ApplyConfChange(cc)
	r.conf.epoch = max(r.conf.epoch, context.GetEpoch())
	r.rows.WriteSoon()
	r.configured()
	r.env.ObserveEach(0, r.rows.Count(), EventConfiguration, e.GetIndex(), describe(r.conf.state))
	r.env.At("replica.configurationApplied")
}

// configured forgets the replicas that are no longer in the configuration.
func (r *Replica) configured() {
	ids := members(r.conf.state)
	for _, id := range sortedKeys(r.snapshots.outgoing) {
		if !slices.Contains(ids, id) {
			r.snapshots.dropOutgoing(id)
		}
	}
	for _, id := range sortedKeys(r.peers.node) {
		if !slices.Contains(ids, id) && !r.placement.wanted(id) && id != r.env.ID {
			delete(r.peers.node, id)
			delete(r.snapshots.trailing, id)
			delete(r.peers.sentEmpty, id)
			delete(r.peers.repliedAt, id)
		}
	}
	if m := r.leading; m != nil {
		m.moves.progress = moveProgress{}
	}
}

// withConfiguration puts the applied configuration and the addresses of its members into an
// applied row.
func (r *Replica) withConfiguration(a *messages.AppliedRow) {
	withConfState(a, r.conf.state)
	a.Peers = nil
	for _, id := range members(r.conf.state) {
		if node := r.peers.node[id]; node != "" {
			a.Peers = append(a.Peers, &messages.ReplicaAddress{ReplicaId: id, NodeId: node})
		}
	}
	a.TableEpoch = r.conf.epoch
}

// configureFrom takes the configuration from an applied row.
func (r *Replica) configureFrom(a *messages.AppliedRow, cs *pb.ConfState) {
	r.conf.state, r.conf.epoch = cs, max(r.conf.epoch, a.GetTableEpoch())
	r.peers.learnAll(a.GetPeers())
}

// tableChanged takes the newest table, which says where the partition should be.
func (r *Replica) tableChanged(t *messages.Table) {
	a := ring.AssignmentOf(t, r.env.Group.First())
	if a == nil || a.GetShared() || t.GetEpoch() <= r.placement.epoch {
		return
	}
	r.placement = placement{assignment: a, epoch: t.GetEpoch(), table: t, partitions: len(ring.Group(t, r.env.Group.First()))}
	clear(r.nodes.drained)
	for _, s := range t.GetStandings() {
		switch s.GetState() {
		case messages.StandingState_STANDING_STATE_DRAINED, messages.StandingState_STANDING_STATE_LEAVING:
			r.nodes.drained[s.GetNodeId()] = true
		}
	}
	r.peers.learnAll(a.GetReplicas())
	r.peers.learnAll(a.GetTarget())
	if r.placement.wanted(r.env.ID) && r.removal.muted {
		r.removal.muted = false
		r.env.Wake()
	}
}

// wanted reports whether the table names a replica.
func (p *placement) wanted(id uint64) bool { return Wanted(p.assignment, id) }

// Wanted reports whether an assignment names a replica, as a current or as a future one. A
// replica that is to be replaced on its own node does not count: a node has one at a time.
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

// destination is where the table wants the replicas, the preferred master first. A single
// replica cannot be replaced on its own node. If a move was canceled too late and left the
// group in that state, it first moves back.
func (r *Replica) destination() []*messages.ReplicaAddress {
	before, target := r.placement.assignment.GetReplicas(), r.placement.assignment.GetTarget()
	if len(target) == 0 {
		return before
	}
	if only := r.conf.state.GetVoters(); len(only) == 1 && len(target) == 1 && target[0].GetReplicaId() != only[0] &&
		target[0].GetNodeId() == r.peers.node[only[0]] &&
		!slices.ContainsFunc(before, func(a *messages.ReplicaAddress) bool { return a.GetReplicaId() == only[0] }) {
		return before
	}
	return target
}

// describe formats a configuration for events and logs.
func describe(cs *pb.ConfState) string {
	var b strings.Builder
	for _, part := range []struct {
		name string
		ids  []uint64
	}{{"voters", cs.GetVoters()}, {" outgoing", cs.GetVotersOutgoing()}, {" learners", cs.GetLearners()}} {
		if len(part.ids) == 0 {
			continue
		}
		b.WriteString(part.name)
		for _, id := range slices.Sorted(slices.Values(part.ids)) {
			fmt.Fprintf(&b, " %d", id)
		}
	}
	return b.String()
}

// committedChange writes the commit index once it passes a change of the configuration.
// Otherwise the index is not written: raft finds it again. But a configuration takes effect
// when its replicas apply it, and only the commit index shows when. A replica that lost
// it would restart in the earlier configuration, and others that lost it too could elect it
// while a majority of the new configuration serves. Entries after the change arrive with a
// newer commit index, in the same write or a later one: a replica that has them also knows
// the change.
func (r *Replica) committedChange(ops []rows.Op, commit uint64) []rows.Op {
	passed := 0
	for passed < len(r.conf.changes) && r.conf.changes[passed] <= commit {
		passed++
	}
	if passed == 0 || r.env.Planted("change-forgotten") {
		return ops
	}
	r.conf.changes = slices.Delete(r.conf.changes, 0, passed)
	return append(ops, rows.PutMessage(rows.MetaKey(r.env.Group.First(), rows.MetaHardState), hardState(r.log.term, r.log.vote, commit)))
}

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

// mayKnow removes from a message what its receiver must not have yet; false: nothing is
// left, and the message counts as lost.
//
// A learner that is about to get a vote must not have entries after that change before it
// can know that the change is committed. It would have the longest log and reject all other
// candidates, but consider itself a learner and not stand for election. If one more voter
// fails, the group could elect no master. The removed entries follow a moment later, with
// the commit index that covers the change.
func (r *Replica) mayKnow(m *pb.Message) bool {
	if !slices.Contains(r.conf.state.GetLearners(), m.GetTo()) || len(m.GetEntries()) == 0 ||
		r.env.Planted("learner-ahead") {
		return true
	}
	change := uint64(0) // the first one that the message does not report as committed
	note := func(index uint64) {
		if index > m.GetCommit() && (change == 0 || index < change) {
			change = index
		}
	}
	for _, index := range r.conf.changes {
		note(index)
	}
	if r.leading != nil {
		note(r.leading.moves.changeAt)
	}
	for _, e := range m.GetEntries() {
		if t := e.GetType(); t == pb.EntryConfChange || t == pb.EntryConfChangeV2 {
			note(e.GetIndex())
		}
	}
	if change == 0 {
		return true
	}
	behind := slices.IndexFunc(m.GetEntries(), func(e *pb.Entry) bool { return e.GetIndex() > change })
	if behind >= 0 {
		m.Entries = m.GetEntries()[:behind]
	}
	return behind != 0
}
