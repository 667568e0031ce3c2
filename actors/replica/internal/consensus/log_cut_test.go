package consensus

import (
	"testing"

	"pgregory.net/rapid"
)

// TestKeptLogIsBounded cuts a log again and again, with a limit that changes: the kept entries are
// contiguous up to the cut and never far exceed the limit, and a limit of zero deletes them all.
func TestKeptLogIsBounded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := &Log{}
		oldest, cut, bytes := uint64(11), uint64(10), map[uint64]int{} // by the entry cut up to
		for range rapid.IntRange(1, 100).Draw(t, "cuts") {
			limit := rapid.SampledFrom([]int{0, 100, 1000, 1000, 1000}).Draw(t, "limit")
			first := cut + 1
			size := rapid.IntRange(1, 300).Draw(t, "bytes")
			cut += uint64(rapid.IntRange(1, 9).Draw(t, "entries"))
			bytes[cut] = size
			from, gone := l.keep(limit, first, cut, size)
			if gone >= from {
				if (from > oldest && from != 1) || gone < oldest {
					t.Fatalf("entries %d to %d are deleted, and the oldest one is %d", from, gone, oldest)
				}
				oldest = gone + 1
			}
			left := 0
			for to, size := range bytes {
				if to >= oldest {
					left += size
				}
			}
			if left > limit || (limit == 0 && oldest != cut+1) {
				t.Fatalf("%d bytes are kept from entry %d to %d, and the limit is %d", left, oldest, cut, limit)
			}
			if limit == 1000 && left+size < limit-limit/keptParts-300 && oldest > 11 && gone == cut {
				t.Fatalf("everything was deleted although there was room")
			}
			if len(l.Kept) > 2*keptParts+1 {
				t.Fatalf("%d parts are remembered", len(l.Kept))
			}
		}
	})
}
