package apply

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// State is the committed state of one group: the rows in the store and, over them, the applied entries that
// are not written yet.
//
//	Stored <= Base.Index <= Applied
//	Stored < e.Index <= Applied   for each e in entries
//	served <= len(partitions) == rows.Count(Base)
//
// The store has the rows up to Stored, and the rows up to Base.Index are submitted. entries holds every
// applied entry with effects after Stored, so the rows and entries together are the state at Applied, whether
// the pending write is done or not. served is less than len(partitions) only while a split is applied and not
// written. flushProgress tracks the stages of entries.
type State struct {
	Unwritten
	// Base is the applied row of the newest write of rows, which may be pending. Stored is the
	// entry up to which the store is known to have the rows.
	Base   *messages.AppliedRow
	Stored uint64
	// EffectsAt is the steady clock's time when the newest effects were applied.
	EffectsAt int64
	// Eras marks the first entries of the newest masterships. The list is replaced, never changed.
	Eras []*messages.LogMark

	env     *shared.Env
	buffers *Buffers
	// partitions are the partitions in Base. Splits that are not written yet have moved partitions[served:].
	partitions []*Partition
	served     int
	splits     []*Split
	progress   flushProgress
	// usage is the group's part of the node's unwritten bytes.
	usage shared.Usage

	// sizedAt is the tick at which the partitions' sizes were estimated.
	sizedAt uint64
	// restored is set once no partition is known to wait for a restore. discarded is the entry that
	// deleted a partial restore; 0: none since the replica started.
	restored  bool
	discarded uint64
}

// Buffers is memory that the groups of a node take turns to use.
type Buffers struct {
	// decoder decodes the entries that become rows, and Arena holds the bytes of those rows.
	decoder rows.Decoder
	Arena   rows.Arena
}

// New returns a state without partitions. Reset loads it.
func New(env *shared.Env, buffers *Buffers) *State { return &State{env: env, buffers: buffers} }

// Reset starts from the rows of an applied row, at a start or after a snapshot.
func (s *State) Reset(base *messages.AppliedRow) {
	*s = State{
		Unwritten: Unwritten{Applied: base.GetIndex()}, Base: base, Stored: base.GetIndex(), EffectsAt: s.env.Cfg.Steady(),
		Eras: base.GetEras(), env: s.env, buffers: s.buffers, served: rows.Count(base), usage: s.usage,
	}
	s.partitions = newPartitions(s.env, base, &s.Unwritten)
	for _, pt := range s.partitions {
		pt.filters.allowed = true
	}
}

// Add takes the effects of the entry Applied. decoded saves decoding them, and may be nil. Add
// reports whether the entry is a step of a restore, and returns its split, if it has one.
func (s *State) Add(term uint64, data []byte, decoded *messages.Entry) (restores bool, split *Split) {
	s.entries = append(s.entries, Entry{Index: s.Applied, term: term, data: data, decoded: decoded})
	e := &s.entries[len(s.entries)-1]
	s.progress.bytes += EntrySize(data)
	s.progress.unfolded += EntrySize(data)
	s.EffectsAt = s.env.Cfg.Steady()
	s.noteEra(e)
	return s.noteRestore(e), s.noteSplit(e)
}

// Partitions returns the partitions of the group as of the applied entry.
func (s *State) Partitions() []*Partition { return s.partitions[:s.served] }

// Count is the number of partitions that the group serves.
func (s *State) Count() int { return s.served }

// PartitionAt returns a partition by its number; nil if it is in another group.
func (s *State) PartitionAt(number uint64) *Partition {
	if first := s.env.Group.First(); number >= first && number-first < uint64(s.served) {
		return s.partitions[number-first]
	}
	return nil
}

// PartitionOf returns the partition of a request; nil if a split has moved it.
func (s *State) PartitionOf(req *call.Request) *Partition {
	return s.PartitionAt(s.env.PartitionOf(req))
}

// Serves reports whether the partition at an offset is still in the group.
func (s *State) Serves(offset uint32) bool { return int(offset) < s.served }

// ForAll scales a limit of one partition to the group.
func (s *State) ForAll(limit int) int { return limit * s.served }

// Span returns the bounds of one generation of the group's rows.
func (s *State) Span(generation uint32) (from, to []byte) {
	return rows.GroupSpan(generation, s.env.Group.First(), len(s.partitions))
}

// Staging is the generation of a snapshot's rows until it is installed.
func (s *State) Staging() uint32 { return rows.NextGeneration(s.Base.GetGeneration()) }

// AppliedIn reads the group's applied row from a view of the store.
func (s *State) AppliedIn(view rows.Snapshot) (*messages.AppliedRow, error) {
	key := rows.MetaKey(s.env.Group.First(), rows.MetaApplied)
	value, found, err := view.Get(key)
	if err != nil {
		return nil, fmt.Errorf("read the applied row: %w", err)
	}
	applied := &messages.AppliedRow{}
	if err := proto.Unmarshal(value, applied); err != nil || !found {
		return nil, rows.Corrupt("applied row", key, err)
	}
	return applied, nil
}
