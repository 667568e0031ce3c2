package cluster

import (
	"context"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/dashboard"
	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/internal/metrics"
	"github.com/ringmaster/ringmaster/cluster/overview"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
)

// openActivity prepares the counts of turns, and the record of the node's load and releases.
func (p *parts) openActivity() {
	p.turns = turnwatch.New(p.cfg.Behaviors)
	p.turns.Clock = func() int64 { return int64(time.Since(p.started)) }
	p.activity = activity.Open(activity.Config{
		Dir: p.cfg.Dir, Node: p.self.GetName(), Release: p.cfg.Release,
		Checksum: machine.Checksum(), Source: machine.Release(), Platform: machine.Platform,
		Calls: p.callStats, Turns: p.turnStats, Logger: p.logger,
	}, p.started)
}

func (p *parts) activityAlerts() []apitypes.Alert {
	return append(p.activity.Alerts(), activity.IncidentAlerts(p.self.GetName(), p.turns)...)
}

func (p *parts) callStats() []api.CallStats { return p.server.CallStats() }

func (p *parts) turnStats() []api.CallStats { return activity.TurnStats(p.turns) }

// openFeed creates the live data of the dashboard. The feed uses the server only once it has viewers.
func (p *parts) openFeed(o *opening) {
	o.timeline = p.history.Timeline(p.started, p.audit, o.others.Get)
	p.feed = overview.New(overview.Config{
		Status: p.status.Status, Others: o.others, Chaos: p.cfg.AllowChaos, Logger: p.logger,
		Masterships: p.history.Masterships.List, Timeline: o.timeline.Events, LastLoss: p.history.Journal.LastLoss,
		Revision: func() uint64 { return p.history.Revision() + p.audit.Revision() },
		Usage:    func() (api.Histogram, uint64) { return metrics.Usage(p.store) },
		Calls:    p.callStats,
		Turns:    p.turnStats,
		Tasks:    p.attempts.Stats,
		Lists:    func() (_, _ []api.CallStats) { return p.server.ListStats() },
		Sockets:  func() (int, int) { return p.server.Connections() },
		Own: func(ctx context.Context, path string, into any) error {
			return o.others.Get(ctx, p.self.GetApiAddress(), path, into)
		},
		Events: func(ctx context.Context, from string, emit func(api.RingEventView, bool)) error {
			return p.server.FollowRingEvents(ctx, from, emit)
		},
	})
}

// firstVerdict returns the verdict for a page, or nil if its client may not see it, or if it takes
// longer than the page's script would.
func (p *parts) firstVerdict(r *http.Request) *dashboard.Verdict {
	if !p.server.MayView(r) {
		return nil
	}
	const timeout = 250 * time.Millisecond
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	h := p.feed.Health(ctx)
	if h == nil {
		return nil
	}
	return &dashboard.Verdict{Word: h.Word, Headline: h.Headline, Reasons: h.Reasons}
}

// memberOrigins returns the origins of the members in the ring's table, as browsers write
// them. A page of the dashboard continues at another member when its node fails.
func (p *parts) memberOrigins() []string {
	scheme := "http://"
	if p.trust.Secure() {
		scheme = "https://"
	}
	var origins []string
	for _, m := range p.engine.Table().GetMembers() {
		if address := m.GetApiAddress(); address != "" {
			origins = append(origins, scheme+address)
		}
	}
	return origins
}
