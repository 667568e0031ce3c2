package rows

import "testing"

func TestScopeHasAllGenerations(t *testing.T) {
	key := func(generation uint32, partition uint64) []byte {
		return Key(Space(generation, partition), []byte("s"))
	}
	for i, c := range []struct {
		smallest, largest []byte
		want              bool
	}{
		{LogKey(9, 1), LogKey(9, 2), true},
		{key(5, 7), key(5, 7), true},
		{key(0, 1), key(0, 6), false},
		{key(0, 8), key(1, 6), false},
		{key(0, 8), key(1, 7), true},
		{key(0, 8), key(2, 1), true},
		{key(65535, 8), []byte{0xff}, false},
	} {
		if got := (Scope{Partitions: []uint64{7}}).Overlaps(c.smallest, c.largest); got != c.want {
			t.Errorf("case %d: %v", i, got)
		}
	}
}
