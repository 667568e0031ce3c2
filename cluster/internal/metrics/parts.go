package metrics

import (
	"runtime"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/cluster/transport"
)

// partsCollector exports the counters of a node's parts.
type partsCollector struct{ cfg *Config }

var (
	buildDesc    = desc("build_info", "Always 1; the labels say what runs.", "version", "go", "release")
	fsyncDesc    = desc("fsync_duration_seconds", "Time of the fsyncs of the node's write-ahead log.")
	commitDesc   = desc("commit_duration_seconds", "Time from taking a batch of writes until it was durable.")
	batchDesc    = desc("fsync_batch_writes", "Writes, of all partitions, that shared a batch.")
	bytesDesc    = desc("storage_bytes", "Size of the store: its files, recent writes in memory, and queued writes.", "type")
	logBytesDesc = desc("storage_log_bytes_total", "Bytes written to the write-ahead log.")
	writesDesc   = desc("storage_writes_total", "Atomic writes that the store has committed.")
	pressureDesc = desc("storage_queue_ratio", "Queued writes as a share of the limit.")

	checkedDesc  = desc("storage_check_bytes_total", "Bytes that the disk check has read.")
	passesDesc   = desc("storage_check_passes_total", "Times that the disk check has finished reading all files.")
	repairedDesc = desc("storage_repaired_files_total", "Damaged files that the node has repaired or replaced by itself.")
	damageDesc   = desc("storage_damage", "Damaged values and ranges of rows that await a repair.")

	membersDesc = desc("members", "Members as gossip sees them.", "state")
	healthDesc  = desc("gossip_health_score", "How well gossip keeps up; 0 is best.")

	clockDesc = desc("clock_ahead_seconds",
		"How far this node's wall clock is ahead of the median of the members' clocks; negative: it is behind.")

	linkedDesc     = desc("links", "Other nodes, by the state of the link to them.", "state")
	sentDesc       = desc("link_sent_total", "Messages sent to other nodes.", "lane")
	sentBytesDesc  = desc("link_sent_bytes_total", "Bytes sent to other nodes.", "lane")
	receivedDesc   = desc("link_received_total", "Messages received from other nodes.")
	queuedDesc     = desc("link_queued_bytes", "Bytes queued for other nodes.", "lane")
	droppedDesc    = desc("dead_letters_total", "Messages to other nodes that were dropped.", "reason")
	turnsDesc      = desc("handler_turns_total", "Turns and queries that ran on this node.", "kind", "method")
	turnTimeDesc   = desc("handler_seconds_total", "Time that the handlers of turns and queries ran on this node.", "kind", "method")
	loopDesc       = desc("loop_busy_seconds_total", "Time that a loop of the engine was busy. At a rate of 1, it limits the node.", "loop")
	workersDesc    = desc("workers", "Slow handlers that run outside the node's loop, and actors that wait to.", "state")
	offLoopDesc    = desc("worker_batches_total", "Batches of turns that ran outside the node's loop.")
	workerWaitDesc = desc("worker_wait_seconds_total", "Time that batches of turns waited for a worker.")

	linkRefusedDesc = desc("link_refused_total", "Connections of other nodes that were refused.")
)

// Describe implements prometheus.Collector.
func (c *partsCollector) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *partsCollector) Collect(ch chan<- prometheus.Metric) {
	ch <- gaugeOf(buildDesc, 1, c.cfg.Self.GetVersion(), runtime.Version(), c.cfg.Self.GetRelease())
	c.collectStore(ch)
	c.collectGossip(ch)
	c.collectLinks(ch)
	c.collectHandlers(ch)
}

