package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// FailingPath lists failing timers, sends and tasks. POST to FailingPath + "/retry" or
// "/discard" acts on those with the given id parameters, or with all=true on all of them.
// The parameters kind and key narrow the selection, and limit the list.
const FailingPath = "/v1/failing"

// FailingView is the response of these routes.
type FailingView struct {
	// Work is the selected work that still fails, oldest first; Total counts all of it.
	Work  []FailingWork `json:"work"`
	Total uint64        `json:"total"`
	// The results of a retry or discard. Pending work had none within a second.
	Succeeded uint64   `json:"succeeded"`
	Discarded uint64   `json:"discarded"`
	Failed    uint64   `json:"failed"`
	Pending   uint64   `json:"pending"`
	NotFound  []string `json:"not_found,omitempty"`
	// Unanswered are the partitions that did not answer, and Problem is the error of one.
	// The other fields leave them out.
	Unanswered []uint64 `json:"unanswered,omitempty"`
	Problem    string   `json:"problem,omitempty"`
}

// FailingWork is a timer, send or task whose newest attempt failed.
type FailingWork struct {
	ID string `json:"id"`
	// Type is "timer", "send" or "task".
	Type string `json:"type"`
	// Actor and Method handle it. Request is omitted if it is large or has no JSON form.
	Actor   string          `json:"actor"`
	Method  string          `json:"method"`
	Request json.RawMessage `json:"request,omitempty"`
	// Name is that of the timer or task, or the sender of a send.
	Name string `json:"name"`
	// Attempts and Since count from the last change of the master.
	Attempts uint32    `json:"attempts"`
	Since    time.Time `json:"since"`
	Reason   string    `json:"reason"`
	// NeedsProgram means that it waits for a program with its kind, task or behavior version.
	NeedsProgram bool `json:"needs_program,omitempty"`
	// Behind counts the later sends between the same actors, which wait for this one.
	Behind uint64 `json:"behind,omitempty"`
}

// failingID matches the ID of failing work, which starts with its partition.
var failingID = regexp.MustCompile(`^(\d{1,9})-[0-9a-f]{12}$`)

// addFailingRoutes adds the endpoints below FailingPath.
func (s *Server) addFailingRoutes() {
	add := func(path, method string, action messages.FailingAction) {
		s.endpoints[FailingPath+path] = endpoint{methods: []string{method}, handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.serveFailing(w, r, action)
		})}
	}
	add("", http.MethodGet, messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED)
	add("/retry", http.MethodPost, messages.FailingAction_FAILING_ACTION_RETRY)
	add("/discard", http.MethodPost, messages.FailingAction_FAILING_ACTION_DISCARD)
}

func (s *Server) serveFailing(w http.ResponseWriter, r *http.Request, action messages.FailingAction) {
	count := uint64(s.directory.Partitions())
	if count == 0 {
		s.writeError(w, directory.NoCluster())
		return
	}
	ask, partitions, p := parseFailing(r, action, count)
	if p != nil {
		p.write(w)
		return
	}
	timeout, p := s.parseTimeout(r)
	if p != nil {
		p.write(w)
		return
	}
	writeJSON(w, http.StatusOK, s.askFailing(r.Context(), ask, partitions, min(timeout, s.cfg.Limits.CallTimeoutMax)))
}

// parseFailing returns the question of a request and the partitions to ask, out of count.
func parseFailing(r *http.Request, action messages.FailingAction, count uint64) (*messages.AskFailing, []uint64, *Problem) {
	query, rest := r.URL.Query(), r.Clone(r.Context())
	ids := query["id"]
	rest.URL.RawQuery = strings.Join(slices.DeleteFunc(strings.Split(r.URL.RawQuery, "&"), func(p string) bool { return strings.HasPrefix(p, "id=") }), "&")
	values, p := parseQuery(rest, "id", "all", "kind", "key", "limit")
	if p != nil {
		return nil, nil, p
	}
	limit, err := strconv.ParseUint(cmp.Or(values.Get("limit"), strconv.Itoa(listDefault)), 10, 32)
	switch all := values.Get("all") == "true"; {
	case err != nil || limit > directory.ListLimitMax:
		return nil, nil, invalid("limit is %.20q; use 0 to %d", values.Get("limit"), directory.ListLimitMax)
	case action != messages.FailingAction_FAILING_ACTION_LIST_UNSPECIFIED && all == (len(ids) > 0):
		return nil, nil, invalid("select the work with id=ID or with all=true")
	case values.Has("kind") && values.Get("kind") == "", values.Has("key") && values.Get("key") == "":
		return nil, nil, invalid("kind or key is empty; leave it out to select all")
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
			return nil, nil, invalid("%.40q is not the ID of failing work in this cluster; 'ringmaster failing' lists them", id)
		}
		ask.Ids, partitions = append(ask.Ids, id), append(partitions, partition)
	}
	for partition := uint64(1); len(ids) == 0 && partition <= count; partition++ {
		partitions = append(partitions, partition)
	}
	return ask, slices.Compact(slices.Sorted(slices.Values(partitions))), nil
}

// askFailing asks all partitions at once, and merges their answers.
func (s *Server) askFailing(ctx context.Context, ask *messages.AskFailing, partitions []uint64, timeout time.Duration) *FailingView {
	lists, problems := make([]messages.FailingList, len(partitions)), make([]error, len(partitions))
	var asked sync.WaitGroup
	for i, partition := range partitions {
		asked.Go(func() {
			reply := s.directory.Ask(ctx, &messages.Call{
				Question:  &messages.Question{Question: &messages.Question_Failing{Failing: ask}},
				Partition: partition, Query: true, TimeoutMs: uint32(max(timeout.Milliseconds(), 1)),
			})
			if problems[i] = actors.FromReply(reply); problems[i] == nil {
				problems[i] = proto.Unmarshal(reply.GetPayload(), &lists[i])
			}
		})
	}
	asked.Wait()
	view := &FailingView{Work: []FailingWork{}}
	var work []*messages.FailingWork
	for i, partition := range partitions {
		if problems[i] != nil {
			view.Unanswered, view.Problem = append(view.Unanswered, partition), problems[i].Error()
			continue
		}
		l := &lists[i]
		view.Total, view.Pending, view.Failed = view.Total+l.GetTotal(), view.Pending+l.GetPending(), view.Failed+l.GetFailed()
		view.Succeeded, view.Discarded = view.Succeeded+l.GetSucceeded(), view.Discarded+l.GetDiscarded()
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
		view.Work = append(view.Work, s.failingWork(ctx, w))
	}
	return view
}

func (s *Server) failingWork(ctx context.Context, w *messages.FailingWork) FailingWork {
	v := FailingWork{
		ID: w.GetId(), Type: strings.TrimPrefix(strings.ToLower(w.GetType().String()), "work_type_"),
		Actor: w.GetKind() + "/" + w.GetKey(), Method: w.GetMethod(), Name: w.GetName(),
		Attempts: w.GetAttempts(), Since: time.Unix(0, w.GetSince()).UTC(), Reason: s.handlerText(ctx, w.GetKind(), w.GetReason()),
		NeedsProgram: w.GetNeedsProgram(), Behind: w.GetBehind(),
	}
	if k := s.methods.kinds[w.GetKind()]; k != nil && len(w.GetPayload()) > 0 && s.callerOf(ctx).Allows(access.ReadState, w.GetKind(), "") {
		if m := k.methods[w.GetMethod()]; m != nil {
			v.Request = contentOf("", m.Request.New().Interface(), w.GetPayload()).json
		}
	}
	return v
}
