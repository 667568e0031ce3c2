package rehearsal

import (
	"bytes"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Buckets reads the buckets of one actor. It implements actors.Buckets. An error of a read also ends
// the rehearsal.
type Buckets struct {
	// prefix starts the keys of the entries. It is nil if there are none.
	prefix []byte
	reader *spillReader
	fail   func(error)
}

// Empty reports whether the actor has no entries.
func (b Buckets) Empty() bool { return b.prefix == nil }

// Each visits the entries of the user's buckets in order, until visit returns false.
func (b Buckets) Each(visit func(bucket string, key, value []byte) bool) error {
	var bucket string
	return b.scan(b.prefix, rows.PrefixEnd(b.prefix), false, func(key, value []byte) bool {
		name, key, _ := bytes.Cut(key[len(b.prefix):], []byte{0})
		if string(name) != bucket {
			bucket = string(name)
		}
		return !protocol.IsRelationBucket(bucket) && visit(bucket, key, value)
	})
}

// Get implements actors.Buckets.
func (b Buckets) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	return protocol.GetByScan(b.Scan, bucket, key)
}

// Scan implements actors.Buckets.
func (b Buckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	prefix := slices.Concat(b.prefix, []byte(bucket), []byte{0})
	end := slices.Concat(prefix, to)
	if len(to) == 0 {
		end = rows.PrefixEnd(prefix)
	}
	return b.scan(slices.Concat(prefix, from), end, reverse, func(key, value []byte) bool { return visit(key[len(prefix):], value) })
}

func (b Buckets) scan(from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	if b.Empty() {
		return nil
	}
	err := b.reader.Scan(from, to, reverse, visit)
	if err != nil {
		b.fail(err)
	}
	return err
}
