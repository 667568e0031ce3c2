package sim

import (
	"flag"
	"os"
	"testing"
)

var plants = flag.String("sim.plants", "", "defects that the checks must detect, separated by commas, or all; default: a few")

var long = flag.Duration("sim.long", 0, "time limit for reaching every state of Probes and every point of Points; 0: skip that test")

// seeds returns the seeds of a test: n with 'make long', otherwise a quarter, or those of the flags.
func seeds(t testing.TB, n int) []uint64 {
	t.Helper()
	if os.Getenv("LONG") == "" {
		n = (n + 3) / 4
	}
	return testFlags.List(1, n)
}
