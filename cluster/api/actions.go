package api

import (
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// nodeActions names the routes that nodes send to each other as part of a recorded action, or
// periodically. They are actions of their own if an admin sends them.
var nodeActions = map[string]string{
	"POST " + apitypes.AccessFilePath: "merge access file",
	"POST /v1/keyring/node":           "change gossip keys",
	"POST /v1/backups/node/sweep":     "delete expired backups",
}

// actionOf returns the name and the target of a request in the audit log; an empty name: it is not
// recorded. Some actions depend on more than the route. The client is nil without access rules.
func actionOf(r *http.Request, rule access.Rule, on httpio.Target, client *access.Identity) (string, httpio.Target) {
	switch {
	case rule.Route == "POST "+apitypes.BackupHoldPath && admin.ExportedKind(r) != "":
		return "export", httpio.Target{Name: admin.ExportedKind(r)}
	case rule.Action != "" || client == nil:
	case rule.Route == httpio.RouteDelete && client.Has(access.Operate):
		return "delete actor", httpio.Target{Name: on.Kind + "/" + on.Key}
	case rule.Needs == access.Admin && !client.Node:
		return nodeActions[rule.Route], on
	}
	return rule.Action, on
}
