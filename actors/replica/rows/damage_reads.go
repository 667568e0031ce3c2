package rows

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
)

// ScanFunc is the Scan of a store or a snapshot.
type ScanFunc func(from, to []byte, visit func(key, value []byte) error) error

// ScanAround is a scan that passes each damage to skip, and continues behind it unless skip returns an error.
// back is set if scan descends.
func ScanAround(scan ScanFunc, from, to []byte, back bool, visit func(key, value []byte) error, skip func(Damage) error) error {
	for bytes.Compare(from, to) < 0 {
		err := scan(from, to, visit)
		d, damaged := AsDamage(err)
		if !damaged || !d.Overlaps(from, to) {
			return err
		}
		if err := skip(d); err != nil {
			return err
		}
		if back {
			to = d.From
		} else {
			from = d.To
		}
	}
	return nil
}

// Skip is the skip function of ScanAround that ignores all damage.
func Skip(Damage) error { return nil }

// searchBytes limits one scan of FindDamage, because a store can't close during a scan.
const searchBytes = 4 << 20

// FindDamage reads all rows of a range, and returns the damage in it. The store records that damage too.
func FindDamage(scan ScanFunc, from, to []byte) (found []Damage, err error) {
	for err = ErrStop; errors.Is(err, ErrStop); {
		size := 0
		err = ScanAround(scan, from, to, false, func(key, value []byte) error {
			size += len(key) + len(value)
			if size < searchBytes {
				return nil
			}
			from = append(bytes.Clone(key), 0)
			return ErrStop
		}, func(d Damage) error {
			found = append(found, d)
			return nil
		})
	}
	return found, err
}

// DamageIn returns the parts of a list's damage that are between two keys.
func DamageIn(list []Damage, from, to []byte) (parts []Damage) {
	for _, d := range list {
		if !d.Overlaps(from, to) {
			continue
		}
		if bytes.Compare(d.From, from) < 0 {
			d.From = from
		}
		if bytes.Compare(d.To, to) > 0 {
			d.To = to
		}
		parts = append(parts, d)
	}
	return parts
}

// ReplicatedSpan returns the bounds of all logs and of the rows of all partitions. No other node has a copy
// of the rows before it.
func ReplicatedSpan() (from, to []byte) { return []byte{prefixLog}, []byte{prefixRows + 1} }

// Deletion returns the operation that deletes the damaged rows, which ends the damage.
func (d Damage) Deletion() Op {
	if d.IsRow() {
		return Op{Kind: Delete, Key: d.From}
	}
	return Op{Kind: DeleteRange, Key: d.From, Value: d.To}
}

// Actor returns the actor that a damaged row belongs to.
func (d Damage) Actor() (id actors.ActorID, ok bool) {
	if !d.IsRow() || len(d.From) <= spaceBytes || d.From[0] != prefixRows {
		return id, false
	}
	return actorOf(RelativeKey(d.From))
}

// actorOf returns the actor that a relative key names.
func actorOf(key []byte) (id actors.ActorID, ok bool) {
	p, err := parseKey(key[0], key[1:])
	if err != nil {
		return id, false
	}
	return actors.ActorID{Kind: p.Kind, Key: p.Key}, p.Kind != ""
}

// Subject names the damaged data for operators, such as "the state of counter/alice".
func (d Damage) Subject() string {
	id, named := d.Actor()
	switch {
	case named && d.From[spaceBytes] == rowActor:
		return "the state of " + id.String()
	case named && d.From[spaceBytes] == rowBucket:
		return "a bucket entry of " + id.String()
	case named && d.From[spaceBytes] == rowPrepared:
		return "the prepared turn of " + id.String()
	case named:
		return "a row of " + id.String()
	case len(d.From) == 0 || d.From[0] < prefixLog:
		return "the node's own records"
	case len(d.From) < spaceBytes:
		return "a range of rows"
	case d.From[0] == prefixLog && d.IsRow():
		return fmt.Sprintf("entry %d of the log of group %d", LogIndex(d.From), PartitionOf(d.From))
	case d.From[0] == prefixLog:
		return fmt.Sprintf("a part of the log of group %d", PartitionOf(d.From))
	}
	return fmt.Sprintf("the rows of partition %d from %.60q", PartitionOf(d.From), RelativeKey(d.From))
}
