package consensus

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A snapshot waits until the master's rows are repaired: it would replace the receiver's copy, and a move then
// removes yet another copy. Only rows that no voter can read travel as lost, so that such a row does not keep
// a group from getting new replicas. A piece has such a row's key as its value, and no key. Older programs
// reject such a piece.

// damaged reports whether a snapshot has to wait for a repair.
func (sn *snapshotSender) damaged() bool {
	from, to := sn.state.Span(sn.state.Base.GetGeneration())
	return sn.searching || slices.ContainsFunc(rows.RecordedDamage(sn.env.Cfg.Store), func(d rows.Damage) bool {
		return d.Overlaps(from, to) && !isLostRow(sn.env.RepairOf(d))
	})
}

func isLostRow(r *shared.Repair) bool { return r != nil && r.Lost && r.IsRow() }

// findDamage makes the store find all damage from a key on, after a snapshot has hit a damaged row. Otherwise
// each damaged row would cost another snapshot.
func (sn *snapshotSender) findDamage(from []byte) {
	_, to := sn.state.Span(sn.state.Base.GetGeneration())
	store := sn.env.Cfg.Store
	search := func() { _, _ = rows.FindDamage(store.Scan, from, to) } // the store reports its own failures
	switch {
	case sn.env.Cfg.Background == nil:
		search()
	case !sn.searching:
		sn.searching = true
		sn.host.Disk.Background(search, func() { sn.searching = false })
	}
}

// lostKeys returns the keys of the rows that no voter can read.
func lostKeys(env *shared.Env) map[string]bool {
	keys := map[string]bool{}
	for key, r := range env.Repairs {
		if isLostRow(r) {
			keys[key] = true
		}
	}
	return keys
}

// withLostRows is a view for the one scan of a piece, which visits lost rows with empty values.
type withLostRows struct {
	rows.Snapshot
	keys map[string]bool
	// positions are the indexes of the lost rows among the visited rows.
	positions []int
}

// Scan implements rows.Snapshot.
func (v *withLostRows) Scan(from, to []byte, visit func(key, value []byte) error) error {
	visited := 0
	count := func(key, value []byte) error {
		visited++
		return visit(key, value)
	}
	return rows.ScanAround(v.Snapshot.Scan, from, to, false, count, func(d rows.Damage) error {
		if !d.IsRow() || !v.keys[string(d.From)] {
			return &rows.DamageError{Damage: d}
		}
		v.positions = append(v.positions, visited)
		return count(d.From, nil)
	})
}

// mark encodes the lost rows of a piece: the key moves into the value.
func (v *withLostRows) mark(piece []*messages.Row) {
	for _, at := range v.positions {
		if at < len(piece) { // the last visit may have ended the piece
			piece[at] = &messages.Row{Value: piece[at].GetKey()}
		}
	}
}

// sentKey returns the key of a piece's row, and whether the row is lost.
func sentKey(row *messages.Row) (key []byte, lost bool) {
	if len(row.GetKey()) == 0 {
		return row.GetValue(), true
	}
	return row.GetKey(), false
}
