package cluster

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/internal/routes"
)

const workflowService = "/ringmaster.workflow.WorkflowService/"

// runRequests returns the requests of each route that concerns one run.
func runRequests(id string) map[string][]siteRequest {
	const route = " /v1/workflows/{kind}/{id}"
	at := " /v1/workflows/review/" + url.PathEscape(id)
	named := func(more string) string { return fmt.Sprintf(`{"kind":"review","id":%q%s}`, id, more) }
	const text = `{"@type":"type.googleapis.com/google.protobuf.StringValue","value":"own"}`
	requests := map[string][]siteRequest{
		"POST" + route:                    {httpRequest("POST"+at, `"own"`), httpRequest("POST"+at+"?wait=1ms", `"own"`)},
		"GET" + route:                     {httpRequest("GET"+at, ""), httpRequest("GET"+at+"?wait=1ms", "")},
		"GET" + route + "/live":           {httpRequest("GET"+at+"/live", "")},
		"GET" + route + "/progress":       {httpRequest("GET"+at+"/progress?after=1", "")},
		"GET" + route + "/timeline":       {httpRequest("GET"+at+"/timeline", "")},
		"POST" + route + "/signal/{name}": {httpRequest("POST"+at+"/signal/Decide", `"yes"`)},
		"POST" + route + "/cancel":        {httpRequest("POST"+at+"/cancel", "")},
		"POST" + route + "/retry":         {httpRequest("POST"+at+"/retry", "")},
		"POST" + route + "/fork":          {httpRequest("POST"+at+"/fork", `{"newId":"alice/fork"}`)},
		"GET" + route + "/journal":        {httpRequest("GET"+at+"/journal", "")},
		routes.OperatorForkRun:            {httpRequest("POST"+at+"/fork", `{"newId":"bob"}`)},
		routes.InspectRun:                 {httpRequest("HEAD"+at, "")},
		routes.OperatorCancelRun:          {httpRequest("POST"+at+"/cancel", `{"force":true}`)},
		routes.OperatorRetryRun:           {httpRequest("POST"+at+"/retry", `{"skip":true}`)},

		"POST " + workflowService + "FollowRun":      {streamRequest(workflowService+"FollowRun", named(""))},
		"POST " + workflowService + "FollowProgress": {streamRequest(workflowService+"FollowProgress", named(`,"after":1`))},
	}
	for method, more := range map[string]string{
		"StartRun": `,"input":` + text, "GetRun": `,"wait":"0.001s"`, "GetTimeline": "", "CancelRun": "", "RetryRun": "",
		"SignalRun": `,"name":"Decide","message":` + text, "ForkRun": `,"newId":"alice/fork"`,
	} {
		requests["POST "+workflowService+method] = []siteRequest{rpcRequest(workflowService+method, named(more))}
	}
	return requests
}

func (w *walk) runRoute(route string) {
	for _, id := range othersKeys {
		for _, r := range runRequests(id)[route] {
			if status := w.try(r); status != http.StatusForbidden {
				w.t.Errorf("%s %q: status %d", r.line, r.body, status)
			}
		}
	}
	// The same requests reach her own run, which may reject them.
	for _, r := range runRequests("alice")[route] {
		_, err := review.Start(within(w.t, patience), w.Nodes()[0].Client(), "alice", wrapperspb.String("own"))
		w.must(err)
		status, text := w.do(w.token, r)
		reached := status < http.StatusMultipleChoices || status == http.StatusUnprocessableEntity ||
			strings.Contains(text, "failed_precondition")
		if reached != strings.Contains(w.kinds, "review") || (!reached && status != http.StatusForbidden) {
			w.t.Errorf("%s %q: status %d for her own run: %s", r.line, r.body, status, text)
		}
	}
}
