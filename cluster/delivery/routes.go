package delivery

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/subscription"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/messages"
)

// urlBytesMax limits an endpoint's URL, which every cursor stores.
const urlBytesMax = 2048

// Routes returns the routes for api.Config.
func (s *Service) Routes() map[string]http.Handler {
	return map[string]http.Handler{
		"GET " + Path:              http.HandlerFunc(s.serveList),
		"GET " + Path + "/show":    s.named(s.show),
		"POST " + Path + "/create": s.named(s.create),
		"POST " + Path + "/update": s.named(s.update),
		"POST " + Path + "/pause":  s.named(s.pause),
		"POST " + Path + "/resume": s.named(s.resume),
		"POST " + Path + "/delete": s.named(s.delete),
		"POST " + Path + "/skip":   s.named(s.skip),
		"POST " + Path + "/resend": s.named(s.resend),
	}
}

// request is a request about one subscription. The name and the event are parameters, which the
// audit log records. Secrets and URLs are in the body, which it does not.
type request struct {
	name, event string
	decode      func(into any) error
}

func (s *Service) named(serve func(context.Context, *request) (any, error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		req := &request{
			name: normal(query.Get("name")), event: normal(query.Get("event")),
			decode: func(into any) error { return api.ReadJSON(w, r, into) },
		}
		// A new cluster reaches its feature level a moment after it is ready.
		poll(r.Context(), func(context.Context) bool { return !finalizing(s.engine.Table()) })
		if err := cmp.Or(checkName(req.name), checkLevel(s.engine.Table())); err != nil {
			api.Respond(w, nil, err)
			return
		}
		value, err := serve(r.Context(), req)
		if why := actors.RejectionOf(err); why.GetCode() == subscription.RejectUnknown {
			err = notFound("%s", why.GetMessage())
		} else if why != nil {
			err = rejected(why.GetMessage())
		}
		api.Respond(w, value, err)
	})
}

func normal(text string) string { return strings.ToLower(strings.TrimSpace(text)) }

func invalid(format string, args ...any) error {
	return &api.RouteError{Status: http.StatusBadRequest, Code: "invalid", Message: fmt.Sprintf(format, args...)}
}

func notFound(format string, args ...any) error {
	return &api.RouteError{Status: http.StatusNotFound, Code: "not_found", Message: fmt.Sprintf(format, args...)}
}

func rejected(message string) error {
	return &api.RouteError{Status: http.StatusUnprocessableEntity, Code: "rejected", Message: message}
}

func checkName(name string) error {
	if actors.ValidateKind(name) != nil {
		return invalid("invalid subscription name %.80q: use 1 to %d of a-z, 0-9, _ and -, and start with a letter",
			name, actors.KindBytesMax)
	}
	return nil
}

func finalizing(table *messages.Table) bool {
	return feature.Subscriptions.Finalized(table) && !feature.Subscriptions.InUse(table)
}

// checkLevel rejects subscriptions while a node may still run a program that would not deliver
// them. Such a program cannot join once the upgrade is finalized.
func checkLevel(table *messages.Table) error {
	switch {
	case table == nil:
		return directory.NoCluster()
	case feature.Subscriptions.InUse(table):
		return nil
	case finalizing(table):
		return &api.RouteError{
			Status: http.StatusServiceUnavailable, Code: apitypes.CodeNotReady, Message: "the nodes are preparing " +
				"their stores for subscriptions; retry when all are up, or see 'ringmaster upgrade status'",
		}
	}
	return rejected("subscriptions need a finalized upgrade: once every node runs the new version, run 'ringmaster upgrade finalize'")
}

