package machine

import (
	"math"
	"runtime"
	"testing"
)

func TestLimitsAreKnown(t *testing.T) {
	if total, _, err := MemoryLimits(); err != nil || total < 256<<20 || total > 1<<50 {
		t.Errorf("the machine has %d bytes of memory: %v", total, err)
	}
	if d := DivideDescriptors(); runtime.GOOS != "windows" && d.Limit == math.MaxInt32 {
		t.Errorf("the store has no reserve of descriptors: %+v", d)
	}
}
