package api

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/sockets"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// Config configures a Server. Only Engine is required.
type Config struct {
	Engine Engine
	// Registry holds the metrics for GET /metrics; the server adds its own metrics. Default: an empty
	// registry.
	Registry *prometheus.Registry
	// Logger gets the events that need attention. Default: no log.
	Logger *slog.Logger
	// TLS encrypts the port. Default: plain TCP.
	TLS *tls.Config
	// Access decides who may do what. Nil: every client may do everything.
	Access *access.Policy
	// RequireCertificate refuses all requests without a verified client certificate, except probes.
	RequireCertificate bool
	// Audit records administrative actions and, if Access is set, rejected requests. Nil: no log.
	Audit *access.AuditLog
	// AllowOrigins are the origins, such as https://app.example, whose web pages may call
	// this node; see [ParseOrigin]. Default: only the node's own.
	AllowOrigins []string
	// Hosts are the names and addresses of the node. Web pages from other domains cannot
	// call it. Default: localhost, any IP address, and names without a dot.
	Hosts []string
	// Forward carries requests for kinds that only other nodes serve. Nil: such requests
	// fail.
	Forward http.RoundTripper
	// Tunnels carries the requests that clients address to another node. Nil: such requests fail.
	Tunnels calls.Tunnels
	// Sampler supplies turns to rehearsals, and Release names the release that runs them. Nil: the path does not exist.
	Sampler *turnwatch.Sampler
	Release string
	// Relay carries broadcasts between nodes. Nil: they stay on this node.
	Relay sockets.Relay
	// PendingRules delays clients while Access may be older than the cluster's rules. Nil: no client waits.
	PendingRules auth.PendingRules
	// AwaitRestore lets no client join an actor until a backup was restored.
	AwaitRestore bool
	// Chaos serves /v1/chaos, which injects faults. Default: such requests are forbidden.
	Chaos http.Handler
	// TrustCallers lets Go clients name the caller of their calls, for tests. It has no effect
	// with Access.
	TrustCallers bool
	// Tracer records traced calls. Nil: none are.
	Tracer Tracer
	// Routes are handlers of other packages, by method and path, such as "POST /v1/join".
	// They answer with [Respond]. Default: none.
	Routes map[string]http.Handler
	// NodeFaults injects faults into any node of the cluster. Nil: such requests are forbidden.
	NodeFaults NodeFaults
	// Limits limit the resources that clients can use.
	Limits Limits
	// MemoryShare returns the part of Limits.CallBytes that the node can afford now, above 0 and up to 1.
	// Nil: 1.
	MemoryShare func() float64
	// Operations are backup, restore and recovery. Nil: their paths do not exist.
	Operations Operations
	// Dashboard supplies the data of the dashboard, and Pages serves its files. Nil: their paths do
	// not exist.
	Dashboard Dashboard
	Pages     http.Handler
	// Turns reads the recent turns of an actor from the log of its partition on this node. Nil:
	// the path does not exist.
	Turns func(ctx context.Context, partition uint64, id actors.ActorID, before uint64, limit int) (*TurnPage, error)
	// Masterships returns the newest changes of masters that this node saw, oldest first. Nil:
	// the path does not exist.
	Masterships func() []MastershipChange
	// Timeline returns the events that nodes record by themselves, and the members that did not
	// answer. Nil: the path does not exist.
	Timeline func(ctx context.Context, q TimelineQuery) (events []TimelineEvent, missing []string)
	// Tasks returns the tasks of this node. It needs Forward, to ask the other nodes. Nil: the
	// paths of tasks do not exist.
	Tasks func(ctx context.Context, q TaskQuery) (*TasksView, error)
	// Finalize ends an upgrade. Nil: the paths of upgrades do not exist.
	Finalize func(ctx context.Context, m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error)
	// PauseWork pauses or resumes timers, tasks and subscriptions. Nil: its paths do not exist.
	PauseWork func(ctx context.Context, m *messages.PauseWorkRequest) (*messages.RingChange, error)
}

