//go:build !cgo || !linux

package memory

// limitMalloc has nothing to do without glibc.
func limitMalloc() {}
