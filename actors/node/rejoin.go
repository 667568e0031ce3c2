package node

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// A node that restarts with an outdated copy of its disk has lost votes and entries that others count on. It
// must not rejoin under its identity, and only the other members can detect the loss. Therefore each synced
// write of a node has a number, its frames carry the newest number, and every node remembers the newest number
// of each member.
//
// A restarting node asks the other members before its replicas run: all members except dead ones, or as many
// as answer within RejoinWait. A majority is not enough, because its nodes may have just restarted, too, and
// remember nothing. The node continues to ask members that become reachable later. An answer with a higher
// number than its disk had at the start ends the node; see OldCopyError. As a last protection, nodes drop
// frames of a second process with the same boot number, and frames with lower numbers than earlier frames. A
// replica whose log lacks confirmed entries ends its node.
//
// These records are also a row on disk, for restarts; see peerRecords.save. The row may be a second old, or
// older after a power failure. This cannot cause a false alarm, since a lower number proves nothing. The
// ring's table lasts longer: it has the newest boot of each member, and the process that used that boot
// number.

// check is a node's check whether its own store is outdated.
type check struct {
	// on is set if the node asks the other members.
	on bool
	// waiting is set while the replicas wait for the answers. They start anyway at the tick check.until.
	waiting bool
	until   uint64
	// answered are the members that have answered.
	answered map[string]bool
}

func (r *root) checking() bool { return r.check.waiting }

// checkDisabled reports whether the check was disabled to inject a defect.
func checkDisabled(faults fault.Points) bool {
	return fault.Planted(faults, "rejoin-unchecked") || fault.Planted(faults, "vote-after-wipe")
}

// beginCheck delays the replicas if there are other members to ask.
func (r *root) beginCheck() {
	if r.cfg.Self.GetBoot() < 2 || checkDisabled(r.cfg.Faults) {
		return
	}
	if why := r.cfg.Identities.Identity().GetCondemned(); why != "" {
		r.identityRejected, r.check.waiting = true, true
		r.host.Silence()
		r.cfg.Fatal(&OldCopyError{Boot: r.cfg.Self.GetBoot(), Synced: r.cfg.SyncedAtStart, Reason: why})
		return
	}
	r.check = check{on: true, answered: map[string]bool{}}
	if r.cfg.RejoinWait > 0 && len(r.otherMembers()) > 0 {
		r.check.waiting = true
		r.check.until = r.clock.number + max(1, uint64(r.cfg.RejoinWait/r.cfg.TickInterval))
		return
	}
	r.recordStart()
}

// recordStart remembers this start if its replicas are about to run without the answer of some member.
func (r *root) recordStart() {
	if missing := r.unanswered(); len(missing) > 0 {
		r.starts.add(&nodeStart{Boot: r.cfg.Self.GetBoot(), Life: r.processID, Synced: r.cfg.SyncedAtStart, Missing: missing}, r.local)
	}
}

func (r *root) unanswered() []string {
	return slices.DeleteFunc(r.otherMembers(), func(node string) bool { return r.check.answered[node] })
}

// askEveryTicks is how often an unanswered request for a record is repeated: 200 ms by default,
// so that a lost message does not use up RejoinWait.
const askEveryTicks = 4

// continueCheck repeats unanswered requests, and starts the replicas when RejoinWait has passed.
func (r *root) continueCheck(ctx actor.Context) {
	if !r.check.on || r.identityRejected || (r.clock.number%askEveryTicks != 0 && !r.check.waiting) {
		return
	}
	if r.clock.number%askEveryTicks == 0 {
		for _, node := range r.otherMembers() {
			r.requestRecord(ctx, node)
		}
	}
	if r.check.waiting && r.clock.number >= r.check.until {
		fault.Reached(r.cfg.Faults, "a node started before enough others confirmed its data")
		r.cfg.Logger.Warn("too few members confirmed this node's data; continuing, and asking again when they are reachable",
			"answered", len(r.check.answered), "others", len(r.otherMembers()))
		r.endCheck(ctx)
	}
}

