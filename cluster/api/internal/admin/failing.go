package admin

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// failingID matches the ID of failing work, which starts with its partition.
var failingID = regexp.MustCompile(`^(\d{1,9})-[0-9a-f]{12}$`)

// Failing lists, retries and discards failing timers, sends and tasks.
type Failing struct {
	Kinds    *dispatch.Kinds
	Reader   *directory.Reader
	Callers  auth.Callers
	Names    *httpio.Names
	Timeouts httpio.Timeouts
}

// Endpoints returns the paths below FailingPath.
func (f *Failing) Endpoints() httpio.Endpoints {
	serve := func(action messages.FailingAction) http.HandlerFunc {
		return httpio.JSON(func(r *http.Request) (any, *httpio.Problem) { return f.serve(r, action) })
	}
	return httpio.Endpoints{
		apitypes.FailingPath:              httpio.GetOnly(serve(messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED)),
		apitypes.FailingPath + "/retry":   httpio.Post(serve(messages.FailingAction_FAILING_ACTION_RETRY)),
		apitypes.FailingPath + "/discard": httpio.Post(serve(messages.FailingAction_FAILING_ACTION_DISCARD)),
	}
}

func (f *Failing) serve(r *http.Request, action messages.FailingAction) (any, *httpio.Problem) {
	count := uint64(f.Reader.Partitions())
	if count == 0 {
		return nil, httpio.DetailedProblem(directory.NoCluster(), f.Names)
	}
	ask, partitions, p := parseFailing(r, action, count)
	if p != nil {
		return nil, p
	}
	timeout, p := f.Timeouts.OfHeader(r.Header)
	if p != nil {
		return nil, p
	}
	return f.askAll(r.Context(), ask, partitions, timeout), nil
}

// parseFailing returns the question of a request and the partitions to ask, out of count.
func parseFailing(
	r *http.Request, action messages.FailingAction, count uint64,
) (*messages.AskFailing, []uint64, *httpio.Problem) {
	values, p := httpio.ParseRepeatingQuery(r, "id", "id", "all", "kind", "key", "limit")
	if p != nil {
		return nil, nil, p
	}
	ids := values["id"]
	all, p := httpio.BoolParameter(values, "all", false)
	if p != nil {
		return nil, nil, p
	}
	// A variable that a script left empty by mistake must not discard all work.
	ambiguous := all == (len(ids) > 0) || (all && values.Get("all") == "")
	limit, err := strconv.ParseUint(cmp.Or(values.Get("limit"), strconv.Itoa(httpio.PageSizeDefault)), 10, 32)
	switch {
	case err != nil || limit > directory.ListLimitMax:
		return nil, nil, httpio.Invalid("limit is %.20q; use 0 to %d", values.Get("limit"), directory.ListLimitMax)
	case action != messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED && ambiguous:
		return nil, nil, httpio.Invalid("select the work with id=ID or with all=true")
	case values.Has("kind") && values.Get("kind") == "", values.Has("key") && values.Get("key") == "":
		return nil, nil, httpio.Invalid("kind or key is empty; leave it out to select all")
	}
	ask := &messages.AskFailing{Action: action, Kind: values.Get("kind"), Key: values.Get("key"), Limit: uint32(limit)}
	var partitions []uint64
	for _, id := range ids {
		id = strings.ToLower(strings.TrimSpace(id))
		var partition uint64
		if parts := failingID.FindStringSubmatch(id); parts != nil {
			partition, _ = strconv.ParseUint(parts[1], 10, 64)
		}
		if partition == 0 || partition > count {
			return nil, nil, httpio.Invalid("%.40q is not the ID of failing work in this cluster; 'ringmaster failing' lists them", id)
		}
		ask.Ids = append(ask.Ids, id)
		partitions = append(partitions, partition)
	}
	for partition := uint64(1); len(ids) == 0 && partition <= count; partition++ {
		partitions = append(partitions, partition)
	}
	return ask, slices.Compact(slices.Sorted(slices.Values(partitions))), nil
}

// askAll asks all partitions at once, and merges their answers.
func (f *Failing) askAll(
	ctx context.Context, ask *messages.AskFailing, partitions []uint64, timeout time.Duration,
) *apitypes.FailingView {
	lists := make([]messages.FailingList, len(partitions))
	problems := make([]error, len(partitions))
	sched.Each(partitions, func(i int, partition uint64) {
		reply := f.Reader.Ask(ctx, &messages.Call{
			Question:  &messages.Question{Question: &messages.Question_Failing{Failing: ask}},
			Partition: partition, Query: true, TimeoutMs: uint32(max(timeout.Milliseconds(), 1)),
		})
		problems[i] = cmp.Or(actors.FromReply(reply), proto.Unmarshal(reply.GetPayload(), &lists[i]))
	})
	view := &apitypes.FailingView{Work: []apitypes.FailingWork{}}
	var work []*messages.FailingWork
	for i, partition := range partitions {
		if problems[i] != nil {
			view.Unanswered = append(view.Unanswered, partition)
			view.Problem = problems[i].Error()
			continue
		}
		l := &lists[i]
		view.Total += l.GetTotal()
		view.Pending += l.GetPending()
		view.Failed += l.GetFailed()
		view.Succeeded += l.GetSucceeded()
		view.Discarded += l.GetDiscarded()
		work = append(work, l.GetWork()...)
		for _, id := range ask.GetIds() {
			acts := ask.GetAction() != messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED
			if acts && strings.HasPrefix(id, strconv.FormatUint(partition, 10)+"-") && !slices.Contains(l.GetFound(), id) {
				view.NotFound = append(view.NotFound, id)
			}
		}
	}
	slices.SortStableFunc(work, func(a, b *messages.FailingWork) int { return cmp.Compare(a.GetSince(), b.GetSince()) })
	for _, w := range work[:min(len(work), int(ask.GetLimit()))] {
		view.Work = append(view.Work, f.view(ctx, w))
	}
	return view
}

func (f *Failing) view(ctx context.Context, w *messages.FailingWork) apitypes.FailingWork {
	v := apitypes.FailingWork{
		ID: w.GetId(), Type: strings.TrimPrefix(strings.ToLower(w.GetType().String()), "work_type_"),
		Actor: w.GetKind() + "/" + w.GetKey(), Method: w.GetMethod(), Name: w.GetName(),
		Attempts: w.GetAttempts(), Since: time.Unix(0, w.GetSince()).UTC(),
		Reason:       handlerText(f.Callers.Of(ctx), w.GetKind(), w.GetReason()),
		NeedsProgram: w.GetNeedsProgram(), Behind: w.GetBehind(), Held: w.GetHold() != 0,
	}
	if k := f.Kinds.Get(w.GetKind()); k != nil && len(w.GetPayload()) > 0 && f.Callers.Of(ctx).Allows(access.ReadState, w.GetKind(), "") {
		if m := k.Methods[w.GetMethod()]; m != nil {
			v.Request = apitypes.ContentOf("", m.Request.New().Interface(), w.GetPayload()).JSON
		}
	}
	return v
}
