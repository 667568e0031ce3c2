package sim

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/internal/simview"
	"github.com/ringmaster/ringmaster/messages"
)

// inspector implements [simview.Inspector].
type inspector struct{ w *World }

func (i inspector) Observe(f func(simview.Step)) {
	i.w.clients.onCall = func(node int, call *messages.Call) {
		f(simview.Step{Node: node, Name: simview.Arrived, Actor: actors.ActorID{Kind: call.GetKind(), Key: call.GetKey()}.String()})
	}
	i.w.nodes.OnReplica = func(node int, e replica.Event) {
		f(simview.Step{Node: node, Name: e.Name, Partition: e.Partition, Index: e.Index, Actor: e.Actor})
	}
}

func (i inspector) Writes(kind string) func() simview.Writes {
	return (&committed.WriteCounter{Log: i.w.committed, Kind: kind}).Count
}

func (i inspector) Violated() []string { return slices.Clip(i.w.journal.Violated) }

func (i inspector) Trace() uint64 {
	hash, _ := i.w.scheduler.Trace()
	return hash
}

func (i inspector) Abandon() { i.w.committed.Abandoned = true }
