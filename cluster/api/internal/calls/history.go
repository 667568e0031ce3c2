package calls

import (
	"context"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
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
	before, limit, p := historyPage(r)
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
		h.Forwarder.proxy(w, r, node, func(w http.ResponseWriter, _ *http.Request, err error) {
			p := httpio.Unavailable(fmt.Sprintf("%s, which has the log of partition %d, is unreachable: %v; retry", node, partition, err))
			p.RetryAfterMillis, p.Partition = 1000, &partition
			p.Write(w)
		})
		return
	}
	page, err := h.Turns(r.Context(), partition, id, before, limit)
	if err != nil {
		httpio.Error(w, err, h.Names)
		return
	}
	view := apitypes.HistoryView{
		Node: h.Names.Self(), Actor: id.String(), Partition: partition, Turns: []apitypes.TurnView{}, Next: page.Next,
		LogBegins: apitypes.LogBegins{Index: page.Begins, Time: page.BeginsAt},
	}
	for i := range page.Turns {
		view.Turns = append(view.Turns, turnView(path.kind, &page.Turns[i]))
	}
	httpio.WriteJSON(w, http.StatusOK, view)
}

// historyPage reads the parameters before and limit.
func historyPage(r *http.Request) (before uint64, limit int, p *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "before", "limit")
	if p != nil {
		return 0, 0, p
	}
	limit = historyDefault
	var err error
	if text := values.Get("limit"); text != "" {
		limit, err = strconv.Atoi(text)
		if err != nil || limit < 1 || limit > historyMax {
			return 0, 0, httpio.Invalid("limit=%.20q is not a number from 1 to %d", text, historyMax)
		}
	}
	if text := values.Get("before"); text != "" {
		before, err = strconv.ParseUint(text, 10, 64)
		if err != nil || before == 0 {
			return 0, 0, httpio.Invalid("before=%.20q is not the index of a log entry", text)
		}
	}
	return before, limit, nil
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

// turnView converts a turn.
func turnView(k *dispatch.Kind, t *apitypes.LoggedTurn) apitypes.TurnView {
	v := apitypes.TurnView{
		Index: t.Index, Term: t.Term, Time: t.Time, Cause: "call", Method: t.GetMethod(), Caller: t.GetCaller(), Result: "ok",
		Version: t.GetVersion(), Events: len(t.GetEvents()), Sends: len(t.GetSends()), Tasks: len(t.GetWorks()),
	}
	if us := t.GetDurationUs(); us > 0 {
		ms := float64(us) / 1000
		v.DurationMillis = &ms
	}
	if client := t.GetRequest().GetClient(); v.Caller == "" && len(client) >= 4 && t.GetCause() == nil {
		v.Caller = "client " + hex.EncodeToString(client[:4])
	}
	switch cause := t.GetCause().GetCause().(type) {
	case *messages.Cause_Delivery:
		v.Cause, v.From = "send", cause.Delivery.GetFromKind()+"/"+cause.Delivery.GetFromKey()
	case *messages.Cause_Fired:
		v.Cause, v.Timer = "timer", cause.Fired.GetName()
	case *messages.Cause_Work, *messages.Cause_Report:
		v.Cause = "task"
	case *messages.Cause_Update:
		u := cause.Update
		v.Cause, v.Message = "task", fmt.Sprintf("attempt %d starts", u.GetAttempt())
		if u.GetNode() == "" {
			v.Message = fmt.Sprintf("attempt %d failed and will be retried: %s", u.GetAttempt(), u.GetLastError().GetMessage())
		}
	default:
		if t.GetState().GetDeleted() && k.Methods[t.GetMethod()] == nil {
			v.Cause, v.Method = "delete", ""
		} else if t.GetMethod() == protocol.ScheduleMethod {
			v.Cause = "release"
		}
	}
	switch {
	case t.GetFenced():
		v.Result, v.Message = "fenced", "a client resolved the outcome of this request before it ran, so it never runs"
	case t.GetRejection() != nil:
		v.Result, v.Message = "rejected", t.GetRejection().GetMessage()
	default:
		if m := k.Methods[t.GetMethod()]; m != nil {
			v.Reply = apitypes.ContentOf("", m.Reply.New().Interface(), t.GetReply()).JSON
		}
	}
	return v
}
