package status

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const (
	// otherClusterLasts is how long a meeting counts. Gossip tries a refused address again about every 5 s.
	otherClusterLasts = 15 * time.Second
	// meetingsMax limits the meetings that a node remembers.
	meetingsMax = 64
)

// OtherClusters remembers the nodes of other clusters that gossip has met. Its zero value is ready, and safe for concurrent use.
type OtherClusters struct {
	mu   sync.Mutex
	last map[meeting]time.Time
}

type meeting struct{ clusterID, address string }

// Met is for gossip.Config.MetCluster.
func (o *OtherClusters) Met(clusterID, address string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.last == nil {
		o.last = map[meeting]time.Time{}
	}
	now := time.Now()
	o.forgetOld(now)
	// The ID comes from the network.
	m := meeting{fmt.Sprintf("%.64q", clusterID), address}
	if _, known := o.last[m]; known || len(o.last) < meetingsMax {
		o.last[m] = now
	}
}

func (o *OtherClusters) forgetOld(now time.Time) {
	maps.DeleteFunc(o.last, func(_ meeting, at time.Time) bool { return now.Sub(at) > otherClusterLasts })
}

// alerts reports each other cluster. Neither side can tell which cluster has the data that the operator wants.
func (o *OtherClusters) alerts(own string, now time.Time) (alerts []apitypes.Alert) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.forgetOld(now)
	addresses := map[string][]string{}
	for m := range o.last {
		addresses[m.clusterID] = append(addresses[m.clusterID], m.address)
	}
	for _, id := range slices.Sorted(maps.Keys(addresses)) {
		alerts = append(alerts, apitypes.Alert{
			Name: "other_cluster", Degrades: true,
			Message: fmt.Sprintf("another cluster, %s, runs at %s; this one is %q. They have different data, and clients may reach either",
				id, strings.Join(withoutBareHosts(addresses[id]), ", "), own),
			Fix: "keep all data directories; correct --join, or stop the nodes of the cluster that you don't want; " +
				"see 'ringmaster explain " + apitypes.ErrorIDOtherCluster + "'",
		})
	}
	return alerts
}

// withoutBareHosts sorts addresses, and leaves out each host that is also listed with a port.
func withoutBareHosts(addresses []string) []string {
	withPort := map[string]bool{}
	for _, address := range addresses {
		if host, _, err := net.SplitHostPort(address); err == nil {
			withPort[host] = true
		}
	}
	slices.Sort(addresses)
	return slices.DeleteFunc(addresses, func(address string) bool { return withPort[address] })
}