// Limits limit the resources that clients can use. Zero means the default.
type Limits struct {
	// BodyBytes limits the body of a request and the payload of a call; larger ones get
	// status 413. Default 1 MiB: messages of actors should be small, since each one is in
	// memory and in the raft log.
	BodyBytes int
	// CallBytes limits the memory of the running calls of all clients, counted as their payloads and expected replies. Further
	// calls wait until the waiting ones have twice that size; beyond that, calls get status 429. One end user may use a quarter
	// of the limit. Large calls also wait while clients have not read responses of four times that size. Default 96 MiB.
	CallBytes int
	// RequestBytes limits the memory of the requests that are still arriving, each counted as 32 KiB plus its body. Beyond it,
	// those that have made no progress for the longest time get status 429, so that slow senders can't fill the memory. Three
	// further limits follow from it. Requests over HTTP and gRPC that wait for a reply may use the same amount, at 16 KiB each.
	// Connections that have not sent a request yet may use half, and the receive buffers of HTTP/2 a quarter. Default 256 MiB.
	RequestBytes int
	// HeaderBytes limits the URL and the headers of a request together. Default 192 KiB: percent-encoding can triple the size of
	// a filter.
	HeaderBytes int
	// IdempotencyKeyBytes limits the value of the header Idempotency-Key. Default 256.
	IdempotencyKeyBytes int
	// HeaderTimeout and BodyTimeout limit how long a request may take to arrive, so slow
	// senders do not occupy connections. A larger body may take BodyTimeout for each
	// BodyBytes. Defaults 5 s and 20 s.
	HeaderTimeout, BodyTimeout time.Duration
	// WriteTimeout ends a response or stream whose client does not read. Default 20 s.
	WriteTimeout time.Duration
	// IdleTimeout closes connections without requests, and streams without calls. Default 2 min.
	IdleTimeout time.Duration
	// IdleConnectionBytes limits the connections that wait for another request, each counted as 24 KiB, or 56 KiB with
	// TLS. Beyond it, the one that has waited longest is closed. Default 256 MiB.
	IdleConnectionBytes int
	// CallTimeout is the timeout of calls that set none. Default 5 s.
	CallTimeout time.Duration
	// CallTimeoutMax is the longest timeout that callers can set. Default 2 min.
	CallTimeoutMax time.Duration
	// StatusTimeout limits how long probes and status wait for the engine. Default 1 s.
	StatusTimeout time.Duration

	// LinkCalls limits the unanswered calls on one link, which is the connection of a Go client; further calls get
	// CODE_OVERLOADED. Default 16384, the coordinator's own limit.
	LinkCalls int
	// LinkBytes limits the payloads of the unanswered calls on one link in the same way. Default 64 MiB.
	LinkBytes int
	// LinkFrameBytes limits the size of one message on a link; a larger one closes the link. Default 4 MiB.
	LinkFrameBytes int
	// LinkUnread limits the replies that wait for a Go client to read them. Above an eighth of the limit, the node stops reading
	// that client's calls. Above the limit, it closes the link. The unread replies of all links together may take six times
	// CallBytes, or half of LinkUnread if that is more. Default 64 MiB.
	LinkUnread int
	// LinkIdle closes a link after this time without data; idle clients send keepalives.
	// Default 30 s.
	LinkIdle time.Duration
	// Links limits how many Go clients can be connected to the node. Default 4096.
	Links int

	// BatchCalls limits the calls in one batch, or in one message of a stream of calls. BodyBytes
	// limits their size. Default 1024.
	BatchCalls int
	// BatchBytes limits the memory of the unanswered calls of all batches and streams of calls, each counted as its payload plus
	// 2 KiB. Beyond it, streams wait, and calls in batches get CODE_OVERLOADED. Their unsent replies have a separate limit of
	// the same size, and so do the buffers of all WebSockets. One stream may use a quarter of the limits for calls and replies,
	// and one end user a quarter of that for replies. Default 64 MiB.
	BatchBytes int
	// CallStreams limits the open streams of calls. Default 1024.
	CallStreams int

	// Watches limits the open event watches over HTTP and gRPC. A watch of a whole kind is expensive, because it asks every
	// partition. Default 1024.
	Watches int
	// WatchBytes limits the events that all watches, including the watches of Go clients, read ahead while
	// they catch up. Beyond this limit, each watch reads 32 KiB ahead, or one larger event. Default 16 MiB.
	WatchBytes int
	// WatchWait is how long the node's request for an event watch or a live query waits at a replica for a change, before the
	// node repeats it. It can be at most 20 s. Default 15 s: watches then cost nearly nothing while there are no changes.
	WatchWait time.Duration
	// Heartbeat is the interval of keepalives on a stream without events, for clients and proxies with an idle timeout.
	// WebSockets get them three times as often. Default 15 s.
	Heartbeat time.Duration

	// LiveQueries limits the open live queries of all clients, including calls that wait for a condition or for the end of a
	// run; more get status 429. Each one over HTTP/1.1 also needs a file descriptor. The number of WebSockets has a separate
	// limit of the same size. Default 50000.
	LiveQueries int
	// LiveQueryHeap limits the memory of those live queries and waiting calls, including their connections; more get status 429.
	// The node raises the limit if it would not suffice for LiveQueries streams of the cheapest sort, which is HTTP/1.1 without
	// TLS. Default 1 GiB.
	LiveQueryHeap int
	// LiveQueryBytes limits the memory of the requests of live queries. Clients that follow the same query share one request.
	// Default 256 MiB.
	LiveQueryBytes int
	// WaitTimeoutMax is the longest timeout of a query with the parameter until, and the longest wait for a run. Default 24 h.
	WaitTimeoutMax time.Duration

	// UserRate limits the requests per second of one end user; more get status 429. After a pause, a user may send twice that
	// number at once. Twice that number is also the limit for a user's unanswered calls. Default 50.
	UserRate int
	// UserStreams limits the open streams, waits and links of one end user; more get status 429.
	// Default 32.
	UserStreams int

	// BackupIdle is how long a node keeps a partition's data ready for a backup that has stopped reading it. Default 1 min:
	// until then the disk keeps overwritten data.
	BackupIdle time.Duration
	// RestoreChunkBytes limits one chunk of a restored backup. Default 64 MiB: a chunk has at
	// least one row, and a row can be a state or a reply of any size that a behavior allows.
	RestoreChunkBytes int
}

