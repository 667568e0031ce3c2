package trust

import (
	"context"
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// SyncRoutes returns the handlers that make all nodes catch up with a change of access, and that carry revocations through backups,
// for api.Config.Routes. share is nil without access rules.
func SyncRoutes(t *TLS, share *Share, watch *CertificateWatch) map[string]http.Handler {
	return map[string]http.Handler{
		"POST " + apitypes.SyncAccessPath: needing("access file", share != nil, func(ctx context.Context) any { return share.Sync(ctx) }),

		"GET " + apitypes.BackupRevocationsPath:   http.HandlerFunc(share.serveRevocations),
		"POST " + apitypes.RestoreRevocationsPath: http.HandlerFunc(share.serveRestoredRevocations),

		"POST " + apitypes.SyncCertificatesPath: needing("certificates", t.Secure(), func(ctx context.Context) any {
			return watch.Sync(ctx)
		}),
		"POST " + apitypes.SyncNodeCertificatePath: needing("certificates", t.Secure(), func(ctx context.Context) any {
			watch.check(ctx)
			return struct{}{}
		}),
	}
}

// needing returns a handler that works only if the node has something.
func needing(what string, has bool, serve func(context.Context) any) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !has {
			api.Respond(w, nil, &api.RouteError{Status: http.StatusConflict, Code: "conflict", Message: "this node has no " + what})
			return
		}
		api.Respond(w, serve(r.Context()), nil)
	})
}
