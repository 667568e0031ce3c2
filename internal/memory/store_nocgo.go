//go:build !cgo

package memory

// storeInHeap is true because Pebble allocates its cache and memtables in the Go heap.
const storeInHeap = true
