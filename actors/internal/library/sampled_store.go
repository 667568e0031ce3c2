package library

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// SampledStore is the [Store] of a turn that runs again. A read beyond its sample fails.
type SampledStore struct {
	// Missed is the error of the first such read.
	Missed error

	complete bool
	// entries are sorted, with each key once. ranges are sorted, and neither overlap nor touch.
	entries []*messages.BucketWrite
	ranges  []*messages.SampledRange
}

// NewSampledStore returns the store with the known part of an actor's buckets.
func NewSampledStore(known *messages.SampledBuckets) *SampledStore {
	entries := slices.Clone(known.GetEntries())
	slices.Reverse(entries)
	slices.SortStableFunc(entries, CompareEntries)
	s := &SampledStore{complete: known.GetComplete()}
	s.entries = slices.CompactFunc(entries, func(a, b *messages.BucketWrite) bool { return CompareEntries(a, b) == 0 })

	ranges := slices.Clone(known.GetRanges())
	for _, e := range s.entries {
		ranges = append(ranges, &messages.SampledRange{Bucket: e.GetBucket(), From: e.GetKey(), To: KeyAfter(e.GetKey())})
	}
	slices.SortFunc(ranges, compareRanges)
	var last *messages.SampledRange
	for _, r := range ranges {
		if last == nil || last.GetBucket() != r.GetBucket() || (len(r.GetFrom()) > 0 && !reaches(last.GetTo(), r.GetFrom())) {
			last = &messages.SampledRange{Bucket: r.GetBucket(), From: r.GetFrom(), To: r.GetTo()}
			s.ranges = append(s.ranges, last)
		} else if reaches(r.GetTo(), last.GetTo()) {
			last.To = r.GetTo()
		}
	}
	return s
}

// CompareEntries orders entries by bucket and key.
func CompareEntries(a, b *messages.BucketWrite) int {
	return cmp.Or(cmp.Compare(a.GetBucket(), b.GetBucket()), bytes.Compare(a.GetKey(), b.GetKey()))
}

func compareRanges(a, b *messages.SampledRange) int {
	return cmp.Or(cmp.Compare(a.GetBucket(), b.GetBucket()), bytes.Compare(a.GetFrom(), b.GetFrom()))
}

// reaches reports whether the end of a range is not before another end. An empty end is no limit.
func reaches(end, other []byte) bool {
	return len(end) == 0 || (len(other) > 0 && bytes.Compare(end, other) >= 0)
}

// check returns an error unless the sample has all entries with from <= key < to.
func (s *SampledStore) check(bucket string, from, to []byte) error {
	i, found := slices.BinarySearchFunc(s.ranges, &messages.SampledRange{Bucket: bucket, From: from}, compareRanges)
	if !found {
		i--
	}
	if s.complete || (i >= 0 && s.ranges[i].GetBucket() == bucket && reaches(s.ranges[i].GetTo(), to)) {
		return nil
	}
	s.Missed = cmp.Or(s.Missed, fmt.Errorf("it reads entries of the bucket %q that the recorded turn did not read", bucket))
	return s.Missed
}

// Get implements [Store].
func (s *SampledStore) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	return protocol.GetByScan(s.Scan, bucket, key)
}

// Scan implements [Store].
func (s *SampledStore) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	first, _ := slices.BinarySearchFunc(s.entries, &messages.BucketWrite{Bucket: bucket, Key: from}, CompareEntries)
	end := first
	for end < len(s.entries) && s.entries[end].GetBucket() == bucket && reaches(to, KeyAfter(s.entries[end].GetKey())) {
		end++
	}
	inOrder := slices.All(s.entries[first:end])
	if reverse {
		inOrder = slices.Backward(s.entries[first:end])
	}
	for _, e := range inOrder {
		low := from
		high := KeyAfter(e.GetKey())
		if reverse {
			low = e.GetKey()
			high = to
		}
		if err := s.check(bucket, low, high); err != nil || (!e.GetDeleted() && !visit(e.GetKey(), e.GetValue())) {
			return err
		}
	}
	return s.check(bucket, from, to)
}
