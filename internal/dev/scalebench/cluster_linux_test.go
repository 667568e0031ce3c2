package scalebench

import (
	"encoding/json"
	"flag"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/load"
)

var program = flag.String("program", "", "the built ringmaster program; without it, the benchmarks are skipped")

// nodes is a cluster of processes.
type nodes struct {
	*chaos.Processes
	b   *testing.B
	dir string
	// callers is the number of callers in write.
	callers int
	// failed is the first error of a call of count.
	failed atomic.Pointer[error]
}

// start starts three nodes and waits until they serve.
func start(b *testing.B, partitions int, flags ...string) *nodes {
	b.Helper()
	return startNodes(b, 3, partitions, func(int) []string { return flags })
}

// startNodes is start for any number of nodes, each with its own flags. They count from 1.
func startNodes(b *testing.B, count, partitions int, flagsOf func(node int) []string) *nodes {
	b.Helper()
	if *program == "" {
		b.Skip("needs -program")
	}
	cfg := chaos.ProcessConfig{Program: *program, Dir: b.TempDir(), Nodes: count, Partitions: partitions, FlagsOf: flagsOf}
	return startProcesses(b, cfg)
}

// startProcesses starts a cluster, whose directory may have data, and waits until it serves.
func startProcesses(b *testing.B, cfg chaos.ProcessConfig) *nodes {
	b.Helper()
	n := &nodes{b: b, dir: cfg.Dir, callers: *callers}
	cfg.Flags = []string{"--join-stable=10s", "--replace-after=5m", "--allow-chaos=false"}
	var err error
	n.Processes, err = chaos.StartProcesses(b.Context(), cfg)
	b.Cleanup(func() { n.check(n.Close()) })
	n.check(err)
	n.until("the nodes to serve", 10*time.Minute, n.whole)
	b.ReportMetric(0, "ns/op")
	return n
}

func (n *nodes) check(err error) {
	n.b.Helper()
	if err != nil {
		n.b.Fatal(err)
	}
}

func (n *nodes) checkLoad() {
	n.b.Helper()
	if err := n.failed.Load(); err != nil {
		n.b.Fatalf("a call failed: %v", *err)
	}
}

func (n *nodes) until(what string, limit time.Duration, done func() bool) {
	n.b.Helper()
	for began := time.Now(); !done(); pause(min(100*time.Millisecond+time.Since(began)/50, time.Second)) {
		n.checkLoad()
		if time.Since(began) > limit {
			n.b.Fatalf("waited %v for %s", limit, what)
		}
	}
}

// pause lets the time of a measurement pass.
func pause(d time.Duration) { time.Sleep(d) }

func (n *nodes) whole() bool { return n.Whole(n.b.Context()) }

// placement returns the ring owner's view, from the second node. The first may be down.
func (n *nodes) placement() (view apitypes.RebalanceView, ok bool) {
	request, err := http.NewRequestWithContext(n.b.Context(), http.MethodGet, "http://"+n.Addresses()[1]+"/v1/rebalance", nil)
	n.check(err)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return view, false
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&view)
	return view, err == nil && response.StatusCode == http.StatusOK
}

// balanced reports whether nothing moves, and each node masters its share to within a quarter.
func (n *nodes) balanced() bool {
	view, ok := n.placement()
	if !ok || len(view.Members) != len(n.Nodes()) || len(view.Moves) > 0 {
		return false
	}
	return !slices.ContainsFunc(view.Members, func(m apitypes.OwnerMemberView) bool {
		return m.Masters*len(view.Members) < cluster.DefaultPartitions*3/4
	})
}

// grow starts two more nodes, and returns the time until they have their share.
func (n *nodes) grow(limit time.Duration) time.Duration {
	began := time.Now()
	for range 2 {
		_, err := n.Grow(n.b.Context())
		n.check(err)
	}
	n.until("the moves to end", limit, n.balanced)
	return time.Since(began)
}

func (n *nodes) usage(name string) load.Usage {
	u, err := load.UsageOf(n.PID(name))
	n.check(err)
	return u
}

// cpu returns the CPU time of all nodes so far.
func (n *nodes) cpu() (total time.Duration) {
	for _, name := range n.Nodes() {
		total += n.usage(name).CPU
	}
	return total
}
