package library

import (
	"errors"
	"fmt"
	"maps"
	"testing"
)

// The tests of package rows and of package actors compare these scans with a map.

func TestScanJoinsTheDeletionsThatItPasses(t *testing.T) {
	const entries = 1000
	for _, reverse := range []bool{false, true} {
		writes := map[string]Write{}
		for i := range entries {
			writes[fmt.Sprintf("%04d", i)] = Write{}
		}
		var layer SortedBuckets
		s := layer.Of("b", maps.All(writes))
		for left := entries; left > 0; left-- {
			_ = s.Scan(nil, nil, nil, reverse, func(key, _ []byte) bool {
				layer.Add("b", string(key), Write{Deleted: true})
				return false
			})
			puts, deletions := 0, 0
			for r := s.ranges.After(""); r != nil; r = s.ranges.After(r.To) {
				if r.Value.Deleted {
					deletions++
				} else {
					puts++
				}
			}
			if puts != left-1 || deletions > joinedDeletions {
				t.Fatalf("reverse %v: the next scan finds %d puts behind %d deletions, want %d puts", reverse, puts, deletions, left-1)
			}
		}
	}
}

func TestScanJumpsOverHiddenEntriesBetweenOthers(t *testing.T) {
	const entries = 1000
	key := func(i int) string { return fmt.Sprintf("%04d", i) }
	read := 0
	below := func(_ string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
		for i := range entries {
			k := key(i)
			if reverse {
				k = key(entries - 1 - i)
			}
			if k < string(from) || (to != nil && k >= string(to)) {
				continue
			}
			read++
			if !visit([]byte(k), nil) {
				break
			}
		}
		return nil
	}
	for _, reverse := range []bool{false, true} {
		writes := map[string]Write{}
		for i := 1; i < entries-1; i++ {
			writes[key(i)] = Write{Deleted: true}
		}
		s := new(SortedBuckets).Of("b", maps.All(writes))
		for _, want := range []int{entries, 2 + hiddenMax} {
			visits := 0
			read = 0
			_ = s.Scan(below, nil, nil, reverse, func(_, _ []byte) bool {
				visits++
				return true
			})
			if visits != 2 || read != want {
				t.Errorf("reverse %v: the scan read %d entries and visited %d, want %d and 2", reverse, read, visits, want)
			}
		}
	}
}

func TestScanEndsAtAnErrorBelow(t *testing.T) {
	s := new(SortedBuckets).Of("b", maps.All(map[string]Write{"key": {}}))
	failure := errors.New("damage")
	below := func(string, []byte, []byte, bool, func(_, _ []byte) bool) error { return failure }
	err := s.Scan(below, nil, nil, false, func(key, _ []byte) bool {
		t.Errorf("the scan visited %q, although earlier entries are unknown", key)
		return true
	})
	if !errors.Is(err, failure) {
		t.Errorf("the error is %v", err)
	}
}

func TestLayerSortsABucketOnce(t *testing.T) {
	var layer SortedBuckets
	calls := 0
	for range 3 {
		layer.Of("b", func(func(string, Write) bool) { calls++ })
		layer.Add("b", "key", Write{})
		layer.Add("other", "key", Write{})
	}
	if calls != 1 || len(layer) != 1 {
		t.Errorf("the writes were read %d times, and %d buckets are sorted", calls, len(layer))
	}
}
