package memory

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

// advised reports whether the kernel has the advice for the last byte of b.
func advised(t *testing.T, b []byte) bool {
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	address, inside := reflect.ValueOf(&b[len(b)-1]).Pointer(), false
	for line := range strings.Lines(string(maps)) {
		var from, to uintptr
		if _, err := fmt.Sscanf(line, "%x-%x ", &from, &to); err == nil {
			inside = from <= address && address < to
		} else if inside && strings.HasPrefix(line, "VmFlags:") {
			return strings.Contains(line, " hg")
		}
	}
	return false
}

// The advice depends on how the runtime maps and reuses its heap, which may change with Go.
func TestLaterAllocationsAreAdvised(t *testing.T) {
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage/enabled"); err != nil {
		t.Skip("this kernel has no transparent huge pages")
	}
	advise(64 << 20)
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	if stats.HeapSys-stats.HeapReleased > 16<<20 {
		t.Errorf("the heap keeps %d bytes after the advice", stats.HeapSys-stats.HeapReleased)
	}
	if !advised(t, make([]byte, 16<<20)) {
		t.Error("a new allocation has no advice")
	}
}
