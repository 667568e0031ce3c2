package node

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/history"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// OldCopyError means that a node cannot continue under its identity: its disk is an
// outdated copy, or the cluster has removed the node. It can rejoin as a new node.
type OldCopyError struct {
	// Witness is the name of the node that detected the outdated copy. Empty: it was detected at an earlier
	// start, and Reason has the message.
	Witness string
	// Boot and Synced are this start's boot number and the newest synced write on its
	// disk. KnownBoot and KnownSynced are the numbers that the witness has.
	Boot, Synced           uint64
	KnownBoot, KnownSynced uint64
	// Former is why the node was removed from the cluster; empty: it was not.
	Former string
	// Reason is other evidence for an outdated disk; empty: the numbers above are the evidence.
	Reason string
}

// Error implements error.
func (e *OldCopyError) Error() string {
	if e.Witness == "" {
		return e.Reason
	}
	// The directory may have the only copy of some writes, so nobody must be told to empty it.
	const next = "when this node restarts, it sets its data aside and joins as a new node"
	if e.Reason != "" {
		return fmt.Sprintf("the data directory is an outdated copy: %s (reported by %s); %s", e.Reason, e.Witness, next)
	}
	if e.Former != "" {
		return fmt.Sprintf("%s reports that this node was removed from the cluster (%s); %s", e.Witness, e.Former, next)
	}
	return fmt.Sprintf("the data directory is an outdated copy: it has synced write %d of boot %d, but %s has seen write %d of boot %d; "+
		"if it is not a copy, its disk has lost synced writes; %s",
		e.Synced, e.Boot, e.Witness, e.KnownSynced, e.KnownBoot, next)
}

// rejectIdentity stops this node and retires its identity. It stores the reason first. Otherwise the next
// start, with no member to ask, would use the disk again. diverged marks data with writes that the cluster may lack.
func (r *root) rejectIdentity(why *OldCopyError, diverged bool) {
	r.identityRejected = true
	r.host.Silence()
	why.Boot = r.cfg.Self.GetBoot()
	why.Synced = r.cfg.SyncedAtStart
	condemn := func(id *messages.Identity) {
		id.Condemned = why.Error()
		id.Diverged = diverged
	}
	r.cfg.Identities.SubmitIdentity(condemn, func(error) { r.gateway.send(&identityRejection{why}) })
}

// identityRejection reports that the reason is stored, or that storing it failed.
type identityRejection struct{ why *OldCopyError }

// isClone reports whether another process of this node had the same boot number. The number is
// durable before a process begins, so both started on copies of one disk.
func (r *root) isClone(boot, processID uint64) bool {
	return boot == r.cfg.Self.GetBoot() && processID != 0 && processID != r.processID
}

func (r *root) secondBoot() string {
	return fmt.Sprintf("another process of this node has already used boot %d", r.cfg.Self.GetBoot())
}

// checkEntry compares this node with its entry in a newer table.
func (r *root) checkEntry(table *messages.Table) {
	if r.identityRejected || checkDisabled(r.cfg.Faults) {
		return
	}
	self := r.cfg.Self.GetName()
	entry := ring.MemberByID(table, r.nodeID)
	switch former := formerMember(table, r.nodeID); {
	case former.GetReason() == history.RemovedByRecovery:
		// With this table, the replicas would delete their rows, which may be the only ones with some writes.
		r.stopRemoved(&OldCopyError{Witness: self, Former: former.GetReason()}, former.GetSince())
	case r.isClone(entry.GetBoot(), entry.GetLife()):
		r.stopOutdated("", &OldCopyError{Witness: self, KnownBoot: entry.GetBoot(), Reason: r.secondBoot()})
	}
}

// lostEntries reports that the log of a group ends at last, although its replica had confirmed known to its master.
type lostEntries struct {
	group       protocol.GroupID
	master      string
	last, known uint64
}

// onLostEntries is called on the loop of the replica. It returns true if the node stops.
func (r *root) onLostEntries(m *lostEntries) bool {
	if checkDisabled(r.cfg.Faults) {
		return false
	}
	r.host.Silence()
	r.gateway.send(m)
	return true
}

func (r *root) rejectForLostEntries(m *lostEntries) {
	if !r.identityRejected {
		r.stopOutdated(m.master, &OldCopyError{Witness: r.nameOf(m.master), Reason: fmt.Sprintf(
			"the log of group %d ends with entry %d, but this node had confirmed entry %d", m.group, m.last, m.known)})
	}
}
