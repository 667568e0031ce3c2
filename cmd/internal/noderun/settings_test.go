package noderun

import (
	"math"
	"testing"
)

func TestLiveQueriesLeaveFilesForTheStore(t *testing.T) {
	for openFiles, want := range map[uint64]int{4096: 3072, 65536: 49152, 1 << 20: 0, math.MaxUint64: 0} {
		if got := liveQueriesFor(openFiles); got != want {
			t.Errorf("with %d open files: %d, want %d", openFiles, got, want)
		}
	}
}
