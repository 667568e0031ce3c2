package apply

import (
	"bytes"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// filters spare a partition the search for new idempotency keys, streams and actors. Each is nil until it would have helped.
type filters struct {
	// allowed is false in offline tools, whose rows can change in other ways.
	allowed bool
	// All replicas read sessions. Only a master has a filter of actors.
	sessions, actors *rowFilter
}

const (
	// A node's filters grow to one part in filterShare of Limits.SessionBytes and Limits.ActivationBytes, in addition to those.
	filterShare = 4
	// The prices of pieces, in misses. A piece of sessions is small because it blocks the loop.
	sessionPiece, actorPiece = 8, 32
)

// filterWords returns the limit for a filter of one of count partitions.
func (pt *Partition) filterWords(limit, count int) int {
	return max(pt.env.PerGroup(limit)/filterShare/count/8, 1)
}

// MissedStream counts a stream that had no session, and does its share of loading the filter.
func (s *State) MissedStream(pt *Partition) { pt.loadSessionFilter(s.served, s.Writing()) }

// loadSessionFilter does one new session's share of loading the filter of one of count partitions.
// writing is set while a write of rows is pending.
func (pt *Partition) loadSessionFilter(count int, writing bool) {
	fs := &pt.filters
	if !fs.allowed {
		return
	}
	wordsMax := pt.filterWords(pt.env.Cfg.Limits.SessionBytes, count)
	if fs.sessions == nil || !fs.sessions.fits(wordsMax) {
		if writing { // both the pieces and noteRows could miss the pending rows
			return
		}
		fs.sessions = newRowFilter(rows.SessionSpan(pt.Space))
		fs.sessions.loaded = pt.env.Planted("filter-starts-empty")
	}
	if piece := fs.sessions.missed(wordsMax, sessionPiece); piece != nil {
		piece.Read(pt.env.Cfg.Store)
		piece.Deliver()
	}
}

// MissedActor counts an actor that had no state. The caller must read and deliver the piece, unless that is nil.
func (s *State) MissedActor(pt *Partition) *FilterPiece {
	fs := &pt.filters
	wordsMax := pt.filterWords(s.env.Cfg.Limits.ActivationBytes, s.served)
	if fs.actors == nil || !fs.actors.fits(wordsMax) {
		if s.Writing() { // both the pieces and noteRows could miss the pending rows
			return nil
		}
		from := rows.Key(pt.Space, actorRows)
		fs.actors = newRowFilter(from, rows.PrefixEnd(from))
		fs.actors.loaded = s.env.Planted("actor-filter-starts-empty")
	}
	return fs.actors.missed(wordsMax, actorPiece)
}

// actorRows starts the relative keys of all actors.
var actorRows = rows.RelativeKey(rows.ActorKey(0, actors.ActorID{}))[:1]

// LacksActor reports whether the store certainly has no row at an actor's key.
func (pt *Partition) LacksActor(key []byte) bool { return pt.lacks(pt.filters.actors, key) }

// lacks asks a filter, unless the store has damage. A new row in a lost range would be unreadable, so the read before it must fail.
func (pt *Partition) lacks(f *rowFilter, key []byte) bool {
	return f.lacks(key) && len(rows.RecordedDamage(pt.env.Cfg.Store)) == 0
}

// DropActorFilters frees what only a master needs.
func (s *State) DropActorFilters() {
	for _, pt := range s.partitions {
		pt.filters.actors = nil
	}
}

// noteRows updates the filters with a write of rows.
func (s *State) noteRows(ops []rows.Op) {
	for i := range ops {
		op := &ops[i]
		if op.Kind == rows.DeleteRange {
			continue
		}
		relative := rows.RelativeKey(op.Key)
		isSession := rows.IsSession(relative)
		if !isSession && !bytes.HasPrefix(relative, actorRows) {
			continue
		}
		switch fs := &s.partitions[s.env.Group.Offset(rows.PartitionOf(op.Key))].filters; {
		case isSession && fs.sessions != nil && !s.env.Planted("filter-misses-writes"):
			fs.sessions = fs.sessions.written(op)
		case !isSession && fs.actors != nil && !s.env.Planted("actor-filter-misses-writes"):
			fs.actors = fs.actors.written(op)
		}
	}
}
