package testkit

import (
	"flag"
	"os"
	"runtime"
	"strings"
	"testing"
)

// enabled reports whether 'make slow' or 'make long' runs the tests.
func enabled() bool { return os.Getenv("SLOW") != "" || os.Getenv("LONG") != "" }

// Slow skips t, unless slow tests are enabled or -run selects tests.
//
// 'make slow' searches the source for test functions that call Slow. It would miss a call
// in a helper or a subtest, so such a call fails the test.
func Slow(t testing.TB) {
	t.Helper()
	var pc [1]uintptr
	runtime.Callers(2, pc[:])
	if caller, _ := runtime.CallersFrames(pc[:]).Next(); !strings.HasSuffix(caller.Function, "."+t.Name()) {
		t.Fatalf("'make slow' would not find this test: call testkit.Slow from the test function, not from %s", caller.Function)
	}
	if !enabled() && flag.Lookup("test.run").Value.String() == "" {
		t.Skip("slow: use 'make slow', or select it with -run")
	}
}
