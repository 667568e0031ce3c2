package consensus

import (
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/internal/call"
)

// Snapshots of running machines are never from exactly one moment. If all disks return to them, the older two replicas of
// a group can elect a master that lacks entries which the third one has committed. Raft assumes that this can't happen: a
// slave confirms its committed entries without comparing them. It would keep the abandoned entries, skip as many of the
// master's, and serve that mixture once it is elected. So the slave compares them here, and the cluster replaces it.

// checkHistory stops the replica if a message shows that its master has replaced a committed entry.
func (ma *machine) checkHistory(m *pb.Message) {
	// The usual append starts after the committed entries. A deposed master may rightly have other entries.
	committed := max(ma.startCommit, ma.state.Applied)
	if m.GetIndex() >= committed || m.GetTerm() < ma.env.Term || ma.env.Planted("divergence-unnoticed") {
		return
	}
	theirs := newestUpTo(m, committed)
	if theirs.index > 0 && ma.log.contradicts(theirs) {
		panic(fmt.Errorf("the master has replaced entry %d, which this replica had committed: %w", theirs.index, call.ErrDiverged))
	}
}

// newestUpTo returns the newest entry up to an index that an append or a snapshot names; zero if there is none.
func newestUpTo(m *pb.Message, index uint64) (newest entryID) {
	if meta := m.GetSnapshot().GetMetadata(); meta.GetIndex() <= index {
		newest = entryID{meta.GetIndex(), meta.GetTerm()}
	}
	for _, e := range m.GetEntries() {
		if e.GetIndex() <= index {
			newest = entryID{e.GetIndex(), e.GetTerm()}
		}
	}
	return newest
}

// contradicts reports whether an entry differs from the committed one at its index.
func (l *Log) contradicts(e entryID) bool {
	if e.index >= l.Start() {
		return l.TermOf(e.index) != e.term
	}
	return l.TermOf(l.Start()) < e.term // terms never decrease
}
