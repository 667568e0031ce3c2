// Package routes is the table of all requests that a node answers, with the permissions that each
// needs. Package access enforces it, and the reference page of HTTP routes is generated from it.
// A test of package api checks that its rows and the server's handlers match one to one.
package routes

import "slices"

// The bits of access.Permission, which documents them.
const (
	Describe = 1 << iota
	View
	Call
	ReadState
	Operate
	Admin

	Open = 0
)

// Routes that are not HTTP requests, or that have conditions besides the path. Package access
// documents them.
const (
	Known        = "known"
	Forward      = "forward"
	Relay        = "relay"
	ReadyVerbose = "GET /readyz?verbose"
	LinkCall     = "link call"
	LinkList     = "link list"
	LinkRead     = "link read"
	LinkWatch    = "link watch"
	LinkOutcome  = "link outcome"
	Debug        = "debug"
)

// Routes that admit operators to the HTTP requests for a run, which otherwise need Call.
const (
	InspectRun        = "inspect run"
	OperatorCancelRun = "cancel run"
	OperatorRetryRun  = "retry run"
	OperatorForkRun   = "fork run"
)

// In a list of methods, Deletion stands for the deletion of an actor, and Listing for the list of an end user's actors.
const (
	Deletion = "(delete)"
	Listing  = "(list)"
)

// ToGrant returns the permission that the issuer of a ticket needs for one of its methods.
func ToGrant(method string) uint8 {
	if method == Listing {
		return View
	}
	return Call
}

// Route is a row of the table.
type Route struct {
	// Name is the HTTP method and path, such as "GET /v1/status", or one of the constants above.
	// GET includes HEAD where the handler accepts it. Parts in braces are variable.
	Name string
	// Needs is an access.Permission. A client needs all of its bits.
	Needs uint8
	// Action names an administrative action in the audit log; empty: it is not recorded.
	Action string
	// Summary describes the route in one sentence.
	Summary string
}

// All returns the table, with related routes next to each other.
func All() []Route { return slices.Clone(table) }

