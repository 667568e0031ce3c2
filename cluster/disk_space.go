package cluster

import (
	"fmt"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/storage"
)

func (n *Node) diskFull() bool { return n.store.Space().Full }

// diskAlerts reports the node's own disk, and the full disks that make its masters reject
// writes. One full disk of three fails no call.
func (n *Node) diskAlerts(blocking []string) []api.Alert {
	const fix = "free space or enlarge the disk; see 'ringmaster explain " + api.ErrorIDDiskNearlyFull + "'"
	var alerts []api.Alert
	switch s := n.store.Space(); {
	case s.Full:
		alerts = append(alerts, api.Alert{Name: "disk_full", Fix: fix, Message: fmt.Sprintf(
			"the disk of %s is nearly full: %d MiB are free, and the node takes no more data until %d MiB are", n.Name(), s.Free>>20, s.Reserve>>20)})
	case s.Low:
		alerts = append(alerts, api.Alert{Name: "disk_low", Fix: fix, Message: fmt.Sprintf(
			"the disk of %s is low on space: %d MiB are free, and the node takes no more data below %d MiB", n.Name(), s.Free>>20, s.Reserve>>20)})
	}
	if len(blocking) > 0 {
		alerts = append(alerts, api.Alert{
			Name: "writes_rejected", Fix: fix, FailsCalls: true,
			Message: "commands are rejected because the disk is nearly full on " + strings.Join(blocking, ", ") + "; queries and deletions work",
		})
	}
	return alerts
}

// spaceCollector exports the free space of a store. A store in memory reports zeros.
type spaceCollector struct {
	store                          *storage.Store
	free, size, reserve, low, full *prometheus.Desc
}

func newSpaceCollector(store *storage.Store) *spaceCollector {
	desc := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("ringmaster_disk_"+name, help, nil, nil)
	}
	return &spaceCollector{
		store:   store,
		free:    desc("free_bytes", "Available space on the file system of the data directory."),
		size:    desc("size_bytes", "Size of the file system of the data directory."),
		reserve: desc("reserve_bytes", "Free space below which the node takes no more data."),
		low:     desc("low", "1 if the free space is near or below the reserve."),
		full:    desc("full", "1 if the node takes no more data because its disk is nearly full."),
	}
}

// Describe implements prometheus.Collector.
func (c *spaceCollector) Describe(ch chan<- *prometheus.Desc) { prometheus.DescribeByCollect(c, ch) }

// Collect implements prometheus.Collector.
func (c *spaceCollector) Collect(ch chan<- prometheus.Metric) {
	s := c.store.Space()
	ch <- gaugeOf(c.free, float64(s.Free))
	ch <- gaugeOf(c.size, float64(s.Total))
	ch <- gaugeOf(c.reserve, float64(s.Reserve))
	flag := map[bool]float64{true: 1}
	ch <- gaugeOf(c.low, flag[s.Low])
	ch <- gaugeOf(c.full, flag[s.Full])
}
