package replica

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// load restores the replica from the store.
func (r *Replica) load() error {
	applied, truncated, hs := &messages.AppliedRow{}, &messages.TruncatedRow{}, &pb.HardState{}
	if err := readAll(r.env.Cfg.Store, r.env.Group.First(), applied, truncated, hs); err != nil {
		return err
	}
	r.log = &logTail{MemoryStorage: raft.NewMemoryStorage(), term: hs.GetTerm(), vote: hs.GetVote(), kept: truncated.GetKept()}
	r.configureFrom(applied, confStateOf(applied))
	r.setWritten(applied.GetIndex(), applied.GetTerm(), r.conf.state)
	if err := r.loadLog(truncated); err != nil {
		return err
	}
	// The commit index is not written on its own; applied entries were committed.
	commit := max(hs.GetCommit(), applied.GetIndex())
	if r.env.Planted("commit-not-raised") {
		commit = hs.GetCommit()
	}
	if applied.GetIndex() > hs.GetCommit() {
		r.env.Reached("a replica started that had applied more than it knew to be committed")
	}
	if r.lastIndex > applied.GetIndex() {
		r.env.Reached("a replica started with entries that were not in the rows")
	}
	commit = min(commit, r.lastIndex)
	if err := r.log.SetHardState(hardState(hs.GetTerm(), hs.GetVote(), commit)); err != nil {
		return fmt.Errorf("group %d: %w", r.env.Group, err)
	}
	r.env.Term = hs.GetTerm()
	r.rows.Reset(applied)
	r.conf.changes = slices.DeleteFunc(r.conf.changes, func(index uint64) bool { return index <= commit })
	if err := r.snapshots.resumeIncoming(); err != nil {
		return err
	}
	return r.startRaft()
}

// inFlightBytes limits the entries on their way to a slave. When it catches up, heartbeats wait
// behind them on the link and on both loops, and must still arrive before an election starts.
const inFlightBytes = 2 << 20

func (r *Replica) startRaft() error {
	limits := r.env.Cfg.Limits
	rn, err := raft.NewRawNode(&raft.Config{
		ID: r.env.ID, ElectionTick: limits.ElectionTicks, HeartbeatTick: limits.HeartbeatTicks,
		Storage: storedLog{r.log, r}, Applied: r.rows.Applied, AsyncStorageWrites: true,
		MaxSizePerMsg: inFlightBytes / 8, MaxCommittedSizePerReady: 4 << 20,
		MaxInflightMsgs: 256, MaxInflightBytes: inFlightBytes,
		CheckQuorum: true, PreVote: true, StepDownOnRemoval: true,
		DisableConfChangeValidation: r.env.Planted("single-step-change"),
		// Effects may be proposed only where they were computed.
		DisableProposalForwarding: true,
		ReadOnlyOption:            raft.ReadOnlySafe,
		Logger:                    raftLogger{r.env.Logger},
	})
	if err != nil {
		return fmt.Errorf("group %d: start raft: %w", r.env.Group, err)
	}
	r.rn = rn
	return nil
}

// loadLog reads the entries after the truncated one.
func (r *Replica) loadLog(truncated *messages.TruncatedRow) error {
	err := r.log.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{
		Index: &truncated.Index, Term: &truncated.Term, ConfState: r.conf.state,
	}})
	if err != nil {
		return fmt.Errorf("group %d: %w", r.env.Group, err)
	}
	r.lastIndex = truncated.GetIndex()
	var entries []*pb.Entry
	_, end := rows.LogSpan(r.env.Group.First())
	err = r.env.Cfg.Store.Scan(rows.LogKey(r.env.Group.First(), truncated.GetIndex()+1), end, func(key, value []byte) error {
		index := rows.LogIndex(key)
		if index != r.lastIndex+1 {
			return rows.Corrupt("log", key, fmt.Errorf("entry %d follows entry %d", index, r.lastIndex))
		}
		e, err := decodeEntry(index, value)
		if err != nil {
			return rows.Corrupt("log entry", key, err)
		}
		entries = append(entries, e)
		r.lastIndex = index
		return nil
	})
	if err != nil {
		return fmt.Errorf("group %d: read the log: %w", r.env.Group, err)
	}
	if len(entries) > 0 {
		r.log.append(entries)
		r.conf.noteChanges(entries)
	}
	return storedLog{r.log, r}.findFloor(entryID{truncated.GetIndex(), truncated.GetTerm()})
}

// setWritten records up to where the store has the rows.
func (r *Replica) setWritten(index, term uint64, cs *pb.ConfState) {
	r.log.meta = &pb.SnapshotMetadata{Index: &index, Term: &term, ConfState: cs}
}
