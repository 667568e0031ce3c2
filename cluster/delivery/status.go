package delivery

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// shownEventsMax limits the undelivered events in a response.
const shownEventsMax = 1000

func (s *Service) definition(m *messages.Subscription) Definition {
	address, _, hasQuery := strings.Cut(m.GetUrl(), "?")
	if hasQuery {
		address += "?..."
	}
	own := m.GetClusterId() != s.engine.Route().GetClusterId()
	all := protocol.IsPaused(s.engine.Table(), protocol.PauseSubscriptions)
	return Definition{
		Name: m.GetName(), Kind: m.GetKind(), URL: address, Paused: own || all, Gone: own && m.GetGone(), AllPaused: all,
		Changes: m.GetChanges(), BacklogBytesMax: m.GetBacklogBytes(),
	}
}

func (s *Service) catalog(ctx context.Context) (*messages.SubscriptionCatalog, error) {
	if table := s.engine.Table(); table != nil && !feature.Subscriptions.Finalized(table) {
		return &messages.SubscriptionCatalog{}, nil // its master may run a program without subscriptions
	}
	return subscription.List.Call(ctx, caller{s.engine}, subscription.CatalogKey, &emptypb.Empty{})
}

func (s *Service) find(ctx context.Context, name string) (*messages.Subscription, error) {
	c, err := s.catalog(ctx)
	if err != nil {
		return nil, err
	}
	return subscription.Find(c, name)
}

func (s *Service) serveList(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	c, err := s.catalog(ctx)
	all := c.GetSubscriptions()
	list, _ := gather(len(all), func(i int) (*Status, error) { return s.status(ctx, all[i], false), nil })
	slices.SortFunc(list, func(a, b *Status) int { return cmp.Compare(a.Name, b.Name) })
	api.Respond(w, List{list}, err)
}

func (s *Service) show(ctx context.Context, r *request) (any, error) {
	m, err := s.find(ctx, r.name)
	if err != nil {
		return nil, err
	}
	return s.status(ctx, m, true), nil
}

// progress is the status of a subscription in one partition.
type progress struct {
	cursor      *messages.SubscriptionCursor
	undelivered *messages.UndeliveredEvents
	// unread holds the next event that the cursor will read, if there is one.
	unread []*messages.Event
	// backlog describes the undelivered changes of a feed.
	backlog *messages.ChangeBatch
}

func (s *Service) progress(ctx context.Context, m *messages.Subscription, partition uint64, withEvents bool) (p progress, err error) {
	calls := caller{s.engine}
	key := ring.CursorKey(partition, m.GetName())
	c, err := subscription.Progress.Call(ctx, calls, key, &emptypb.Empty{})
	if err != nil || c.GetSubscription().GetId() != m.GetId() {
		return p, err // a new subscription may not have arrived yet
	}
	var next *messages.EventList
	if m.GetChanges() {
		p.backlog, err = calls.peekChanges(ctx, key, c.GetFeed())
	} else {
		next, err = calls.events(ctx, partition, &messages.WatchEvents{Kind: m.GetKind(), After: c.GetAfter(), Limit: 1})
	}
	if err != nil {
		return p, err
	}
	// A cursor that reads no events does not notice their expiry.
	if next.GetGap() && (subscription.Full(c) || s.definition(m).Paused) {
		c.Gaps++
	}
	p.cursor = c
	p.unread = next.GetEvents()
	if _, failing := subscription.Count(c); withEvents || failing > 0 {
		p.undelivered, err = subscription.Undelivered.Call(ctx, calls, key, &emptypb.Empty{})
	}
	return p, err
}

func (s *Service) status(ctx context.Context, m *messages.Subscription, withEvents bool) *Status {
	parts, errs := eachPartition(s.engine, func(p uint64) (progress, error) { return s.progress(ctx, m, p, withEvents) })
	v := &Status{Definition: s.definition(m), State: StateActive}
	var events []*messages.UndeliveredEvent
	for i, p := range parts {
		if errs[i] != nil {
			v.Unavailable = append(v.Unavailable, uint64(i+1))
			continue
		}
		v.add(p.cursor)
		if m.GetChanges() {
			v.addFeed(p)
		}
		for _, e := range p.unread {
			v.addPending(timeOf(e.GetEvent().GetTime()))
		}
		events = append(events, p.undelivered.GetEvents()...)
	}
	list := undelivered(events)
	if len(list) > 0 && !list[0].Skipped {
		v.addPending(list[0].Time)
		v.Error = list[0].Error
	}
	if withEvents {
		v.Events = list
	}
	switch {
	case v.Paused:
		v.State = StatePaused
	case slices.ContainsFunc(parts, func(p progress) bool { return subscription.Full(p.cursor) }):
		v.State = StateStalled
	case v.Failing > 0:
		v.State = StateFailing
	case len(v.Unavailable) > 0:
		v.State = StateUnknown
	case v.Copying > 0:
		v.State = stateCopying
	}
	return v
}

func (s *Status) add(c *messages.SubscriptionCursor) {
	queued, failing := subscription.Count(c)
	s.Queued += queued
	s.Failing += failing
	s.Delivered += c.GetDelivered()
	s.Skipped += c.GetSkipped()
	s.Gaps += c.GetGaps()
	if at := timeOf(c.GetLastGap()); c.GetLastGap() != 0 && at.After(s.LastGap) {
		s.LastGap = at
		s.LastGapCause = c.GetGapCause()
	}
}

func (s *Status) addFeed(p progress) {
	if feed := p.cursor.GetFeed(); feed == nil || feed.GetCopy() != nil || p.backlog.GetGap() {
		s.Copying++
	}
	s.BacklogBytes += p.backlog.GetBacklogBytes()
	if oldest := p.backlog.GetOldest(); oldest != 0 {
		s.addPending(timeOf(oldest))
	}
}

func (s *Status) addPending(at time.Time) {
	if s.OldestPending.IsZero() || at.Before(s.OldestPending) {
		s.OldestPending = at
	}
}

func undelivered(events []*messages.UndeliveredEvent) []Undelivered {
	slices.SortStableFunc(events, func(a, b *messages.UndeliveredEvent) int {
		return cmp.Compare(a.GetEvent().GetEvent().GetTime(), b.GetEvent().GetEvent().GetTime())
	})
	var failing, skipped []Undelivered
	for _, u := range events {
		row := u.GetEvent().GetEvent()
		q := u.GetQueue()
		v := Undelivered{
			ID: u.GetEvent().GetId(), Key: row.GetKey(), Type: row.GetType(), Time: timeOf(row.GetTime()),
			Skipped: u.GetSkipped(), Attempts: q.GetAttempts(), Error: q.GetError(),
		}
		if v.Skipped {
			skipped = append(skipped, v)
			continue
		}
		v.NextAttempt = timeOf(q.GetDue())
		v.Blocked = q.GetLength() - 1
		failing = append(failing, v)
	}
	return slices.Concat(failing, skipped)[:min(len(events), shownEventsMax)]
}
