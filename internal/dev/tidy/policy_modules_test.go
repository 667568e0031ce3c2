package tidy

// This file is policy, like policy_test.go.

// A dependency is a required module: where it may be imported, and why it is worth
// having. Test files follow tests if it is set, otherwise folders.
type dependency struct {
	module  string
	folders []string
	tests   []string
	why     string
}

// Each dependency is used in as few packages as possible, so that it can be replaced or
// upgraded by reading one folder.
var dependencies = []dependency{
	{
		"google.golang.org/protobuf",
		[]string{"..."},
		nil,
		"one format for the network, the disk and actor states, which preserves unknown fields",
	},
	{
		"github.com/asynkron/protoactor-go",
		[]string{"actors/...", "cluster", "cluster/transport", "cluster/internal/presence", "cluster/sim/internal/machine"},
		nil,
		"actors, mailboxes and supervision; only its actor package, in the engine",
	},
	{
		"go.etcd.io/raft/v3",
		[]string{"actors/replica", "actors/replica/internal/consensus", "actors/replica/internal/pass"},
		[]string{"actors/replica/...", "cluster/storage", "cluster/sim", "cluster/transport"},
		"consensus",
	},
	{
		"github.com/bufbuild/protocompile",
		[]string{"cmd/protogo", "cmd/internal/project"},
		nil,
		"compiles proto files, so that users need no protoc",
	},
	{
		"github.com/cespare/xxhash/v2",
		[]string{"actors/...", "cluster/...", "cmd/internal/simdriver", "internal/crashes", "internal/protocol"},
		nil,
		"a fast, stable hash for ring positions and request digests",
	},
	{
		"github.com/netresearch/go-cron",
		[]string{"actors/cron"},
		nil,
		"parses and matches cron expressions; the maintained fork of robfig/cron, without dependencies",
	},
	{
		"github.com/google/btree",
		[]string{"actors/replica/internal/ranges", "actors/replica/rows/memstore", "cluster/consistency", "cluster/storage"},
		nil,
		"ordered rows in memory: cached lists, the simulated disk, the state that a simulation expects, and the records of damage",
	},
	{
		"github.com/cockroachdb/pebble/v2",
		[]string{
			"cluster/storage", "cluster/storage/internal/parity", "cluster/storage/internal/valuelog", "internal/dev/remains",
			"internal/pebblebatch", "internal/pointintime",
		},
		[]string{"cluster/storage", "cluster/sim", "cluster"},
		"logs and rows on disk, with a test disk that loses unsynced data",
	},
	{
		"github.com/hashicorp/memberlist",
		[]string{"cluster/gossip", "internal/dev/testnodes"},
		nil,
		"SWIM membership: discovers nodes and detects failures",
	},
	{
		"connectrpc.com/connect",
		[]string{"cluster/api/...", "cluster/tracing", "cmd", "cluster"},
		nil,
		"gRPC, gRPC-Web and plain HTTP with JSON from one handler on one port",
	},
	{
		"connectrpc.com/grpchealth",
		[]string{"cluster/api/internal/admin"},
		[]string{"cluster/api"},
		"the health service that gRPC clients and load balancers use",
	},
	{
		"connectrpc.com/grpcreflect",
		[]string{"cluster/api/internal/admin"},
		[]string{"cluster/api"},
		"reflection, so that gRPC tools need no proto files",
	},
	{
		"github.com/coreos/go-oidc/v3",
		[]string{"cluster/access"},
		nil,
		"verifies the signed tokens of identity providers",
	},
	{
		"github.com/gobwas/ws",
		[]string{"cluster/api/internal/sockets", "cluster/internal/membership"},
		[]string{"clients", "cluster/...", "internal/dev/..."},
		"the handshake and frames of WebSockets, without buffers or goroutines of its own",
	},
	{
		"github.com/go-jose/go-jose/v4",
		[]string{"cluster/access", "cluster/internal/tickets"},
		[]string{"cluster", "cluster/access", "cluster/internal/tickets"},
		"signs tickets, and reads the keys of identity providers; go-oidc uses it, but never drops a withdrawn key",
	},
	{
		"golang.org/x/sync",
		[]string{
			"cluster/api/internal/dispatch", "cluster/api/internal/batch", "cmd/internal/actorcmd", "internal/backups",
			"internal/pointintime", "cmd/internal/bench",
			"internal/archive",
		},
		nil,
		"the weighted semaphore at which large bodies and streams of calls wait in turn, and groups of concurrent requests",
	},
	{
		"github.com/minio/minio-go/v7",
		[]string{"internal/s3", "internal/dev/seaweedfs"},
		[]string{"internal/s3"},
		"signs requests to S3-compatible stores and finds credentials, in far fewer packages than the SDK of AWS",
	},
	{
		"github.com/klauspost/compress",
		[]string{"internal/archive"},
		nil,
		"compresses the segments of the archive at little cost; Pebble links it already",
	},
	{
		"gopkg.in/ini.v1",
		[]string{"internal/s3"},
		nil,
		"reads the endpoint and the region of an AWS profile; minio-go links it anyway",
	},
	{
		"github.com/johannesboyne/gofakes3",
		[]string{"internal/dev/s3test"},
		nil,
		"an S3-compatible store in the process of a test",
	},
	{
		"filippo.io/age",
		[]string{"internal/backups"},
		nil,
		"encrypts backups as streams, in a format that a standard tool decrypts",
	},
	{
		"golang.org/x/sys",
		[]string{"internal/machine"},
		nil,
		"system calls and error numbers that package syscall lacks; Pebble links it already",
	},
	{
		"golang.org/x/text",
		[]string{"cmd/internal/rowfile"},
		nil,
		"decodes the code pages in which spreadsheets save CSV files",
	},
	{
		"golang.org/x/time",
		[]string{"cluster/api/internal/auth", "cluster/api/internal/sockets", "cluster/storage"},
		nil,
		"the token buckets that limit the requests of each end user and socket, and the reads of the disk check",
	},
	{
		"go.yaml.in/yaml/v4",
		[]string{"cluster/access", "cmd/configfile", "cmd/internal/project", "cmd/internal/term", "internal/yamlfile"},
		[]string{"clients", "cluster", "cluster/access", "cmd/configfile", "cmd/internal/term"},
		"reads files that people write, with the line of each mistake, and writes -o yaml",
	},
	{
		"github.com/prometheus/client_golang",
		[]string{"cluster", "cluster/...", "cmd"},
		nil,
		"Prometheus metrics; protoactor links it anyway",
	},
	{
		"github.com/prometheus/client_model",
		[]string{"cluster/...", "cmd"},
		nil,
		"reads metrics back for status output and tests",
	},
	{
		"go.opentelemetry.io/otel/trace",
		[]string{"cluster/tracing", "cluster/tracing/clienttrace"},
		nil,
		"spans",
	},
	{
		"go.opentelemetry.io/otel/sdk",
		[]string{"cluster/tracing"},
		nil,
		"queues spans and sends them in batches",
	},
	{
		"go.opentelemetry.io/otel/exporters/otlp/otlptrace",
		[]string{"cluster/tracing"},
		nil,
		"converts spans to the messages of OTLP",
	},
	{
		"go.opentelemetry.io/otel",
		[]string{"cluster/tracing", "cluster/tracing/clienttrace"},
		nil,
		"the standard for traces, which most companies already collect",
	},
	{
		"go.opentelemetry.io/proto/otlp",
		[]string{"cluster/tracing"},
		[]string{"cluster", "cluster/tracing"},
		"the messages of OTLP; in tests, also the collector's service",
	},
	{
		"github.com/spf13/cobra",
		[]string{"cmd", "cmd/internal/..."},
		nil,
		"commands, flags, help and shell completion",
	},
	{
		"github.com/spf13/pflag",
		[]string{"cmd", "cmd/internal/..."},
		nil,
		"cobra's flags, to give each an environment variable",
	},
	{
		"github.com/pelletier/go-toml/v2",
		[]string{"cmd/configfile"},
		nil,
		"configuration files in TOML, with line numbers",
	},
	{
		"github.com/coreos/go-systemd/v22",
		[]string{"cmd/internal/noderun"},
		nil,
		"notifies systemd; only its daemon package, which has no dependencies",
	},
	{
		"github.com/HdrHistogram/hdrhistogram-go",
		[]string{"internal/load", "cluster/..."},
		nil,
		"latency percentiles without storing every sample",
	},
	{
		"github.com/google/pprof",
		[]string{"cmd/internal/noderun"},
		nil,
		"subtracts two profiles, as net/http/pprof does with its own copy of the package profile",
	},
	{
		"github.com/anishathalye/porcupine",
		[]string{"cluster/consistency"},
		nil,
		"checks whether a history is linearizable",
	},
	{
		"golang.org/x/tools",
		[]string{"cmd/ringvet", "cmd/ringvet/analyzer", "internal/dev/tidy"},
		nil,
		"the framework of go vet: packages loaded with types, facts, and drivers",
	},
	{
		"github.com/google/go-cmp",
		[]string{},
		[]string{"..."},
		"readable differences between values, in tests",
	},
	{
		"pgregory.net/rapid",
		[]string{},
		[]string{"..."},
		"property tests",
	},
	{
		"github.com/rogpeppe/go-internal",
		[]string{},
		[]string{"cmd"},
		"testscript runs command lines in tests",
	},
	{
		"google.golang.org/grpc",
		[]string{},
		[]string{"cluster", "cluster/api", "cluster/tracing"},
		"a stock client and a stock server, in tests",
	},
	{
		"google.golang.org/genproto/googleapis/rpc",
		[]string{},
		[]string{"cluster/tracing"},
		"the details of grpc-go's errors, in tests",
	},
	{
		"golang.org/x/net",
		[]string{"cluster/api/internal/h2", "cluster/api/internal/httpio", "cluster/tracing", "cmd/internal/noderun"},
		nil,
		"parses the frames of HTTP/2, checks headers, and limits a listener",
	},
	{
		"go.uber.org/goleak",
		[]string{"internal/dev/testkit"},
		nil,
		"finds leaked goroutines in tests with real sockets",
	},
	{
		"github.com/cockroachdb/datadriven",
		[]string{},
		[]string{"actors/..."},
		"protocol scenarios as text",
	},
}
