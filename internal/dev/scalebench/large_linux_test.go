package scalebench

import (
	"flag"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/load"
)

var (
	size  = flag.Int("nodes", 50, "nodes of the large cluster in BenchmarkLarge and BenchmarkCostOfNodes")
	short = flag.Bool("grow-only", false, "end BenchmarkLarge before the restarts")
)

const (
	// zones is the number of zones of a large cluster.
	zones = 3
	// callersPerNode is the load of BenchmarkCostOfNodes.
	callersPerNode = 85
)

func zoneOf(node int) string { return "z" + strconv.Itoa(node%zones) }

// startSized forms a cluster of any size. Each node gets little memory, so that they all fit on one machine.
func startSized(b *testing.B, count int) *nodes {
	b.Helper()
	return startNodes(b, count, cluster.DefaultPartitions, func(node int) []string {
		return []string{"--zone", zoneOf(node), "--memory", "400MiB"}
	})
}

// idleCPU returns the median and the highest share of a core that a node uses without load, in percent.
func (n *nodes) idleCPU() (median, most float64) {
	pause(*warmup)
	before := map[string]time.Duration{}
	for _, name := range n.Nodes() {
		before[name] = n.usage(name).CPU
	}
	period := 3 * *duration
	pause(period)
	var shares []float64
	for name, used := range before {
		shares = append(shares, 100*(n.usage(name).CPU-used).Seconds()/period.Seconds())
	}
	return load.Median(shares), slices.Max(shares)
}

// BenchmarkCostOfNodes compares the CPU time of a write on many nodes with that on three.
func BenchmarkCostOfNodes(b *testing.B) {
	with := func(count int) func() float64 {
		return func() float64 {
			n := startSized(b, count)
			n.until("the masterships to spread", time.Minute, n.balanced)
			n.callers = callersPerNode * count
			micros := n.cpuPerWrite()
			n.check(n.Close())
			return micros
		}
	}
	compare(b, "us/write", with(3), with(*size))
}

// BenchmarkLarge grows three nodes to many at once, restarts each, and kills a zone, all under load. It checks that no
// acknowledged write is lost, and compares the CPU time of an idle node with that among three.
func BenchmarkLarge(b *testing.B) {
	n := startSized(b, 3)
	small, _ := n.idleCPU()
	counters := n.count(largeRate)

	began := time.Now()
	for len(n.Nodes()) < *size {
		_, err := n.Grow(b.Context())
		n.check(err)
	}
	n.until("the moves to end", 5*time.Minute, n.balanced)
	b.ReportMetric(time.Since(began).Seconds(), "balanced-s")
	counters.verify("the growth")

	large, owner := n.idleCPU()
	b.ReportMetric(small, "idle-3-%core")
	b.ReportMetric(large, "idle-%core")
	b.ReportMetric(owner, "idle-max-%core")
	b.ReportMetric(large/small, "idle-ratio")
	if *short {
		return
	}

	counters = n.count(largeRate)
	began = time.Now()
	for _, name := range n.Nodes() {
		n.check(n.Stop(b.Context(), name))
		n.check(n.Start(b.Context(), name))
		n.until(name+" to be ready", time.Minute, func() bool { return n.Ready(b.Context(), name) })
	}
	b.ReportMetric(time.Since(began).Seconds(), "restarts-s")
	counters.verify("the rolling restart")

	counters = n.count(largeRate)
	n.loseZone(0)
	counters.verify("the loss of a zone")
}

// largeRate is the writes per second in BenchmarkLarge. Fifty nodes on two cores have little time left for more.
const largeRate = 200

// loseZone kills the nodes of a zone for some time, and checks that no replica moves meanwhile.
func (n *nodes) loseZone(zone int) {
	var lost []string
	for i, name := range n.Nodes() {
		if (i+1)%zones == zone {
			lost = append(lost, name)
			n.check(n.Kill(name))
		}
	}
	for range int(duration.Seconds()) * 2 {
		pause(time.Second)
		if view, ok := n.placement(); ok && len(view.Moves) > 0 {
			n.b.Fatalf("replicas move while a zone is out: %+v", view.Moves[0])
		}
	}
	for _, name := range lost {
		n.check(n.Start(n.b.Context(), name))
	}
	n.until("the zone to get its masterships back", 2*time.Minute, n.balanced)
}
