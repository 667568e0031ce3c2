package replica

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"
)

// TestMain draws the same cases in every run, so that a run that fails has found
// something in the change at hand. -rapid.seed=N draws others; cases that failed once
// are in testdata/rapid, and come first in every run.
func TestMain(m *testing.M) {
	flag.Parse()
	if f := flag.Lookup("rapid.seed"); f.Value.String() == "0" {
		if err := f.Value.Set("1"); err != nil {
			panic(err)
		}
	}
	debug.SetGCPercent(800) // each start of a node allocates megabytes, and little stays alive
	os.Exit(m.Run())
}
