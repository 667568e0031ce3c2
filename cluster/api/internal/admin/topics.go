package admin

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Topics lists topics and their subscribers.
type Topics struct {
	Reader  *directory.Reader
	Names   *httpio.Names
	Callers auth.Callers
	// Timeout limits the read of each page.
	Timeout time.Duration
}

// topicRowsMax limits the topics and the subscribers of a response.
const topicRowsMax = 1000

// Endpoints returns the path of topics.
func (ts *Topics) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{apitypes.TopicsPath: httpio.Get(func(w http.ResponseWriter, r *http.Request) {
		if view, p := ts.view(r); p != nil {
			p.Write(w)
		} else {
			httpio.WriteJSON(w, http.StatusOK, view)
		}
	})}
}

func (ts *Topics) view(r *http.Request) (*apitypes.TopicsView, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "name", "limit")
	if p != nil {
		return nil, p
	}
	limit, err := strconv.Atoi(cmp.Or(values.Get("limit"), "100"))
	if err != nil || limit < 0 || limit > topicRowsMax {
		return nil, httpio.Invalid("limit is %.20q; use 0 to %d", values.Get("limit"), topicRowsMax)
	}
	var view *apitypes.TopicsView
	if values.Has("name") {
		view, err = ts.one(r.Context(), values.Get("name"), limit)
	} else {
		view, err = ts.list(r.Context(), limit)
	}
	if err != nil {
		return nil, httpio.ProblemOf(httpio.ErrorOf(actors.ToReply(err)), ts.Names)
	}
	return view, nil
}

func (ts *Topics) list(ctx context.Context, limit int) (*apitypes.TopicsView, error) {
	view := &apitypes.TopicsView{Topics: []apitypes.TopicView{}}
	for q := (actors.ListQuery{Kind: protocol.TopicKind, States: true, Limit: topicRowsMax}); ; {
		page, err := ts.Reader.Page(ctx, q, directory.Freshness{}, ts.Timeout)
		if err != nil {
			return nil, err
		}
		for _, a := range page.Actors {
			s := &messages.TopicState{}
			if err := proto.Unmarshal(a.GetState(), s); err != nil {
				return nil, err
			}
			view.Total++
			view.Topics = append(view.Topics, topicView(a.GetKey(), s))
		}
		slices.SortStableFunc(view.Topics, func(a, b apitypes.TopicView) int { return cmp.Compare(b.Stored, a.Stored) })
		view.Topics = view.Topics[:min(len(view.Topics), limit)]
		q.After = page.Next
		if q.After == "" {
			hideTopicKeys(ts.Callers.Of(ctx), view.Topics)
			return view, nil
		}
	}
}

func topicView(name string, s *messages.TopicState) apitypes.TopicView {
	return apitypes.TopicView{
		Name: name, Subscribers: s.GetSubscribers(), Behind: s.GetSubscribers() - s.GetCurrent(),
		Published: s.GetNewest(), Stored: s.GetNewest() - s.GetRemoved(), Full: s.GetNewest()-s.GetFastest() >= actors.TopicLagMax,
	}
}

// one returns a topic with the subscribers that lag most.
func (ts *Topics) one(ctx context.Context, name string, limit int) (*apitypes.TopicsView, error) {
	if err := actors.ValidateKey(name); err != nil {
		return nil, err
	}
	var list []apitypes.TopicSubscriberView
	for lags := (&messages.TopicLags{}); ; {
		request, err := proto.Marshal(&messages.TopicPage{From: lags.GetNext(), Empty: limit == 0})
		if err != nil {
			return nil, err
		}
		reply := ts.Reader.Ask(ctx, &messages.Call{
			Kind: protocol.TopicKind, Key: name, Method: protocol.TopicLags, Payload: request, Query: true,
			TimeoutMs: uint32(ts.Timeout.Milliseconds()),
		})
		if err := cmp.Or(actors.FromReply(reply), proto.Unmarshal(reply.GetPayload(), lags)); err != nil {
			return nil, err
		}
		for _, s := range lags.GetSubscribers() {
			list = append(list, apitypes.TopicSubscriberView{
				Actor: s.GetActor(), Method: s.GetMethod(), Lag: s.GetLag(), LagMillis: time.Duration(s.GetAge()).Milliseconds(),
			})
		}
		slices.SortStableFunc(list, func(a, b apitypes.TopicSubscriberView) int {
			return cmp.Or(cmp.Compare(b.Lag, a.Lag), cmp.Compare(a.Actor, b.Actor))
		})
		list = list[:min(len(list), limit)]
		if lags.GetState().GetSubscribers() == 0 {
			return &apitypes.TopicsView{Topics: []apitypes.TopicView{}}, nil
		}
		if len(lags.GetNext()) == 0 {
			return &apitypes.TopicsView{Topics: []apitypes.TopicView{topicView(name, lags.GetState())}, Total: 1, Subscribers: list}, nil
		}
	}
}
