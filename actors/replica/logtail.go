package replica

import (
	"errors"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// logTail is the part of a replica's log that was not cut off, in memory; the store has the
// same. Raft reads it without waiting for the disk. Limits.LogBytes limits it.
type logTail struct {
	*raft.MemoryStorage

	// term and vote are what the store holds, or soon will.
	term, vote uint64
	bytes      int
	// kept is what was cut off and remains in the store; see cutLog. floor is the entry
	// after which storedLog has them all.
	kept  []*messages.KeptLog
	floor entryID
	// meta describes a snapshot taken now: the rows that are written.
	meta *pb.SnapshotMetadata
}

// Snapshot implements raft.Storage. The data travels separately; raft only gets its
// metadata.
func (l *logTail) Snapshot() (*pb.Snapshot, error) {
	return &pb.Snapshot{Metadata: proto.CloneOf(l.meta)}, nil
}

func (l *logTail) append(entries []*pb.Entry) {
	for _, e := range entries {
		l.bytes += entrySize(e)
	}
	err := l.Append(entries)
	shared.Invariant(err == nil, "append to the tail of the log: %v", err)
}

// cut removes the entries up to and including index.
func (l *logTail) cut(index uint64) {
	err := l.Compact(index)
	shared.Invariant(err == nil || errors.Is(err, raft.ErrCompacted), "cut the log at %d: %v", index, err)
	l.measure()
}

// keptParts is the number of parts in which the cut-off log is kept: the oldest is removed
// as a whole.
const keptParts = 8

// keep decides about the entries from first to cut, which were cut off and take so many
// bytes: about limit bytes remain in the store. It returns the range of entries to delete,
// which is empty if gone is below from.
func (l *logTail) keep(limit int, first, cut uint64, bytes int) (from, gone uint64) {
	if limit <= 0 && len(l.kept) == 0 {
		return first, cut
	}
	n := len(l.kept)
	if n > 0 && l.kept[n-1].GetBytes()+uint64(bytes) <= uint64(limit/keptParts) {
		l.kept[n-1] = &messages.KeptLog{To: cut, Bytes: l.kept[n-1].GetBytes() + uint64(bytes)}
	} else {
		l.kept = append(l.kept, &messages.KeptLog{To: cut, Bytes: uint64(bytes)})
	}
	total := uint64(0)
	for _, k := range l.kept {
		total += k.GetBytes()
	}
	for len(l.kept) > 0 && total > uint64(limit) {
		gone = l.kept[0].GetTo()
		total -= l.kept[0].GetBytes()
		l.kept = l.kept[1:]
	}
	return 1, gone
}

func (l *logTail) measure() {
	l.bytes = 0
	first, _ := l.FirstIndex()
	last, _ := l.LastIndex()
	if last < first {
		return
	}
	entries, err := l.Entries(first, last+1, 1<<62)
	shared.Invariant(err == nil, "read the tail of the log: %v", err)
	for _, e := range entries {
		l.bytes += entrySize(e)
	}
}

// cutFor returns the newest entry whose removal leaves about keep bytes, but none
// after limit; 0 if there is nothing to cut.
func (l *logTail) cutFor(keep int, limit uint64) uint64 {
	first, _ := l.FirstIndex()
	last, _ := l.LastIndex()
	limit = min(limit, last)
	if limit < first {
		return 0
	}
	entries, err := l.Entries(first, limit+1, 1<<62)
	shared.Invariant(err == nil, "read the tail of the log: %v", err)
	over, cut := l.bytes-keep, uint64(0)
	for _, e := range entries {
		if over <= 0 {
			break
		}
		over -= entrySize(e)
		cut = e.GetIndex()
	}
	return cut
}

// entrySize is the memory that an entry takes: its data and raft's message.
func entrySize(e *pb.Entry) int { return apply.EntrySize(e.GetData()) }

func hardState(term, vote, commit uint64) *pb.HardState {
	return &pb.HardState{Term: &term, Vote: &vote, Commit: &commit}
}

func confStateOf(a *messages.AppliedRow) *pb.ConfState {
	autoLeave := a.GetAutoLeave()
	return &pb.ConfState{
		Voters: a.GetVoters(), Learners: a.GetLearners(), VotersOutgoing: a.GetVotersOutgoing(),
		LearnersNext: a.GetLearnersNext(), AutoLeave: &autoLeave,
	}
}

func withConfState(a *messages.AppliedRow, cs *pb.ConfState) *messages.AppliedRow {
	a.Voters, a.Learners = cs.GetVoters(), cs.GetLearners()
	a.VotersOutgoing, a.LearnersNext, a.AutoLeave = cs.GetVotersOutgoing(), cs.GetLearnersNext(), cs.GetAutoLeave()
	return a
}

func decodeConfChange(e *pb.Entry) (pb.ConfChangeI, error) {
	if e.GetType() == pb.EntryConfChange {
		cc := &pb.ConfChange{}
		return cc, proto.Unmarshal(e.GetData(), cc)
	}
	cc := &pb.ConfChangeV2{}
	return cc, proto.Unmarshal(e.GetData(), cc)
}

func sortedKeys[V any](m map[uint64]V) []uint64 {
	if len(m) == 0 {
		return nil // the usual case at every tick
	}
	return slices.Sorted(maps.Keys(m))
}
