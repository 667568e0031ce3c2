package admin

import (
	"context"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Timeline merges the ring's events with what the nodes recorded themselves.
type Timeline struct {
	// Recorded and Masterships are Timeline and Masterships of api.Config. If a function is nil, its path does not exist.
	Recorded    func(ctx context.Context, q apitypes.TimelineQuery) (events []apitypes.TimelineEvent, missing []string)
	Masterships func() []apitypes.MastershipChange
	Events      *Events
	Callers     auth.Callers
	Names       *httpio.Names
	// Timeout limits the wait for the ring's events, which need a majority.
	Timeout time.Duration
}

// Endpoints returns the paths of the cluster's history.
func (t *Timeline) Endpoints() httpio.Endpoints {
	endpoints := httpio.Endpoints{}
	if t.Recorded != nil {
		endpoints[apitypes.TimelinePath] = httpio.Get(httpio.JSON(t.serveTimeline))
	}
	if t.Masterships != nil {
		endpoints[apitypes.MastershipsPath] = httpio.Get(httpio.JSON(t.serveMasterships))
	}
	return endpoints
}

// serveTimeline answers GET /v1/history. Without a majority, it has what the nodes recorded
// by themselves.
func (t *Timeline) serveTimeline(r *http.Request) (any, *httpio.Problem) {
	f, p := parseEventFilter(r)
	if p == nil && f.from != "" {
		p = httpio.Invalid("the history has no positions; select events with since and until")
	}
	if p != nil {
		return nil, p
	}
	ctx, cancel := context.WithTimeout(r.Context(), t.Timeout)
	defer cancel()
	var stored *apitypes.RingEventsView
	var err error
	var reading sync.WaitGroup
	reading.Go(func() {
		all := *f
		all.limit = math.MaxInt
		stored, err = t.Events.read(ctx, &all)
	})
	events, missing := t.Recorded(r.Context(),
		apitypes.TimelineQuery{Node: f.node, Partition: f.partition, Actions: t.Callers.Of(ctx).Has(access.Operate)})
	events = slices.DeleteFunc(events, func(e apitypes.TimelineEvent) bool { return !f.matches(e) })
	reading.Wait()

	view := apitypes.TimelineView{Node: t.Names.Self(), Notes: []string{}}
	if len(missing) > 0 {
		view.Notes = append(view.Notes, "No answer from "+strings.Join(missing, ", ")+": events that no other node saw are missing.")
	}
	if err != nil {
		view.Notes = append(view.Notes, "No answer from partition 0: changes of members and moves are missing.")
	} else {
		for i := range stored.Events {
			events = append(events, stored.Events[i].InTimeline())
		}
	}
	view.Events = append([]apitypes.TimelineEvent{}, apitypes.NewestFirst(events, f.limit)...)
	view.More = len(events) > f.limit
	return view, nil
}

// serveMasterships answers GET /v1/masterships: the newest changes since this node started,
// oldest first.
func (t *Timeline) serveMasterships(r *http.Request) (any, *httpio.Problem) {
	since, p := parseSince(r)
	if p != nil {
		return nil, p
	}
	changes := slices.DeleteFunc(t.Masterships(), func(c apitypes.MastershipChange) bool { return c.Time.Before(since) })
	return apitypes.MastershipsView{Node: t.Names.Self(), Changes: changes}, nil
}

// parseSince reads the query of a route whose only parameter is since.
func parseSince(r *http.Request) (time.Time, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "since")
	if p != nil {
		return time.Time{}, p
	}
	return httpio.TimeParameter(values, "since")
}
