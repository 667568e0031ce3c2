package protocol

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func TestKeyRangesMatchAnArray(t *testing.T) {
	const keys = 40
	key := func(i int) string { return fmt.Sprintf("%02d", i) }
	type version struct {
		view   KeyRangesView[int]
		values [keys]int
	}
	rng := rand.New(rand.NewPCG(1, 1))
	var s KeyRanges[int]
	var values [keys]int
	var versions []version
	for value := 1; value < 1000; value++ {
		from := rng.IntN(keys)
		to := min(from+rng.IntN(7)-1, keys)
		set := value
		if rng.IntN(3) == 0 {
			set = 0
			s.Remove(key(from), key(to))
		} else {
			s.Set(key(from), key(to), value)
		}
		for i := from; i < to; i++ {
			values[i] = set
		}
		if rng.IntN(4) == 0 {
			versions = append(versions, version{s.Snapshot(), values})
		}
	}
	for n, v := range versions {
		for i, want := range v.values {
			for _, reverse := range []bool{false, true} {
				if r := v.view.First(key(i), key(i+1), reverse); (r == nil) != (want == 0) || (r != nil && r.Value != want) {
					t.Fatalf("snapshot %d has %+v at key %d, want %d", n, r, i, want)
				}
			}
		}
	}
	s.Remove("", key(keys))
	if !s.Empty() || s.Bytes() != 0 {
		t.Errorf("%d bytes remain", s.Bytes())
	}
}

func TestKeyRangesStayBalanced(t *testing.T) {
	var s KeyRanges[int]
	for i := range 10_000 {
		s.Set(fmt.Sprintf("%05d", i), fmt.Sprintf("%05d", i+1), i)
	}
	var depth func(n *rangeNode[int]) int
	depth = func(n *rangeNode[int]) int {
		if n == nil {
			return 0
		}
		return 1 + max(depth(n.left), depth(n.right))
	}
	if got := depth(s.root); got > 45 {
		t.Errorf("the tree has %d levels", got)
	}
}
