package actorstest

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// memoryBuckets holds the buckets of one actor, by bucket and key. The zero value is empty.
// Activations read through it.
type memoryBuckets struct{ buckets map[string]map[string][]byte }

// Get returns a copy of the value of a key.
func (b *memoryBuckets) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	value, found = b.buckets[bucket][string(key)]
	return slices.Clone(value), found, nil
}

// Scan visits the entries between two keys in order.
func (b *memoryBuckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	entries := b.buckets[bucket]
	keys := slices.Sorted(maps.Keys(entries))
	if reverse {
		slices.Reverse(keys)
	}
	for _, k := range keys {
		if k < string(from) || (len(to) > 0 && k >= string(to)) {
			continue
		}
		if !visit([]byte(k), slices.Clone(entries[k])) {
			return nil
		}
	}
	return nil
}

// Names returns the buckets that may have entries, in order.
func (b *memoryBuckets) Names(int) ([]string, error) { return slices.Sorted(maps.Keys(b.buckets)), nil }

func (b *memoryBuckets) write(writes []*messages.BucketWrite) {
	for _, w := range writes {
		if w.GetDeleted() {
			delete(b.buckets[w.GetBucket()], string(w.GetKey()))
			continue
		}
		if b.buckets == nil {
			b.buckets = map[string]map[string][]byte{}
		}
		if b.buckets[w.GetBucket()] == nil {
			b.buckets[w.GetBucket()] = map[string][]byte{}
		}
		b.buckets[w.GetBucket()][string(w.GetKey())] = w.GetValue()
	}
}

func (b *memoryBuckets) clone() memoryBuckets {
	buckets := map[string]map[string][]byte{}
	for name, entries := range b.buckets {
		buckets[name] = maps.Clone(entries)
	}
	return memoryBuckets{buckets}
}

// sizes counts the entries of each bucket, and omits empty buckets.
func (b *memoryBuckets) sizes() []*messages.BucketSize {
	var sizes []*messages.BucketSize
	for _, name := range slices.Sorted(maps.Keys(b.buckets)) {
		if n := len(b.buckets[name]); n > 0 && name != protocol.CountsBucket {
			sizes = append(sizes, &messages.BucketSize{Bucket: name, Entries: uint64(n)})
		}
	}
	return sizes
}
