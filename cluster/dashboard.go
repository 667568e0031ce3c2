package cluster

import (
	"context"
	"net/http"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/dashboard"
	"github.com/ringmaster/ringmaster/cluster/overview"
	"github.com/ringmaster/ringmaster/messages"
)

// newFeed returns the live data of the dashboard. It is used once the server runs.
func (n *Node) newFeed(others http.RoundTripper) *overview.Feed {
	return overview.New(overview.Config{
		Status: view{n}.Status, Usage: n.usage, Others: n.peerAPI(others), Chaos: n.cfg.AllowChaos, Logger: n.logger,
		Calls: func() []api.CallStats { return n.server.CallStats() }, Masterships: n.masterships.list,
		Timeline: n.timeline(others).Events, Revision: n.timelineRevision, LastLoss: n.journal.LastLoss,
		Events: func(ctx context.Context, from string, emit func(api.RingEventView, bool)) error {
			return n.server.FollowRingEvents(ctx, from, emit)
		},
	})
}

func (n *Node) peerAPI(others http.RoundTripper) api.Peers {
	return api.Peers{Transport: others, Secure: n.cfg.currentAPITLS() != nil}
}

// firstVerdict returns the verdict for a page; nil if its client may not see it, or if it takes
// longer than the page's script would.
func (n *Node) firstVerdict(r *http.Request) *dashboard.Verdict {
	if !n.server.MayView(r) {
		return nil
	}
	const patience = 250 * time.Millisecond
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	h := n.feed.Health(ctx)
	if h == nil {
		return nil
	}
	return &dashboard.Verdict{Word: h.Word, Headline: h.Headline, Reasons: h.Reasons}
}

// memberOrigins returns the origins of the members in the ring's table, as browsers write
// them. A page of the dashboard continues at another member when its node fails.
func (n *Node) memberOrigins() []string {
	scheme := "http://"
	if n.cfg.currentAPITLS() != nil {
		scheme = "https://"
	}
	var origins []string
	for _, m := range n.engine.Table().GetMembers() {
		if address := m.GetApiAddress(); address != "" {
			origins = append(origins, scheme+address)
		}
	}
	return origins
}

// usage returns the fsync times of the store and the memory of the process.
func (n *Node) usage() (fsync api.Histogram, memoryBytes uint64) {
	sync := n.store.Metrics().SyncSeconds
	sample := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(sample)
	return api.Histogram{Bounds: sync.Bounds, Counts: sync.Counts, Count: sync.Count, Sum: sync.Sum}, sample[0].Value.Uint64() - sample[1].Value.Uint64()
}

// mastershipsMax limits the recorded changes: several failovers of all partitions, by default.
const mastershipsMax = 10_000

// mastershipLog records the changes of masters that this node sees.
type mastershipLog struct {
	// route and masters, by node ID, are those of the previous tick.
	route   *messages.Route
	masters []string

	mu      sync.Mutex
	changes []api.MastershipChange
	// lost counts how often a partition lost its master, to another node or to none.
	lost uint64
}

// check compares the masters with those of the tick before. It reports whether the route
// changed.
func (l *mastershipLog) check(route *messages.Route, table *messages.Table, now time.Time) bool {
	if route == l.route {
		return false
	}
	l.route = route
	name := func(id string) string {
		if id == "" {
			return ""
		}
		return ring.NameOf(table, id)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.masters = append(l.masters, make([]string, max(0, len(route.GetMasters())-len(l.masters)))...)
	for i, master := range route.GetMasters() {
		if before := l.masters[i]; before != master {
			if before != "" {
				l.lost++
			}
			l.changes = append(l.changes, api.MastershipChange{
				Time: now.UTC().Truncate(time.Millisecond), Partition: uint64(i), From: name(before), To: name(master),
			})
			l.masters[i] = master
		}
	}
	if len(l.changes) > 2*mastershipsMax {
		l.changes = append([]api.MastershipChange(nil), l.changes[len(l.changes)-mastershipsMax:]...)
	}
	return true
}

// count returns how often a partition lost its master.
func (l *mastershipLog) count() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lost
}

// revision changes with the list.
func (l *mastershipLog) revision() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return uint64(len(l.changes))
}

// list returns the newest changes, oldest first.
func (l *mastershipLog) list() []api.MastershipChange {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]api.MastershipChange{}, l.changes[max(0, len(l.changes)-mastershipsMax):]...)
}
