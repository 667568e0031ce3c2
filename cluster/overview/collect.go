package overview

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const (
	// nodesPerSecond limits the requests to other nodes in a large cluster.
	nodesPerSecond = 20
	// askTimeout limits one request, answerWait how long an update waits for the responses.
	askTimeout = time.Second
	answerWait = 200 * time.Millisecond
)

// collector asks the nodes for their reports and merges them. One goroutine uses it.
type collector struct {
	cfg *Config
	// life ends pending requests, and asking waits for their ends.
	life    context.Context //nolint:containedctx // the life of the feed, not of a request
	asking  sync.WaitGroup
	members map[string]*member
	traffic traffic
	owner   ownerReports
	// waited is how long the last snapshot waited for other nodes.
	waited   time.Duration
	failover tracker
	// revisions maps a node's ID to the revision of its history in the last snapshot.
	revisions map[string]uint64
	// health is the one shown last, and lowSince is for settled.
	health   *Health
	lowSince time.Time
}

// member is what the collector knows about another node.
type member struct {
	// asked is when the last request began, and pending is set until it ends.
	asked   time.Time
	pending chan struct{}
	// unlinked is when this node lost its link to it; zero: they are linked.
	unlinked time.Time

	mu sync.Mutex
	// report is the newest one, reported when its request began. failed: the last request
	// failed.
	report   *apitypes.NodeReport
	reported time.Time
	failed   bool
}

func (c *collector) init(life context.Context, cfg *Config) {
	c.life = life
	c.cfg = cfg
	c.members = map[string]*member{}
	c.traffic = traffic{nodes: map[string]*nodeTraffic{}}
	c.failover.changes = cfg.Masterships
}

// collect returns the cluster's state now. broken has the times when links to other nodes broke.
func (c *collector) collect(ctx context.Context, now time.Time, broken map[string]time.Time) (*Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	began := time.Now()
	own, err := c.cfg.Status(ctx)
	if err != nil {
		return nil, err
	}
	c.ask(own, now)
	c.waited = time.Since(began)

	reports := c.reports(own)
	views := map[string]*apitypes.Status{own.NodeID: own}
	for id, r := range reports {
		r.Status.Epoch = min(r.Status.Epoch, own.Epoch) // only this node's view has all partitions
		views[id] = r.Status
	}
	c.markSilent(own, reports)
	merged := operator.Merge(own, views)
	c.owner.addTo(merged)

	reports[own.NodeID] = c.cfg.report(own)
	c.revisions = map[string]uint64{}
	for id, r := range reports {
		c.revisions[id] = r.Revision
	}
	c.traffic.add(reports, now)
	c.health = settled(c.health, healthOf(merged), &c.lowSince, now)
	p := &Snapshot{
		Time: now.UTC().Truncate(time.Millisecond), Cluster: clusterOf(own, merged, c.cfg), Health: c.health,
		Members: c.membersOf(merged, reports), Load: c.traffic.load(now),
		Methods: c.traffic.methods(merged, now), Failing: failingOf(views), Contended: apitypes.MostContended(views),
	}
	p.Lists = c.traffic.lists
	p.Partitions, p.Rates = partitionsOf(merged)
	if node, at := c.cfg.LastLoss(); now.Sub(at) > electedFirst {
		c.failover.recall(node, at)
	}
	p.Failover = c.failover.follow(merged, time.Now(), broken) // after the reports arrived
	return p, nil
}

// roundOf is the time between two requests to the same node.
func roundOf(members int) time.Duration {
	return max(period, time.Duration(members)*time.Second/nodesPerSecond)
}

// ask requests the reports of the other members, and waits a moment for them.
func (c *collector) ask(own *apitypes.Status, now time.Time) {
	every := roundOf(len(own.Members))
	urgent := false
	known := map[string]bool{}
	for i := range own.Members {
		m := &own.Members[i]
		known[m.NodeID] = true
		if m.Self || m.APIAddress == "" {
			continue
		}
		mem := c.members[m.NodeID]
		if mem == nil {
			mem = &member{}
			c.members[m.NodeID] = mem
		}
		switch {
		case m.Linked:
			mem.unlinked = time.Time{}
		case mem.unlinked.IsZero():
			mem.unlinked, urgent = now, true // the others know whether it is down or only this link
		}
	}
	var pending []chan struct{}
	for i := range own.Members {
		m := &own.Members[i]
		mem := c.members[m.NodeID]
		if mem == nil || m.Self || m.State == "left" {
			continue
		}
		if mem.pending != nil {
			select {
			case <-mem.pending:
				mem.pending = nil
			default:
			}
		}
		// A tenth of a period early, so that each update has new reports.
		if mem.pending == nil && (urgent || now.Sub(mem.asked) >= every-period/10) {
			mem.asked = now
			mem.pending = make(chan struct{})
			done, address := mem.pending, m.APIAddress
			c.asking.Go(func() { c.askOne(mem, address, now, done) })
		}
		if mem.pending != nil {
			pending = append(pending, mem.pending)
		}
	}
	for id := range c.members {
		if !known[id] {
			delete(c.members, id)
		}
	}
	patience := time.NewTimer(answerWait)
	defer patience.Stop()
	for _, p := range pending {
		select {
		case <-p:
		case <-patience.C:
			return
		}
	}
}

