package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Metrics of what needs an operator. They come from the ring owner, so all nodes have the same values;
// without its report they are 0.
var (
	failingDesc = desc("failing_work",
		"Timers, sends and tasks that keep failing or wait for another program; the same on every node.", "type")
	overdueTimersDesc = desc("timers_overdue",
		"Timers that have been due for more than 30 s; the same on every node.")
	stalledSendsDesc = desc("sends_stalled",
		"Sends that have been undelivered for more than 30 s; the same on every node.")
	newerActorsDesc = desc("actors_refused",
		"Actors that are refused because a newer behavior version wrote them; the same on every node.")
	blockedPartitionsDesc = desc("partitions_blocked",
		"Partitions whose master does not serve calls; the same on every node.")
	refusedKindsDesc = desc("kinds_refused",
		"Kinds whose calls masters refuse because the nodes run different programs; the same on every node.")
	fullTopicsDesc = desc("topics_full",
		"Topics that refuse publishers, because all their subscribers lag; the same on every node.")
	topicLagDesc = desc("topic_lag_messages",
		"The most messages that a topic keeps, which is at least the lag of its slowest subscriber; the same on every node.")
	timeAheadDesc = desc("actor_time_ahead_seconds",
		"How far the time that actors see is ahead of the nodes' clocks, if by 5 s or more; the same on every node.")
)

func describeBacklog(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		failingDesc, overdueTimersDesc, stalledSendsDesc, newerActorsDesc, blockedPartitionsDesc, refusedKindsDesc, timeAheadDesc,
		fullTopicsDesc, topicLagDesc,
	} {
		ch <- d
	}
}

func collectBacklog(ch chan<- prometheus.Metric, h *apitypes.HealthStatus) {
	var b apitypes.Backlog
	if h.Backlog != nil {
		b = *h.Backlog
	}
	var refused, blocked uint64
	for _, n := range b.Newer {
		refused += n.Count
	}
	for i := range h.Partitions {
		if h.Partitions[i].Blocked != "" {
			blocked++
		}
	}
	ch <- gaugeOf(failingDesc, float64(b.FailingTimers), "timer")
	ch <- gaugeOf(failingDesc, float64(b.FailingSends), "send")
	ch <- gaugeOf(failingDesc, float64(b.FailingTasks), "task")
	ch <- gaugeOf(overdueTimersDesc, float64(b.OverdueTimers))
	ch <- gaugeOf(stalledSendsDesc, float64(b.StalledSends))
	ch <- gaugeOf(newerActorsDesc, float64(refused))
	ch <- gaugeOf(blockedPartitionsDesc, float64(blocked))
	ch <- gaugeOf(refusedKindsDesc, float64(len(b.RefusedKinds)))
	ch <- gaugeOf(fullTopicsDesc, float64(b.FullTopics))
	ch <- gaugeOf(topicLagDesc, float64(b.TopicLag))
	ch <- gaugeOf(timeAheadDesc, float64(b.TimeAheadMillis)/1000)
}
