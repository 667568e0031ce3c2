package tidy

import "github.com/ringmaster/ringmaster/internal/sourcetree"

// This file is policy. If a change violates it, fix the change; change the policy only
// with a convincing reason.

const module = sourcetree.Module

// An importRule lists what one package may import from this module. "x/..." means x and
// everything below it. Every package needs a rule.
type importRule struct {
	folder    string
	mayImport []string
}

// Imports point one way: messages <- actors <- cluster <- cmd <- examples. Siblings
// don't import each other; actors/node and cluster connect them.
var importRules = []importRule{
	{"messages", nil},
	{"messages/actorpb", nil},
	{"messages/runpb", nil},
	{"messages/batchpb", nil},

	{"actors", []string{"messages", "messages/actorpb", "actors/cron", "actors/index", "internal/attempt", "actors/internal/library", "internal/declared"}},
	{"actors/internal/library", []string{"messages"}},
	// A library on turns, sends, timers and tasks. The engine does not know it.
	{"actors/workflow", []string{"messages", "messages/runpb", "actors", "actors/internal/library", "actors/workflow/internal/...", "internal/runlist"}},
	{"actors/workflow/internal/journal", []string{"messages/runpb", "actors"}},
	// The rules for attempts of tasks, which the engine and actorstest share.
	{"internal/attempt", []string{"messages"}},
	// Index entries and filters, as pure functions.
	{"actors/index", []string{"messages"}},
	{"actors/cron", nil},
	{"internal/fielddiff", nil},
	{"actors/actorstest", []string{"messages", "actors/scenario", "messages/runpb", "internal/runlist", "internal/claims", "actors", "actors/index", "internal/attempt", "internal/follow", "internal/declared", "internal/taskid"}},
	{"actors/scenario", []string{"messages", "actors", "internal/attempt"}},
	{"actors/fault", nil},
	{"actors/loop", nil},
	{"actors/ring", []string{"messages", "internal/english"}},
	// A pure function of the ring table and the nodes' reports.
	{"actors/health", []string{"messages", "actors/ring"}},
	{"actors/internal/call", []string{"messages", "actors"}},
	{"actors/supervisor", []string{"messages", "actors", "actors/fault", "actors/internal/call"}},
	// Reads and writes rows without raft or actors at work, for tools as for replicas.
	{"actors/replica/rows", []string{"messages", "actors", "actors/index"}},
	{"actors/replica/turns", []string{"internal/crashes", "internal/erasures", "messages", "actors", "actors/loop", "actors/internal/call", "actors/replica/internal/marshal"}},
	{"actors/replica/internal/marshal", nil},
	// A store in memory: the simulator's disk, and that of tests.
	{"actors/replica/rows/memstore", []string{"actors/replica/rows"}},
	{"actors/replica", []string{"messages", "actors", "actors/ring", "actors/replica/rows", "actors/replica/turns", "actors/replica/internal/...", "actors/internal/..."}},
	{"actors/replica/internal/mode", nil},
	{"actors/internal/group", nil},
	{"actors/internal/purge", []string{"messages", "actors/replica/rows"}},
	{"internal/erasures", []string{"messages"}},
	{"cluster/internal/remains", nil},
	{"actors/replica/internal/shared", []string{"internal/crashes", "messages", "actors", "actors/fault", "actors/loop", "actors/ring", "actors/replica/rows", "actors/replica/turns", "actors/internal/...", "internal/paused"}},
	{"actors/replica/internal/apply", []string{"messages", "actors", "actors/replica/rows", "actors/replica/internal/shared", "actors/internal/...", "internal/declared", "internal/attempt"}},
	{"actors/replica/internal/query", []string{"messages", "actors", "actors/index", "actors/replica/rows", "actors/replica/turns", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/internal/..."}},
	{"actors/replica/internal/failing", []string{"internal/crashes", "messages", "actors", "actors/replica/turns", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/replica/internal/query", "actors/internal/..."}},
	{"actors/replica/internal/live", []string{"messages", "actors", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/internal/call", "internal/follow"}},
	{"actors/replica/internal/rounds", []string{"actors/replica/internal/shared"}},
	{"actors/replica/internal/outbox", []string{"messages", "actors", "actors/replica/rows", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/internal/...", "actors/replica/internal/failing"}},
	{"actors/replica/internal/timers", []string{"messages", "actors", "actors/replica/rows", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/internal/...", "actors/replica/internal/failing"}},
	{"actors/replica/internal/taskpool", []string{"internal/crashes", "internal/fairshare", "messages", "actors", "actors/replica/internal/shared", "actors/internal/...", "internal/attempt"}},
	{"actors/replica/internal/tasks", []string{"internal/crashes", "messages", "actors", "actors/replica/rows", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/replica/internal/clock", "actors/replica/internal/failing", "actors/replica/internal/taskpool", "actors/internal/...", "internal/taskid", "internal/paused", "internal/attempt"}},
	{"actors/replica/internal/master", []string{"internal/erasures", "messages", "actors/replica/internal/proposal", "actors/replica/internal/tasks", "actors/replica/internal/taskpool", "actors", "actors/cron", "actors/index", "actors/ring", "actors/replica/rows", "actors/replica/turns", "actors/replica/internal/shared", "actors/replica/internal/mode", "actors/replica/internal/apply", "actors/replica/internal/query", "actors/replica/internal/clock", "actors/replica/internal/digest", "actors/replica/internal/failing", "actors/replica/internal/outbox", "actors/replica/internal/timers", "actors/replica/internal/rounds", "actors/internal/...", "actors/replica/internal/live", "actors/replica/internal/schedules", "internal/declared", "internal/paused", "internal/attempt"}},
	{"actors/replica/internal/schedules", []string{"messages", "actors", "actors/ring", "actors/replica/rows", "actors/replica/internal/shared", "internal/declared"}},
	{"actors/replica/internal/digest", []string{"messages", "actors"}},
	{"actors/replica/internal/clock", []string{"messages", "actors/replica/internal/shared", "actors/replica/internal/apply"}},
	{"actors/replica/internal/raftlog", []string{"messages", "actors/replica/rows", "actors/replica/internal/shared", "actors/replica/internal/apply", "actors/internal/group"}},
	{"actors/replica/internal/proposal", []string{"messages"}},
	{"actors/replica/internal/pass", []string{"messages", "internal/splice", "actors/replica/rows", "actors/replica/internal/shared", "actors/internal/group"}},
	{"actors/replica/internal/consensus", []string{"messages", "actors/ring", "actors/replica/rows", "actors/replica/internal/shared", "actors/replica/internal/mode", "actors/replica/internal/apply", "actors/replica/internal/raftlog", "actors/replica/internal/pass", "actors/internal/..."}},
	{"actors/coordinator", []string{"messages", "actors", "actors/fault", "actors/ring", "actors/internal/...", "internal/window", "internal/follow"}},
	{"actors/ringowner", []string{"messages", "actors", "actors/fault", "actors/health", "actors/ring", "actors/internal/...", "internal/english", "internal/ringstore", "internal/paused"}},
	{"actors/subscription", []string{"messages", "actors", "actors/fault", "actors/ring", "internal/paused"}},
	{"actors/bootstrap", []string{"messages", "actors", "actors/fault", "actors/ring", "actors/internal/call"}},
	{"actors/node", []string{"internal/crashes", "messages", "actors", "actors/..."}},

	// Node addresses as users type them, for the client, the command line and Config.
	{"cluster/hostport", nil},
	// Creates and reads certificates, for nodes, clients and the command line.
	{"cluster/certs", []string{"internal/files"}},
	// Renews certificates of running nodes, through their API.
	{"cluster/renewal", []string{"cluster/api", "cluster/certs"}},
	{"cluster/gossip", []string{"messages", "actors/fault", "internal/loglimit"}},
	{"cluster/transport", []string{"messages", "actors", "actors/fault", "actors/replica", "internal/loglimit", "internal/splice"}},
	{"cluster/storage/internal/valuelog", []string{"actors/replica/rows"}},
	{"cluster/storage/internal/parity", nil},
	{"cluster/storage", []string{"messages", "actors/replica/rows", "cluster/storage/internal/parity", "cluster/storage/internal/valuelog", "internal/netyield", "internal/sleep"}},
	{"cluster/backup", []string{"messages", "actors", "actors/replica/rows", "actors/ring", "internal/backupstore"}},
	// The files of backups and their encryption, without rows.
	{"internal/backupstore", []string{"messages", "internal/s3", "internal/sleep"}},
	{"internal/s3", []string{"internal/sleep"}},
	{"internal/s3/s3test", nil},
	// It reaches nodes through their API, as any client does.
	{"cluster/operator", []string{"internal/descriptors", "messages", "actors", "actors/replica/rows", "actors/ring", "cluster/access", "cluster/api", "cluster/backup", "internal/backupstore", "cluster/hostport", "internal/english", "internal/sleep", "internal/paused", "internal/repartition"}},
	{"internal/repartition", []string{"messages", "actors", "actors/cron", "actors/replica/rows", "actors/ring", "actors/subscription", "internal/taskid"}},
	// Merges the reports of all nodes for the dashboard, with the verdict of cluster/operator.
	{"cluster/overview", []string{"cluster/api", "cluster/operator"}},
	// Records and merges what nodes see of each other, for the history.
	{"cluster/timeline", []string{"cluster/access", "cluster/api", "internal/files"}},
	{"cluster/audit", []string{"messages", "actors", "actors/replica", "actors/replica/rows", "cluster/coverage", "internal/declared"}},
	// The Go client. The format of its link, and the queries that read many partitions, are
	// packages of their own because cluster/api uses them, too.
	{"cluster/client", []string{"messages", "actors", "actors/ring", "cluster/client/...", "cluster/hostport", "internal/window", "internal/follow", "internal/sleep"}},
	{"cluster/client/wire", []string{"messages"}},
	{"cluster/client/directory", []string{"messages", "actors", "actors/index", "actors/ring", "cluster/internal/gate", "internal/sleep"}},
	{"cluster/internal/gate", nil},
	// Everything that imports OpenTelemetry. The Go client's part is a package of its own.
	{"cluster/tracing", []string{"messages", "actors", "cluster/client", "cluster/tracing/clienttrace"}},
	{"cluster/tracing/clienttrace", []string{"messages", "actors", "cluster/client"}},
	// Authenticates clients and decides what they may do.
	{"cluster/ticket", []string{"actors", "cluster/internal/tickets"}},
	{"cluster/internal/tickets", []string{"actors", "internal/claims"}},
	{"cluster/access", []string{"actors", "cluster/internal/tickets", "internal/claims", "internal/files", "internal/routes", "messages"}},
	{"cluster/api", []string{"messages", "actors", "cluster/internal/tickets", "cluster/access", "cluster/api/...", "cluster/client/...", "internal/loglimit"}},
	// The parts of the API. Calls, admin and links build on the others, and don't import each other.
	{"cluster/api/internal/catalog", []string{"messages", "actors"}},
	{"cluster/api/internal/headers", nil},
	{"cluster/api/internal/h2", []string{"internal/bigstack"}},
	{"cluster/api/internal/unary", nil},
	{"cluster/api/internal/views", []string{"messages", "actors", "actors/ring", "cluster/access", "cluster/client/directory", "internal/english", "internal/declared", "internal/paused"}},
	{"cluster/api/internal/respond", []string{"messages", "actors", "cluster/api/internal/catalog", "cluster/api/internal/headers", "cluster/api/internal/views", "cluster/client/directory"}},
	{"cluster/api/internal/parse", []string{"actors", "cluster/api/internal/headers", "cluster/api/internal/respond", "cluster/client/directory"}},
	{"cluster/api/internal/routing", []string{"cluster/access", "cluster/api/internal/respond"}},
	{"cluster/api/internal/auth", []string{"messages", "actors", "internal/claims", "cluster/access", "cluster/api/internal/respond"}},
	{"cluster/api/internal/dispatch", []string{"messages", "actors", "cluster/access", "internal/routes", "actors/ring", "cluster/api/internal/auth", "cluster/api/internal/respond", "cluster/api/internal/views", "cluster/client/directory", "cluster/client/wire", "cluster/internal/gate"}},
	{"cluster/api/internal/admission", []string{"messages", "actors"}},
	{"cluster/api/internal/hub", []string{"messages", "actors", "internal/follow", "internal/netyield"}},
	{"cluster/api/internal/streams", []string{"messages", "actors", "cluster/api/internal/auth", "cluster/api/internal/respond", "cluster/api/internal/views", "cluster/client/directory"}},
	{"cluster/api/internal/calls", []string{"messages", "actors", "actors/index", "cluster/api/internal/catalog", "cluster/api/internal/hub", "actors/ring", "cluster/access", "cluster/api/internal/auth", "cluster/api/internal/dispatch", "cluster/api/internal/headers", "cluster/api/internal/parse", "cluster/api/internal/respond", "cluster/api/internal/routing", "cluster/api/internal/streams", "cluster/api/internal/unary", "cluster/api/internal/views", "cluster/api/openapi", "cluster/api/service", "cluster/client/directory", "cluster/client/wire", "internal/declared", "internal/descriptors"}},
	{"cluster/api/internal/batch", []string{"messages", "messages/batchpb", "actors", "cluster/access", "cluster/api/internal/auth", "cluster/api/internal/calls", "cluster/api/internal/catalog", "cluster/api/internal/dispatch", "cluster/api/internal/headers", "cluster/api/internal/parse", "cluster/api/internal/respond", "cluster/api/internal/routing", "cluster/api/internal/streams", "cluster/api/internal/views", "cluster/internal/gate"}},
	{"cluster/api/internal/workflows", []string{"messages", "messages/runpb", "actors", "actors/index", "cluster/access", "cluster/api/internal/auth", "cluster/api/internal/calls", "cluster/api/internal/catalog", "cluster/api/internal/dispatch", "cluster/api/internal/headers", "cluster/api/internal/parse", "cluster/api/internal/respond", "cluster/api/internal/routing", "cluster/api/internal/streams", "cluster/api/internal/views", "cluster/client/directory", "internal/follow", "internal/routes", "internal/runlist"}},
	{"cluster/api/internal/admin", []string{"internal/descriptors", "internal/erasures", "messages", "actors", "cluster/internal/tickets", "actors/ring", "cluster/access", "cluster/api/internal/auth", "cluster/api/internal/catalog", "cluster/api/internal/dispatch", "cluster/api/internal/headers", "cluster/api/internal/parse", "cluster/api/internal/respond", "cluster/api/internal/routing", "cluster/api/internal/streams", "cluster/api/internal/views", "cluster/client/directory", "internal/english", "internal/paused"}},
	{"cluster/api/internal/links", []string{"messages", "actors", "cluster/api/internal/hub", "cluster/access", "cluster/api/internal/auth", "cluster/api/internal/catalog", "cluster/api/internal/dispatch", "cluster/api/internal/parse", "cluster/api/internal/respond", "cluster/api/internal/routing", "cluster/api/internal/streams", "cluster/client/wire", "cluster/internal/gate"}},
	{"cluster/api/openapi", []string{"actors", "messages/runpb", "internal/runlist"}},
	{"cluster/api/service", []string{"actors"}},
	// Both sides of a join token: the node with the CA's key, and the new node.
	{"cluster/enroll", []string{"cluster/access", "cluster/api", "cluster/certs", "cluster/gossip", "internal/files"}},
	// Runs subscriptions. Receivers of their events need only cluster/webhook.
	{"cluster/delivery", []string{"messages", "actors", "actors/ring", "actors/subscription", "cluster/api", "cluster/client/directory", "cluster/webhook", "internal/paused"}},
	{"cluster/webhook", nil},
	// The parts of a node, which package cluster connects.
	{"cluster/internal/autobackup", []string{"messages", "actors", "actors/ring", "cluster/api", "cluster/client/directory", "cluster/operator", "cluster/storage", "internal/backupplan", "internal/backupstore", "internal/machine", "internal/ringstore", "internal/sleep"}},
	{"cluster/internal/mount", []string{"cluster/api"}},
	{"cluster/internal/runner", []string{"actors/loop"}},
	{"cluster/internal/workers", []string{"internal/fairshare", "actors/replica/turns", "cluster/api", "internal/bigstack", "internal/netyield"}},
	{"cluster/internal/clock", []string{"cluster/api", "cluster/gossip"}},
	{"cluster/internal/faults", []string{"messages", "actors", "actors/ring", "cluster/api", "cluster/internal/clock", "cluster/storage", "cluster/transport"}},
	{"cluster/internal/events", []string{"messages", "actors/ring"}},
	{"cluster/internal/members", []string{"messages", "actors/node", "actors/ring", "cluster/gossip", "cluster/transport"}},
	{"cluster/internal/trust", []string{"internal/files", "messages", "actors/ring", "cluster/access", "cluster/api", "cluster/certs", "cluster/transport"}},
	{"cluster/internal/certwatch", []string{"messages", "actors/ring", "cluster/api", "cluster/certs", "cluster/gossip", "cluster/internal/trust", "cluster/renewal"}},
	{"cluster/internal/enrollment", []string{"messages", "actors/ring", "cluster/access", "cluster/api", "cluster/enroll", "cluster/gossip", "cluster/internal/trust", "cluster/keyring", "cluster/renewal"}},
	{"cluster/internal/history", []string{"messages", "actors/ring", "cluster/access", "cluster/api", "cluster/timeline"}},
	{"cluster/internal/status", []string{"internal/english", "messages", "actors", "actors/coordinator", "actors/node", "actors/replica", "actors/ring", "actors/ringowner", "actors/supervisor", "cluster/api", "cluster/gossip", "cluster/internal/clock", "cluster/operator", "cluster/storage", "internal/sleep", "internal/machine", "internal/memory"}},
	{"cluster/internal/backend", []string{"messages", "actors", "actors/node", "actors/replica", "actors/replica/rows", "actors/ring", "actors/ringowner", "cluster/api", "cluster/internal/status", "cluster/storage", "internal/sleep"}},
	{"cluster/internal/metrics", []string{"messages", "actors", "actors/node", "actors/workflow", "cluster/api", "cluster/certs", "cluster/gossip", "cluster/internal/certwatch", "cluster/internal/clock", "cluster/internal/history", "cluster/internal/status", "cluster/internal/trust", "cluster/internal/workers", "cluster/storage", "cluster/transport", "internal/runlist", "internal/paused"}},
	// Changes gossip keys on all members, which it reaches through their API.
	{"cluster/keyring", []string{"cluster/api", "cluster/gossip", "internal/files"}},
	// Files for browsers. They use the API over the network.
	{"cluster/dashboard", nil},
	// Checks histories of clients; simulations and chaos runs both use it.
	{"cluster/consistency", []string{"messages", "messages/runpb", "actors", "internal/declared", "internal/runlist", "internal/fielddiff"}},
	{"cluster/sim", []string{"messages", "internal/claims", "actors", "actors/...", "cluster/consistency", "cluster/coverage", "cluster/sim/internal/...", "cluster/internal/pretend", "cluster/internal/committed", "cluster/internal/explore", "cluster/internal/rules", "cluster/internal/warnings", "cluster/internal/workflows", "internal/follow", "internal/runlist", "internal/scenarios", "internal/fielddiff", "cluster/internal/causes", "cluster/internal/sequence"}},
	// Lessons: simulations that the dashboard replays.
	{"cluster/labs", []string{"messages", "actors", "actors/ring", "cluster/api", "cluster/consistency", "cluster/operator", "cluster/overview", "cluster/sim"}},
	// Records and checks the entries that simulated partitions commit.
	{"cluster/internal/committed", []string{"messages", "messages/runpb", "actors", "actors/cron", "actors/replica/rows", "actors/ring", "cluster/consistency", "cluster/coverage", "cluster/internal/rules", "internal/declared", "internal/runlist", "internal/fielddiff"}},
	{"cluster/internal/explore", []string{"messages", "messages/runpb", "actors", "cluster/consistency", "cluster/coverage", "cluster/internal/workflows", "internal/declared", "internal/runlist"}},
	// It does not import actors/workflow, so that it shares no mistake with it.
	{"cluster/internal/pretend", []string{"actors", "cluster/internal/explore"}},
	{"cluster/internal/workflows", []string{"messages", "messages/runpb", "actors", "cluster/consistency", "cluster/coverage", "cluster/internal/committed", "internal/runlist", "internal/fielddiff"}},
	{"cluster/internal/warnings", []string{"messages", "messages/runpb", "actors", "actors/workflow", "cluster/consistency", "cluster/coverage", "cluster/internal/committed", "cluster/internal/pretend", "cluster/internal/workflows", "internal/declared", "internal/fielddiff", "internal/runlist"}},
	{"cluster/internal/rules", []string{"actors"}},
	{"cluster/sim/internal/script", []string{"actors", "internal/files"}},
	{"cluster/internal/sequence", nil},
	{"cluster/internal/causes", []string{"actors", "cluster/consistency", "cluster/internal/committed", "cluster/internal/sequence", "cluster/internal/workflows", "internal/fielddiff", "internal/runlist"}},
	// The parts of a simulation, from the bottom up.
	{"cluster/sim/internal/random", []string{"actors/coordinator", "actors/replica"}},
	{"cluster/sim/internal/virtual", nil},
	{"cluster/sim/internal/journal", []string{"actors", "cluster/internal/sequence"}},
	{"cluster/sim/internal/disk", []string{"actors/replica/rows", "actors/replica/rows/memstore", "cluster/sim/internal/random", "cluster/sim/internal/virtual"}},
	{"cluster/sim/internal/network", []string{"messages", "actors/node", "cluster/sim/internal/journal", "cluster/sim/internal/random", "cluster/sim/internal/virtual"}},
	{"cluster/sim/internal/ringaudit", []string{"messages", "actors/replica", "actors/replica/rows", "actors/ring", "cluster/consistency", "cluster/internal/committed", "cluster/sim/internal/journal", "cluster/sim/internal/virtual"}},
	{"cluster/sim/internal/machine", []string{"messages", "actors", "actors/fault", "actors/loop", "actors/node", "actors/replica", "actors/replica/rows", "actors/ring", "cluster/sim/internal/disk", "cluster/sim/internal/journal", "cluster/sim/internal/network", "cluster/sim/internal/random", "cluster/sim/internal/ringaudit", "cluster/sim/internal/virtual"}},
	{"cluster/sim/internal/endpoint", []string{"messages", "actors", "actors/replica", "actors/ring", "actors/subscription", "cluster/internal/committed", "cluster/sim/internal/journal", "cluster/sim/internal/random", "cluster/sim/internal/virtual"}},
	{"cluster/sim/internal/launch", []string{"internal/crashes", "messages", "actors", "actors/bootstrap", "actors/coordinator", "actors/node", "actors/replica", "actors/replica/turns", "actors/ringowner", "actors/subscription", "actors/supervisor", "cluster/internal/committed", "cluster/sim/internal/endpoint", "cluster/sim/internal/journal", "cluster/sim/internal/machine", "cluster/sim/internal/random", "cluster/sim/internal/ringaudit", "cluster/sim/internal/virtual", "internal/declared"}},
	{"cluster/sim/internal/faults", []string{"actors", "cluster/sim/internal/launch", "cluster/sim/internal/machine", "cluster/sim/internal/network", "cluster/sim/internal/random"}},
	{"cluster/sim/internal/deploy", []string{"messages", "messages/runpb", "actors", "actors/node", "actors/ring", "cluster/consistency", "cluster/coverage", "cluster/internal/committed", "cluster/internal/workflows", "cluster/sim/internal/machine", "cluster/sim/internal/random", "cluster/sim/internal/virtual", "internal/declared", "internal/english", "internal/protochange", "internal/runlist"}},
	{"cluster/sim/internal/answers", []string{"messages", "actors", "cluster/consistency", "cluster/internal/committed", "cluster/sim/internal/journal"}},
	{"cluster/coverage", []string{"messages", "actors", "internal/fielddiff", "internal/english"}},
	{"cluster/internal/record", []string{"messages", "actors", "cluster/internal/rules"}},
	{"cluster/chaos/internal/verify", []string{"messages", "actors", "cluster/consistency", "cluster/coverage", "cluster/internal/committed", "cluster/internal/record", "cluster/internal/warnings", "cluster/internal/workflows", "internal/fielddiff", "cluster/internal/causes", "cluster/internal/sequence"}},
	{"cluster/chaos", []string{"messages", "cluster/chaos/internal/...", "cluster/internal/committed", "cluster/internal/explore", "internal/follow", "actors", "cluster", "cluster/client", "cluster/consistency", "cluster/delivery", "cluster/webhook", "cluster/coverage", "internal/portblock", "actors/scenario", "internal/english", "cluster/internal/sequence", "internal/scenarios", "internal/taskrelay"}},
	{"cluster/chaos/internal/driver", []string{"messages", "actors", "actors/scenario", "cluster/client/wire", "cluster/coverage", "cluster/internal/pretend", "internal/attempt", "internal/claims", "internal/runlist", "internal/scenarios", "internal/sleep", "internal/taskrelay"}},
	{"internal/taskrelay", []string{"messages", "actors", "internal/attempt", "internal/sleep"}},
	{"cluster", []string{"internal/crashes", "messages", "actors", "actors/...", "cluster/...", "internal/bigstack", "internal/files", "internal/declared", "internal/memory"}},

	// Uses the exported API of each release, which must keep compiling.
	{"internal/released", []string{"..."}},
	{"internal/released/generate", nil},
	// Only tests: they plant mistakes in programs.
	{"internal/mistakes", []string{"..."}},
	{"internal/scalebench", []string{"..."}},
	// Only tests: they check the project's code and documentation.
	{"internal/tidy", nil},
	{"internal/doctest", nil},
	{"internal/sourcetree", nil},
	{"internal/slow", nil},
	{"internal/portblock", nil},
	{"internal/cputime", nil},
	{"internal/bigstack", nil},
	{"internal/netyield", nil},
	{"internal/loglimit", nil},
	{"internal/splice", []string{"messages"}},
	{"internal/eachfield", nil},
	{"internal/window", nil},
	{"internal/fairshare", nil},
	{"internal/follow", []string{"messages"}},
	{"internal/runlist", []string{"messages", "messages/runpb", "actors"}},
	{"internal/scenarios", []string{"actors", "actors/scenario"}},
	{"internal/claims", []string{"messages"}},
	{"internal/ringstore", []string{"messages", "actors"}},
	{"internal/backupplan", []string{"actors/cron"}},
	{"internal/declared", []string{"messages"}},
	{"internal/descriptors", []string{"messages", "actors", "internal/declared", "internal/runlist"}},
	{"internal/crashes", []string{"messages"}},
	{"cluster/internal/crashfile", []string{"messages", "internal/crashes"}},
	{"internal/taskid", []string{"messages"}},
	{"internal/paused", []string{"messages"}},
	{"internal/english", nil},
	{"internal/routes", nil},
	{"internal/sleep", nil},
	{"internal/files", nil},
	{"internal/machine", nil},
	{"internal/memory", []string{"internal/machine"}},

	{"cmd", []string{"messages", "actors", "actors/scenario", "cluster", "cluster/...", "cmd/internal/...", "cmd/scaffold", "internal/files", "internal/scenarios"}},
	// Families of commands. They don't import each other.
	{"cmd/internal/actorcmd", []string{"internal/erasures", "internal/english", "internal/sleep", "actors", "cluster/api", "cluster/client/directory", "cluster/delivery", "cluster/webhook", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/program", "cmd/internal/settings", "cmd/internal/term", "internal/files", "messages"}},
	{"cmd/internal/schedulecmd", []string{"cluster/api", "cluster/operator", "cmd/internal/backupflag", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/settings", "cmd/internal/term", "internal/backupplan", "internal/backupstore", "internal/sleep"}},
	{"cmd/internal/inspectcmd", []string{"actors", "cluster", "cluster/api", "cluster/operator", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/settings", "cmd/internal/term", "internal/sleep", "cmd/internal/runs"}},
	{"cmd/internal/operatecmd", []string{"messages", "actors", "actors/ring", "cluster/api", "cluster/backup", "internal/backupstore", "cmd/internal/backupflag", "cluster/operator", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/program", "cmd/internal/settings", "cmd/internal/term", "internal/paused", "internal/sleep", "internal/english", "cmd/internal/actordata", "cmd/internal/kindcopy", "internal/files"}},
	{"cmd/internal/securitycmd", []string{"actors", "actors/ring", "cluster", "cluster/access", "cluster/api", "cluster/certs", "cluster/enroll", "cluster/gossip", "cluster/keyring", "cmd/internal/certdir", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/program", "cmd/internal/term", "internal/files"}},
	{"cmd/internal/workflowcmd", []string{"actors", "actors/workflow", "cluster/api", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/runs", "cmd/internal/settings", "cmd/internal/term"}},
	{"cmd/internal/runs", []string{"actors/workflow", "cluster/api", "cmd/internal/exit", "cmd/internal/nodeapi", "cmd/internal/program", "cmd/internal/term", "internal/english"}},
	// What the commands share.
	{"cmd/internal/cli", []string{"actors", "actors/scenario", "cluster", "cluster/api", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/nodeapi", "cmd/internal/program", "cmd/internal/term", "internal/files"}},
	{"cmd/internal/backupflag", []string{"cluster/backup", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/term", "internal/backupstore", "internal/files", "internal/s3"}},
	{"cmd/internal/exit", []string{"messages", "actors", "cluster/api", "cluster/client"}},
	{"cmd/internal/flagvalue", []string{"cluster/api", "cluster/hostport", "cmd/internal/term"}},
	{"cmd/internal/nodeapi", []string{"actors", "cluster/access", "cluster/api", "cluster/certs", "cluster/client", "cluster/operator", "cmd/internal/certdir", "cmd/internal/exit", "internal/files", "internal/sleep"}},
	{"cmd/internal/program", []string{"actors/ring"}},
	{"cmd/internal/settings", []string{"actors", "cluster", "cmd/configfile", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/flagvalue", "cmd/internal/term", "internal/files"}},
	{"cmd/internal/term", []string{"cluster/api", "internal/english"}},
	// The work behind commands, without flags.
	{"cmd/internal/bench", []string{"messages", "actors", "actors/workflow", "cluster/client", "cmd/internal/exit", "internal/cputime", "internal/sleep"}},
	{"cmd/internal/actordata", []string{"messages", "actors", "cluster/api", "cmd/internal/exit", "cmd/internal/nodeapi", "internal/descriptors", "internal/fielddiff"}},
	{"cmd/internal/kindcopy", []string{"messages", "actors/replica/rows", "cluster/backup", "cmd/internal/actordata", "internal/declared"}},
	{"cmd/internal/rehearsecmd", []string{"cmd/internal/rehearsal/rollback", "cmd/internal/sample", "cmd/internal/simdriver", "cluster/backup", "cmd/internal/backupflag", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/rehearsal", "cmd/internal/term", "internal/english", "internal/scenarios"}},
	{"cmd/internal/rehearsal", []string{"cmd/internal/simdriver", "messages", "actors", "actors/index", "actors/replica/rows", "actors/ring", "actors/subscription", "cluster/backup", "cmd/internal/spill", "internal/declared", "internal/english", "internal/paused", "internal/protochange", "cmd/internal/rehearsal/fields", "cmd/internal/rehearsal/replay", "cmd/internal/rehearsal/rollback", "internal/descriptors", "internal/runlist", "messages/runpb"}},
	{"cmd/internal/rehearsal/fields", []string{"messages", "messages/runpb", "internal/declared", "internal/descriptors", "internal/english", "internal/protochange"}},
	{"cmd/internal/rehearsal/replay", []string{"messages/runpb", "actors", "internal/runlist"}},
	{"cmd/internal/rehearsal/rollback", []string{"messages", "cmd/internal/rehearsal/fields", "internal/descriptors", "internal/english"}},
	{"cmd/internal/spill", nil},
	{"cmd/internal/bundle", []string{"cluster/api", "cmd/internal/doctor", "cmd/internal/exit", "cmd/internal/nodeapi", "cmd/internal/term", "internal/files"}},
	{"cmd/internal/certdir", []string{"cluster/access", "cluster/certs", "cmd/internal/exit", "cmd/internal/program"}},
	{"cmd/internal/checkout", []string{"cmd/scaffold"}},
	{"cmd/internal/codegen", []string{"messages", "cmd/internal/exit", "internal/protochange", "cmd/internal/prototree", "cmd/protogo", "cmd/scaffold"}},
	{"cmd/internal/doctor", []string{"cluster", "cluster/access", "cluster/api", "cluster/certs", "cluster/keyring", "cmd/internal/certdir", "cmd/internal/nodeapi", "cmd/internal/noderun", "cmd/internal/program", "cmd/internal/term", "internal/machine", "cmd/internal/runs", "internal/memory"}},
	{"cmd/internal/gctune", []string{"internal/follow", "internal/machine", "internal/memory"}},
	{"cmd/internal/noderun", []string{"cluster", "cluster/api", "cluster/certs", "cluster/enroll", "cluster/gossip", "cmd/internal/certdir", "cmd/internal/exit", "cmd/internal/nodeapi", "cmd/internal/systemd", "cmd/internal/term", "internal/files", "internal/machine", "actors", "cmd/internal/gctune", "cmd/internal/hugepages", "internal/memory", "internal/taskrelay"}},
	{"cmd/internal/hugepages", nil},
	{"cmd/internal/importcmd", []string{"messages/actorpb", "actors", "cluster/api", "cluster/client", "cmd/internal/actordata", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/importer/...", "cmd/internal/nodeapi", "cmd/internal/program", "cmd/internal/rowfile", "cmd/internal/rowmap", "cmd/internal/settings", "cmd/internal/term", "internal/english", "internal/files"}},
	{"cmd/internal/importer", []string{"messages", "actors", "actors/ring", "cluster/client/wire", "cmd/internal/importer/journal", "internal/window"}},
	{"cmd/internal/importer/journal", []string{"internal/files"}},
	{"cmd/internal/rowfile", []string{"internal/english", "internal/files"}},
	{"cmd/internal/rowmap", []string{"actors"}},
	{"cmd/internal/sample", []string{"messages", "actors", "actors/replica/rows", "internal/repartition"}},
	{"cmd/internal/receipts", []string{"actors", "cmd/internal/exit"}},
	{"cmd/internal/simdriver", []string{"cmd/internal/sample", "actors", "cluster/backup", "cluster/coverage", "cluster/sim", "cmd/internal/cli", "cmd/internal/exit", "cmd/internal/program", "cmd/internal/term", "internal/english", "actors/scenario", "internal/scenarios"}},
	{"cmd/internal/systemd", []string{"cluster"}},

	{"cmd/configfile", nil},
	{"cmd/protogo", []string{"messages", "messages/actorpb", "actors", "internal/protochange"}},
	{"internal/protochange", nil},
	{"cmd/internal/prototree", []string{"cmd/protogo", "internal/files"}},
	{"cmd/protoc-gen-ringmaster", []string{"cmd/protogo"}},
	{"cmd/scaffold", []string{"messages", "actors", "cmd/protogo"}},
	{"cmd/ringvet", []string{"cmd/ringvet/analyzer"}},
	// It knows package actors by its names, not by importing it.
	{"cmd/ringvet/analyzer", nil},
	// The program is a list of kinds and a call of cmd.Main.
	{"cmd/ringmaster", []string{"cmd", "examples/...", "actors/scenario"}},

	{"examples/counter", []string{"actors", "examples/counter/counterpb"}},
	{"examples/counter/counterpb", nil},
	{"examples/register", []string{"actors", "examples/register/registerpb"}},
	{"examples/register/registerpb", nil},
	{"examples/bank", []string{"actors", "examples/bank/bankpb"}},
	{"examples/bank/bankpb", nil},
	{"examples/approval", []string{"actors", "actors/workflow", "examples/approval/approvalpb"}},
	{"examples/approval/approvalpb", nil},
	{"examples/billing", []string{"actors", "actors/workflow", "examples/billing/billingpb"}},
	{"examples/billing/billingpb", nil},
	{"examples/checkout", []string{"actors", "actors/workflow", "examples/checkout/checkoutpb", "actors/scenario"}},
	{"examples/checkout/checkoutpb", nil},
	{"examples/chat", []string{"actors", "cluster", "cluster/access", "cmd", "examples/chat/..."}},
	{"examples/chat/chatpb", nil},
	{"examples/chat/conversation", []string{"actors", "examples/chat/chatpb"}},
	{"examples/chat/model", []string{"actors", "examples/chat/chatpb"}},
	{"examples/chat/web", []string{"actors", "cluster/ticket", "examples/chat/conversation"}},
	{"examples/checks", []string{"actors", "actors/cron", "examples/checks/checkspb"}},
	{"examples/checks/checkspb", nil},
	{"examples/limiter", []string{"actors", "examples/limiter/limiterpb"}},
	{"examples/limiter/limiterpb", nil},
	{"examples/lock", []string{"actors", "examples/lock/lockpb"}},
	{"examples/lock/lockpb", nil},
	{"examples/orders", []string{"actors", "examples/orders/orderspb"}},
	{"examples/orders/orderspb", nil},
	{"examples/rides", []string{"actors/scenario", "cmd", "examples/rides/hailing"}},
	{"examples/rides/hailing", []string{"actors", "actors/scenario", "actors/workflow", "examples/rides/ridespb"}},
	{"examples/rides/planted", nil},
	{"examples/rides/ridespb", nil},
	{"examples/room", []string{"actors", "examples/room/roompb"}},
	{"examples/room/roompb", nil},
	{"examples/shop", []string{"actors", "examples/shop/shoppb"}},
	{"examples/shop/shoppb", []string{"messages/actorpb", "actors"}},
	{"examples/steps", []string{"actors", "actors/workflow"}},
	{"examples/users", []string{"actors", "examples/users/userspb"}},
	{"examples/users/userspb", nil},
	{"examples/workflow", []string{"actors", "examples/workflow/workflowpb", "actors/scenario"}},
	{"examples/workflow/workflowpb", nil},
	{"examples/masterslave", []string{"actors", "actors/ring", "cluster", "cluster/api", "cluster/client", "examples/register/..."}},
}

// A forbidden import is not allowed anywhere, including tests.
var forbiddenImports = []struct{ path, why string }{
	{"math/rand", "math/rand/v2 is seeded explicitly and needs no lock"},
	{"io/ioutil", "deprecated: os and io have it all"},
	{"log", "use log/slog, with the logger passed in"},
	{"github.com/stretchr/testify", "got and want with if, or go-cmp"},
	{"github.com/gogo/protobuf", "unmaintained: google.golang.org/protobuf"},
	{"github.com/asynkron/protoactor-go/remote", "one malformed message can crash the process; use cluster/transport"},
	{"github.com/asynkron/protoactor-go/cluster", "this module is the cluster"},
}

// A forbidden chain is an import that a package must not have even indirectly: from is
// a folder, never a module or package.
var forbiddenChains = []struct {
	from, never, why string
}{
	{"actors", "github.com/asynkron/protoactor-go", "programs with behaviors alone don't build the engine"},
	{"actors", "go.etcd.io/raft/v3", "programs with behaviors alone don't build consensus"},
	{"actors", "net", "a behavior has no network, so it runs the same in a test, a simulation and a cluster"},
	{"messages", "net", "messages don't depend on their transport"},
	{"actors/ring", "github.com/asynkron/protoactor-go", "placement is a pure function"},
	{"actors/ring", "net", "placement is a pure function"},
	{"actors/replica/rows", "go.etcd.io/raft/v3", "a tool that reads rows does not build consensus"},
	{"actors/replica/rows", "github.com/asynkron/protoactor-go", "a tool that reads rows runs no actors"},
	{"actors/replica/turns", "go.etcd.io/raft/v3", "a batch of turns runs without the log"},
	{"actors/replica/internal/master", "go.etcd.io/raft/v3", "the master reaches the log through an interface, and is tested without raft"},
	{"actors/replica/internal/query", "go.etcd.io/raft/v3", "it reads only committed state"},
	{"actors/replica/internal/apply", "go.etcd.io/raft/v3", "entries go in, and row operations come out"},
	{"actors/loop", "github.com/asynkron/protoactor-go", "the loop serves any mailbox"},
	{"actors/node", "github.com/cockroachdb/pebble/v2", "the engine uses a store interface; the simulator provides another store"},
	{"actors/node", "github.com/hashicorp/memberlist", "the engine receives gossip as a hint"},
	{"actors/node", module + "/cluster/storage", "the implementation imports the interface, never the reverse"},
	{"cluster/sim", "github.com/hashicorp/memberlist", "memberlist uses global randomness; the simulator has a model of gossip"},
	{"cluster/storage", "github.com/asynkron/protoactor-go/remote", "see forbidden imports"},
	{"cluster/api", "github.com/cockroachdb/pebble/v2", "the API reaches data only through the masters"},
	{"examples/counter", "github.com/asynkron/protoactor-go", "user code never sees protoactor"},
	{"cluster/client", "go.etcd.io/raft/v3", "a program that only calls actors does not build consensus"},
	{"cluster/client", "github.com/cockroachdb/pebble/v2", "a program that only calls actors stores nothing"},
	{"cluster/client", "github.com/asynkron/protoactor-go", "a program that only calls actors runs none"},
	{"cluster/client", "github.com/hashicorp/memberlist", "a client learns the members from a node"},
	{"cluster/client", "net/http", "a client needs one upgrade request, and net/http doubles what it links"},
}

// linkLimits are the most packages from outside the standard library that a program links
// with a package.
var linkLimits = []struct {
	from string
	most int
	why  string
}{
	{"cluster/client", 50, "programs that call actors stay small, and seldom need an update for a dependency"},
}

// Code under actors/ runs in mailboxes and gets network, disk, time and randomness
// through interfaces. This is why the simulator can run a whole cluster in one goroutine
// in virtual time. Tests are exempt.
var (
	worldPackages = []struct{ path, why string }{
		{"net", "sockets belong to cluster/transport"},
		{"os", "files and processes belong to cluster/storage and cmd"},
		{"io/fs", "files belong to cluster/storage"},
		{"syscall", "the machine belongs to cluster"},
		{"runtime", "goroutines and the garbage collector belong to cluster"},
		{"crypto/rand", "randomness is injected, so that a seed repeats its run"},
		{"math/rand", "randomness is injected, so that a seed repeats its run"},
	}
	worldCalls = map[string]string{
		"time.Now":       "use ticks or the injected clock",
		"time.Since":     "use ticks or the injected clock",
		"time.Until":     "use ticks or the injected clock",
		"time.Sleep":     "a waiting mailbox stops every actor of the node",
		"time.After":     "the timer fires on another goroutine",
		"time.AfterFunc": "the timer fires on another goroutine",
		"time.NewTimer":  "the timer fires on another goroutine",
		"time.NewTicker": "the timer fires on another goroutine",
		"time.Tick":      "the timer fires on another goroutine",
	}
)

// Size limits; lint warns earlier.
const (
	fileLinesMax     = 600
	functionLinesMax = 100
)

// Words that no file may contain, with their replacements. Whole words, in any letter
// case.
var forbiddenWords = map[string]string{
	"TODO":        "do it, or write an issue",
	"FIXME":       "fix it, or write an issue",
	"XXX":         "describe the problem",
	"HACK":        "explain the reason",
	"behaviour":   "behavior",
	"behaviours":  "behaviors",
	"colour":      "color",
	"initialise":  "initialize",
	"initialised": "initialized",
	"serialise":   "serialize",
	"serialised":  "serialized",
	"recognise":   "recognize",
	"recognised":  "recognized",
	"synchronise": "synchronize",
	"neighbour":   "neighbor",
	"neighbours":  "neighbors",
	"utilize":     "use",
	"leverage":    "use",
	"seamless":    "describe what happens",
	"seamlessly":  "describe what happens",
	"blazing":     "give the figure",
	"blazingly":   "give the figure",
}

// An exception exempts one place from a check. Unnecessary exceptions fail the test.
type exception struct {
	check, place, why string
}

var exceptions = []exception{
	{"dependency", "internal/released", "it names every type in the exported API"},
	{"forbidden", "cluster/api", "net/http reports failed connections to a log.Logger"},
	{"forbidden", "cluster/gossip", "memberlist is configured with a log.Logger; ours writes to slog"},
	{"world", "actors/replica/turns/runner.go", "runtime/debug names the line of a handler that panicked"},
	{"sleep", "cluster/transport/bench_test.go", "a sender that floods a link yields for microseconds"},
	{"sleep", "cluster/internal/runner/pacer_test.go", "virtual time: the sleep is the work whose pace is measured"},
	{"sleep", "cluster/storage/compactions_test.go", "virtual time: nothing may happen in it"},
	{"sleep", "cluster/transport/serve_test.go", "virtual time: the sleep is the pace of the messages"},
	{"sleep", "cluster/overview/feed_test.go", "virtual time: the feed runs while the test waits"},
	{"sleep", "cluster/api/internal/admission/admission_test.go", "virtual time: the sleep is the wait of queued calls"},
	{"sleep", "cluster/internal/runner/pacer.go", "pauses a loaded loop for fractions of a millisecond, so that passes carry more work"},
	{"sleep", "cluster/storage/faulty_disk.go", "injects a slow disk"},
	{"world", "actors/actorstest/turn.go", "runtime/debug names the line of a handler that panicked"},
	{"world", "actors/workflow/stack.go", "runtime names the line of a function that panicked"},
	{"world", "actors/task.go", "runtime/debug names the line of a task that panicked"},
	{"sleep", "cmd/ringvet/analyzer/testdata/bad/waiting.go", "a sample that ringvet must report"},
	{"sleep", "cmd/ringvet/analyzer/testdata/good/good.go", "a sample that ringvet must accept"},
	{"word", "internal/tidy/policy_test.go", "this file names the words"},
	{"word", "internal/tidy/source_test.go", "this file tests the check with the words"},
}
