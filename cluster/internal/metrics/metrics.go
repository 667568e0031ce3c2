// Package metrics exports the state of a node's parts to Prometheus.
//
// The parts keep their own counters, and the collectors read them at each scrape. Metrics therefore
// cost nothing between scrapes. The API adds the metrics of calls to the same registry.
package metrics

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/events"
	"github.com/ringmaster/ringmaster/cluster/internal/runner"
	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Config holds the parts of a node that are measured.
type Config struct {
	Self         *messages.Member
	Store        *storage.Store
	Links        *transport.Transport
	Gossip       *gossip.Gossip
	Engine       *node.Node
	Loops        *runner.Runner
	Workers      *runner.Workers
	Turns        *turnwatch.Node
	Attempts     *Attempts
	Stats        *status.Stats
	Status       *status.Reader
	Masterships  *events.Masterships
	TLS          *trust.TLS
	Certificates *trust.CertificateWatch
	Behaviors    []*actors.Behavior
	Directory    actors.Directory
}

// Collectors returns the collectors of a node's parts.
func Collectors(cfg *Config) []prometheus.Collector {
	return []prometheus.Collector{
		&partsCollector{cfg}, &ringCollector{cfg}, &certificateCollector{cfg}, &spaceCollector{cfg.Store}, newTasksCollector(cfg),
		newRunsCollector(cfg), &memoryCollector{cfg.Status}, newErasureGauge(cfg), &turnsCollector{cfg.Turns},
		&logsCollector{cfg.Status},
	}
}

// NewRegistry returns a registry with the collectors of a node's parts, the Go runtime and the
// process, and with further ones.
func NewRegistry(cfg *Config, more ...prometheus.Collector) (*prometheus.Registry, error) {
	process := []prometheus.Collector{collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})}
	registry := prometheus.NewRegistry()
	for _, c := range slices.Concat(Collectors(cfg), more, process) {
		if err := registry.Register(c); err != nil {
			return nil, err
		}
	}
	return registry, nil
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("ringmaster_"+name, help, labels, nil)
}

func gaugeOf(desc *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...)
}

func counterOf(desc *prometheus.Desc, value uint64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, prometheus.CounterValue, float64(value), labels...)
}

func constHistogram(desc *prometheus.Desc, h storage.Histogram, labels ...string) prometheus.Metric {
	buckets := make(map[float64]uint64, len(h.Bounds))
	for i, bound := range h.Bounds {
		buckets[bound] = h.Counts[i]
	}
	return prometheus.MustNewConstHistogram(desc, h.Count, h.Sum, buckets, labels...)
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
