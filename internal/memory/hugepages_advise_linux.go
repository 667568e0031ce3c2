package memory

import (
	"runtime"
	"runtime/debug"
	"syscall"
)

const (
	// pieceBytes is the size of one allocation. The runtime clears an allocation that overlaps
	// memory it has used before, so a single large one could become resident.
	pieceBytes = 8 << 20
	// addressesMin is the lowest limit of the address space that leaves room for the advice.
	addressesMin = 16 << 30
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
