package calls

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// historyName in place of a method requests the recent turns of an actor.
	historyName = "history"
	// historyDefault and historyMax are the default and the largest size of a page.
	historyDefault = 50
	historyMax     = 1000
)

// History reads the recent turns of actors from the logs of their partitions.
type History struct {
	Engine Placement
	// Turns reads this node's log; see api.Config.
	Turns     func(ctx context.Context, partition uint64, id actors.ActorID, before uint64, limit int) (*apitypes.TurnPage, error)
	Forwarder *Forwarder
	Names     *httpio.Names
}

// serve answers GET /v1/actors/{kind}/{key}/history.
func (h *History) serve(w http.ResponseWriter, r *http.Request, path *actorPath) {
	id, err := path.id()
	if err != nil {
		httpio.ProblemOf(err, h.Names).Write(w)
		return
	}
	q, p := parseHistoryQuery(r)
	if p != nil {
		p.Write(w)
		return
	}
	count := h.Engine.Route().GetPartitionCount()
	if count == 0 {
		httpio.ProblemOf(httpio.ErrorOf(dispatch.NoCluster()), h.Names).Write(w)
		return
	}
	partition := ring.Partition(id.Kind, id.Key, count)
	if node := h.logElsewhere(r, partition); node != "" {
		h.Forwarder.sendTo(w, r, node, func(err error) *httpio.Problem {
			p := httpio.Unavailable(fmt.Sprintf("%s, which has the log of partition %d, is unreachable: %v; retry", node, partition, err))
			p.RetryAfterMillis, p.Partition = 1000, &partition
			return p
		})
		return
	}
	page, err := h.Turns(r.Context(), partition, id, q.before, q.limit)
	if err != nil {
		httpio.Error(w, err, h.Names)
		return
	}
	view := apitypes.HistoryView{
		Node: h.Names.Self(), Actor: id.String(), Partition: partition, Turns: []apitypes.TurnView{}, Next: page.Next,
		LogBegins: apitypes.LogBegins{Index: page.Begins, Time: page.BeginsAt},
	}
	types := turnview.TypesOf(path.kind.Behavior)
	for i := range page.Turns {
		view.Turns = append(view.Turns, types.View(&page.Turns[i]))
	}
	if q.show != "" {
		earlier, err := h.earlierTurns(r.Context(), partition, id, page)
		if err != nil {
			httpio.Error(w, err, h.Names)
			return
		}
		addChanges(&view, types, page.Turns, earlier, q.show)
	}
	httpio.WriteJSON(w, http.StatusOK, view)
}

// historyQuery has the parameters of a request.
type historyQuery struct {
	before uint64
	limit  int
	show   string
}

func parseHistoryQuery(r *http.Request) (q historyQuery, p *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "before", "limit", "show")
	if p != nil {
		return q, p
	}
	q.limit = historyDefault
	q.show = values.Get("show")
	var err error
	if text := values.Get("limit"); text != "" {
		q.limit, err = strconv.Atoi(text)
		if err != nil || q.limit < 1 || q.limit > historyMax {
			return q, httpio.Invalid("limit=%.20q is not a number from 1 to %d", text, historyMax)
		}
	}
	if text := values.Get("before"); text != "" {
		q.before, err = strconv.ParseUint(text, 10, 64)
		if err != nil || q.before == 0 {
			return q, httpio.Invalid("before=%.20q is not the index of a log entry", text)
		}
	}
	if q.show != "" && q.show != apitypes.ShowChanges && q.show != apitypes.ShowStates {
		return q, httpio.Invalid("show=%.20q is neither %s nor %s", q.show, apitypes.ShowChanges, apitypes.ShowStates)
	}
	return q, nil
}

// logElsewhere returns the node that should read the log of a partition; empty: this node. The
// master has the newest entries.
func (h *History) logElsewhere(r *http.Request, partition uint64) string {
	route := h.Engine.Route()
	if !h.Forwarder.mayForward(r) {
		return ""
	}
	if masters := route.GetMasters(); partition < uint64(len(masters)) && masters[partition] != "" {
		if masters[partition] == route.GetNodeId() {
			return ""
		}
		return h.Names.Of(masters[partition])
	}
	replicas := ring.ReplicasOf(h.Engine.Table(), partition)
	if len(replicas) == 0 ||
		slices.ContainsFunc(replicas, func(a *messages.ReplicaAddress) bool { return a.GetNodeId() == route.GetNodeId() }) {
		return ""
	}
	return h.Names.Of(replicas[0].GetNodeId())
}
