package nodeapi

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// This file reads workflows and their runs from a node's HTTP API, without the types of their
// messages.

const workflowsPath = "/v1/workflows"

// pageSize keeps the requests of a long list short: the node reads the status of each run on a page.
const pageSize = 200

// RunReader reads from the nodes of a client.
type RunReader struct{ Nodes *Client }

func get[V any](ctx context.Context, r RunReader, path string, query url.Values) (V, error) {
	// Each address gets its share of the time. The node's own timeout error has the details, so it must come first.
	remote := &r.Nodes.Remote
	headers := map[string]string{apitypes.HeaderRequestTimeout: (remote.Timeout * 9 / 10 / time.Duration(len(remote.Addrs))).String()}
	return Ask[V](ctx, r.Nodes, http.MethodGet, path+"?"+query.Encode(), headers)
}

// Workflows returns the workflows of the node that answers.
func (r RunReader) Workflows(ctx context.Context) (apitypes.WorkflowsView, error) {
	return get[apitypes.WorkflowsView](ctx, r, workflowsPath, nil)
}

// Counts returns the workflows with the number of their runs in the given statuses, or in all.
func (r RunReader) Counts(ctx context.Context, statuses ...string) (apitypes.WorkflowsView, error) {
	query := url.Values{"count": {"true"}}
	if len(statuses) > 0 {
		query.Set("status", strings.Join(statuses, ","))
	}
	return get[apitypes.WorkflowsView](ctx, r, workflowsPath, query)
}

// StatusOpen selects the runs that have not ended.
const StatusOpen = "open"

// RunQuery selects runs of one workflow. Zero values select all.
type RunQuery struct {
	Kind          string
	Statuses      []string
	Since, Before time.Time
	// Attributes must all match. Each is NAME=VALUE.
	Attributes []string
	// After is the Next of a page.
	After string
	Limit int
}

// Each passes the runs to visit in pages, newest first, until the limit or an error.
func (r RunReader) Each(ctx context.Context, q RunQuery, visit func(*RunPage) error) error {
	query := url.Values{"attribute": q.Attributes}
	if len(q.Statuses) > 0 {
		query.Set("status", strings.Join(q.Statuses, ","))
	}
	for name, t := range map[string]time.Time{"since": q.Since, "before": q.Before} {
		if !t.IsZero() {
			query.Set(name, t.UTC().Format(time.RFC3339Nano))
		}
	}
	for seen, after := 0, q.After; ; {
		size := pageSize
		if q.Limit > 0 {
			size = min(size, q.Limit-seen)
		}
		query.Set("limit", strconv.Itoa(size))
		if after != "" {
			query.Set("after", after)
		}
		page, err := get[RunPage](ctx, r, kindPath(q.Kind), query)
		if err != nil {
			return err
		}
		seen, after = seen+len(page.Runs), page.Next
		if err := visit(&page); err != nil || after == "" || (q.Limit > 0 && seen >= q.Limit) {
			return err
		}
	}
}

// List returns the runs as one page.
func (r RunReader) List(ctx context.Context, q RunQuery) (*RunPage, error) {
	all := &RunPage{Kind: q.Kind, Runs: []*RunInfo{}}
	return all, r.Each(ctx, q, func(p *RunPage) error {
		all.Runs = append(all.Runs, p.Runs...)
		all.Next = p.Next
		return nil
	})
}

// Status returns the status of a run.
func (r RunReader) Status(ctx context.Context, run RunRef) (*RunInfo, error) {
	info, err := get[RunInfo](ctx, r, run.Path(), nil)
	return &info, err
}

// Timeline returns a run with all steps of its round.
func (r RunReader) Timeline(ctx context.Context, run RunRef) (*RunTimeline, error) {
	type page struct {
		RunTimeline
		NextOffset int
	}
	var all RunTimeline
	for offset := 0; ; {
		p, err := get[page](ctx, r, run.Path()+"/timeline", url.Values{"offset": {strconv.Itoa(offset)}})
		if err != nil {
			return nil, err
		}
		switch {
		case offset == 0:
			all = p.RunTimeline
		case p.Info.Round != all.Info.Round: // the earlier pages are those of a journal that is gone
			offset = 0
			continue
		default:
			all.Steps = append(all.Steps, p.Steps...)
		}
		offset = p.NextOffset
		if offset == 0 {
			return &all, nil
		}
	}
}

// tasksMax is the most tasks that a node lists.
const tasksMax = 1000

// Tasks returns the open tasks of a run. Each task has the ID of its step.
func (r RunReader) Tasks(ctx context.Context, run RunRef) (apitypes.TasksView, error) {
	return get[apitypes.TasksView](ctx, r, apitypes.TasksPath,
		url.Values{"kind": {run.Kind}, "key": {run.ID}, "limit": {strconv.Itoa(tasksMax)}})
}

// ItemTasks returns open tasks of a map. Of more than fit into a list, it prefers those that wait for a retry.
func (r RunReader) ItemTasks(ctx context.Context, run RunRef, stepID string) (apitypes.TasksView, error) {
	query := url.Values{"kind": {run.Kind}, "key": {protocol.AllMapWorkers(stepID)}, "limit": {strconv.Itoa(tasksMax)}}
	all, err := get[apitypes.TasksView](ctx, r, apitypes.TasksPath, query)
	if err != nil || all.Total <= uint64(len(all.Tasks)) {
		return all, err
	}
	query.Set("state", apitypes.TaskRetrying)
	retrying, err := get[apitypes.TasksView](ctx, r, apitypes.TasksPath, query)
	if err != nil || len(retrying.Tasks) > 0 {
		return retrying, err
	}
	return all, nil
}
