package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/messages"
)

// directed is a message for one replica of this node. absent is called, on the loop, if
// there is none.
type directed struct {
	partition uint64
	message   any
	absent    func()
}

func (r *root) onDirected(ctx actor.Context, m *directed) {
	pid, ok := r.PID(replicaName(r.local.groupOf(m.partition)))
	if !ok {
		m.absent()
		return
	}
	ctx.Send(pid, m.message)
}

// noReplica is reported for a partition that has no replica on this node.
const noReplica = "this node has no replica of it"

// Hold pauses the master of a partition for a backup, if it is on this node. The hold's
// Reply is called once, on the loop, unless the replica restarts at that moment.
func (n *Node) Hold(partition uint64, h *replica.Hold) {
	own := *h
	own.Partition = partition
	n.send(&directed{partition, &own, func() {
		h.Reply(&messages.HeldPartition{Partition: partition, Problem: noReplica}, nil)
	}})
}

// Release ends a hold. Its Reply is called like the Reply of Hold.
func (n *Node) Release(partition uint64, u *replica.Release) {
	own := *u
	own.Partition = partition
	n.send(&directed{partition, &own, func() {
		u.Reply(&messages.HeldPartition{Partition: partition, Problem: noReplica})
	}})
}

// Restore passes a chunk of a backup to the master of a partition, if it is on this node. Its Reply is called
// like the Reply of Hold.
func (n *Node) Restore(partition uint64, s *replica.Restore) {
	own := *s
	own.Partition = partition
	n.send(&directed{partition, &own, func() {
		s.Reply(&messages.RestoreState{Partition: partition, Elsewhere: true})
	}})
}

// CommittedLog reports which entries this node's replica of a partition has for the archive. reply is called like the
// Reply of Hold, with nil if no replica can tell. A master first asks a majority.
func (n *Node) CommittedLog(partition uint64, reply func(*messages.CommittedLog)) {
	n.send(&directed{partition, &call.AskCommittedLog{Reply: reply}, func() { reply(nil) }})
}

// Learn gives the node a table of the ring that may be new to it. The node passes it on
// with its next report.
func (n *Node) Learn(table *messages.Table) {
	n.send(&messages.TableUpdate{Table: table})
}
