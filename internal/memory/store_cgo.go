//go:build cgo

package memory

// storeInHeap is false because Pebble allocates its cache and memtables with malloc.
const storeInHeap = false
