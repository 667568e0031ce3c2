package memory

import (
	"math"
	"testing"
)

func TestWanted(t *testing.T) {
	const madvise = "always [madvise] never\n"
	for _, c := range []struct {
		mode, overcommit, godebug string
		want                      bool
	}{
		{madvise, "0\n", "", true},
		{madvise, "1\n", "gctrace=1", true},
		{madvise, "2\n", "", false},
		{madvise, "0\n", "gctrace=1,disablethp=1", false},
		{"[always] madvise never\n", "0\n", "", false},
		{"always madvise [never]\n", "0\n", "", false},
		{"", "", "", false},
	} {
		if got := wanted(c.mode, c.overcommit, c.godebug); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAdviceStaysWithinTheLimit(t *testing.T) {
	for limit, want := range map[int64]int{300 << 20: 150 << 20, math.MaxInt64: 1 << 30} {
		if got := advisedBytes(limit); got != want {
			t.Errorf("limit %d: advised %d bytes, want %d", limit, got, want)
		}
	}
}

func TestFaultsStall(t *testing.T) {
	for defrag, want := range map[string]bool{
		"[always] defer defer+madvise madvise never\n": true,
		"always [defer] defer+madvise madvise never\n": false,
		"always defer [defer+madvise] madvise never\n": true,
		"always defer defer+madvise [madvise] never\n": true,
		"always defer defer+madvise madvise [never]\n": false,
		"": true,
	} {
		if got := faultsStall(defrag); got != want {
			t.Errorf("%q: got %t", defrag, got)
		}
	}
}
