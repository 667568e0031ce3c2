package memory

import (
	"os"
	"runtime/debug"
	"strings"
	"sync"
)

// This file puts the Go heap and the program's code on Linux's transparent huge pages. A node touches many small
// objects and functions for each call, so fewer TLB misses and page faults save about a tenth of its CPU time.
//
// Where the kernel's mode is "always", the heap has huge pages anyway. In the mode "madvise", a
// program must ask for them, and Go's runtime does not. Code gets them in neither mode.

const (
	// advisedMax limits the part of the heap that gets huge pages.
	advisedMax = 1 << 30
	// collapseLimitMin is the lowest memory limit with room for the whole program. Huge pages also make
	// its unused parts resident, about 15 MiB.
	collapseLimitMin = 1 << 30
)

var once sync.Once

// UseHugePages asks for huge pages for the heap's next addresses, and for the program. Call it after the
// runtime's memory limit is set, and before the heap grows. Only the first call has an effect.
func UseHugePages() {
	once.Do(func() {
		mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled")
		defrag, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/defrag")
		overcommit, _ := os.ReadFile("/proc/sys/vm/overcommit_memory")
		godebug := os.Getenv("GODEBUG")
		limit := debug.SetMemoryLimit(-1)
		if wanted(string(mode), string(overcommit), godebug) && !faultsStall(string(defrag)) {
			advise(advisedBytes(limit))
		}
		// A collapse compacts memory even if the operator has turned that off.
		if allowed(string(mode), godebug) && !strings.Contains(string(defrag), "[never]") && limit >= collapseLimitMin {
			go collapseProgram() // it may have to read the program from the disk
		}
	})
}

// wanted reports whether the advice has an effect, and costs nothing. Strict overcommit accounting
// would charge the addresses as memory.
func wanted(mode, overcommit, godebug string) bool {
	return allowed(mode, godebug) && strings.Contains(mode, "[madvise]") && strings.TrimSpace(overcommit) != "2"
}

// faultsStall reports whether a page fault in advised memory waits while the kernel reclaims and compacts memory for a
// huge page. On a fragmented machine, that would stop a loop.
func faultsStall(defrag string) bool {
	return !strings.Contains(defrag, "[defer]") && !strings.Contains(defrag, "[never]")
}

// allowed reports whether the kernel has huge pages, and the operator has not turned them off.
func allowed(mode, godebug string) bool {
	return mode != "" && !strings.Contains(mode, "[never]") && !strings.Contains(godebug, "disablethp=1")
}

// advisedBytes leaves the upper half of a memory limit on small pages. The runtime returns the
// highest addresses first to stay within the limit, and the kernel may refill parts of a huge page.
func advisedBytes(limit int64) int { return int(min(limit/2, advisedMax)) }
