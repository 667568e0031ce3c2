package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/storage"
)

// spaceCollector exports the free space of a store. A store in memory reports zeros.
type spaceCollector struct{ store *storage.Store }

var (
	diskFreeDesc    = desc("disk_free_bytes", "Available space on the file system of the data directory.")
	diskSizeDesc    = desc("disk_size_bytes", "Size of the file system of the data directory.")
	diskReserveDesc = desc("disk_reserve_bytes", "Free space below which the node takes no more data.")
	diskLowDesc     = desc("disk_low", "1 if the free space is near or below the reserve.")
	diskFullDesc    = desc("disk_full", "1 if the node takes no more data because its disk is nearly full.")
)

// Describe implements prometheus.Collector.
func (c *spaceCollector) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *spaceCollector) Collect(ch chan<- prometheus.Metric) {
	s := c.store.Space()
	ch <- gaugeOf(diskFreeDesc, float64(s.Free))
	ch <- gaugeOf(diskSizeDesc, float64(s.Total))
	ch <- gaugeOf(diskReserveDesc, float64(s.Reserve))
	ch <- gaugeOf(diskLowDesc, oneIf(s.Low))
	ch <- gaugeOf(diskFullDesc, oneIf(s.Full))
}

// newErasureGauge exports the age of the oldest erasure that the node has not purged.
func newErasureGauge(cfg *Config) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "ringmaster_erasure_pending_seconds",
		Help: "How long this node has known of an erasure whose data may still be in its files; 0 without one.",
	}, func() float64 {
		var oldest time.Duration
		for _, p := range cfg.Engine.Purges()[cfg.Self.GetNodeId()].GetPartitions() {
			if since := p.GetSince(); since != 0 {
				oldest = max(oldest, time.Since(time.Unix(0, since)))
			}
		}
		return oldest.Seconds()
	})
}
