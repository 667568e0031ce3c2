//go:build cgo && linux

package memory

/*
#include <stdlib.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

static void fix_thresholds(int mapped, int kept) {
#ifdef __GLIBC__
	if (getenv("MALLOC_MMAP_THRESHOLD_") == NULL && getenv("MALLOC_TRIM_THRESHOLD_") == NULL) {
		mallopt(M_MMAP_THRESHOLD, mapped);
		mallopt(M_TRIM_THRESHOLD, kept);
	}
#endif
}
*/
import "C"

const (
	// mappedFrom is the size from which a block has a mapping of its own, which ends with the block.
	mappedFrom = 256 << 10
	// keptMax is the free memory that each arena may keep at its end.
	keptMax = 1 << 20
)

// limitMalloc makes glibc return the store's large blocks to the system. By default, it raises both thresholds when
// the first memtable is freed. Each thread's arena then keeps the blocks that compactions and reads have freed.
func limitMalloc() { C.fix_thresholds(mappedFrom, keptMax) }
