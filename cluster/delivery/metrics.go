package delivery

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/messages"
)

type metrics struct {
	attempts                                *prometheus.CounterVec
	lag                                     *prometheus.HistogramVec
	queued, failing, stopped, stalled, gaps *prometheus.Desc
}

func newMetrics() metrics {
	const prefix, label = "ringmaster_subscription_", "subscription"
	gauge := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc(prefix+name, help+" Covers the partitions that this node masters.", []string{label}, nil)
	}
	return metrics{
		attempts: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: prefix + "attempts_total", Help: "Attempts to deliver an event or a batch of changes, by result: ok or failed.",
		}, []string{label, "result"}),
		// From 5 ms to about 14 hours, since retries can delay an event that long.
		lag: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: prefix + "lag_seconds", Help: "Time from an event to its delivery.", Buckets: prometheus.ExponentialBuckets(0.005, 5, 11),
		}, []string{label}),
		queued:  gauge("queued_events", "Undelivered events in queues."),
		failing: gauge("failing_events", "Events whose last attempt failed."),
		stopped: gauge("stopped_partitions", "Partitions that read no new events, because they are paused or their queues are full."),
		stalled: gauge("stalled_partitions", "Partitions that read no new events, because their queues are full."),
		gaps:    gauge("gaps", "How often events expired unread or were lost in a recovery, or a change feed started a new copy."),
	}
}

func (m *metrics) attempted(to *messages.Subscription, e *messages.OutboundEvent, err error) {
	if err != nil {
		m.attempts.WithLabelValues(to.GetName(), "failed").Inc()
		return
	}
	if changes := e.GetBatch().GetChanges(); len(changes) > 0 && changes[0].GetType() == messages.ChangeType_CHANGE_TYPE_HEARTBEAT {
		return
	}
	m.attempts.WithLabelValues(to.GetName(), "ok").Inc()
	m.lag.WithLabelValues(to.GetName()).Observe(max(time.Since(timeOf(e.GetEvent().GetTime())), 0).Seconds())
}

// Describe implements prometheus.Collector.
func (s *Service) Describe(ch chan<- *prometheus.Desc) {
	m := &s.metrics
	m.attempts.Describe(ch)
	m.lag.Describe(ch)
	for _, d := range []*prometheus.Desc{m.queued, m.failing, m.stopped, m.stalled, m.gaps} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (s *Service) Collect(ch chan<- prometheus.Metric) {
	m := &s.metrics
	m.attempts.Collect(ch)
	m.lag.Collect(ch)
	type series struct {
		desc *prometheus.Desc
		name string
	}
	sums := map[series]uint64{}
	s.run(func() {
		s.deliverer.Cursors(func(c *messages.SubscriptionCursor) {
			name := c.GetSubscription().GetName()
			stopped, stalled := uint64(0), uint64(0)
			if s.definition(c.GetSubscription()).Paused {
				stopped = 1
			} else if subscription.Full(c) {
				stopped, stalled = 1, 1
			}
			queued, failing := subscription.Count(c)
			sums[series{m.queued, name}] += queued
			sums[series{m.failing, name}] += failing
			sums[series{m.stopped, name}] += stopped
			sums[series{m.stalled, name}] += stalled
			sums[series{m.gaps, name}] += c.GetGaps()
		})
	})
	for k, sum := range sums {
		ch <- prometheus.MustNewConstMetric(k.desc, prometheus.GaugeValue, float64(sum), k.name)
	}
}
