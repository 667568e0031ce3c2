package workflows

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/runlist"
)

// serveWorkflows answers GET /v1/workflows.
func (h *HTTP) serveWorkflows(r *http.Request) (*apitypes.WorkflowsView, *httpio.Problem) {
	values, invalid := httpio.ParseQuery(r, "kind", "count", "status")
	timeout, p := h.Parser.Timeouts.OfHeader(r.Header)
	p = cmp.Or(invalid, p)
	if p != nil {
		return nil, p
	}
	count, p := httpio.BoolParameter(values, "count", false)
	if p != nil {
		return nil, p
	}
	statuses, err := runlist.Statuses(statusesOf(values))
	if err != nil {
		return nil, httpio.ProblemOf(err, h.Names)
	}
	kinds := h.Registry.names
	if kind := values.Get("kind"); kind != "" {
		kinds = []string{kind}
	}
	view := &apitypes.WorkflowsView{Node: h.Names.Self(), Workflows: []apitypes.WorkflowView{}}
	for _, kind := range kinds {
		wf, u := h.Registry.find(kind)
		if u != nil {
			return nil, httpio.NotFound(u)
		}
		if h.Lists.Callers.Of(r.Context()).Allows(access.View, kind, "") {
			view.Workflows = append(view.Workflows, wf.view())
		}
	}
	if count {
		// In parallel, so that an unavailable partition costs one timeout and not one per workflow.
		_ = each(len(view.Workflows), func(i int) error {
			h.Lists.addCounts(r.Context(), &view.Workflows[i], statuses, timeout)
			return nil
		})
	}
	return view, nil
}

// serveRuns answers GET /v1/workflows/{kind}.
func (h *HTTP) serveRuns(r *http.Request, wf *workflow) (any, *httpio.Problem) {
	q, limit, invalid := parseList(r, wf)
	timeout, p := h.Parser.Timeouts.OfHeader(r.Header)
	p = cmp.Or(invalid, p)
	if p != nil {
		return nil, p
	}
	page, err := h.Lists.page(dispatch.ListContext(r), q, limit, timeout)
	if err != nil {
		return nil, httpio.DetailedProblem(err, h.Names)
	}
	view := apitypes.RunsView{Kind: wf.kind, Runs: make([]json.RawMessage, len(page.GetRuns())), Next: page.GetNext()}
	for i, info := range page.GetRuns() {
		view.Runs[i], err = jsonOf(info)
		if err != nil {
			return nil, noJSON(err)
		}
	}
	return view, nil
}

func parseList(r *http.Request, wf *workflow) (q runlist.Query, limit int, p *httpio.Problem) {
	values, p := httpio.ParseRepeatingQuery(r, "attribute", "status", "since", "before", "attribute", "limit", "after")
	if p != nil {
		return q, 0, p
	}
	q = runlist.Query{Kind: wf.kind, Statuses: statusesOf(values), After: values.Get("after")}
	q.Since, p = httpio.TimeParameter(values, "since")
	if p != nil {
		return q, 0, p
	}
	q.Before, p = httpio.TimeParameter(values, "before")
	if p != nil {
		return q, 0, p
	}
	limit, err := strconv.Atoi(cmp.Or(values.Get("limit"), strconv.Itoa(httpio.PageSizeDefault)))
	if err != nil {
		return q, 0, httpio.Invalid("limit=%.20q is not a number", values.Get("limit"))
	}
	q.Attributes, err = runlist.ParseAttributes(values["attribute"])
	if err != nil {
		return q, 0, httpio.Invalid("%s", actors.ToReply(err).GetMessage())
	}
	return q, limit, nil
}

func statusesOf(values url.Values) []string {
	return strings.FieldsFunc(values.Get("status"), func(c rune) bool { return c == ',' || c == ' ' })
}
