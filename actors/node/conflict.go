package node

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/messages"
)

// Outdated copies can form a majority while every member that knows better is down. Their writes and that member's writes are
// then both acknowledged. Such a node stops, but keeps its identity. The witness remembers the conflict, and stops the node
// at each start, until an operator has taken away the data of either.

// conflict is a stop that waits for its report to reach the witness.
type conflict struct {
	err *history.ConflictError
	// stopAt is the tick at which the node stops.
	stopAt uint64
}

// stopOutdated stops a node whose disk is an outdated copy. witness is the ID of the member with the evidence; empty: unknown.
func (r *root) stopOutdated(witness string, why *OldCopyError) {
	r.host.Silence() // no write may be acknowledged after the logs are read
	if wroteSince(r.cfg.Store, r.starts.firstWithout(witness)) {
		r.stopForConflict(witness)
		return
	}
	r.rejectIdentity(why, false)
}

func (r *root) stopForConflict(witness string) {
	r.identityRejected = true
	r.host.Silence()
	err := &history.ConflictError{Node: r.cfg.Self.GetName(), Witness: "the node with the newer disk"}
	r.conflict = &conflict{err: err, stopAt: r.clock.number + askEveryTicks}
	if witness != "" {
		err.Witness = r.nameOf(witness)
		report := &messages.MemoryAsk{StoreId: r.cfg.Self.GetStoreId(), Boot: r.cfg.Self.GetBoot(), Life: r.processID, Conflict: true}
		self := actor.NewPID(r.nodeID, ringowner.NodeName)
		r.cfg.System.Root.RequestWithCustomSender(actor.NewPID(witness, ringowner.NodeName), report, self)
	}
}

// continueConflict ends the node once its report has had time to leave.
func (r *root) continueConflict() {
	if c := r.conflict; c != nil && r.clock.number >= c.stopAt {
		r.conflict = nil
		r.cfg.Fatal(c.err)
	}
}

// stopRemoved stops a node that the cluster has removed. The lost nodes of a recovery may have served each other since. An
// operator has already chosen against their history, but must learn of those writes.
func (r *root) stopRemoved(why *OldCopyError, since int64) {
	r.host.Silence()
	r.rejectIdentity(why, why.Former == history.RemovedByRecovery && wroteAfter(r.cfg.Store, since))
}

// notifyRemoved tells a node that a recovery has removed it. One that was only cut off has not restarted, so it never asks.
func (r *root) notifyRemoved(ctx actor.Context, node string) {
	if f := formerMember(r.table, node); f.GetReason() == history.RemovedByRecovery {
		ctx.Request(actor.NewPID(node, ringowner.NodeName), &messages.MemoryAnswer{Former: f.GetReason(), FormerSince: f.GetSince()})
	}
}
