package metrics

import (
	"runtime"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/cluster/transport"
)

// partsCollector exports the counters of a node's parts.
type partsCollector struct {
	cfg   *Config
	build prometheus.Metric

	fsync, commit, batch              *prometheus.Desc
	bytes, logBytes, writes           *prometheus.Desc
	pressure                          *prometheus.Desc
	members, health, linked           *prometheus.Desc
	clock                             *prometheus.Desc
	checked, passes, repaired, damage *prometheus.Desc
	sent, sentBytes, received         *prometheus.Desc
	queued, dropped, linkRefused      *prometheus.Desc
	turns, turnTime                   *prometheus.Desc
	workers, workerWait, offLoop      *prometheus.Desc
}

func newPartsCollector(cfg *Config) *partsCollector {
	return &partsCollector{
		cfg: cfg,
		build: prometheus.MustNewConstMetric(
			desc("build_info", "Always 1; the labels say what runs.", "version", "go"),
			prometheus.GaugeValue, 1, cfg.Self.GetVersion(), runtime.Version()),

		fsync:    desc("fsync_duration_seconds", "Time of the fsyncs of the node's write-ahead log."),
		commit:   desc("commit_duration_seconds", "Time from taking a batch of writes until it was durable."),
		batch:    desc("fsync_batch_writes", "Writes, of all partitions, that shared a batch."),
		bytes:    desc("storage_bytes", "Size of the store: its files, recent writes in memory, and queued writes.", "type"),
		logBytes: desc("storage_log_bytes_total", "Bytes written to the write-ahead log."),
		writes:   desc("storage_writes_total", "Writes committed, each one whole or not at all."),
		pressure: desc("storage_queue_ratio", "Queued writes as a share of the limit."),

		checked:  desc("storage_check_bytes_total", "Bytes that the disk check has read."),
		passes:   desc("storage_check_passes_total", "Times that the disk check has finished reading all files."),
		repaired: desc("storage_repaired_files_total", "Damaged files that the node has repaired or replaced by itself."),
		damage:   desc("storage_damage", "Damaged values and ranges of rows that await a repair."),

		members: desc("members", "Members as gossip sees them.", "state"),
		health:  desc("gossip_health_score", "How well gossip keeps up; 0 is best."),

		clock: desc("clock_ahead_seconds",
			"How far this node's wall clock is ahead of the median of the members' clocks; negative: it is behind."),

		linked:     desc("links", "Other nodes, by the state of the link to them.", "state"),
		sent:       desc("link_sent_total", "Messages sent to other nodes.", "lane"),
		sentBytes:  desc("link_sent_bytes_total", "Bytes sent to other nodes.", "lane"),
		received:   desc("link_received_total", "Messages received from other nodes."),
		queued:     desc("link_queued_bytes", "Bytes queued for other nodes.", "lane"),
		dropped:    desc("dead_letters_total", "Messages to other nodes that were dropped.", "reason"),
		turns:      desc("handler_turns_total", "Turns and queries that ran on this node.", "kind", "method"),
		turnTime:   desc("handler_seconds_total", "Time that the handlers of turns and queries ran on this node.", "kind", "method"),
		workers:    desc("workers", "Slow handlers that run outside the node's loop, and actors that wait to.", "state"),
		offLoop:    desc("worker_batches_total", "Batches of turns that ran outside the node's loop."),
		workerWait: desc("worker_wait_seconds_total", "Time that batches of turns waited for a worker."),

		linkRefused: desc("link_refused_total", "Connections of other nodes that were refused."),
	}
}

// Describe implements prometheus.Collector.
func (c *partsCollector) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *partsCollector) Collect(ch chan<- prometheus.Metric) {
	ch <- c.build
	c.collectStore(ch)
	c.collectGossip(ch)
	c.collectLinks(ch)
	c.collectHandlers(ch)
}

func (c *partsCollector) collectHandlers(ch chan<- prometheus.Metric) {
	c.cfg.Engine.HandlerTimes(func(kind, method string, turns int64, total time.Duration) {
		ch <- counterOf(c.turns, uint64(turns), kind, method)
		ch <- prometheus.MustNewConstMetric(c.turnTime, prometheus.CounterValue, total.Seconds(), kind, method)
	})
	s := c.cfg.Workers.Status()
	ch <- gaugeOf(c.workers, float64(s.Busy), "busy")
	ch <- gaugeOf(c.workers, float64(s.Waiting), "waiting")
	started, waited := c.cfg.Workers.Waits()
	ch <- counterOf(c.offLoop, started)
	ch <- prometheus.MustNewConstMetric(c.workerWait, prometheus.CounterValue, waited.Seconds())
}

func (c *partsCollector) collectStore(ch chan<- prometheus.Metric) {
	m := c.cfg.Store.Metrics()
	ch <- constHistogram(c.fsync, m.SyncSeconds)
	ch <- constHistogram(c.commit, m.CommitSeconds)
	ch <- constHistogram(c.batch, m.GroupWrites)
	ch <- gaugeOf(c.bytes, float64(m.DiskBytes), "disk")
	ch <- gaugeOf(c.bytes, float64(m.MemTableBytes), "memtable")
	ch <- gaugeOf(c.bytes, float64(m.QueueBytes), "queue")
	ch <- counterOf(c.logBytes, m.LogBytes)
	ch <- counterOf(c.writes, m.Writes)
	ch <- counterOf(c.checked, m.CheckedBytes)
	ch <- counterOf(c.passes, m.CheckPasses)
	ch <- counterOf(c.repaired, m.RepairedFiles)
	ch <- gaugeOf(c.damage, float64(m.Damage))
	ch <- gaugeOf(c.pressure, c.cfg.Store.Pressure())
}

func (c *partsCollector) collectGossip(ch chan<- prometheus.Metric) {
	count := map[gossip.State]int{}
	known := c.cfg.Gossip.Members()
	for _, m := range known {
		count[m.State]++
	}
	for _, state := range []gossip.State{gossip.Alive, gossip.Failed, gossip.Left} {
		ch <- gaugeOf(c.members, float64(count[state]), state.String())
	}
	ch <- gaugeOf(c.health, float64(c.cfg.Gossip.Health()))
	ch <- gaugeOf(c.clock, members.ClockAhead(known)[c.cfg.Self.GetNodeId()].Seconds())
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
	ch <- gaugeOf(c.linked, float64(up), "up")
	ch <- gaugeOf(c.linked, float64(down), "down")
	ch <- counterOf(c.received, received)
	for i, lane := range lanes {
		ch <- counterOf(c.sent, sent[i], lane.String())
		ch <- counterOf(c.sentBytes, bytes[i], lane.String())
		ch <- gaugeOf(c.queued, float64(queued[i]), lane.String())
	}
	for reason, n := range dropped {
		ch <- counterOf(c.dropped, n, strings.ReplaceAll(reason.String(), " ", "_"))
	}
	ch <- counterOf(c.linkRefused, c.cfg.Links.Stats().Refused)
}
