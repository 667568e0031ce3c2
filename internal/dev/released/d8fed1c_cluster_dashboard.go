// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_dashboard "github.com/ringmaster/ringmaster/cluster/dashboard"
	net_http "net/http"
)

var _ func(origins func() []string, verdict func(*net_http.Request) *cluster_dashboard.Verdict) net_http.Handler = cluster_dashboard.Handler

func _(v *cluster_dashboard.Verdict) {
	var _ *string = &v.Word
	var _ *string = &v.Headline
	var _ *[]string = &v.Reasons
}
