package testkit

import (
	"runtime/debug"
	"testing"
)

// RunWithFewCollections is the TestMain of tests that allocate much and keep little. With so small a heap, the garbage collector would
// run all the time.
func RunWithFewCollections(m *testing.M) {
	debug.SetGCPercent(800)
	m.Run()
}
