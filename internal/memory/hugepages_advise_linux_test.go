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
	address := reflect.ValueOf(&b[len(b)-1]).Pointer()
	inside := false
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

func TestOnlyConstantPartsOfTheProgramAreCollapsed(t *testing.T) {
	const maps = `00402000-0208f000 r-xp 00002000 fe:00 101    /opt/my shop/shop
0208f000-03f66000 r--p 01c8f000 fe:00 101    /opt/my shop/shop
03f66000-040c5000 rw-p 03b65000 fe:00 101    /opt/my shop/shop
040c5000-06152000 r--p 00000000 00:00 0 
06152000-06153000 r-xp 00000000 fe:00 102    /old/opt/my shop/shop
`
	want := []mapping{{0x402000, 0x208f000}, {0x208f000, 0x3f66000}}
	if got := readOnlyMappings(maps, "/opt/my shop/shop"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
	if got := readOnlyMappings(maps, ""); got != nil {
		t.Errorf("an unknown program has the mappings %x", got)
	}
}
