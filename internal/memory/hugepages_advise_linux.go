package memory

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
)

const (
	// pieceBytes is the size of one allocation. The runtime clears an allocation that overlaps
	// memory it has used before, so a single large one could become resident.
	pieceBytes = 8 << 20
	// addressesMin is the lowest limit of the address space that leaves room for the advice.
	addressesMin = 16 << 30
	// madviseCollapse is MADV_COLLAPSE, which package syscall lacks.
	madviseCollapse = 25
)

// advise makes the runtime map more of the heap, advises it, and frees it. The runtime keeps the
// mappings, and prefers their low addresses to new ones.
func advise(bytes int) {
	var addresses syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &addresses) != nil || addresses.Cur < addressesMin {
		return
	}
	pieces := make([][]byte, bytes/pieceBytes)
	for i := range pieces {
		pieces[i] = make([]byte, pieceBytes)
		if syscall.Madvise(pieces[i], syscall.MADV_HUGEPAGE) != nil {
			break // the node only runs slower
		}
	}
	runtime.KeepAlive(pieces)
	debug.FreeOSMemory()
}

// collapseProgram moves the program's code and constants to huge pages. The pages belong to the file cache, so all
// processes of the program share them. Kernels and file systems without that feature refuse, and the node only
// runs slower.
func collapseProgram() {
	program, _ := os.Executable()
	maps, _ := os.ReadFile("/proc/self/maps")
	for _, m := range readOnlyMappings(string(maps), program) {
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, m.from, m.to-m.from, madviseCollapse)
	}
}

// mapping is a range of addresses.
type mapping struct{ from, to uintptr }

// readOnlyMappings finds the constant parts of a file in the text of /proc/PID/maps.
func readOnlyMappings(maps, file string) (found []mapping) {
	for line := range strings.Lines(maps) {
		var m mapping
		var rights string
		_, err := fmt.Sscanf(line, "%x-%x %s", &m.from, &m.to, &rights)
		if err == nil && file != "" && strings.HasSuffix(line, " "+file+"\n") && !strings.Contains(rights, "w") {
			found = append(found, m)
		}
	}
	return found
}
