//go:build !cgo || !linux

package gctune

// limitMalloc has nothing to do without glibc.
func limitMalloc() {}
