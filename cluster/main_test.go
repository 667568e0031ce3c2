package cluster

import (
	"flag"
	"net/http"
	"runtime"
	"strconv"
	"testing"
)

// TestMain runs at least four parallel tests at a time, unless -parallel is given. They
// wait for elections and gossip, and use a tenth of a processor each.
//
// A test is not parallel if it puts nodes under load, depends on a short time limit, or
// looks at the goroutines, memory or processors of the process.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	// Tests share no connections: an httptest.Server closes those of the default transport.
	http.DefaultClient.Transport = &http.Transport{DisableKeepAlives: true}
	m.Run()
}
