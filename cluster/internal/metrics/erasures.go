package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// newErasureGauge exports the age of the oldest erasure that the node has not purged.
func newErasureGauge(cfg *Config) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "ringmaster_erasure_pending_seconds",
		Help: "How long this node has known of an erasure whose data may still be in its files; 0: of none.",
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
