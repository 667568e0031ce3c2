package memory

import (
	"os"
	"runtime/debug"
	"strings"
	"sync"
)

// This file puts the Go heap on Linux's transparent huge pages. A node touches many small
// objects for each call, so fewer TLB misses and page faults save about a tenth of its CPU time.
//
// Where the kernel's mode is "always", the heap has huge pages anyway. In the mode "madvise", a
// program must ask for them, and Go's runtime does not.

// advisedMax limits the part of the heap that gets huge pages.
const advisedMax = 1 << 30

var once sync.Once

// UseHugePages asks for huge pages for the heap's next addresses, without using memory. Call it after the
// runtime's memory limit is set, and before the heap grows. Only the first call has an effect.
func UseHugePages() {
	once.Do(func() {
		mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
		overcommit, _ := os.ReadFile("/proc/sys/vm/overcommit_memory")
		if wanted(string(mode), string(overcommit), os.Getenv("GODEBUG")) {
			advise(advisedBytes(debug.SetMemoryLimit(-1)))
		}
	})
}

// wanted reports whether the advice has an effect, and costs nothing. Strict overcommit accounting
// would charge the addresses as memory.
func wanted(mode, overcommit, godebug string) bool {
	return strings.Contains(mode, "[madvise]") && strings.TrimSpace(overcommit) != "2" &&
		!strings.Contains(godebug, "disablethp=1")
}

// advisedBytes leaves the upper half of a memory limit on small pages. The runtime returns the
// highest addresses first to stay within the limit, and the kernel may refill parts of a huge page.
func advisedBytes(limit int64) int { return int(min(limit/2, advisedMax)) }
