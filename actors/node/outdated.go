package node

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// OldCopyError means that a node cannot continue under its identity: its disk is an
// outdated copy, or the cluster has removed the node. It can rejoin as a new node.
type OldCopyError struct {
	// Witness is the name of the node that detected it. Empty: it was detected at an
	// earlier start, and Reason has the message.
	Witness string
	// Boot and Synced are this start's boot number and the newest synced write on its
	// disk. KnownBoot and KnownSynced are the numbers that the witness has.
	Boot, Synced           uint64
	KnownBoot, KnownSynced uint64
	// Former is why the node was removed from the cluster; empty: it was not.
	Former string
	// Reason is other evidence for an outdated disk; empty: the numbers are.
	Reason string
}

// Error implements error.
func (e *OldCopyError) Error() string {
	if e.Witness == "" {
		return e.Reason
	}
	if e.Reason != "" {
		return fmt.Sprintf("the data directory is an outdated copy: %s (reported by %s); start this node with an empty data directory to join as a new node", e.Reason, e.Witness)
	}
	if e.Former != "" {
		return fmt.Sprintf("%s reports that this node was removed from the cluster (%s); start it with an empty data directory to join as a new node", e.Witness, e.Former)
	}
	return fmt.Sprintf("the data directory is an outdated copy: it has synced write %d of boot %d, but %s has seen write %d of boot %d; "+
		"if it is not a copy, its disk has lost synced writes; start this node with an empty data directory to join as a new node", e.Synced, e.Boot, e.Witness, e.KnownSynced, e.KnownBoot)
}

// rejectIdentity ends this node under its identity. This is stored first. Otherwise the next
// start, with nobody to ask, would use the disk again.
func (t *root) rejectIdentity(why *OldCopyError) {
	t.identityRejected = true
	t.host.Silence()
	why.Boot, why.Synced = t.cfg.Self.GetBoot(), t.cfg.SyncedAtStart
	system, self := t.cfg.System, t.n.pid
	t.cfg.Identities.SubmitIdentity(func(id *messages.Identity) { id.Condemned = why.Error() }, func(error) {
		system.Root.Send(self, &identityRejection{why})
	})
}

// identityRejection reports that the reason is stored, or that storing it failed.
type identityRejection struct{ why *OldCopyError }

// isAnother reports whether another process of this node had the same boot number. The
// number is durable before a process begins, so both started on copies of one disk.
func (t *root) isAnother(boot, life uint64) bool {
	return boot == t.cfg.Self.GetBoot() && life != 0 && life != t.processID
}

func (t *root) secondBoot() string {
	return fmt.Sprintf("another process of this node has already used boot %d", t.cfg.Self.GetBoot())
}

// checkEntry compares this node with its entry in a newer table.
func (t *root) checkEntry(table *messages.Table) {
	entry := ring.MemberByID(table, t.self())
	if t.isAnother(entry.GetBoot(), entry.GetLife()) && !t.identityRejected && !t.unchecked() {
		t.rejectIdentity(&OldCopyError{Witness: t.cfg.Self.GetName(), KnownBoot: entry.GetBoot(), Reason: t.secondBoot()})
	}
}

// onLostEntries handles a replica whose log lacks entries that it had confirmed to its master.
// It returns true if the node stops.
func (t *root) onLostEntries(partition uint64, master string, last, known uint64) bool {
	if t.unchecked() {
		return false
	}
	if !t.identityRejected {
		t.rejectIdentity(&OldCopyError{Witness: t.nameOf(master), Reason: fmt.Sprintf(
			"the log of partition %d ends with entry %d, but this node had confirmed entry %d", partition, last, known)})
	}
	return true
}
