package cluster

import (
	"flag"
	"net/http"
	"runtime"
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// TestMain runs at least four parallel tests at a time, unless -parallel is given, because those in real time mostly wait.
//
// A test runs in real time if it is about sockets, the times of files, or handlers that compute. It is not parallel if it also
// puts nodes under load, depends on a short time limit, or looks at the goroutines, memory or processors of the process.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	// Tests share no connections: an httptest.Server closes those of the default transport.
	http.DefaultClient.Transport = &http.Transport{DialContext: sched.Dial, DisableKeepAlives: true}
	m.Run()
}

// inVirtualTime runs a test in virtual time, parallel to others.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	testnodes.InVirtualTime(t, test)
}

// runInVirtualTime is t.Run for a subtest in virtual time. Its parent must run in real time.
func runInVirtualTime(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { inVirtualTime(t, test) })
}
