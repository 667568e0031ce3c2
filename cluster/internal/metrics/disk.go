package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/storage"
)

// spaceCollector exports the free space of a store. A store in memory reports zeros.
type spaceCollector struct {
	store                          *storage.Store
	free, size, reserve, low, full *prometheus.Desc
}

func newSpaceCollector(store *storage.Store) *spaceCollector {
	return &spaceCollector{
		store:   store,
		free:    desc("disk_free_bytes", "Available space on the file system of the data directory."),
		size:    desc("disk_size_bytes", "Size of the file system of the data directory."),
		reserve: desc("disk_reserve_bytes", "Free space below which the node takes no more data."),
		low:     desc("disk_low", "1 if the free space is near or below the reserve."),
		full:    desc("disk_full", "1 if the node takes no more data because its disk is nearly full."),
	}
}

// Describe implements prometheus.Collector.
func (c *spaceCollector) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *spaceCollector) Collect(ch chan<- prometheus.Metric) {
	s := c.store.Space()
	ch <- gaugeOf(c.free, float64(s.Free))
	ch <- gaugeOf(c.size, float64(s.Total))
	ch <- gaugeOf(c.reserve, float64(s.Reserve))
	flag := map[bool]float64{true: 1}
	ch <- gaugeOf(c.low, flag[s.Low])
	ch <- gaugeOf(c.full, flag[s.Full])
}
