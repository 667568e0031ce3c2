package tidy

import "github.com/ringmaster/ringmaster/internal/dev/testkit"

// This file is policy. If a change violates it, fix the change; change the policy only
// with a convincing reason.

const module = testkit.Module

// A layer is a set of packages that may import each other, and the packages of all layers below.
type layer struct {
	name string
	// packages are folders. "x/..." means x and everything below it. A package belongs to the layer with
	// its longest match, so a new package seldom needs an entry.
	packages []string
	// except names a lower layer that this layer must not import.
	except string
	// deterministic code uses no network, disk, clock, goroutine or global randomness.
	deterministic bool
}

// layers are ordered from the bottom to the top. Tests may import any layer.
var layers = []layer{
	{name: "protocol", deterministic: true, packages: []string{
		"messages/...", "actors/cron", "actors/index", "actors/internal/library",
		"internal/protocol", "internal/attempt", "internal/backoff", "internal/crashes", "internal/english", "internal/history",
		"internal/errtext", "internal/feature",
	}},
	{name: "behaviors", deterministic: true, packages: []string{"actors", "actors/internal/topic", "internal/turnwatch"}},
	{name: "libraries", deterministic: true, packages: []string{
		"actors/workflow/...", "actors/scenario", "actors/actorstest", "internal/runlist", "internal/rundebug",
	}},
	{name: "engine", deterministic: true, except: "libraries", packages: []string{"actors/...", "internal/ringstore"}},
	{name: "support", packages: []string{"internal/..."}},
	{name: "clients", packages: []string{
		"cluster/client/...", "cluster/access", "cluster/ticket", "cluster/internal/tickets", "cluster/certs",
		"cluster/internal/membership",
		"clients", "cluster/hostport", "cluster/backup", "cluster/operator", "internal/apitypes", "internal/nodehttp", "internal/turnview",
	}},
	{name: "node", packages: []string{"cluster/...", "cluster/internal/verify/record", "internal/devclock", "internal/pointintime"}},
	{name: "verification", packages: []string{
		"cluster/internal/verify/...", "cluster/sim/...", "cluster/chaos/...", "cluster/audit", "cluster/consistency",
		"cluster/coverage", "cluster/labs", "internal/labcluster", "internal/playground/...",
	}},
	{name: "commands", packages: []string{"cmd/..."}},
	{name: "programs", packages: []string{"examples/...", "cmd/ringmaster"}},
	{name: "development", packages: []string{"internal/dev/...", "deploy/..."}},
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
	{"cmd/internal/nodeapi", module + "/cluster/api", "callers of the API need only package apitypes"},
	{"cmd/ringmaster", "google.golang.org/grpc", "it has 66 packages, and Connect speaks gRPC too"},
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
	{"cluster/client", 52, "programs that call actors stay small, and seldom need an update for a dependency"},
}

// The deterministic layers run in mailboxes and get network, disk, time and randomness
// through interfaces. This is why the simulator can run a whole cluster in one goroutine
// in virtual time. They can import only each other, so the check covers all code that the
// engine runs. Tests are exempt.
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

