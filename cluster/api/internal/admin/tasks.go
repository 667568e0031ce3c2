package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// NodeTasksPath is the path of the TasksView of the node that answers.
const NodeTasksPath = apitypes.TasksPath + "/node"

// Tasks lists the tasks that have not ended. It asks nodes instead of masters, because a task
// may still run on a node that has given its masterships away.
type Tasks struct {
	// Own returns the tasks of this node. Nil: the paths do not exist.
	Own func(ctx context.Context, q apitypes.TaskQuery) (*apitypes.TasksView, error)
	// Get requests JSON from another member.
	Get     func(ctx context.Context, address, path string, into any) error
	Table   func() *messages.Table
	Status  *Status
	Callers auth.Callers
	Names   *httpio.Names
	// Timeout limits the wait for each node.
	Timeout time.Duration
}

// Endpoints returns the paths of tasks.
func (t *Tasks) Endpoints() httpio.Endpoints {
	if t.Own == nil {
		return nil
	}
	return httpio.Endpoints{
		apitypes.TasksPath: httpio.GetOnly(httpio.JSON(t.serveCluster)), NodeTasksPath: httpio.GetOnly(httpio.JSON(t.serveNode)),
	}
}

func (t *Tasks) serveNode(r *http.Request) (any, *httpio.Problem) {
	q, _, p := parseTaskQuery(r)
	if p != nil {
		return nil, p
	}
	ctx, cancel := context.WithTimeout(r.Context(), t.Timeout)
	defer cancel()
	view, err := t.Own(ctx, q)
	if err != nil {
		return nil, httpio.NotReady(err.Error())
	}
	return t.redact(r.Context(), view), nil
}

func (t *Tasks) serveCluster(r *http.Request) (any, *httpio.Problem) {
	q, values, p := parseTaskQuery(r, "node")
	if p != nil {
		return nil, p
	}
	if len(t.Table().GetMembers()) == 0 {
		return nil, httpio.DetailedProblem(directory.NoCluster(), t.Names)
	}
	members, p := t.nodes(r.Context(), values.Get("node"))
	if p != nil {
		return nil, p
	}
	values.Del("node")
	ctx, cancel := context.WithTimeout(r.Context(), t.Timeout)
	defer cancel()
	lists := make([]*apitypes.TasksView, len(members))
	problems := make([]error, len(members))
	sched.Each(members, func(i int, m *messages.Member) {
		if m.GetName() == t.Names.Self() {
			lists[i], problems[i] = t.Own(ctx, q)
			return
		}
		lists[i] = &apitypes.TasksView{}
		problems[i] = t.Get(ctx, m.GetApiAddress(), NodeTasksPath+"?"+values.Encode(), lists[i])
	})
	view := &apitypes.TasksView{Tasks: []apitypes.TaskView{}, Counts: []apitypes.TaskCount{}}
	for i, m := range members {
		if problems[i] == nil {
			addTasks(view, lists[i])
			continue
		}
		if !feature.TaskLists.At(ring.NewestLevel(m)) {
			problems[i] = errors.New("it runs an earlier release, which cannot list tasks")
		}
		view.Unanswered = append(view.Unanswered, m.GetName())
		view.Problem = cmp.Or(view.Problem, fmt.Sprintf("%s: %v", m.GetName(), problems[i]))
	}
	slices.Sort(view.Unanswered)
	slices.SortStableFunc(view.Tasks, func(a, b apitypes.TaskView) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.ID, b.ID)) })
	view.Tasks = view.Tasks[:min(len(view.Tasks), q.Limit)]
	return t.redact(r.Context(), view), nil
}

// nodes returns the nodes that may have tasks, or the one with a name. A decommissioned node may
// still finish some.
func (t *Tasks) nodes(ctx context.Context, name string) ([]*messages.Member, *httpio.Problem) {
	table := t.Table()
	nodes := slices.Clone(table.GetMembers())
	if len(table.GetFormer()) > 0 {
		status, err := t.Status.read(ctx)
		if err != nil {
			return nil, httpio.NotReady(err.Error())
		}
		for i := range status.Members {
			if m := &status.Members[i]; m.Standing == apitypes.StandingFormer && m.Linked && ring.MemberByName(table, m.Name) == nil {
				nodes = append(nodes, &messages.Member{Name: m.Name, ApiAddress: m.APIAddress})
			}
		}
	}
	if name == "" {
		return nodes, nil
	}
	if at := slices.IndexFunc(nodes, func(m *messages.Member) bool { return m.GetName() == name }); at >= 0 {
		return nodes[at : at+1], nil
	}
	member, p := memberOf(table, name)
	return []*messages.Member{member}, p
}

// addTasks adds the tasks of one node to the cluster's view.
func addTasks(all, node *apitypes.TasksView) {
	all.Tasks = append(all.Tasks, node.Tasks...)
	all.Total += node.Total
	for _, c := range node.Counts {
		at, found := slices.BinarySearchFunc(all.Counts, c, func(a, b apitypes.TaskCount) int {
			return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
		})
		if found {
			all.Counts[at].Add(c.TaskStates)
		} else {
			all.Counts = slices.Insert(all.Counts, at, c)
		}
	}
}

// redact returns the list without the texts that the client may not read.
func (t *Tasks) redact(ctx context.Context, view *apitypes.TasksView) *apitypes.TasksView {
	caller := t.Callers.Of(ctx)
	for i := range view.Tasks {
		task := &view.Tasks[i]
		kind, _, _ := strings.Cut(task.Actor, "/")
		task.Label = handlerText(caller, kind, task.Label)
		task.LastError = handlerText(caller, kind, task.LastError)
	}
	return view
}

// parseTaskQuery reads the parameters of a request, which may have further ones.
func parseTaskQuery(r *http.Request, further ...string) (apitypes.TaskQuery, url.Values, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, append([]string{"kind", "key", "name", "state", "limit"}, further...)...)
	if p != nil {
		return apitypes.TaskQuery{}, nil, p
	}
	q := apitypes.TaskQuery{Kind: values.Get("kind"), Key: values.Get("key"), Name: values.Get("name"), State: values.Get("state")}
	for name := range values {
		if values.Get(name) == "" {
			return q, nil, httpio.Invalid("the parameter %s is empty; give it a value or leave it out", name)
		}
	}
	states := []string{apitypes.TaskRunning, apitypes.TaskWaiting, apitypes.TaskRetrying, apitypes.TaskFinishing, apitypes.TaskStuck}
	if q.State != "" && !slices.Contains(states, q.State) {
		return q, nil, httpio.Invalid("%s", httpio.Unknown("state", q.State, "tasks can be", states).Message)
	}
	var err error
	q.Limit, err = strconv.Atoi(cmp.Or(values.Get("limit"), strconv.Itoa(httpio.PageSizeDefault)))
	if err != nil || q.Limit < 0 || q.Limit > directory.ListLimitMax {
		return q, nil, httpio.Invalid("limit is %.20q; use 0 to %d", values.Get("limit"), directory.ListLimitMax)
	}
	return q, values, nil
}
