package calls

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/headers"
	"github.com/ringmaster/ringmaster/cluster/api/internal/parse"
	"github.com/ringmaster/ringmaster/cluster/api/internal/respond"
	"github.com/ringmaster/ringmaster/cluster/api/internal/routing"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// Lists lists, counts and filters the actors of a kind.
type Lists struct {
	Engine Placement
	Reader *directory.Reader
	Names  *respond.Names
	Parser Parser
}

// listRoute returns the route of a list. A filter reveals states, so it has a rule of its own.
func listRoute(r *http.Request) string {
	if r.URL.Query().Has("where") {
		return routing.Find
	}
	return routing.List
}

// serve answers GET /v1/actors/{kind}.
func (ls *Lists) serve(w http.ResponseWriter, r *http.Request, path *actorPath) {
	read, timeout, values, p := ls.Parser.readRequest(r, "prefix", "after", "limit", "count", "where", "partial")
	if p != nil {
		p.Write(w)
		return
	}
	given := func(name string) string {
		if list := values[name]; len(list) > 0 {
			return list[0]
		}
		return ""
	}
	limit, count := parse.PageSizeDefault, false
	var err error
	if text := given("limit"); text != "" {
		if limit, err = strconv.Atoi(text); err != nil || limit < 1 || limit > directory.ListLimitMax {
			respond.Invalid("limit=%.20q is not a number from 1 to %d", text, directory.ListLimitMax).Write(w)
			return
		}
	}
	if text := given("count"); text != "" {
		if count, err = strconv.ParseBool(text); err != nil {
			respond.Invalid("count=%.20q is neither true nor false", text).Write(w)
			return
		}
	}
	q := actors.ListQuery{
		Kind: path.names[0], Prefix: given("prefix"), Where: given("where"), After: given("after"), Limit: limit,
		MaxLag: time.Duration(read.MaxLagMillis) * time.Millisecond,
	}
	reader, lacks, p := ls.reader(r)
	if p != nil {
		p.Write(w)
		return
	}
	var list *directory.Listing
	if len(values["where"]) > 0 {
		list, err = reader.Find(r.Context(), q, count, timeout)
	} else {
		ask := &messages.ListActors{Kind: q.Kind, Prefix: q.Prefix, After: q.After, Limit: uint32(limit), Count: count}
		list, err = reader.List(r.Context(), ask, read, timeout)
	}
	if err != nil {
		respond.Error(w, err, ls.Names)
		return
	}
	writeList(w, q, count, list, lacks)
}

func writeList(w http.ResponseWriter, q actors.ListQuery, count bool, list *directory.Listing, lacks string) {
	if q.MaxLag > 0 {
		w.Header().Set(headers.Lag, lagText(list.LagMillis))
	}
	var lookup views.LookupView
	if q.Where != "" {
		lookup = views.LookupView{Index: list.Index, MaxAgeMillis: list.MaxAge.Milliseconds()}
	}
	if count {
		respond.JSON(w, http.StatusOK, views.CountView{Kind: q.Kind, Prefix: q.Prefix, Count: list.Count, Lacks: lacks, LookupView: lookup})
		return
	}
	view := views.ListView{Kind: q.Kind, Actors: []views.ListedView{}, Next: list.Next, Lacks: lacks, LookupView: lookup}
	for _, a := range list.Actors {
		view.Actors = append(view.Actors, views.ListedView{
			Key: a.GetKey(), Version: a.GetVersion(), StateBytes: a.GetStateBytes(), BehaviorVersion: a.GetBehaviorVersion(),
		})
		if q.Where != "" {
			view.Actors[len(view.Actors)-1].IndexedValues = &views.IndexedValues{Values: a.GetValues()}
		}
	}
	respond.JSON(w, http.StatusOK, view)
}

// reader returns the reader for a list. With partial=true it skips lost partitions, and
// lacks names them.
func (ls *Lists) reader(r *http.Request) (reader *directory.Reader, lacks string, p *respond.Problem) {
	query, partial := r.URL.Query(), false
	if text := query.Get("partial"); text != "" {
		var err error
		if partial, err = strconv.ParseBool(text); err != nil {
			return nil, "", respond.Invalid("partial=%.20q is neither true nor false", text)
		}
	}
	lost := ring.Lost(ls.Engine.Table())
	switch {
	case partial && query.Has("where"):
		return nil, "", respond.Invalid("a filter needs all partitions; use either where or partial")
	case len(lost) > 0 && !partial:
		return nil, "", respond.ProblemOf(&actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: fmt.Sprintf(
			"no replica is left of %s; list the other actors with --partial (partial=true) and no filter, or see 'ringmaster recover plan'", ring.Ranges(lost))}, ls.Names)
	case len(lost) > 0:
		lacks = ring.Ranges(lost)
	}
	return ls.readerWithout(lost), lacks, nil
}

// readerWithout returns a reader to which some partitions appear empty.
func (ls *Lists) readerWithout(partitions []uint64) *directory.Reader {
	return &directory.Reader{Partitions: ls.Reader.Partitions, Ask: func(ctx context.Context, c *messages.Call) *messages.Reply {
		if slices.Contains(partitions, c.GetPartition()) {
			return &messages.Reply{Code: messages.Code_CODE_OK}
		}
		return ls.Reader.Ask(ctx, c)
	}}
}

// stored reports whether the actor of a path is known to exist, or any actor of its kind.
func (ls *Lists) stored(ctx context.Context, path *actorPath, anyKey bool) bool {
	timeout := ls.Parser.Timeouts.Default
	if anyKey {
		ask := &messages.ListActors{Kind: path.names[0], Limit: 1}
		list, err := ls.readerWithout(ring.Lost(ls.Engine.Table())).List(ctx, ask, directory.Freshness{}, timeout)
		return err == nil && len(list.Actors) > 0
	}
	id, err := path.id()
	if err == nil {
		_, _, err = ls.Reader.Actor(ctx, id, directory.Freshness{}, timeout)
	}
	return err == nil
}
