package machine

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/ringaudit"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

// This file has the methods of a Host that the scheduler, the network, its disk and the audit of the ring call.

// Accept drops the events of an earlier life, and holds those of a paused node.
func (h *Host) Accept(e virtual.Event) bool {
	if !h.Running() || e.Boot != h.Boot {
		return false
	}
	if h.Paused {
		h.held = append(h.held, e)
	}
	return !h.Paused
}

// sending shows Raft's messages to the audit before they leave the node.
func (h *Host) sending(message any) {
	if batch, ok := message.(*messages.RaftBatch); ok {
		h.env.Ring.SentBatch(h.audited(), batch.GetFrames())
	}
}

// receive delivers a message from the network to an actor.
func (h *Host) receive(l Envelope) {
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

// memberEvent passes gossip to a program that takes it.
func (h *Host) memberEvent(g node.Gossip) {
	if n, ok := h.Program.(interface{ MemberEvent(node.Gossip) }); ok {
		n.MemberEvent(g)
	}
}

// StalledUntil implements DiskNode.
func (h *Host) StalledUntil() int64 { return h.stalledUntil }

// Wrote shows a write to the audit.
func (h *Host) Wrote(w *rows.Write) { h.env.Ring.Wrote(h.audited(), w) }

// Damaged stops the node that read a damaged block.
func (h *Host) Damaged(boot uint64) {
	if h.Boot == boot {
		h.env.Journal.Probe(ProbeDamage)
		h.Crash("it stopped itself: a block of its disk is damaged")
		h.restartLater()
	}
}

func (h *Host) audited() ringaudit.Machine {
	return ringaudit.Machine{
		Index: h.Index, ID: h.ID, Store: h.Store, Gone: h.Gone, Restored: h.Restored, Resumed: h.Resumed, Rows: h.Disk.Engine(),
	}
}