// askOne requests the report of one member.
func (c *collector) askOne(mem *member, address string, now time.Time, done chan struct{}) {
	defer close(done)
	ctx, cancel := context.WithTimeout(c.life, askTimeout)
	defer cancel()
	report := &apitypes.NodeReport{}
	err := c.cfg.Others.Get(ctx, address, api.DashboardNodePath, report)
	mem.mu.Lock()
	defer mem.mu.Unlock()
	mem.failed = err != nil || report.Status == nil
	if !mem.failed {
		mem.report, mem.reported = report, now
	}
}

// reports returns the newest reports of the members that answer.
func (c *collector) reports(own *apitypes.Status) map[string]*apitypes.NodeReport {
	found := map[string]*apitypes.NodeReport{}
	for id, mem := range c.members {
		mem.mu.Lock()
		if !mem.failed && mem.report != nil && id != own.NodeID && mem.report.Status.NodeID == id {
			found[id] = mem.report
		}
		mem.mu.Unlock()
	}
	return found
}

// markSilent corrects the ring owner's report, which is some seconds old: a node that does
// not answer, and that no other node has a link to, is down.
func (c *collector) markSilent(own *apitypes.Status, reports map[string]*apitypes.NodeReport) {
	if own.Health == nil {
		return
	}
	for i := range own.Health.Members {
		h := &own.Health.Members[i]
		mem := c.members[h.NodeID]
		if mem == nil || mem.unlinked.IsZero() || reports[h.NodeID] != nil {
			continue
		}
		h.Silent = !slices.ContainsFunc(own.Members, func(m apitypes.MemberStatus) bool {
			r := reports[m.NodeID]
			return r != nil && !c.members[m.NodeID].reportedBefore(mem.unlinked) &&
				slices.ContainsFunc(r.Status.Members, func(o apitypes.MemberStatus) bool { return o.NodeID == h.NodeID && o.Linked })
		})
	}
}

func (mem *member) reportedBefore(t time.Time) bool {
	mem.mu.Lock()
	defer mem.mu.Unlock()
	return mem.reported.Before(t)
}

func (c *collector) membersOf(merged *operator.ClusterStatus, reports map[string]*apitypes.NodeReport) []Member {
	masters, system := map[string]int{}, map[string]int{}
	for i := range merged.Partitions {
		p := &merged.Partitions[i]
		if p.ID != 0 {
			masters[p.Master]++
			continue
		}
		for _, r := range p.Replicas {
			if !r.Arriving {
				system[r.Node] = 1
			}
		}
	}
	list := make([]Member, 0, len(merged.Members))
	for i := range merged.Members {
		m := &merged.Members[i]
		out := Member{
			Name: m.Name, NodeID: m.NodeID, Zone: m.Zone, State: m.State, Release: m.Release,
			Since: m.Since.UTC().Truncate(time.Millisecond), Standing: m.Standing,
			StandingSince: m.StandingSince, StandingReason: m.StandingReason, APIAddress: m.APIAddress, Version: m.Version,
			RTTMillis: activity.ThreeDigits(m.RTTMillis),
			Masters:   masters[m.Name], Copies: max(m.Copies-system[m.Name], 0), Arriving: m.Arriving, Leaving: m.Leaving,
		}
		if r := reports[m.NodeID]; r != nil {
			out.Answers = true
			out.Started = r.Status.Started.UTC().Truncate(time.Millisecond)
			out.MemoryBytes = rounded(r.MemoryBytes)
			out.FsyncP99Millis = activity.ThreeDigits(c.traffic.fsync(m.NodeID, 0.99))
			out.Sockets, out.Memberships = r.Sockets, r.Memberships
		}
		list = append(list, out)
	}
	return list
}

// failingOf lists the actors whose handlers failed recently.
func failingOf(views map[string]*apitypes.Status) []Failing {
	list := []Failing{}
	for _, v := range views {
		for i := range v.Partitions {
			for _, t := range v.Partitions[i].Troubled {
				list = append(list, Failing{FailingActor: t, Node: v.Name})
			}
		}
	}
	slices.SortStableFunc(list, func(a, b Failing) int {
		return cmp.Or(cmp.Compare(b.RestsMillis, a.RestsMillis), cmp.Compare(a.AgoMillis, b.AgoMillis), cmp.Compare(a.Actor, b.Actor))
	})
	return list[:min(len(list), failingMax)]
}

// failingMax limits the listed actors.
const failingMax = 100
