package testkit

import (
	"os"
	"testing"
)

// Slow skips a test that takes more than about two seconds, unless the environment has SLOW=1. LONG=1, which enables the tests
// that take minutes, implies it.
func Slow(t testing.TB) {
	t.Helper()
	if !enabled("SLOW") && !enabled("LONG") {
		t.Skip("slow: set SLOW=1 to run it")
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("to repeat this test, set SLOW=1")
		}
	})
}

func enabled(variable string) bool {
	value := os.Getenv(variable)
	return value != "" && value != "0"
}
