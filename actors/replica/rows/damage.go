package rows

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// Damage names rows that a store cannot read because its disk has damaged them. The store still
// reads all other rows, and accepts all writes.
//
// The damage of one row ends with any write that puts or deletes the row. In a damaged range, the store
// does not know which rows the range held. That damage ends where a DeleteRange covers it. Until then,
// reads fail there even for rows that were put afterwards. A snapshot keeps the damage of its time.
type Damage struct {
	// From and To limit the keys: From <= key < To. Callers must not change them.
	From, To []byte
	// Cause is human-readable, and names the file.
	Cause string
	// Matches reports whether a value has the damaged value's length and checksum. It is nil if those
	// are unknown.
	Matches func(value []byte) bool
}

// RowDamage returns the damage of one row.
func RowDamage(key []byte, cause string) Damage {
	to := slices.Concat(key, []byte{0})
	return Damage{From: to[:len(key):len(key)], To: to, Cause: cause}
}

// IsRow reports whether the damage covers only the row From.
func (d Damage) IsRow() bool {
	return len(d.To) == len(d.From)+1 && d.To[len(d.From)] == 0 && bytes.HasPrefix(d.To, d.From)
}

// Overlaps reports whether the damage covers a key with from <= key < to. A nil to means no limit.
func (d Damage) Overlaps(from, to []byte) bool {
	return bytes.Compare(from, d.To) < 0 && (to == nil || bytes.Compare(d.From, to) < 0)
}

// DamageError is in the error of a read that needs damaged rows; see [AsDamage]. A scan has visited the
// rows before the damage. Another scan can continue at To, or backwards at From.
type DamageError struct{ Damage }

// Error implements error.
func (e *DamageError) Error() string {
	if e.IsRow() {
		return fmt.Sprintf("row %q is damaged: %s", e.From, e.Cause)
	}
	return fmt.Sprintf("the rows from %q to %q are damaged: %s", e.From, e.To, e.Cause)
}

// AsDamage returns the damage that caused the error of a read.
func AsDamage(err error) (Damage, bool) {
	if e, ok := errors.AsType[*DamageError](err); ok {
		return e.Damage, true
	}
	return Damage{}, false
}

// IsDamage reports whether a read failed because of damaged rows.
func IsDamage(err error) bool {
	_, damaged := AsDamage(err)
	return damaged
}

// DamageRecorder is a Store that records the damage that reads and its own checks find, also across restarts.
type DamageRecorder interface {
	// Damage returns the damage that no write has ended yet, sorted by From. It does not read the disk.
	// Callers must not change the result.
	Damage() []Damage
}

// RecordedDamage returns the damage of a store that is a [DamageRecorder]; nil for any other.
func RecordedDamage(s Store) []Damage {
	if r, ok := s.(DamageRecorder); ok {
		return r.Damage()
	}
	return nil
}
