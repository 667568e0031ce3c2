package apply

import (
	"cmp"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Unwritten holds the applied entries whose rows are not known to be in the store.
//
// The store may already have some of the rows: their write is done, but the replica has not been notified. So
// every read must give the same result whether the store has an entry or not.
type Unwritten struct {
	// Applied is the newest applied entry, with or without effects.
	Applied uint64
	entries []Entry
	recent  recency
	parts   unwrittenParts
	// erased holds the actors that the entries up to erasedTo erase.
	erased   Erased
	erasedTo uint64
}

// Entry is an applied entry with effects.
type Entry struct {
	Index, term uint64
	data        []byte
	decoded     *messages.Entry // nil until it is needed
}

// entryOverhead is the memory of raft's message around an entry's data, in bytes.
const entryOverhead = 120

// EntrySize is the memory that an entry with this data takes.
func EntrySize(data []byte) int { return len(data) + entryOverhead }

// Effects returns the decoded entry. It is nil if the entry is void, because it was computed in one term and
// appended in another.
func (e *Entry) Effects() *messages.Entry { return e.effectsBy(rows.DecodeEffects) }

func (e *Entry) effectsBy(decode func([]byte) (*messages.Entry, error)) *messages.Entry {
	if e.decoded == nil {
		decoded, err := decode(e.data)
		shared.Invariant(err == nil, "entry %d cannot be read: %v", e.Index, err)
		e.decoded = decoded
	}
	if e.decoded.GetTerm() != e.term {
		return nil
	}
	return e.decoded
}

// Waiting is the number of unwritten entries.
func (u *Unwritten) Waiting() int { return len(u.entries) }

// WaitingFrom returns the entries from an index on, oldest first.
func (u *Unwritten) WaitingFrom(index uint64) []Entry {
	first, _ := slices.BinarySearchFunc(u.entries, index, func(e Entry, index uint64) int { return cmp.Compare(e.Index, index) })
	return u.entries[first:]
}

// EachWaiting visits the effects of the entries, oldest first.
func (u *Unwritten) EachWaiting(visit func(e *messages.Entry, index uint64)) {
	for i := range u.entries {
		if e := u.entries[i].Effects(); e != nil {
			visit(e, u.entries[i].Index)
		}
	}
}

// recency indexes the waiting turns by actor, so that a question about one actor need not read the turns of
// all other actors.
type recency struct {
	// from and to are the first and the last log index that turns covers.
	from, to uint64
	turns    map[actors.ActorID][]recentTurn
	// overlays are those of [Partition.ReaderBuckets].
	overlays map[actors.ActorID]*readerOverlay
}

type recentTurn struct {
	turn  *messages.Turn
	index uint64
}

// eachTurn visits the waiting turns of an actor, oldest first.
func (u *Unwritten) eachTurn(id actors.ActorID, visit func(t *messages.Turn, index uint64)) {
	for _, t := range u.turnsOf(id) {
		visit(t.turn, t.index)
	}
}

func (u *Unwritten) turnsOf(id actors.ActorID) []recentTurn {
	if len(u.entries) == 0 {
		return nil
	}
	c := &u.recent
	if first := u.entries[0].Index; c.turns == nil || first != c.from || c.to > u.Applied {
		*c = recency{from: first, turns: map[actors.ActorID][]recentTurn{}}
	}
	unseen := u.WaitingFrom(c.to + 1)
	for i := range unseen {
		c.to = unseen[i].Index
		for _, t := range unseen[i].Effects().GetTurns() {
			of := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
			c.turns[of] = append(c.turns[of], recentTurn{t, c.to})
		}
	}
	return c.turns[id]
}