// parseURL returns the URL of an endpoint. Its errors do not quote it: it may contain a token.
func parseURL(text string) (string, error) {
	u, err := url.Parse(strings.TrimSpace(text))
	switch {
	case err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Hostname() == "":
		return "", invalid("the URL must have the form http://host/path or https://host/path")
	case u.User != nil:
		return "", invalid("the URL has a user name or password; remove it, and verify the signature instead")
	case len(u.String()) > urlBytesMax:
		return "", invalid("the URL has %d bytes; at most %d are allowed", len(u.String()), urlBytesMax)
	case strings.Contains(u.RawQuery, " "):
		return "", invalid("the URL has a space in its query; write it as %%20")
	}
	if port, err := strconv.ParseUint(cmp.Or(u.Port(), "1"), 10, 16); err != nil || port == 0 {
		return "", invalid("the port of the URL must be from 1 to 65535")
	}
	return u.String(), nil
}

// secretOf parses a secret. Without one, it generates a secret and also returns its text.
func secretOf(text string) (secret webhook.Secret, generated string, err error) {
	if text == "" {
		secret = webhook.NewSecret()
		return secret, secret.Text(), nil
	}
	secret, err = webhook.ParseSecret(text)
	if err != nil {
		return nil, "", invalid("%v", err)
	}
	return secret, "", nil
}

func (s *Service) checkKind(kind string) error {
	var kinds []string
	for _, b := range s.engine.Kinds() {
		kinds = append(kinds, b.Kind())
	}
	slices.Sort(kinds)
	if !slices.Contains(kinds, kind) {
		return notFound("there is no kind %.80q; this node has %s", kind, strings.Join(kinds, ", "))
	}
	return nil
}

func (s *Service) create(ctx context.Context, r *request) (any, error) {
	var m CreateRequest
	if err := r.decode(&m); err != nil {
		return nil, err
	}
	kind := normal(m.Kind)
	from := cmp.Or(normal(m.From), "now")
	address, badURL := parseURL(m.URL)
	secret, generated, badSecret := secretOf(m.Secret)
	if err := cmp.Or(s.checkKind(kind), badURL, badSecret); err != nil {
		return nil, err
	}
	if from != "now" && from != "start" {
		return nil, invalid("a subscription starts from now or start, not from %.40q", from)
	}
	backlog, err := s.feedBacklog(&m)
	if err != nil {
		return nil, err
	}
	starts, errs := eachPartition(s.engine, func(p uint64) (*messages.EventPosition, error) {
		if from == "start" || m.Changes {
			return &messages.EventPosition{}, nil
		}
		list, err := caller{s.engine}.events(ctx, p, &messages.WatchEvents{Kind: kind, FromNow: true})
		return list.GetNext(), err
	})
	if len(starts) == 0 {
		return nil, directory.NoCluster()
	}
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	created, err := subscription.Create.Call(ctx, caller{s.engine}, subscription.CatalogKey, &messages.CreateSubscription{
		Starts: starts, Subscription: &messages.Subscription{
			Name: r.name, Kind: kind, Url: address, Secret: secret, ClusterId: s.engine.Route().GetClusterId(),
			Changes: m.Changes, BacklogBytes: backlog,
		},
	})
	v := s.definition(created)
	v.Secret = generated
	return v, err
}

func (s *Service) update(ctx context.Context, r *request) (any, error) {
	var m UpdateRequest
	err := r.decode(&m)
	switch {
	case err != nil:
		return nil, err
	case m == UpdateRequest{}:
		return nil, invalid("nothing to change; give url, secret or new_secret")
	case m.NewSecret && m.Secret != "":
		return nil, invalid("give secret or new_secret, not both")
	}
	change, generated := &messages.UpdateSubscription{Name: r.name}, ""
	if m.URL != "" {
		change.Url, err = parseURL(m.URL)
	}
	if err == nil && (m.NewSecret || m.Secret != "") {
		change.Secret, generated, err = secretOf(m.Secret)
	}
	if err != nil {
		return nil, err
	}
	v, err := s.change(ctx, change)
	v.Secret = generated
	return v, err
}

func (s *Service) pause(ctx context.Context, r *request) (any, error) {
	return s.change(ctx, &messages.UpdateSubscription{Name: r.name, ClusterId: new("")})
}

func (s *Service) resume(ctx context.Context, r *request) (any, error) {
	return s.change(ctx, &messages.UpdateSubscription{Name: r.name, ClusterId: new(s.engine.Route().GetClusterId())})
}

