package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

// turnsCollector exports the outcomes and durations of turns.
type turnsCollector struct{ turns *turnwatch.Node }

var (
	outcomesDesc = desc("turns_total", "Turns and queries that ended on this node.", "kind", "method", "cause", "outcome")
	durationDesc = desc("turn_duration_seconds", "Time that the handler of one turn or query ran on this node.", "kind", "method")
	incidentDesc = desc("turn_incidents_total",
		"Rare outcomes: a turn was dropped because its ask was rejected, a watch was refused, or a turn waited over a second for "+
			"memory for its asks.",
		"kind", "incident")
)

// Describe implements prometheus.Collector.
func (turnsCollector) Describe(ch chan<- *prometheus.Desc) {
	ch <- outcomesDesc
	ch <- durationDesc
	ch <- incidentDesc
}

// Collect implements prometheus.Collector. All outcomes of a cause appear together, because a counter that starts late hides
// its first increase.
func (c turnsCollector) Collect(ch chan<- prometheus.Metric) {
	for of, n := range c.turns.Incidents {
		ch <- counterOf(incidentDesc, n.Count.Load(), of.Kind, string(of.Incident))
	}
	for _, m := range c.turns.Methods {
		h := m.Seconds()
		if h.Count == 0 {
			continue
		}
		ch <- constHistogram(durationDesc, storage.Histogram(h), m.Kind, m.Name)
		for cause := range turnwatch.Causes {
			counts := m.Turns(cause)
			if counts == [turnwatch.Outcomes]uint64{} {
				continue
			}
			for outcome := range turnwatch.Outcomes {
				ch <- counterOf(outcomesDesc, counts[outcome], m.Kind, m.Name, cause.String(), outcome.String())
			}
		}
	}
}
