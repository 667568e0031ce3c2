package node

import (
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// entryFilter selects the entries of a group's log from some point on.
type entryFilter func(group, term uint64, time int64) bool

// wroteSince reports whether masters that were elected after a start have logged writes of users. The start may be nil.
func wroteSince(store rows.Store, s *nodeStart) bool {
	return s != nil && hasWrites(store, func(group, term uint64, _ int64) bool { return term > s.GetTerms()[group] })
}

// wroteAfter reports whether a store has writes of users from after a time.
func wroteAfter(store rows.Store, after int64) bool {
	return hasWrites(store, func(_, _ uint64, time int64) bool { return time > after })
}

// hasWrites reports whether the new entries of any log may have writes of users. In doubt, they do. It reads all logs, so
// only a node that stops may call it.
func hasWrites(store rows.Store, isNew entryFilter) bool {
	stored, err := rows.List(store)
	return err != nil || slices.ContainsFunc(stored, func(row *messages.ReplicaRow) bool {
		if row.GetPartition() == ring.SystemPartition {
			return false
		}
		log, err := replica.ReadShelved(store, row)
		return err != nil || logHasWrites(log, isNew)
	})
}

func logHasWrites(log *replica.Shelved, isNew entryFilter) bool {
	ofUser := func(t *messages.Turn) bool { return !actors.ReservedKind(t.GetKind()) }
	var found, hasOld bool
	err := log.Entries(log.First, log.Last, func(e *replica.ShelvedEntry) error {
		time := e.Effects.GetTime()
		if e.Effects == nil {
			time = math.MaxInt64 // only its term can show that it is old
		}
		if !isNew(log.Partition, e.Term, time) {
			hasOld = true
		} else if e.Effects.GetRestore() != nil || slices.ContainsFunc(e.Effects.GetTurns(), ofUser) {
			found = true
			return rows.ErrStop
		}
		return nil
	})
	newEntriesCut := !hasOld && log.Applied.GetTime() != 0 && isNew(log.Partition, log.Applied.GetTerm(), log.Applied.GetTime())
	return err != nil || found || newEntriesCut
}
