package access

import "slices"

// Rule is a row of the table of required permissions.
type Rule struct {
	// Route is the HTTP method and path, such as "GET /v1/status", or one of the constants
	// below. GET includes HEAD. Parts in braces are variable.
	Route string
	// Needs are the permissions, all of them. For kinds and methods see [Identity.Allows].
	Needs Permission
	// Action is the name of an administrative action in the audit log; empty: not recorded.
	Action string
}

// Routes that are no HTTP requests, or have conditions besides the path.
const (
	// RouteKnown is any request to which a node answers only that it is wrong, such as an
	// unknown path.
	RouteKnown = "known"
	// RouteForward is a request that another node answers, after checks of its own.
	RouteForward = "forward"
	// RouteReadyVerbose is GET /readyz?verbose.
	RouteReadyVerbose = "GET /readyz?verbose"

	// The requests on a link of a Go client.
	RouteLinkCall    = "link call"
	RouteLinkList    = "link list"
	RouteLinkRead    = "link read"
	RouteLinkWatch   = "link watch"
	RouteLinkOutcome = "link outcome"

	// RouteDebug is every path of the debug listener.
	RouteDebug = "debug"
)

// Rules that depend on the kind, where the handler checks the limits of the caller, are those
// with {kind} or {service}, the methods of ActorService, and links.
var rules = []Rule{
	{"GET /healthz", Open, ""},
	{"GET /readyz", Open, ""},
	{RouteReadyVerbose, View, ""},
	{"POST /grpc.health.v1.Health/Check", Open, ""},
	{"POST /grpc.health.v1.Health/Watch", Open, ""},

	{RouteKnown, Describe, ""},
	{RouteForward, Describe, ""},
	{"GET /", Describe, ""},
	{"GET /v1/access", Describe, ""},
	{"GET /v1/kinds", Describe, ""},
	{"GET /v1/schema", Describe, ""},
	{"GET /openapi.json", Describe, ""},
	{"POST /grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Describe, ""},
	{"POST /grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Describe, ""},

	{"GET /metrics", View, ""},
	{"GET /v1/status", View, ""},
	{"GET /v1/members", View, ""},
	{"GET /v1/members/{name}/{decision}", View, ""},
	{"GET /v1/ring", View, ""},
	{"GET /v1/indexes", View, ""},
	{"GET /v1/events", View, ""},
	{"GET /v1/events/watch", View, ""},
	{"GET /v1/history", View, ""},
	{"GET /v1/history/node", Operate, ""},
	{"GET /v1/masterships", View, ""},
	{"GET /v1/dashboard/watch", View, ""},
	{"GET /v1/dashboard/node", View, ""},
	{"GET /v1/rebalance", View, ""},
	{"GET /v1/rebalance/plan", View, ""},
	{"GET /v1/upgrade", View, ""},
	{"GET /v1/recover/copies", View, ""},
	{"GET /v1/chaos", View, ""},
	{"GET /v1/chaos/nodes", View, ""},
	{"GET /v1/chaos/nodes/{name}/{fault}", View, ""},

	{"GET /v1/actors/{kind}", View, ""},
	{"GET /v1/actors/{kind}?where", ReadState, ""},
	{"GET /v1/actors/{kind}/{key}", ReadState, ""},
	{"GET /v1/actors/{kind}/watch", ReadState, ""},
	{"GET /v1/actors/{kind}/{key}/watch", ReadState, ""},
	{"GET /v1/actors/{kind}/{key}/history", ReadState, ""},
	{"POST /v1/actors/{kind}/{key}/{method}", Call, ""},
	{"DELETE /v1/actors/{kind}/{key}", Call, ""},
	{"POST /v1/outcome/{kind}/{key}", Call, ""},
	{"POST /{service}/{method}", Call, ""},
	{"POST /ringmaster.ActorService/Invoke", Call, ""},
	{"POST /ringmaster.ActorService/Delete", Call, ""},
	{"POST /ringmaster.ActorService/Outcome", Call, ""},
	{"POST /ringmaster.ActorService/List", View, ""},
	{"POST /ringmaster.ActorService/Find", ReadState, ""},
	{"POST /ringmaster.ActorService/Read", ReadState, ""},
	{"POST /ringmaster.ActorService/Watch", ReadState, ""},

	// Each request on a link is checked again.
	{"GET /v1/link", Describe, ""},
	{RouteLinkCall, Call, ""},
	{RouteLinkList, View, ""},
	{RouteLinkRead, ReadState, ""},
	{RouteLinkWatch, ReadState, ""},
	{RouteLinkOutcome, Call, ""},

	{"GET /v1/failing", ReadState, ""},
	{"POST /v1/failing/retry", Operate, "retry failing work"},
	{"POST /v1/failing/discard", Operate, "discard failing work"},

	{"GET /v1/audit", Operate, ""},
	{"POST /v1/members/{name}/drain", Operate, "drain"},
	{"POST /v1/members/{name}/undrain", Operate, "undrain"},
	{"POST /v1/members/{name}/decommission", Operate, "decommission"},
	{"POST /v1/members/{name}/recommission", Operate, "recommission"},
	{"POST /v1/rebalance/apply", Operate, "apply moves"},
	{"POST /v1/rebalance/cancel", Operate, "cancel moves"},
	{"POST /v1/backup/hold", Operate | ReadState, "back up"},
	{"POST /v1/backup/release", Operate, ""},
	{"GET /v1/backup/rows", Operate | ReadState, ""},
	{"POST /v1/restore", Operate, "restore"},
	{"POST /v1/restore/chunk", Operate, ""},
	{"POST /v1/restore/state", Operate, ""},
	{"POST /v1/recover/copy", Operate, "recover replica"},
	{"POST /v1/recover", Operate, "recover"},

	{"POST /v1/access/file", Admin, ""},
	// Other nodes send these.
	{"GET /v1/certificates", View, ""},
	{"POST /v1/certificates", Admin, "renew certificate"},

	{"POST /v1/upgrade/finalize", Admin, "finalize upgrade"},
	// A new node has a join token instead of credentials.
	{"GET /v1/join", Open, ""},
	{"POST /v1/join", Open, ""},
	{"GET /v1/join-tokens", Admin, ""},
	{"POST /v1/join-tokens", Admin, "create join token"},
	{"POST /v1/join-tokens/revoke", Admin, "revoke join token"},

	{"GET /v1/subscriptions", Admin, ""},
	{"GET /v1/subscriptions/show", Admin, ""},
	{"POST /v1/subscriptions/create", Admin, "create subscription"},
	{"POST /v1/subscriptions/update", Admin, "update subscription"},
	{"POST /v1/subscriptions/pause", Admin, "pause subscription"},
	{"POST /v1/subscriptions/resume", Admin, "resume subscription"},
	{"POST /v1/subscriptions/delete", Admin, "delete subscription"},
	{"POST /v1/subscriptions/skip", Admin, "skip events"},
	{"POST /v1/subscriptions/resend", Admin, "resend events"},

	{"GET /v1/keyring", View, ""},
	{"POST /v1/keyring/add", Admin, "add gossip key"},
	{"POST /v1/keyring/use", Admin, "use gossip key"},
	{"POST /v1/keyring/remove", Admin, "remove gossip key"},
	// Other nodes send these.
	{"GET /v1/keyring/node", View, ""},
	{"POST /v1/keyring/node", Admin, ""},

	{"POST /v1/chaos", Admin, "inject faults"},
	{"DELETE /v1/chaos", Admin, "end faults"},
	{"POST /v1/chaos/nodes/{name}/{fault}", Admin, "inject faults"},
	{RouteDebug, Admin, "profile"},
}

var byRoute = func() map[string]Rule {
	found := make(map[string]Rule, len(rules))
	for _, r := range rules {
		found[r.Route] = r
	}
	return found
}()

// Rules returns the table.
func Rules() []Rule { return slices.Clone(rules) }

// RuleOf returns the rule of a route. A route without a rule needs the role admin, so that a
// forgotten row protects too much rather than too little.
func RuleOf(route string) (r Rule, ok bool) {
	if r, ok = byRoute[route]; !ok {
		r = Rule{Route: route, Needs: everything}
	}
	return r, ok
}
