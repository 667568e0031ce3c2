package calls

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Lists lists, counts and filters the actors of a kind.
type Lists struct {
	Engine    Placement
	Reader    *directory.Reader
	Questions *dispatch.Questions
	Names     *httpio.Names
	Parser    Parser
	// Callers finds the end users, who list only their own actors.
	Callers auth.Callers
}

// listRoute returns the route of a list. Filters, orders by an index and states have rules of their own, because they
// reveal states.
func listRoute(r *http.Request) string {
	query := r.URL.Query()
	if usesIndex(query) {
		return httpio.RouteFind
	}
	if states, _ := httpio.BoolParameter(query, "states", false); states {
		return httpio.RouteListStates
	}
	return httpio.RouteList
}

func usesIndex(query url.Values) bool { return query.Has("where") || query.Get("order_by") != "" }

// listQuery reads the parameters of a list.
func listQuery(kind string, values url.Values) (q actors.ListQuery, p *httpio.Problem) {
	q = actors.ListQuery{
		Kind: kind, Prefix: values.Get("prefix"), Where: values.Get("where"), After: values.Get("after"), Limit: httpio.PageSizeDefault,
		OrderBy: values.Get("order_by"), First: values.Get("first"), Last: values.Get("last"),
	}
	if values.Has("where") && q.Where == "" {
		// A filter that a program left empty by mistake must not select all actors.
		return q, httpio.Invalid("%v", index.CheckFilter(q.Where))
	}
	if text := values.Get("offset"); text != "" {
		offset, err := strconv.ParseInt(text, 10, 32)
		if err != nil || offset < 0 {
			return q, httpio.Invalid("offset=%.20q is not a number from 0 to %d", text, math.MaxInt32)
		}
		q.Offset = int(offset)
	}
	if text := values.Get("limit"); text != "" {
		var err error
		q.Limit, err = strconv.Atoi(text)
		if err != nil || q.Limit < 1 || q.Limit > directory.ListLimitMax {
			return q, httpio.Invalid("limit=%.20q is not a number from 1 to %d", text, directory.ListLimitMax)
		}
	}
	switch order := values.Get("order"); strings.ToLower(order) {
	case "", "asc":
	case "desc":
		q.Descending = true
	default:
		return q, httpio.Invalid("order=%.20q is neither asc nor desc; to sort by indexed fields, name them in order_by", order)
	}
	q.CountOnly, p = httpio.BoolParameter(values, "count", false)
	if p == nil {
		q.States, p = httpio.BoolParameter(values, "states", false)
	}
	if p == nil {
		q.WithTotal, p = httpio.BoolParameter(values, "total", false)
	}
	return q, p
}

// serve answers GET /v1/actors/{kind}.
func (ls *Lists) serve(w http.ResponseWriter, r *http.Request, path *actorPath) {
	read, timeout, values, p := ls.Parser.readRequest(r,
		"prefix", "first", "last", "where", "order_by", "order", "after", "offset", "limit", "states", "count", "total", "partial")
	if p != nil {
		p.Write(w)
		return
	}
	q, p := listQuery(path.names[0], values)
	if p != nil {
		p.Write(w)
		return
	}
	q.MaxLag = time.Duration(read.MaxLagMillis) * time.Millisecond
	reader, lacks, p := ls.reader(r)
	if p != nil {
		p.Write(w)
		return
	}
	list, err := ls.Questions.List(r.Context(), q.Kind, timeout, func(left time.Duration) (*directory.Listing, error) {
		switch client := ls.Callers.Of(r.Context()).Identity; {
		case client.EndUser():
			return (&ownList{reader: reader, user: client, limits: ls.Callers.Limits, fresh: read, timeout: left}).page(r.Context(), q)
		case q.UsesIndex():
			return reader.Find(r.Context(), q, q.CountOnly, left)
		}
		return reader.Page(r.Context(), q, read, left)
	})
	if err != nil {
		httpio.Error(w, err, ls.Names)
		return
	}
	writeList(w, path.kind.Behavior, q, list, lacks)
}

