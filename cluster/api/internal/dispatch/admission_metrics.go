package dispatch

import "github.com/prometheus/client_golang/prometheus"

// Collectors returns the metrics of a queue.
func (q *AdmissionQueue) Collectors() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "ringmaster_memory_calls_bytes", Help: "Estimated memory of the calls of clients that run or wait on this node.",
		}, func() float64 {
			running, waiting := q.Bytes()
			return float64(running + waiting)
		}),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_delayed_calls_total", Help: "Calls that waited for memory.",
		}, func() float64 { return float64(q.delayed.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_rejected_calls_total", Help: "Calls that were rejected because they got no memory in time.",
		}, func() float64 { return float64(q.rejected.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "ringmaster_memory_unread_replies_bytes",
			Help: "Large responses over HTTP and gRPC that wait for their clients to read them.",
		}, func() float64 { return float64(q.Responses.bytes.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "ringmaster_memory_dropped_replies_total",
			Help: "Responses that were dropped because their clients read nothing while memory was short.",
		}, func() float64 { return float64(q.Responses.dropped.Load()) }),
	}
}
