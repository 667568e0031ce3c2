package rows

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
)

// Buckets reads the buckets of one actor, from its overlay and the store. It implements
// actors.Buckets.
type Buckets struct {
	store Store
	space uint64
	id    actors.ActorID
	over  *Overlay
	// masked is set by Masked.
	masked bool
}

// NewBuckets returns the buckets of an actor whose rows are in a space.
func NewBuckets(s Store, space uint64, id actors.ActorID, over *Overlay) *Buckets {
	return &Buckets{store: s, space: space, id: id, over: over}
}

func (b *Buckets) key(bucket string, key []byte) []byte {
	return append(appendNames(BucketPrefix(b.space, b.id), bucket), key...)
}

// damagedValue stands in for the value of a damaged entry.
const damagedValue = "\x00the value of this entry is damaged\x00"

// Masked returns the same buckets, whose scans show damaged entries with a placeholder instead of
// failing. These buckets are for a restore of the actor, which then overwrites or deletes those
// entries. No handler may get them.
func (b *Buckets) Masked() actors.Buckets {
	masked := *b
	masked.masked = true
	return &masked
}

// Get implements actors.Buckets.
func (b *Buckets) Get(bucket string, key []byte) ([]byte, bool, error) {
	if value, found, known := b.over.get(bucket, key); known {
		return bytes.Clone(value), found, nil
	}
	value, found, err := b.store.Get(b.key(bucket, key))
	if err != nil {
		return nil, false, ReadError(fmt.Errorf("read an entry of bucket %q: %w", bucket, err))
	}
	return value, found, nil
}

// Scan implements actors.Buckets.
func (b *Buckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	if err := b.over.scan(b.stored, bucket, from, to, reverse, visit); err != nil {
		return ReadError(fmt.Errorf("scan bucket %q: %w", bucket, err))
	}
	return nil
}

// pageLimit limits what is read from the store at a time: a handler may be slow with each entry, and must not
// keep a view of the store open.
type pageLimit struct{ entries, bytes int }

// Most handlers stop early, so a scan starts with a small page. Each further one is
// pageGrowth times as large, up to largestPage.
var firstPage, largestPage = pageLimit{32, 16 << 10}, pageLimit{256, 1 << 20}

const pageGrowth = 8

func (l pageLimit) next() pageLimit {
	return pageLimit{min(pageGrowth*l.entries, largestPage.entries), min(pageGrowth*l.bytes, largestPage.bytes)}
}

// stored scans the entries in the store, a page at a time.
func (b *Buckets) stored(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	prefix := b.key(bucket, nil)
	low := append(bytes.Clone(prefix), from...)
	high := PrefixEnd(prefix)
	if len(to) > 0 {
		high = append(bytes.Clone(prefix), to...)
	}
	for limit := firstPage; bytes.Compare(low, high) < 0; limit = limit.next() {
		page, more, err := b.page(low, high, reverse, limit)
		if err != nil {
			return err
		}
		for _, row := range page {
			if !visit(row.key[len(prefix):], row.value) {
				return nil
			}
		}
		if !more {
			return nil
		}
		last := page[len(page)-1].key
		if reverse {
			high = last
		} else {
			low = append(bytes.Clone(last), 0)
		}
	}
	return nil
}

type storedEntry struct{ key, value []byte }

// page reads entries until they reach a limit; more is set if others may follow.
func (b *Buckets) page(low, high []byte, reverse bool, limit pageLimit) (page []storedEntry, more bool, err error) {
	size := 0
	scan := b.store.Scan
	if reverse {
		scan = b.store.ScanBack
	}
	add := func(key, value []byte) error {
		size += len(key) + len(value)
		both := slices.Concat(key, value)
		page = append(page, storedEntry{slices.Clip(both[:len(key)]), both[len(key):]})
		if len(page) == limit.entries || size >= limit.bytes {
			return ErrStop
		}
		return nil
	}
	err = ScanAround(scan, low, high, reverse, add, func(d Damage) error {
		switch {
		case b.masked && d.IsRow():
			return add(d.From, []byte(damagedValue))
		case len(page) > 0:
			return ErrStop // the handler may not need more
		}
		return &DamageError{d}
	})
	if errors.Is(err, ErrStop) {
		return page, true, nil
	}
	return page, false, err
}

// Names returns the buckets that have writes in the overlay or entries in the store, in
// order, but no more than limit.
func (b *Buckets) Names(limit int) ([]string, error) {
	set := map[string]bool{}
	b.over.mu.Lock()
	for name := range b.over.writes {
		bucket, _, _ := bytes.Cut([]byte(name), []byte{0})
		set[string(bucket)] = true
	}
	hidden := b.over.cleared != nil
	b.over.mu.Unlock()
	prefix := BucketPrefix(b.space, b.id)
	from := prefix
	to := PrefixEnd(prefix)
	for !hidden && len(set) < limit {
		// One entry is enough to name a bucket, so the next scan starts after that bucket.
		note := func(key, _ []byte) error {
			bucket, _, _ := bytes.Cut(key[len(prefix):], []byte{0})
			set[string(bucket)] = true
			from = append(append(bytes.Clone(prefix), bucket...), 1)
			return ErrStop
		}
		err := b.store.Scan(from, to, note)
		if d, damaged := AsDamage(err); damaged && d.IsRow() {
			err = note(d.From, nil)
		}
		if err == nil {
			break
		}
		if !errors.Is(err, ErrStop) {
			return nil, ReadError(fmt.Errorf("look for buckets: %w", err))
		}
	}
	return slices.Sorted(maps.Keys(set)), nil
}

// Each visits the entries of a bucket, in order, until visit returns false. It keeps a
// view of the store open: visit must be quick.
func (b *Buckets) Each(bucket string, visit func(key, value []byte) bool) error {
	prefix := b.key(bucket, nil)
	stored := func(_ string, from, _ []byte, _ bool, visit func(key, value []byte) bool) error {
		err := b.store.Scan(slices.Concat(prefix, from), PrefixEnd(prefix), func(key, value []byte) error {
			if !visit(key[len(prefix):], value) {
				return ErrStop
			}
			return nil
		})
		if err != nil && !errors.Is(err, ErrStop) {
			return fmt.Errorf("scan bucket %q: %w", bucket, err)
		}
		return nil
	}
	return b.over.scan(stored, bucket, nil, nil, false, visit)
}
