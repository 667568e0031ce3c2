package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Dashboard computes what the dashboard shows. Its methods are safe for concurrent use.
type Dashboard interface {
	// Watch returns the messages of a stream, each a server-sent event that is ready to be
	// written. They continue after the event with the given ID if it is known, else they
	// begin with a snapshot. The channel is closed if its reader is too slow, and when the
	// node stops. The caller calls stop at the end.
	Watch(lastEventID string) (messages <-chan []byte, stop func())
	// Report returns what this node adds to the dashboards of other nodes.
	Report(ctx context.Context) (*apitypes.NodeReport, error)
}

const (
	dashboardPath = "/v1/dashboard"
	// DashboardNodePath is the path of a NodeReport.
	DashboardNodePath = dashboardPath + "/node"
	// dashboardBeat is the interval of keepalives on a stream without other messages. A page
	// that receives nothing for longer assumes that the node is down.
	dashboardBeat = 2 * time.Second
)

// DashboardFeed serves the data of the dashboard.
type DashboardFeed struct {
	// Dashboard is nil if the paths do not exist.
	Dashboard Dashboard
	Watches   *streams.Watches
	Callers   auth.Callers
	Keys      auth.KeyFilter
	// Timeout limits the wait for the engine.
	Timeout time.Duration
}

// Endpoints returns the paths below /v1/dashboard.
func (d *DashboardFeed) Endpoints() httpio.Endpoints {
	if d.Dashboard == nil {
		return nil
	}
	return httpio.Endpoints{DashboardNodePath: httpio.Get(httpio.JSON(d.serveNode)), dashboardPath + "/watch": httpio.GetOnly(d.serveWatch)}
}

// serveNode answers GET /v1/dashboard/node.
func (d *DashboardFeed) serveNode(r *http.Request) (any, *httpio.Problem) {
	ctx, cancel := context.WithTimeout(r.Context(), d.Timeout)
	defer cancel()
	report, err := d.Dashboard.Report(ctx)
	if err != nil {
		return nil, httpio.NotReady(err.Error())
	}
	redactStatus(d.Callers.Of(r.Context()), report.Status)
	return report, nil
}

// serveWatch answers GET /v1/dashboard/watch with server-sent events: a snapshot of
// the cluster, then its changes.
func (d *DashboardFeed) serveWatch(w http.ResponseWriter, r *http.Request) {
	ctx, release, p := d.Watches.Begin(r.Context())
	if p != nil {
		p.Write(w)
		return
	}
	defer release()
	updates, stop := d.Dashboard.Watch(r.Header.Get(apitypes.HeaderLastEventID))
	defer stop()
	stream := d.Watches.NewSSE(w, nil)
	stream.Begin()
	beat := time.NewTicker(dashboardBeat)
	defer beat.Stop()
	for stream.Flush() == nil {
		select {
		case update, ok := <-updates:
			update, err := redactUpdate(d.Callers.Of(ctx), d.Keys, update)
			if !ok || err != nil {
				return
			}
			stream.Append(update)
			beat.Reset(dashboardBeat)
		case <-beat.C:
			stream.Comment("alive")
		case <-ctx.Done():
			d.Watches.ReportEnd(ctx, stream)
			return
		}
	}
}
