package consensus

import (
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// Propose appends an entry and returns its index. The caller must call Advance before and after.
// The log keeps a copy of data.
func (mb *Member) Propose(data []byte) (index uint64, err error) {
	if mb.env.Fails("replica.refuseProposal") {
		return 0, raft.ErrProposalDropped
	}
	if err := mb.raft.Propose(data); err != nil {
		return 0, err
	}
	index, mb.raft.proposed = mb.raft.log.Last+1, data
	l := mb.raft.leading
	l.proposals.add(mb.env.Tick)
	// Any entry after the change can be the witness, which saves an empty one.
	if l.progress.witness == 0 && mb.state.Applied >= l.changeAt {
		l.progress.witness = index
	}
	return index, nil
}

// LastIndex is the newest entry of the log. It is exact right after Advance.
func (mb *Member) LastIndex() uint64 { return mb.raft.log.Last }

// ReadIndex asks what is committed. The answer goes to the Reader or the Master, unless it is lost.
func (mb *Member) ReadIndex(context []byte) {
	mb.raft.onceSettled(func() { mb.raft.ReadIndex(context) })
}

// RowsLoaded reports whether the store has the rows of the newest snapshot.
func (mb *Member) RowsLoaded() bool { return mb.host.Disk.IsDone(mb.loadedAt) }

// Announce reports the master to the node.
func (mb *Member) Announce() { mb.raft.announce() }

// HasMaster reports whether a master is known.
func (mb *Member) HasMaster() bool { return mb.raft.lead != 0 }

// MasterNode is the node of the newest known master, or empty.
func (mb *Member) MasterNode() string { return mb.NodeOf(mb.raft.lead) }

// NodeOf is the node of a replica; empty if it is unknown.
func (mb *Member) NodeOf(replica uint64) string { return mb.roster.peers.node[replica] }

// HasSuccessor reports whether a replica on a suitable node could take over. Its node must be linked, but the replica need
// not have answered yet: it may have just started.
func (mb *Member) HasSuccessor(suits func(node string) bool) bool {
	return slices.ContainsFunc(mb.roster.conf.voters(), func(id uint64) bool { return mb.transfers.maySucceed(id, suits) })
}

// TransferForKind starts a transfer to a node that suits one of the kinds, and returns that node and kind. It
// returns empty strings if there is no such node, or if the last attempt was too recent.
func (mb *Member) TransferForKind(kinds []string, suits func(node, kind string) bool) (node, kind string) {
	return mb.transfers.startForKind(kinds, suits)
}

// Transfer starts a transfer for balance, unless a snapshot is in progress: the next master would restart the
// snapshot, and may lack the entries after it. The ring owner asks again later.
func (mb *Member) Transfer(to uint64) {
	if !mb.sender.busy() {
		mb.transfers.start(to)
	}
}

// SetLeaving makes a master transfer its mastership, and any replica stand for election after all
// others. False cancels that.
func (mb *Member) SetLeaving(leaving bool) {
	mb.transfers.leaving = leaving
	if l := mb.raft.leading; l != nil {
		l.mode.Set(shared.BlockLeaving, leaving)
	}
	if leaving {
		mb.transfers.start(0)
	}
}