// requestRecord asks a reachable member that has not answered yet.
func (r *root) requestRecord(ctx actor.Context, node string) {
	if r.check.on && r.up[node] && !r.check.answered[node] && ring.MemberByID(r.table, node) != nil {
		ctx.Request(actor.NewPID(node, ringowner.NodeName), &messages.MemoryAsk{
			StoreId: r.cfg.Self.GetStoreId(), Boot: r.cfg.Self.GetBoot(), Life: r.processID,
		})
	}
}

// endCheck starts the replicas.
func (r *root) endCheck(ctx actor.Context) {
	if !r.check.waiting {
		return
	}
	r.check.waiting = false
	r.recordStart()
	fault.Here(r.cfg.Faults, "node.checked")
	r.cfg.Checked()
	for _, g := range r.local.groups {
		r.runReplica(ctx, g)
	}
	r.createMissingReplicas()
}

// formerMember returns the entry of a node that was removed from the cluster; nil: it was not.
func formerMember(table *messages.Table, node string) *messages.FormerMember {
	for _, f := range table.GetFormer() {
		if f.GetNodeId() == node {
			return f
		}
	}
	return nil
}

// formerReason returns why a node was removed from the cluster; empty: it was not.
func formerReason(table *messages.Table, node string) string {
	if f := formerMember(table, node); f != nil {
		return cmp.Or(f.GetReason(), "it was removed")
	}
	return ""
}

// onRecordReply takes another node's record of this one.
func (r *root) onRecordReply(ctx actor.Context, m *messages.MemoryAnswer) {
	from := ctx.Sender()
	if from == nil || checkDisabled(r.cfg.Faults) || r.identityRejected {
		return
	}
	if id := m.GetStoreId(); id != "" && id != r.cfg.Self.GetStoreId() {
		return
	}
	r.compareRecord(from.GetAddress(), m)
	if r.identityRejected || !r.check.on {
		return
	}
	r.check.answered[from.GetAddress()] = true
	r.starts.confirm(r.unanswered())
	if r.check.waiting && r.enoughAnswers() {
		r.endCheck(ctx)
	}
}

// compareRecord stops this node if the record of a witness contradicts its disk.
func (r *root) compareRecord(witness string, m *messages.MemoryAnswer) {
	why := &OldCopyError{Witness: r.nameOf(witness), KnownBoot: m.GetBoot(), KnownSynced: m.GetSynced(), Former: m.GetFormer()}
	newer := m.GetSynced() > r.cfg.SyncedAtStart && m.GetLife() != r.processID
	refuted := r.starts.refutedBy(m)
	switch {
	case m.GetFormer() != "":
		r.stopRemoved(why, m.GetFormerSince())
	case m.GetConflict():
		r.stopForConflict(witness)
	case newer || m.GetBoot() > r.cfg.Self.GetBoot():
		r.stopOutdated(witness, why)
	case r.isClone(m.GetRegisteredBoot(), m.GetRegisteredLife()):
		why.Reason = r.secondBoot()
		r.stopOutdated(witness, why)
	case refuted != nil:
		why.Reason = fmt.Sprintf("it lacked writes at boot %d", refuted.GetBoot())
		r.stopOutdated(witness, why)
	}
}

// enoughAnswers reports whether every member answered. Dead members are not needed,
// because their replicas were rebuilt elsewhere.
func (r *root) enoughAnswers() bool {
	return !slices.ContainsFunc(r.otherMembers(), func(node string) bool {
		dead := ring.MemberState(r.table, node).GetState() == messages.StandingState_STANDING_STATE_DEAD
		return !r.check.answered[node] && (r.up[node] || !dead)
	})
}

// onRecordRequest sends a node this node's record of it.
func (r *root) onRecordRequest(ctx actor.Context, m *messages.MemoryAsk) {
	from := ctx.Sender()
	if from == nil {
		return
	}
	node := from.GetAddress()
	if r.ending[node] {
		// The node has restarted so fast that its link never counted as broken.
		r.onPeer(ctx, &call.PeerChanged{Node: node, Up: true})
	}
	if m.GetConflict() {
		r.records.noteConflict(node)
	}
	ctx.Request(from, r.records.answer(node, m))
}

// saveRecords saves the records of the other members, unless this node's disk is being abandoned.
func (r *root) saveRecords() {
	if !r.identityRejected {
		r.records.save()
	}
}
