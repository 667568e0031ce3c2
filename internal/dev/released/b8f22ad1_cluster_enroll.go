// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	cluster_access "github.com/ringmaster/ringmaster/cluster/access"
	cluster_enroll "github.com/ringmaster/ringmaster/cluster/enroll"
	log_slog "log/slog"
	net_http "net/http"
)

func _(v *cluster_enroll.Server) {
	var _ *string = &v.Dir
	var _ *func() cluster_enroll.NodeInfo = &v.Node
	var _ *func(r *net_http.Request, body []byte, accept func(*net_http.Response) bool) error = &v.Peers
	var _ **cluster_access.AuditLog = &v.Audit
	var _ *bool = &v.Secure
	var _ *bool = &v.Open
	var _ *string = &v.AccessFile
	var _ **cluster_access.Policy = &v.Policy
	var _ **log_slog.Logger = &v.Logger
	var _ func() map[string]net_http.Handler = v.Routes
}
