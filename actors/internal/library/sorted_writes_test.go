package library

import (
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