func (c *partsCollector) collectHandlers(ch chan<- prometheus.Metric) {
	c.cfg.Engine.HandlerTimes(func(kind, method string, turns int64, total time.Duration) {
		ch <- counterOf(turnsDesc, uint64(turns), kind, method)
		ch <- prometheus.MustNewConstMetric(turnTimeDesc, prometheus.CounterValue, total.Seconds(), kind, method)
	})
	for i, busy := range c.cfg.Loops.Busy() {
		ch <- prometheus.MustNewConstMetric(loopDesc, prometheus.CounterValue, busy.Seconds(), strconv.Itoa(i))
	}
	s := c.cfg.Workers.Status()
	ch <- gaugeOf(workersDesc, float64(s.Busy), "busy")
	ch <- gaugeOf(workersDesc, float64(s.Waiting), "waiting")
	started, waited := c.cfg.Workers.Waits()
	ch <- counterOf(offLoopDesc, started)
	ch <- prometheus.MustNewConstMetric(workerWaitDesc, prometheus.CounterValue, waited.Seconds())
}

func (c *partsCollector) collectStore(ch chan<- prometheus.Metric) {
	m := c.cfg.Store.Metrics()
	ch <- constHistogram(fsyncDesc, m.SyncSeconds)
	ch <- constHistogram(commitDesc, m.CommitSeconds)
	ch <- constHistogram(batchDesc, m.GroupWrites)
	ch <- gaugeOf(bytesDesc, float64(m.DiskBytes), "disk")
	ch <- gaugeOf(bytesDesc, float64(m.MemTableBytes), "memtable")
	ch <- gaugeOf(bytesDesc, float64(m.QueueBytes), "queue")
	ch <- counterOf(logBytesDesc, m.LogBytes)
	ch <- counterOf(writesDesc, m.Writes)
	ch <- counterOf(checkedDesc, m.CheckedBytes)
	ch <- counterOf(passesDesc, m.CheckPasses)
	ch <- counterOf(repairedDesc, m.RepairedFiles)
	ch <- gaugeOf(damageDesc, float64(m.Damage))
	ch <- gaugeOf(pressureDesc, c.cfg.Store.Pressure())
}

func (c *partsCollector) collectGossip(ch chan<- prometheus.Metric) {
	count := map[gossip.State]int{}
	known := c.cfg.Gossip.Members()
	for _, m := range known {
		count[m.State]++
	}
	for _, state := range []gossip.State{gossip.Alive, gossip.Failed, gossip.Left} {
		ch <- gaugeOf(membersDesc, float64(count[state]), state.String())
	}
	ch <- gaugeOf(healthDesc, float64(c.cfg.Gossip.Health()))
	ch <- gaugeOf(clockDesc, members.ClockAhead(known)[c.cfg.Self.GetNodeId()].Seconds())
}

func (c *partsCollector) collectLinks(ch chan<- prometheus.Metric) {
	lanes := []transport.Lane{transport.Fast, transport.Bulk}
	var up, down, received uint64
	var sent, bytes, queued [2]uint64
	dropped := map[transport.Reason]uint64{} // a counter that starts late hides its first increase
	for reason := transport.DropDown; reason <= transport.DropIntercepted; reason++ {
		dropped[reason] = 0
	}
	for _, p := range c.cfg.Links.Peers() {
		if p.Up {
			up++
		} else if p.Known {
			down++
		}
		received += p.Received
		for i, lane := range lanes {
			sent[i] += p.Sent[lane]
			bytes[i] += p.SentBytes[lane]
			queued[i] += p.Queued[lane]
		}
		for reason, n := range p.Dropped {
			dropped[reason] += n
		}
	}
	ch <- gaugeOf(linkedDesc, float64(up), "up")
	ch <- gaugeOf(linkedDesc, float64(down), "down")
	ch <- counterOf(receivedDesc, received)
	for i, lane := range lanes {
		ch <- counterOf(sentDesc, sent[i], lane.String())
		ch <- counterOf(sentBytesDesc, bytes[i], lane.String())
		ch <- gaugeOf(queuedDesc, float64(queued[i]), lane.String())
	}
	for reason, n := range dropped {
		ch <- counterOf(droppedDesc, n, strings.ReplaceAll(reason.String(), " ", "_"))
	}
	ch <- counterOf(linkRefusedDesc, c.cfg.Links.Stats().Refused)
}
