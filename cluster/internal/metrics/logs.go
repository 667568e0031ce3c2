package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/internal/status"
)

// logsCollector exports the losses of the node's logs.
type logsCollector struct{ status *status.Reader }

var droppedLinesDesc = desc("log_lines_dropped_total", "Lines that a slow or failing log has lost, by log: node or audit.", "log")

// Describe implements prometheus.Collector.
func (c *logsCollector) Describe(ch chan<- *prometheus.Desc) { ch <- droppedLinesDesc }

// Collect implements prometheus.Collector.
func (c *logsCollector) Collect(ch chan<- prometheus.Metric) {
	node, audit := c.status.DroppedLines()
	ch <- counterOf(droppedLinesDesc, node, "node")
	ch <- counterOf(droppedLinesDesc, audit, "audit")
}