// writeList writes a page or a count. The behavior is needed only for states.
func writeList(w http.ResponseWriter, b *actors.Behavior, q actors.ListQuery, list *directory.Listing, lacks string) {
	if q.MaxLag > 0 {
		w.Header().Set(apitypes.HeaderLag, lagText(list.LagMillis))
	}
	var lookup apitypes.LookupView
	if q.UsesIndex() {
		lookup = apitypes.LookupView{Index: list.Index, MaxAgeMillis: list.MaxAge.Milliseconds()}
	}
	if q.CountOnly {
		httpio.WriteJSON(w, http.StatusOK,
			apitypes.CountView{Kind: q.Kind, Prefix: q.Prefix, Count: list.Count, Lacks: lacks, LookupView: lookup})
		return
	}
	view := apitypes.ListView{Kind: q.Kind, Actors: []apitypes.ListedView{}, Next: list.Next, Lacks: lacks, LookupView: lookup}
	if q.WithTotal {
		view.Total = &list.Total
	}
	for _, a := range list.Actors {
		listed := apitypes.ListedView{
			Key: a.GetKey(), Version: a.GetVersion(), StateBytes: a.GetStateBytes(), BehaviorVersion: a.GetBehaviorVersion(),
		}
		if q.UsesIndex() {
			listed.IndexedValues = &apitypes.IndexedValues{Values: a.GetValues()}
		}
		if q.States {
			c := apitypes.ContentOf(string(b.State().Descriptor().FullName()), b.State().New().Interface(), a.GetState())
			listed.ListedState = &apitypes.ListedState{State: c.JSON, Payload: c.Payload, Note: c.Note, Outdated: a.GetOutdated()}
		}
		view.Actors = append(view.Actors, listed)
	}
	httpio.WriteJSON(w, http.StatusOK, view)
}

// reader returns the reader for a list. With partial=true it skips lost partitions, and
// lacks names them.
func (ls *Lists) reader(r *http.Request) (reader *directory.Reader, lacks string, p *httpio.Problem) {
	query := r.URL.Query()
	partial, p := httpio.BoolParameter(query, "partial", false)
	if p != nil {
		return nil, "", p
	}
	lost := ring.Lost(ls.Engine.Table())
	switch {
	case partial && query.Has("where"):
		return nil, "", httpio.Invalid("a filter needs all partitions; use either where or partial")
	case partial && usesIndex(query):
		return nil, "", httpio.Invalid("an order by an index needs all partitions; use either order_by or partial")
	case len(lost) > 0 && !partial:
		return nil, "", httpio.ProblemOf(&actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: fmt.Sprintf(
			"no replica is left of %s; list the other actors with --partial (partial=true) and no filter, or see 'ringmaster recover plan'",
			ring.Ranges(lost))}, ls.Names)
	case len(lost) > 0:
		lacks = ring.Ranges(lost)
	}
	return ls.readerWithout(lost), lacks, nil
}

// readerWithout returns a reader to which some partitions appear empty.
func (ls *Lists) readerWithout(partitions []uint64) *directory.Reader {
	if len(partitions) == 0 {
		return ls.Reader
	}
	return skipping(ls.Reader, func(partition uint64) bool { return slices.Contains(partitions, partition) })
}

// skipping returns a reader that does not ask some partitions.
func skipping(r *directory.Reader, skips func(partition uint64) bool) *directory.Reader {
	return &directory.Reader{Partitions: r.Partitions, Ask: func(ctx context.Context, c *messages.Call) *messages.Reply {
		if skips(c.GetPartition()) {
			empty, _ := proto.Marshal(&messages.ActorList{Bounded: true}) // it has no text that could be invalid
			return &messages.Reply{Code: messages.Code_CODE_OK, Payload: empty}
		}
		if list := cmp.Or(c.GetQuestion().GetList(), c.GetQuestion().GetPage().GetList()); list != nil {
			list.Merge = nil // the answer could cover a skipped partition
		}
		return r.Ask(ctx, c)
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
