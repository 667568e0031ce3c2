package doctest

import (
	"flag"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"testing"
)

// binDir has the program that all tests share.
var binDir string

func TestMain(m *testing.M) {
	// The tests and their commands are short-lived, so they can trade memory for time.
	debug.SetGCPercent(400)
	os.Setenv("GOGC", "400")
	// A session mostly waits for its nodes.
	flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0))))
	dir, err := os.MkdirTemp("", "doctest")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	binDir = dir
	m.Run()
}