// Size limits.
const (
	fileLinesMax     = 600
	functionLinesMax = 100
	lineColumnsMax   = 140
	tabColumns       = 4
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
	{"import", "cmd/ringmaster", "it names the kinds that lists leave out, which only this program has"},
	{"import", "cluster", "the released function Audit checks the disks of stopped nodes"},
	{"forbidden", "cluster/api", "net/http reports failed connections to a log.Logger"},
	{"forbidden", "cluster/gossip", "memberlist is configured with a log.Logger; ours writes to slog"},
	{"world", "actors/replica/turns/runner.go", "runtime/debug names the line of a handler that panicked"},
	{"world", "internal/protocol/buckets.go", "runtime finds the place of a bucket's token in the source; no turn depends on it"},
	{"sleep", "cluster/dashboard/web/test/testdata/main.go", "a task polls for a file that a test in another process removes"},
	{"sleep", "cluster/transport/bench_test.go", "a sender that floods a link yields for microseconds"},
	{"sleep", "cluster/internal/runner/pacer_test.go", "virtual time: the sleep is the work whose pace is measured"},
	{"sleep", "cluster/storage/compactions_test.go", "virtual time: nothing may happen in it"},
	{"sleep", "internal/logqueue/queue_test.go", "virtual time: the sleeps are the paces of a log and its author"},
	{"sleep", "cluster/renewal/own_test.go", "virtual time: the sleep sets the clock ahead"},
	{"sleep", "cluster/transport/serve_test.go", "virtual time: the sleep is the pace of the messages"},
	{"sleep", "cluster/consistency/checker_test.go", "virtual time: the sleep is a handler that outlasts a time limit"},
	{"sleep", "cluster/internal/activity/activity_test.go", "virtual time: the recorder runs while the test waits"},
	{"sleep", "cluster/overview/feed_test.go", "virtual time: the feed runs while the test waits"},
	{"sleep", "cluster/api/internal/dispatch/admission_test.go", "virtual time: the sleep is the wait of queued calls"},
	{"sleep", "cluster/api/internal/dispatch/questions_test.go", "virtual time: the sleep is the wait of queued lists"},
	{"sleep", "cluster/api/internal/dispatch/admission_evictor_test.go", "virtual time: the sleep makes a request slow"},
	{"sleep", "cluster/api/internal/hub/hub_test.go", "virtual time: the hub's timers fire while the test waits"},
	{"sleep", "cluster/handlers_bench_test.go", "the benchmark measures a handler that blocks"},
	{"sleep", "cluster/internal/crashfile/crashfile_test.go", "a process waits for its own crash"},
	{"sleep", "internal/dev/scalebench/cluster_linux_test.go", "lets the time of a measurement pass"},
	{"sleep", "internal/dev/mistakes/testdata/plant/plant.go", "a planted mistake: a goroutine that outlives its turn"},
	{"sleep", "cluster/internal/runner/pacer.go", "pauses a loaded loop for fractions of a millisecond, so that passes carry more work"},
	{"sleep", "cluster/api/internal/sockets/starter.go", "lets sockets collect broadcasts, so that writes carry more"},
	{"sleep", "cluster/api/internal/sockets/rooms.go", "limits the deliveries per second of a room"},
	{"sleep", "cluster/internal/presence/relay.go", "limits the batches per second"},
	{"sleep", "cluster/internal/presence/relay_test.go", "virtual time: the relay sends while the test waits"},
	{"sleep", "internal/dev/writebench/crowd.go", "a client pauses between its attempts"},
	{"sleep", "cluster/storage/faulty_disk.go", "injects a slow disk"},
	{"sleep", "internal/dev/writebench/proxy.go", "injects the delay between regions"},
	{"world", "actors/actorstest/turn.go", "runtime/debug names the line of a handler that panicked"},
	{"world", "actors/actorstest/saved_run.go", "a test names the file of a saved run"},
	{"world", "actors/workflow/stack.go", "runtime names the line of a function that panicked"},
	{"world", "actors/workflow/coroutine.go", "runtime ends the coroutine of an activation that is gone"},
	{"world", "actors/task.go", "runtime/debug names the line of a task that panicked"},
	{"sleep", "cmd/ringvet/analyzer/testdata/bad/waiting.go", "a sample that ringvet must report"},
	{"sleep", "cmd/ringvet/analyzer/testdata/good/good.go", "a sample that ringvet must accept"},
	{"error text", "internal/errtext/errtext.go", "the one place for texts of released programs"},
	{"error text", "cluster/sim/internal/deploy/releases.go", "it looks for the note that it has added itself, with the same function"},
	{"error text", "cmd/internal/cli/settings_check.go", "it finds the flags that a message names, in any wording"},
	{"error text", "cmd/internal/cli/settings_sources.go", "it finds the flags that a message names, in any wording"},
	{"error text", "cmd/internal/rehearsal/activation.go", "it shortens a message after the actor's ID, in any wording"},
	{"error text", "cluster/api/serverlog.go", "net/http only logs failed handshakes"},
	{"error text", "cluster/enroll/join.go", "errors of crypto/tls and net/http without a type"},
	{"error text", "cluster/gossip/listen.go", "memberlist does not wrap its errors"},
	{"error text", "cluster/storage/directory.go", "an error of Pebble without a type"},
	{"error text", "cluster/storage/errors.go", "errors of Pebble without a type"},
	{"error text", "internal/yamlfile/read.go", "the errors of the YAML parser have no type"},
	{"error text", "cmd/internal/nodeapi/command.go", "an error of net/http without a type"},
	{"error text", "cmd/internal/nodeapi/errors.go", "errors of crypto/tls and net/http without a type"},
	{"error text", "cmd/protogo/protogo.go", "an error of the protobuf compiler without a type"},
	{"error text", "internal/s3/error.go", "an error of the S3 client without a type"},
	{"system", "internal/files/directory.go", "the one place that renames files and syncs directories"},
	{"level", "internal/feature/feature.go", "the table of features"},
	{"level", "actors/node/config.go", "it declares the level of this program"},
	{"level", "actors/workflow/turn.go", "a run stores the level that it has seen"},
	{"level", "actors/workflow/next_run.go", "the next run keeps that level"},
	{"level", "cluster/backup/doc.go", "the format of a backup is the number of its level"},
	{"level", "cluster/api/internal/admin/backup.go", "it knows the level of the last release that does not name its own"},
	{"level", "cluster/transport/handshake.go", "it lists the levels that may join a cluster of level 1"},
	{"word", "internal/dev/tidy/policy_test.go", "this file names the words"},
	{"word", "internal/dev/tidy/source_test.go", "this file tests the check with the words"},
}
