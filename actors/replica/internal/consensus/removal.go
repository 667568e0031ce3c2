package consensus

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// Removable reports to the node that a replica may be removed. It is repeated until the
// replica's actor is stopped.
type Removable struct {
	Partition, ReplicaID uint64
}

// removal finds out whether this replica may be removed.
//
// A replica that the table no longer names may still be needed: its group may still be moving and count its
// vote. Only the group's master knows. So the replica asks, and is removed when a master answers that neither
// the current configuration nor a pending change includes it, and that a majority has that configuration.
type removal struct {
	env       *shared.Env
	state     *apply.State
	roster    *roster
	raft      *machine
	transfers *transfers
	election  *election
	moves     *moves
	// muted is set when the node may remove the replica: the replica no longer votes or acknowledges entries.
	muted bool
	// wait keeps the replica while it may be the only one with entries for the archive.
	wait archiveWait
}

// due reports whether the newest table has the group, but not this replica.
func (rm *removal) due() bool {
	return rm.roster.placement.assignment != nil && !rm.roster.placement.wanted(rm.env.ID)
}

// ticked asks every Limits.CheckTicks whether this replica may be removed.
func (rm *removal) ticked() {
	if !rm.due() {
		rm.wait = archiveWait{}
		return
	}
	if !rm.env.Every(rm.env.Cfg.Limits.CheckTicks) || (!rm.muted && rm.wait.continues(rm.roster, rm.state.Applied)) {
		return
	}
	if rm.muted || rm.env.Planted("remove-unasked") {
		rm.announce()
		return
	}
	nodes := map[string]bool{}
	// Only the master answers, and this replica no longer hears from it. So it asks every node that may have it.
	for _, a := range slices.Concat(rm.roster.placement.assignment.GetReplicas(), rm.roster.placement.assignment.GetTarget()) {
		nodes[a.GetNodeId()] = true
	}
	for _, node := range rm.roster.peers.node {
		nodes[node] = true
	}
	delete(nodes, rm.env.Cfg.NodeID)
	rm.env.At("replica.beforeCheck")
	for _, node := range slices.Sorted(maps.Keys(nodes)) {
		rm.env.Cfg.System.Root.Send(actor.NewPID(node, shared.InboxName), &messages.ReplicaCheck{
			Partition: rm.env.Group.First(), ReplicaId: rm.env.ID, NodeId: rm.env.Cfg.NodeID, Term: rm.env.Term,
			TableEpoch: rm.roster.placement.epoch,
		})
	}
}

// announce reports that this replica may be removed. Until it is stopped, the replica is muted, because a vote
// or an acknowledgement would be lost with its data.
func (rm *removal) announce() {
	rm.muted = true
	rm.env.Observe(shared.EventGone, rm.state.Applied, "", "")
	rm.env.ToParent(&Removable{Partition: rm.env.Group.First(), ReplicaID: rm.env.ID})
	rm.env.At("replica.mayGo")
}

// answered handles a master's answer. An answer from an earlier term does not cover what this
// replica did since.
func (rm *removal) answered(m *messages.ReplicaGone) {
	if m.GetReplicaId() == rm.env.ID && rm.due() && rm.raft.leading == nil && m.GetTerm() >= rm.env.Term {
		rm.announce()
	}
}

// check answers a replica that asks whether it may be removed.
func (rm *removal) check(c *messages.ReplicaCheck) {
	id := c.GetReplicaId()
	if rm.roster.placement.assignment == nil || rm.roster.placement.epoch < rm.roster.conf.epoch {
		return // this master's table is outdated, so it can't tell whether the replica is wanted
	}
	if rm.roster.placement.wanted(id) || slices.Contains(members(rm.roster.conf.state), id) || !rm.moves.allowed() {
		return
	}
	if c.GetTableEpoch() > rm.roster.placement.epoch && !rm.env.Planted("gone-by-old-table") {
		return // this master may have to give the replica a vote, by a table in between
	}
	if c.GetTerm() > rm.env.Term {
		rm.catchUpWith(c)
		return
	}
	if !rm.moves.majorityKnows() {
		// The replica asks again. By then, the witness shows who has the configuration.
		rm.moves.addWitness()
		return
	}
	rm.env.At("replica.beforeGone")
	rm.env.Cfg.System.Root.Send(actor.NewPID(c.GetNodeId(), shared.InboxName), &messages.ReplicaGone{
		Partition: rm.env.Group.First(), ReplicaId: id, Term: rm.env.Term,
	})
}

// catchUpWith brings the group to the newer term of a removed replica, which stood for election before it was
// cut off. Otherwise that replica would never accept a master's answer.
func (rm *removal) catchUpWith(c *messages.ReplicaCheck) {
	rm.transfers.start(0)
	if rm.transfers.current != nil {
		rm.env.Wake()
		return
	}
	if len(rm.roster.conf.voters()) > 1 {
		return
	}
	// A single voter handles this as a vote request, which it rejects: the sender's log is
	// empty.
	rm.raft.step(&pb.Message{
		Type: pb.MsgVote.Enum(), From: new(c.GetReplicaId()), To: new(rm.env.ID), Term: new(c.GetTerm()),
		Index: new(uint64(0)), LogTerm: new(uint64(0)), Context: []byte("CampaignTransfer"),
	})
	rm.raft.advance()
	rm.election.stand()
	rm.env.Wake()
}
