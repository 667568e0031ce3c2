package machine

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// ports shows a Host to the scheduler, the network, its disk and the audit of the ring.
type ports struct{ *Host }

// Accept drops the events of an earlier life, and holds those of a paused node.
func (h ports) Accept(e virtual.Event) bool {
	if !h.Running() || e.Boot != h.Boot {
		return false
	}
	if h.Paused {
		h.held = append(h.held, e)
	}
	return !h.Paused
}

// State implements NetworkNode.
func (h ports) State() NetworkState {
	return NetworkState{ID: h.ID, Boot: h.Boot, Paused: h.Paused, Silent: h.Silent, Self: h.Self, ClusterID: h.ClusterID, Expect: h.Expect}
}

// Sending shows Raft's messages to the audit.
func (h ports) Sending(message any) {
	if batch, ok := message.(*messages.RaftBatch); ok {
		h.env.Ring.SentBatch(h.audited(), batch.GetFrames())
	}
}

// Receive delivers a message from the network to an actor.
func (h ports) Receive(l Envelope) {
	switch m := l.Body.(type) {
	case *messages.NodeReport:
		h.env.Ring.Heard(h.audited(), m)
	case *messages.MemoryAnswer:
		h.Life.witnesses[l.Sender.GetAddress()] = true
	}
	registry := h.Life.system.ProcessRegistry
	process, found := registry.GetLocal(l.Target)
	if !found {
		return
	}
	to := actor.NewPID(h.ID, l.Target)
	if l.Sender == nil {
		process.SendUserMessage(to, l.Body)
		return
	}
	process.SendUserMessage(to, &actor.MessageEnvelope{Message: l.Body, Sender: l.Sender})
}

// PeerEvent implements NetworkNode.
func (h ports) PeerEvent(id string, up bool) { h.Program.PeerEvent(id, up) }

// MemberEvent passes gossip to a program that takes it.
func (h ports) MemberEvent(g node.Gossip) {
	if n, ok := h.Program.(interface{ MemberEvent(node.Gossip) }); ok {
		n.MemberEvent(g)
	}
}

// StalledUntil implements DiskNode.
func (h ports) StalledUntil() int64 { return h.stalledUntil }

// Wrote shows a write to the audit.
func (h ports) Wrote(w *rows.Write) { h.env.Ring.Wrote(h.audited(), w) }

// Damaged stops the node that read a damaged block.
func (h ports) Damaged(boot uint64) {
	if h.Boot == boot {
		h.env.Journal.Probe(ProbeDamage)
		h.Crash("it stopped itself: a block of its disk is damaged")
		h.restartLater()
	}
}

// Machine implements ringaudit.Source.
func (h ports) Machine() ringaudit.Machine { return h.audited() }

func (h *Host) audited() ringaudit.Machine {
	return ringaudit.Machine{
		Index: h.Index, ID: h.ID, Store: h.Store, Gone: h.Gone, Restored: h.Restored, Resumed: h.Resumed, Rows: h.Disk.Engine(),
	}
}
