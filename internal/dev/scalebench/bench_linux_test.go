package scalebench

import (
	"flag"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/internal/load"
)

var (
	runs      = flag.Int("runs", 3, "runs of which the median is reported")
	kills     = flag.Int("kills", 15, "nodes that BenchmarkFailover kills, one after the other")
	gigabytes = flag.Float64("gigabytes", 1, "data in BenchmarkMoves; it needs up to 4.5 times as much disk space")
	rate      = flag.Int("rate", 0, "writes per second in BenchmarkMoves; 0: as many as the callers can make")
	moveRate  = flag.String("move-rate", "0", "--move-rate of the nodes in BenchmarkMoves")
)

// compare runs two variants in turn, and reports their medians and the median of the ratios of the pairs.
func compare(b *testing.B, unit string, base, other func() float64) {
	b.Helper()
	var bases, others, ratios []float64
	for i := range *runs {
		bases = append(bases, base())
		others = append(others, other())
		ratios = append(ratios, others[i]/bases[i])
	}
	b.Logf("%s of each run: %.0f, base %.0f", unit, others, bases)
	b.ReportMetric(load.Median(bases), "base-"+unit)
	b.ReportMetric(load.Median(others), unit)
	b.ReportMetric(load.Median(ratios), "ratio")
}

// BenchmarkCPU compares the nodes' CPU time per write with that of a single partition.
func BenchmarkCPU(b *testing.B) {
	with := func(partitions int) func() float64 {
		return func() float64 {
			n := start(b, partitions)
			micros := n.cpuPerWrite()
			n.check(n.Close())
			return micros
		}
	}
	compare(b, "us/write", with(1), with(cluster.DefaultPartitions))
}

// BenchmarkInactive compares writes to a million stored actors with writes to active ones.
func BenchmarkInactive(b *testing.B) {
	with := func(keys int) func() float64 {
		return func() float64 {
			n := start(b, cluster.DefaultPartitions)
			n.fill(keys, valueBytes)
			l, stop := n.write(keys, valueBytes, 0)
			s := l.Measure(*duration)
			stop()
			n.check(n.Close())
			return s.PerSecond()
		}
	}
	compare(b, "writes/s", with(*active), with(1_000_000))
}

// BenchmarkIdle reports the most CPU time and memory that a node of an idle cluster uses.
func BenchmarkIdle(b *testing.B) {
	n := start(b, cluster.DefaultPartitions)
	_, cpu := n.idleCPU()
	memory := int64(0)
	for _, name := range n.Nodes() {
		memory = max(memory, n.usage(name).Resident)
	}
	b.ReportMetric(cpu, "%core")
	b.ReportMetric(float64(memory>>20), "MiB")
}

// BenchmarkJoin measures the time from the start of two more nodes until they master their share.
func BenchmarkJoin(b *testing.B) {
	var took []time.Duration
	for range *runs {
		n := start(b, cluster.DefaultPartitions)
		n.fill(*active, valueBytes)
		took = append(took, n.grow(time.Minute))
		n.check(n.Close())
	}
	b.ReportMetric(load.Median(took).Seconds(), "s")
}

// BenchmarkMoves measures calls while two nodes join three that hold much data.
func BenchmarkMoves(b *testing.B) {
	const size = 1000
	count := int(*gigabytes * 1e9 / size)
	n := start(b, cluster.DefaultPartitions, "--move-rate", *moveRate)
	n.fill(count, size)
	l, stop := n.write(*active, valueBytes, *rate)
	samples := map[string]load.Sample{}
	samples["before"] = l.Measure(3 * *duration)
	samples["moving"] = l.During(func() { b.ReportMetric(n.grow(time.Hour).Seconds(), "s") })
	samples["after"] = l.Measure(3 * *duration)
	stop()
	n.verify(*active, count, size)
	for name, s := range samples {
		b.ReportMetric(s.PerSecond(), name+"-writes/s")
		b.ReportMetric(s.Millis(99), name+"-p99-ms")
		b.ReportMetric(s.Millis(100), name+"-max-ms")
	}
}

// BenchmarkFailover measures the longest call after each kill -9 of a node.
func BenchmarkFailover(b *testing.B) {
	n := start(b, cluster.DefaultPartitions)
	l, stop := n.write(*active, valueBytes, 0)
	var longest []float64
	for i := range *kills {
		name := n.Nodes()[i%3]
		s := l.During(func() {
			n.check(n.Kill(name))
			pause(2 * time.Second)
			n.check(n.Start(b.Context(), name))
			n.until("the node to get its share back", time.Minute, func() bool { return n.whole() && n.balanced() })
		})
		longest = append(longest, s.Millis(100))
	}
	stop()
	b.ReportMetric(load.Median(longest), "p50-ms")
	b.ReportMetric(slices.Max(longest), "max-ms")
}
