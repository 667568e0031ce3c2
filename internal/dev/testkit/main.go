package testkit

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"
)

// Main is the TestMain of a package with property tests. It makes them try the same cases in every run, so that none fails by chance.
// RAPID_SEED=0 in the environment, or the flag -rapid.seed=0, draws a new seed instead.
func Main(m *testing.M) {
	fixSeed()
	m.Run()
}

func fixSeed() {
	// Only the packages that import rapid have the flag.
	if seed := flag.Lookup("rapid.seed"); seed != nil && os.Getenv("RAPID_SEED") == "" {
		_ = seed.Value.Set("1") // it is a valid number
	}
}

// RunWithFewCollections is Main for tests that allocate much and keep little. With so small a heap, the garbage collector would run all
// the time.
func RunWithFewCollections(m *testing.M) {
	debug.SetGCPercent(800)
	Main(m)
}
