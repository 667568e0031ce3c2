package master

import (
	"slices"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// cachedBuckets are the buckets of an active actor. They keep the first entries of a scan that is repeated, such as the
// newest page of a feed, until the actor writes to any bucket. A search in the store costs as much as the rest of a query.
//
// The first scan leaves only its range, so an actor that writes between its scans copies nothing.
//
// Handlers may scan on a worker while the loop records a write. The loop calls forget after the overlay has the write,
// and a scan replaces only the value that it started from. So no entry from before a write outlasts it.
type cachedBuckets struct {
	rows.Buckets
	last atomic.Pointer[cachedScan]
	// plantedEndsEarly is for planted.go.
	plantedEndsEarly bool
}

// scanRange has the arguments of a scan.
type scanRange struct {
	bucket, from, to string
	reverse          bool
}

// cachedScan is the start of a scan's result. It does not change once it is shared.
type cachedScan struct {
	scanRange
	// entries has keys and values in turn, each after its length.
	entries []byte
	// whole is set if the range has no further entry, and full if the next one does not fit.
	whole, full bool
}

// cachedScanBytes limits the entries of one actor, whose memory could keep other actors active instead.
const cachedScanBytes = 8 << 10

func (b *cachedBuckets) forget() { b.last.Store(nil) }

// bytes estimates the memory of the cache.
func (b *cachedBuckets) bytes() int {
	if s := b.last.Load(); s != nil {
		return len(s.from) + len(s.to) + cap(s.entries)
	}
	return 0
}

// Scan implements actors.Buckets.
func (b *cachedBuckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	wanted := scanRange{bucket, string(from), string(to), reverse}
	known := b.last.Load()
	if known == nil || known.scanRange != wanted {
		b.last.Store(&cachedScan{scanRange: wanted})
		return b.Buckets.Scan(bucket, from, to, reverse, visit)
	}
	lastKey, more := known.replay(visit)
	switch {
	case !more:
		return nil
	case lastKey == nil:
	case reverse:
		to = lastKey
	default:
		from = append(slices.Clone(lastKey), 0)
	}
	if known.full {
		return b.Buckets.Scan(bucket, from, to, reverse, visit)
	}
	return b.extend(known, from, to, visit)
}

// replay visits the entries. It reports whether the scan must continue after lastKey, which is nil without entries.
func (s *cachedScan) replay(visit func(key, value []byte) bool) (lastKey []byte, more bool) {
	for rest := s.entries; len(rest) > 0; {
		key, keyBytes := protowire.ConsumeBytes(rest)
		value, valueBytes := protowire.ConsumeBytes(rest[keyBytes:])
		if !visit(key, value) {
			return nil, false
		}
		lastKey, rest = key, rest[keyBytes+valueBytes:]
	}
	return lastKey, !s.whole
}

// extend scans the part of a range that follows the known entries, and keeps what is visited.
func (b *cachedBuckets) extend(known *cachedScan, from, to []byte, visit func(key, value []byte) bool) error {
	longer := &cachedScan{scanRange: known.scanRange, entries: slices.Clip(known.entries)}
	more := true
	err := b.Buckets.Scan(known.bucket, from, to, known.reverse, func(key, value []byte) bool {
		longer.full = longer.full || len(longer.entries)+len(key)+len(value) > cachedScanBytes
		if !longer.full {
			longer.entries = protowire.AppendBytes(protowire.AppendBytes(longer.entries, key), value)
		}
		more = visit(key, value)
		return more
	})
	if err == nil {
		longer.whole = more && !longer.full
		b.plantedScanEndsEarly(longer)
		b.last.CompareAndSwap(known, longer)
	}
	return err
}