func (c Config) withDefaults() (Config, error) {
	if c.Engine == nil {
		return c, errors.New("api config: Engine is missing")
	}
	if c.Registry == nil {
		c.Registry = prometheus.NewRegistry()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.MemoryShare == nil {
		c.MemoryShare = func() float64 { return 1 }
	}
	c.Limits = c.Limits.withDefaults()
	return c, nil
}

func (l Limits) withDefaults() Limits {
	set(&l.BodyBytes, 1<<20)
	set(&l.CallBytes, 96<<20)
	set(&l.RequestBytes, 256<<20)
	set(&l.HeaderBytes, 192<<10)
	set(&l.IdempotencyKeyBytes, 256)
	set(&l.HeaderTimeout, 5*time.Second)
	set(&l.BodyTimeout, 20*time.Second)
	set(&l.WriteTimeout, 20*time.Second)
	set(&l.IdleTimeout, 2*time.Minute)
	set(&l.IdleConnectionBytes, 256<<20)
	set(&l.CallTimeout, 5*time.Second)
	set(&l.CallTimeoutMax, 2*time.Minute)
	set(&l.StatusTimeout, time.Second)
	set(&l.LinkCalls, 16384)
	set(&l.LinkBytes, 64<<20)
	set(&l.LinkFrameBytes, 4<<20)
	set(&l.LinkUnread, 64<<20)
	set(&l.LinkIdle, 30*time.Second)
	set(&l.Links, 4096)
	set(&l.BatchCalls, 1024)
	set(&l.BatchBytes, 64<<20)
	set(&l.CallStreams, 1024)
	set(&l.Watches, 1024)
	set(&l.WatchBytes, 16<<20)
	set(&l.WatchWait, directory.WatchWait)
	set(&l.Heartbeat, 15*time.Second)
	set(&l.LiveQueries, 50000)
	set(&l.LiveQueryHeap, 1<<30)
	set(&l.LiveQueryBytes, 256<<20)
	set(&l.WaitTimeoutMax, 24*time.Hour)
	set(&l.UserRate, 50)
	set(&l.UserStreams, 32)
	set(&l.BackupIdle, time.Minute)
	set(&l.RestoreChunkBytes, 64<<20)
	return l
}

func set[T int | time.Duration](field *T, value T) {
	if *field <= 0 {
		*field = value
	}
}