// A client may be limited to some kinds and methods. That applies to the routes with {kind} or
// {service}, to the methods of ActorService and WorkflowService, to batches, and to links. Other routes hide
// the keys of other kinds.
var table = []Route{
	{"GET /healthz", Open, "", "Liveness probe: fails only if this node's engine has stopped."},
	{"GET /readyz", Open, "", "Readiness probe. With `serving`, it also succeeds while only some partitions work, for load balancers."},
	{ReadyVerbose, View, "", "Lists the readiness checks with their results."},
	{"POST /grpc.health.v1.Health/Check", Open, "", "Readiness probe for gRPC. The service `serving` is the probe for load balancers."},
	{"POST /grpc.health.v1.Health/Watch", Open, "", "Streams changes of the readiness over gRPC."},

	{Known, Describe, "", "A malformed request, whose error lists the names that exist."},
	{Forward, Describe, "", "A request for a kind that only other nodes serve; the other node checks it again."},
	{Relay, Describe, "", "A request to `/v1/nodes/{node ID}/{path}`; that node checks it again. End users cannot send it."},
	{"GET /", Describe, "", "Lists the node's kinds and paths."},
	{"GET /v1/access", Describe, "", "Shows the caller's name, roles and permissions."},
	{"POST /v1/tickets", Describe, "", "Issues a ticket, within the rights of the caller's token, which must have a ticket key."},
	{"GET /v1/kinds", Describe, "", "Lists the kinds with their methods, tasks and declared schedules."},
	{"GET /v1/schema", Describe, "", "Describes the methods and message types of one kind."},
	{"GET /v1/descriptors", Describe, "", "Returns the protobuf descriptors of one kind's state, buckets and requests."},
	{"GET /v1/types", Describe, "", "Returns the types of all kinds for the `language` typescript, javascript, commonjs or python."},
	{"GET /openapi.json", Describe, "", "Describes the methods of all behaviors in OpenAPI."},
	{"POST /grpc.reflection.v1.ServerReflection/ServerReflectionInfo", Describe, "", "Describes the services to gRPC tools."},
	{"POST /grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", Describe, "", "Describes the services to older gRPC tools."},

	{"GET /metrics", View, "", "Returns the node's Prometheus metrics."},
	{"GET /v1/status", View, "", "Shows this node's view of itself and the cluster."},
	{"GET /v1/members", View, "", "Lists the members as this node sees them."},
	{"GET /v1/members/{name}/{decision}", View, "", "Describes what a POST to the same path would do."},
	{"GET /v1/ring", View, "", "Shows the hash range, replicas and master of each partition."},
	{"GET /v1/counts", View, "", "Counts the actors of each kind; estimates large numbers."},
	{"GET /v1/indexes", View, "", "Lists the indexes and their states."},
	{"GET /v1/events", View, "", "Lists changes of members and placement, oldest first."},
	{"GET /v1/events/watch", View, "", "Streams changes of members and placement."},
	{"GET /v1/history", View, "", "Merges ring events with node failures and changes of masters, newest first."},
	{"GET /v1/history/node", Operate, "", "Returns what this node recorded for the history; other nodes request it."},
	{"GET /v1/masterships", View, "", "Lists the recent changes of masters that this node saw."},
	{"GET /v1/dashboard/watch", View, "", "Streams the dashboard's data: a snapshot, then its changes."},
	{"GET /v1/dashboard/node", View, "", "Returns this node's figures for the dashboard; other nodes request it."},
	{"GET /v1/load", View, "", "Returns the calls, latency and deploys of the last day."},
	{"GET /v1/load/node", View, "", "Returns this node's part of the load; other nodes request it."},
	{"GET /v1/releases", View, "", "Lists the application's releases, and compares the turns of `old` and `new` by method."},
	{"GET /v1/releases/node", View, "", "Returns this node's part of the releases; other nodes request it."},
	{"GET /v1/stop/node", View, "", "Tells whether this node is about to stop; other nodes request it."},
	{"GET /v1/samples/watch", ReadState, "", "Streams a sample of this node's turns to `rehearse --live`. The audit log records it."},
	{"GET /v1/rebalance", View, "", "Shows the running and pending moves of replicas."},
	{"GET /v1/rebalance/plan", View, "", "Shows the moves that would balance the cluster."},
	{"GET /v1/upgrade", View, "", "Shows the progress of an upgrade."},
	{"GET /v1/recover/copies", View, "", "Describes this node's replicas, even without a majority."},
	{"GET /v1/chaos", View, "", "Shows the faults injected into this node."},
	{"GET /v1/chaos/nodes", View, "", "Lists the members with their injected faults."},
	{"GET /v1/chaos/nodes/{name}/{fault}", View, "", "Describes what a POST to the same path would do."},

	{"GET /v1/actors/{kind}", View, "", "Lists or counts the actors of a kind."},
	{
		"GET /v1/actors/{kind}?where", ReadState, "",
		"Lists or counts the actors whose state matches a filter. A list with `order_by` has this rule too.",
	},
	{"GET /v1/actors/{kind}?states", ReadState, "", "With `states=true`, lists the actors of a kind with their states."},
	{"GET /v1/actors/{kind}/{key}", ReadState, "", "Shows an actor's committed state, timers, buckets and pending sends."},
	{"GET /v1/actors/{kind}/{key}?bucket", ReadState, "", "Lists the entries of one of an actor's buckets. End users cannot send it."},
	{"GET /v1/actors/{kind}/watch", ReadState, "", "Streams the events of all actors of a kind."},
	{"GET /v1/actors/{kind}/{key}/watch", ReadState, "", "Streams the events of an actor."},
	{"GET /v1/actors/{kind}/{key}/history", ReadState, "", "Lists the recent turns of an actor."},
	{
		"POST /v1/actors/{kind}/{key}/{method}", Call, "",
		"Calls an actor, with JSON. With `until`, waits for a query's reply to meet a condition.",
	},
	{"GET /v1/actors/{kind}/{key}/{method}/live", Call, "", "Streams the reply of a query, now and whenever it changes."},
	{"DELETE /v1/actors/{kind}/{key}", Call, "", "Deletes an actor."},
	{"POST /v1/outcome/{kind}/{key}", Call, "", "Returns the outcome of a command, and fences it if it has not run."},
	{"POST /{service}/{method}", Call, "", "Calls an actor, or follows a query, through its behavior's protobuf service."},
	{"POST /ringmaster.ActorService/Invoke", Call, "", "Calls an actor of any kind, with a binary payload."},
	{"POST /ringmaster.ActorService/Live", Call, "", "Streams the reply of a query, now and whenever it changes."},
	{"POST /ringmaster.ActorService/Delete", Call, "", "Deletes an actor."},
	{"POST /ringmaster.ActorService/Outcome", Call, "", "Returns the outcome of a command, and fences it if it has not run."},
	{"POST /ringmaster.ActorService/List", View, "", "Lists or counts the actors of a kind."},
	{"POST /ringmaster.ActorService/Find", ReadState, "", "Lists or counts the actors whose state matches a filter."},
	{
		"POST /ringmaster.ActorService/Search", ReadState, "",
		"Lists or counts actors by key or filter, in either order, and with their states.",
	},
	{
		"POST /ringmaster.ActorService/Page", ReadState, "",
		"Lists actors like Search, with an order by an index, a first and a last key, an offset and the total.",
	},
	{"POST /ringmaster.ActorService/Read", ReadState, "", "Returns the committed state of an actor."},
	{"POST /ringmaster.ActorService/Watch", ReadState, "", "Streams the events of an actor or a kind."},

	// Each call in a batch or stream is checked again.
	{"POST /v1/batch", Call, "", "Runs many calls, with JSON. Each has its own result."},
	{"POST /ringmaster.batch.BatchService/Invoke", Call, "", "Runs many calls, with binary payloads. Each has its own result."},
	{"POST /ringmaster.batch.BatchService/Stream", Call, "", "Runs a stream of calls, and streams their results as they finish."},
	{"POST /v1/live", Call, "", "Streams the replies of many queries, now and whenever they change."},
	{"GET /v1/socket", Open, "", "Opens a WebSocket. Its first message has the credentials, and each later one is checked."},
	{"POST /v1/read-together", Call, "", "Runs queries of several actors as of one moment, with JSON."},
	{"POST /ringmaster.batch.BatchService/ReadTogether", Call, "", "Runs queries as of one moment, with binary payloads."},

	{"GET /v1/workflows", View, "", "Lists the workflows with their signals, and counts their runs."},
	{"GET /v1/workflows/{kind}", View, "", "Lists the runs of a workflow, newest first; failures, steps and attributes need read_state."},
	{"POST /v1/workflows/{kind}/{id}", Call, "", "Starts a run (the method Start). With `wait`, waits for its end (Status)."},
	{"GET /v1/workflows/{kind}/{id}", Call, "", "Shows the status of a run (Status). With `wait`, waits for its end."},
	{"GET /v1/workflows/{kind}/{id}/live", Call, "", "Streams the status of a run until its end (Status)."},
	{"GET /v1/workflows/{kind}/{id}/progress", Call, "", "Streams the reports of a run's tasks until its end (ReadProgress)."},
	{"GET /v1/workflows/{kind}/{id}/timeline", Call, "", "Lists the steps of a run with their messages (Timeline)."},
	{"POST /v1/workflows/{kind}/{id}/signal/{name}", Call, "", "Sends a signal to a run (the method with the signal's name)."},
	{"POST /v1/workflows/{kind}/{id}/cancel", Call, "", "Cancels a run (Cancel)."},
	{"POST /v1/workflows/{kind}/{id}/retry", Call, "", "Retries a parked run, a task or a compensation now (Retry)."},
	{"POST /v1/workflows/{kind}/{id}/fork", Call, "", "Starts a new run from the steps of a run (PlanRunFork, StartRunFork)."},
	{"GET /v1/workflows/{kind}/{id}/journal", Call, "", "Returns a page of a run's stored data, for `workflow save` (ExportJournal)."},
	{InspectRun, ReadState, "", "A GET for one run, from a client that may read states. It needs no permission to call."},
	{OperatorCancelRun, Operate, "cancel run", "The POST that cancels a run, from an operator. It needs no permission to call."},
	{OperatorRetryRun, Operate, "retry run", "The POST that retries a run, from an operator. It needs no permission to call."},
	{OperatorForkRun, Operate, "fork run", "The POST that forks a run, from an operator. It needs no permission to call."},
	{
		"POST /ringmaster.workflow.WorkflowService/ListRuns", View, "",
		"Lists the runs of a workflow, newest first; failures, steps and attributes need read_state.",
	},
	{"POST /ringmaster.workflow.WorkflowService/StartRun", Call, "", "Starts a run (Start), and may wait for its end (Status)."},
	{"POST /ringmaster.workflow.WorkflowService/GetRun", Call, "", "Returns the status of a run, and may wait for its end (Status)."},
	{"POST /ringmaster.workflow.WorkflowService/FollowRun", Call, "", "Streams the status of a run until its end (Status)."},
	{"POST /ringmaster.workflow.WorkflowService/FollowProgress", Call, "", "Streams the reports of a run's tasks (ReadProgress)."},
	{"POST /ringmaster.workflow.WorkflowService/GetTimeline", Call, "", "Lists the steps of a run with their messages (Timeline)."},
	{"POST /ringmaster.workflow.WorkflowService/SignalRun", Call, "", "Sends a signal to a run (the method with the signal's name)."},
	{"POST /ringmaster.workflow.WorkflowService/CancelRun", Call, "", "Cancels a run (Cancel)."},
	{"POST /ringmaster.workflow.WorkflowService/RetryRun", Call, "", "Retries a parked run, a task or a compensation now (Retry)."},
	{
		"POST /ringmaster.workflow.WorkflowService/ForkRun", Call, "",
		"Starts a new run from the steps of a run (PlanRunFork, StartRunFork).",
	},

	// Each request on a link is checked again.
	{"GET /v1/link", Describe, "", "Upgrades the connection to the link of a Go client."},
	{LinkCall, Call, "", "Calls or deletes an actor, or follows a query, over a link. Storing or comparing its data needs admin."},
	{LinkList, View, "", "Lists actors or indexes over a link."},
	{LinkRead, ReadState, "", "Reads, lists or filters states over a link."},
	{LinkWatch, ReadState, "", "Reads events over a link."},
	{LinkOutcome, Call, "", "Resolves the outcome of a command over a link."},

	{"GET /v1/tasks", View, "", "Lists the tasks that have not ended; their labels and errors need read_state."},
	{"GET /v1/tasks/node", View, "", "Lists this node's tasks; other nodes request it."},
	{"GET /v1/topics", View, "", "Lists topics, or the subscribers of one with their lag."},
	{"GET /v1/failing", ReadState, "", "Lists failing timers, sends and tasks."},
	{"POST /v1/failing/retry", Operate, "retry failing work", "Retries failing timers, sends and tasks now."},
	{"POST /v1/failing/discard", Operate, "discard failing work", "Discards failing timers, sends and tasks."},

	{"GET /v1/erasures", View, "", "Reports whether erased data has left the files of all nodes."},
	{"POST /v1/erasures", Admin, "erase actor", "Erases an actor."},
	{"GET /v1/audit", Operate, "", "Lists the recent administrative actions at this node."},
	{"POST /v1/members/{name}/drain", Operate, "drain", "Moves all masterships away from a member."},
	{"POST /v1/members/{name}/undrain", Operate, "undrain", "Lets a drained member have masterships again."},
	{"POST /v1/members/{name}/decommission", Operate, "decommission", "Moves all replicas away from a member, then removes it."},
	{"POST /v1/members/{name}/recommission", Operate, "recommission", "Returns a leaving, dead or quarantined member to service."},
	{"POST /v1/rebalance/apply", Operate, "apply moves", "Applies a plan."},
	{"POST /v1/rebalance/cancel", Operate, "cancel moves", "Cancels the applied plan; running moves continue."},
	{
		"POST /v1/backup/hold", Operate | ReadState, "back up",
		"Pauses masters on this node and opens their snapshots for a backup. With `kind`, for an export.",
	},
	{"POST /v1/backup/release", Operate, "", "Ends the pause of a backup."},
	{
		"GET /v1/backup/program", Operate | ReadState, "",
		"Describes this node's kinds, methods, tasks and messages for the manifest of a backup.",
	},
	{
		"GET /v1/backup/rows", Operate | ReadState, "", "Streams the snapshot of one partition for a backup. " +
			"With `kind`, streams only what an export needs; with `skip_damaged=true`, leaves out damaged actors.",
	},
	{"GET /v1/backup/revocations", Operate | ReadState, "", "Lists the revoked credentials for the manifest of a backup."},
	{"POST /v1/restore", Operate, "restore", "Records that a restore begins or ends."},
	{"POST /v1/restore/chunk", Operate, "", "Passes a chunk of a backup to the master of its partition."},
	{"POST /v1/restore/revocations", Operate, "restore revocations", "During a restore, revokes the credentials that the backup lists."},
	{"POST /v1/restore/state", Operate, "", "Returns the progress of a restore in some partitions."},
	{"POST /v1/work/pause", Operate, "pause work", "Pauses the timers, tasks or subscriptions of the cluster."},
	{"POST /v1/work/resume", Operate, "resume work", "Resumes paused timers, tasks or subscriptions."},
	{"GET /v1/recover/transactions", Operate, "", "Lists the actors of the transactions in one of this node's logs."},
	{"POST /v1/recover/copy", Operate, "recover replica", "Makes this node's replica the only voter of its group."},
	{"POST /v1/recover", Operate, "recover", "Records the recovered partitions in the ring's table."},

	{"POST /v1/access/file", Admin, "", "Merges an access file into this node's. Without a majority, clients can only revoke."},
	{"POST /v1/access/sync", Admin, "", "Gives this node's access rules to all nodes now, and says which of them obey."},
	{"POST /v1/certificates/sync", Admin, "", "Makes all nodes check their certificates now, and lists their CAs."},
	{"POST /v1/certificates/sync/node", Admin, "", "Makes this node check its certificates now; other nodes send it."},
	{"GET /v1/certificates", View, "", "Returns the certificates of the cluster's CA."},
	{"POST /v1/certificates", Admin, "renew certificate", "Issues a new certificate for a node."},

	{"POST /v1/upgrade/finalize", Admin, "finalize upgrade", "Finalizes an upgrade, which rules out a downgrade."},
	// A new node has a join token instead of credentials.
	{"GET /v1/join", Open, "", "Returns the cluster's CA to a node that is about to join."},
	{"POST /v1/join", Open, "", "Admits a new node that has a join token."},
	{"GET /v1/join-tokens", Admin, "", "Lists the join tokens."},
	{"POST /v1/join-tokens", Admin, "create join token", "Creates a join token."},
	{"POST /v1/join-tokens/revoke", Admin, "revoke join token", "Revokes a join token."},

	{"GET /v1/subscriptions", Admin, "", "Lists the subscriptions."},
	{"GET /v1/subscriptions/show", Admin, "", "Shows one subscription and its progress."},
	{"POST /v1/subscriptions/create", Admin, "create subscription", "Creates a subscription."},
	{"POST /v1/subscriptions/update", Admin, "update subscription", "Changes a subscription."},
	{"POST /v1/subscriptions/pause", Admin, "pause subscription", "Pauses the deliveries of a subscription."},
	{"POST /v1/subscriptions/resume", Admin, "resume subscription", "Resumes the deliveries of a subscription."},
	{"POST /v1/subscriptions/delete", Admin, "delete subscription", "Deletes a subscription."},
	{"POST /v1/subscriptions/skip", Admin, "skip events", "Skips events of a subscription."},
	{"POST /v1/subscriptions/resend", Admin, "resend events", "Delivers events of a subscription again."},

	{"GET /v1/backups", Admin, "", "Shows the backup schedule, its backups and its failures."},
	{"POST /v1/backups/schedule", Admin, "set backup schedule", "Checks a location on all nodes, and replaces the backup schedule."},
	{"DELETE /v1/backups/schedule", Admin, "delete backup schedule", "Deletes the backup schedule; its backups stay."},
	{"POST /v1/backups/run", Admin, "run backup", "Starts a backup of the schedule now."},
	{"GET /v1/backups/node", Admin, "", "Shows this node's view of the backup schedule; other nodes request it."},
	{"POST /v1/backups/node/check", Admin, "", "Checks that this node can write to a location; other nodes send it."},
	{"POST /v1/backups/node/sweep", Admin, "", "Lists this node's scheduled backups and deletes the expired ones; other nodes send it."},

	{"GET /v1/keyring", View, "", "Lists the gossip keys of all members."},
	{"POST /v1/keyring/add", Admin, "add gossip key", "Adds a gossip key to all members."},
	{"POST /v1/keyring/use", Admin, "use gossip key", "Makes all members encrypt gossip with a key."},
	{"POST /v1/keyring/remove", Admin, "remove gossip key", "Removes a gossip key from all members."},
	{"GET /v1/keyring/node", View, "", "Lists this node's gossip keys; other nodes request it."},
	{"POST /v1/keyring/node", Admin, "", "Changes this node's gossip keys; other nodes send it."},

	{"POST /v1/dev/advance", Admin, "advance clock", "Moves the clock of a dev cluster ahead; other clusters refuse."},
	{"POST /v1/chaos", Admin, "inject faults", "Injects faults into this node."},
	{"DELETE /v1/chaos", Admin, "end faults", "Ends the faults injected into this node."},
	{"POST /v1/chaos/nodes/{name}/{fault}", Admin, "inject faults", "Injects a fault into a member, or heals it."},
	{Debug, Admin, "profile", "Any path of the debug listener, such as a profile."},
}
