package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/internal/status"
)

// memoryCollector exports the memory budget. The process collector has the resident memory.
type memoryCollector struct{ status *status.Reader }

var (
	memoryBudgetDesc   = desc("memory_budget_bytes", "Memory budget of the node (--memory).")
	memoryEnforcedDesc = desc("memory_enforced", "1 if the budget covers the whole process, 0 if the node is embedded in another program.")
	memoryShareDesc    = desc("memory_share",
		"Factor on the memory limits of active actors, unwritten rows and calls; below 1 while the heap is too full.")
)

// Describe implements prometheus.Collector.
func (c *memoryCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- memoryBudgetDesc
	ch <- memoryEnforcedDesc
	ch <- memoryShareDesc
}

// Collect implements prometheus.Collector.
func (c *memoryCollector) Collect(ch chan<- prometheus.Metric) {
	m := c.status.Memory()
	ch <- gaugeOf(memoryBudgetDesc, float64(m.BudgetBytes))
	ch <- gaugeOf(memoryEnforcedDesc, oneIf(m.Enforced))
	ch <- gaugeOf(memoryShareDesc, m.Share)
}