func (s *Service) change(ctx context.Context, m *messages.UpdateSubscription) (Definition, error) {
	// A rejected command stores its answer, after which an empty cluster accepts no restore.
	changed, err := s.find(ctx, m.GetName())
	if err == nil {
		changed, err = subscription.Update.Call(ctx, caller{s.engine}, subscription.CatalogKey, m)
	}
	if err == nil {
		s.awaitCursors(ctx, changed.GetName(), changed)
	}
	return s.definition(changed), err
}

func (s *Service) delete(ctx context.Context, r *request) (any, error) {
	m, err := s.find(ctx, r.name)
	if err == nil {
		m, err = subscription.Delete.Call(ctx, caller{s.engine}, subscription.CatalogKey, m)
	}
	if err == nil {
		s.awaitCursors(ctx, r.name, nil)
	}
	return s.definition(m), err
}

// awaitCursors waits until the cursors have a change, so that it applies to events after the
// response. A partition that is down gets it later.
func (s *Service) awaitCursors(ctx context.Context, name string, want *messages.Subscription) {
	eachPartition(s.engine, func(p uint64) (bool, error) {
		return poll(ctx, func(ctx context.Context) bool {
			c, err := subscription.Progress.Call(ctx, caller{s.engine}, ring.CursorKey(p, name), &emptypb.Empty{})
			return err == nil && proto.Equal(c.GetSubscription(), want)
		}), nil
	})
}

func (s *Service) skip(ctx context.Context, r *request) (any, error) {
	if r.event == "" || r.event == "skipped" || r.event == "all" {
		return nil, invalid("the event to skip must be an ID or the word failing")
	}
	return s.selectEvents(ctx, r, subscription.Skip, "failing")
}

func (s *Service) resend(ctx context.Context, r *request) (any, error) {
	if r.event == "" {
		return nil, invalid("the event to resend must be an ID, or the word failing, skipped or all")
	}
	return s.selectEvents(ctx, r, subscription.Resend, "failing or skipped")
}

// selectEvents runs a command on the cursors that may have the request's events.
func (s *Service) selectEvents(
	ctx context.Context, r *request, command actors.Command[*messages.SelectEvents, *messages.SelectedEvents], eligible string,
) (any, error) {
	sub, err := s.find(ctx, r.name)
	if err != nil {
		return nil, err
	}
	m := &messages.SelectEvents{Id: r.event, Failing: r.event == "failing", Skipped: r.event == "skipped", All: r.event == "all"}
	if m.GetAll() && !sub.GetChanges() {
		return nil, invalid("only a change feed can resend all; %s delivers events, so give an ID, or the word failing or skipped", r.name)
	}
	one := !m.GetFailing() && !m.GetSkipped() && !m.GetAll()
	ask := func(wanted func(p uint64) bool) ([]uint64, []error) {
		return eachPartition(s.engine, func(p uint64) (uint64, error) {
			if !wanted(p) {
				return 0, nil
			}
			reply, err := command.Call(ctx, caller{s.engine}, ring.CursorKey(p, r.name), m)
			return reply.GetCount(), err
		})
	}
	named := subscription.PartitionOf(r.event)
	counts, errs := ask(func(p uint64) bool { return !one || p == named })
	if one && named != 0 && s.engine.Table().GetRestoredBackup() != "" && cmp.Or(errs...) == nil && cmp.Or(counts...) == 0 {
		// The ID may name a partition of a backup that had another number of them.
		counts, errs = ask(func(p uint64) bool { return p != named })
	}
	v := Selected{Changes: sub.GetChanges()}
	for _, n := range counts {
		v.Events += n
	}
	if err := cmp.Or(errs...); err != nil {
		return nil, fmt.Errorf("applied to %d events, but a partition did not answer: %w", v.Events, err)
	}
	if one && v.Events == 0 {
		return nil, notFound("subscription %s has no %s event %.80q; see 'ringmaster subscription show %[1]s'", r.name, eligible, r.event)
	}
	return v, nil
}
