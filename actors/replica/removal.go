package replica

import (
	"maps"
	"slices"

	"github.com/asynkron/protoactor-go/actor"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// A replica that the table no longer names may still be needed: its group may still be
// moving and count its vote. Only the group's master knows. So the replica asks, and is
// removed when a master answers that no configuration has it, none that is in progress, and
// that a majority knows this.

// Removable reports to the node that a replica may be removed. It is repeated until the
// replica's actor is stopped.
type Removable struct {
	Partition, ReplicaID uint64
}

// removal finds out whether this replica may be removed.
type removal struct {
	r *Replica
	// muted is set when the node may remove the replica: it promises nothing any longer.
	muted bool
}

// due reports whether the newest table has the partition, but not this replica.
func (rm *removal) due() bool {
	r := rm.r
	return r.placement.assignment != nil && !r.placement.wanted(r.env.ID)
}

// ticked asks every Limits.CheckTicks whether this replica may be removed.
func (rm *removal) ticked() {
	r := rm.r
	every := r.env.Cfg.Limits.CheckTicks
	if !rm.due() || !r.env.Every(every) {
		return
	}
	if rm.muted || r.env.Planted("remove-unasked") {
		rm.announce()
		return
	}
	nodes := map[string]bool{}
	for _, a := range slices.Concat(r.placement.assignment.GetReplicas(), r.placement.assignment.GetTarget()) {
		nodes[a.GetNodeId()] = true
	}
	for _, node := range r.peers.node {
		nodes[node] = true
	}
	delete(nodes, r.env.Cfg.NodeID)
	r.env.At("replica.beforeCheck")
	for _, node := range slices.Sorted(maps.Keys(nodes)) {
		r.env.Cfg.System.Root.Send(actor.NewPID(node, InboxName), &messages.ReplicaCheck{
			Partition: r.env.Group.First(), ReplicaId: r.env.ID, NodeId: r.env.Cfg.NodeID, Term: r.env.Term, TableEpoch: r.placement.epoch,
		})
	}
}

// announce reports that this replica may be removed. Until it is stopped it is mute: any
// promise it made would be lost with it.
func (rm *removal) announce() {
	r := rm.r
	rm.muted = true
	r.env.Observe(EventGone, r.rows.Applied, "", "")
	r.env.ToParent(&Removable{Partition: r.env.Group.First(), ReplicaID: r.env.ID})
	r.env.At("replica.mayGo")
}

// answered handles a master's answer. One of an earlier term does not cover what this
// replica did since.
func (rm *removal) answered(m *messages.ReplicaGone) {
	r := rm.r
	if m.GetReplicaId() == r.env.ID && rm.due() && r.leading == nil && m.GetTerm() >= r.env.Term {
		rm.announce()
	}
}

// check answers a replica that asks whether it may be removed.
func (rm *removal) check(c *messages.ReplicaCheck) {
	r := rm.r
	m := r.leading
	id := c.GetReplicaId()
	if m == nil || r.placement.assignment == nil || r.placement.epoch < r.conf.epoch {
		return
	}
	if r.placement.wanted(id) || slices.Contains(members(r.conf.state), id) || !m.moves.possible() {
		return
	}
	if c.GetTableEpoch() > r.placement.epoch && !r.env.Planted("gone-by-old-table") {
		return // this master may have to give the replica a vote, by a table in between
	}
	if c.GetTerm() > r.env.Term {
		rm.catchUpWith(c)
		return
	}
	if !m.moves.known() {
		m.moves.addWitness()
		return
	}
	r.env.At("replica.beforeGone")
	r.env.Cfg.System.Root.Send(actor.NewPID(c.GetNodeId(), InboxName), &messages.ReplicaGone{
		Partition: r.env.Group.First(), ReplicaId: id, Term: r.env.Term,
	})
}

// catchUpWith brings the group to a newer term if a removed replica has one, because it
// stood for election before it was cut off. Otherwise no master could ever answer it.
func (rm *removal) catchUpWith(c *messages.ReplicaCheck) {
	r := rm.r
	if r.transfers.start(0); r.transfers.current != nil {
		r.env.Wake()
		return
	}
	if len(r.conf.voters()) > 1 {
		return
	}
	// A single voter handles this as a vote request, which it rejects: the sender's log is
	// empty.
	r.step(&pb.Message{
		Type: pb.MsgVote.Enum(), From: new(c.GetReplicaId()), To: new(r.env.ID), Term: new(c.GetTerm()),
		Index: new(uint64(0)), LogTerm: new(uint64(0)), Context: []byte("CampaignTransfer"),
	})
	r.ready()
	r.election.stand()
	r.env.Wake()
}

// whileMuted handles messages to a replica that waits to be stopped; true lets the message
// through. Work of raft and the store stays queued in case the table names the replica
// again.
func (rm *removal) whileMuted(message any) bool {
	r := rm.r
	switch m := message.(type) {
	case *actor.Stopping, *actor.Restarting, *query.Batch:
		return true
	case *shared.Wakeup:
		r.env.Woken = false
	case *call.Tick:
		r.env.Tick = m.Number
		rm.ticked()
	default:
		r.answerUnready(m, "leaving")
	}
	return false
}
