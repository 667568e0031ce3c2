package testnodes

import (
	"context"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// lingerMax is how long goroutines may outlive their test, such as memberlist's last probe.
const lingerMax = 2 * time.Minute

// InVirtualTime runs a test under testing/synctest. Its nodes and clients use a network in memory, so waiting
// takes no time, and a busy machine causes no timeout. The test fails if it leaves a goroutine behind.
//
// The test's own servers and clients must use [NewServer] and [sched.Dial]. Time stands still while a goroutine computes, or
// waits for a socket or a mutex. So the test hangs if it polls without a pause, or if goroutines share a mutex
// that one holds during a call. Files keep their real times.
func InVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	sched.SetVirtualNetwork(shared)
	defer func() {
		// synctest reports a leak by a panic, which would end all other tests.
		if failure := recover(); failure != nil {
			t.Fatalf("%v; the goroutines of all tests in virtual time:\n%s", failure, virtualStacks())
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { _ = sched.Sleep(context.Background(), lingerMax) }) // the context never ends
		test(t)
	})
}

func virtualStacks() string {
	all := make([]byte, 16<<20)
	var found []string
	for stack := range strings.SplitSeq(string(all[:runtime.Stack(all, true)]), "\n\n") {
		if strings.Contains(stack, "synctest bubble") {
			found = append(found, stack)
		}
	}
	return strings.Join(found, "\n\n")
}

// NewServer is [httptest.NewServer] for both virtual and real time.
func NewServer(handler http.Handler) *httptest.Server {
	server := NewUnstartedServer(handler)
	server.Start()
	server.Client().Transport = &http.Transport{DialContext: sched.Dial}
	return server
}

// NewUnstartedServer is [httptest.NewUnstartedServer] for both virtual and real time.
func NewUnstartedServer(handler http.Handler) *httptest.Server {
	listener, err := sched.Listen("127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	return &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
}
