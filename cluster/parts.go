package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/internal/autobackup"
	"github.com/ringmaster/ringmaster/cluster/internal/backend"
	"github.com/ringmaster/ringmaster/cluster/internal/crashfile"
	"github.com/ringmaster/ringmaster/cluster/internal/events"
	"github.com/ringmaster/ringmaster/cluster/internal/faults"
	"github.com/ringmaster/ringmaster/cluster/internal/members"
	"github.com/ringmaster/ringmaster/cluster/internal/metrics"
	"github.com/ringmaster/ringmaster/cluster/internal/presence"
	"github.com/ringmaster/ringmaster/cluster/internal/runner"
	"github.com/ringmaster/ringmaster/cluster/internal/status"
	"github.com/ringmaster/ringmaster/cluster/internal/stoporder"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/record"
	"github.com/ringmaster/ringmaster/cluster/keyring"
	"github.com/ringmaster/ringmaster/cluster/overview"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cluster/timeline"
	"github.com/ringmaster/ringmaster/cluster/tracing"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/internal/logqueue"
	"github.com/ringmaster/ringmaster/internal/memory"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
	"github.com/ringmaster/ringmaster/internal/turnwatch"
	"github.com/ringmaster/ringmaster/messages"
)

// parts are the parts of a node and the wiring between them. The fields are in the order in which
// open sets them, and stay nil if the start fails before that.
type parts struct {
	cfg     Config
	logger  *slog.Logger
	started time.Time
	failure *failure
	faults  *faults.Injector
	trust   *trust.TLS
	memory  *memory.Governor

	logQueue *logqueue.Queue

	record  *record.Writer // nil outside chaos runs
	store   *storage.Store
	self    *messages.Member
	members *members.Directory
	history *events.History
	tracer  *tracing.Tracer // nil without a collector
	audit   *access.AuditLog

	// host is advertised for the ports that listen on all addresses. address is nil unless the port for peers is one of them.
	host    string
	address *ownaddress.Watcher

	port    net.Listener
	links   *transport.Transport
	relay   *presence.Relay
	gossip  *gossip.Gossip
	keyring *keyring.Node
	// otherClusters are those that gossip has met.
	otherClusters status.OtherClusters

	workers      *runner.Workers
	crashFiles   *crashfile.Files
	attempts     *metrics.Attempts
	turns        *turnwatch.Node
	activity     *activity.Recorder
	cancelTasks  context.CancelCauseFunc
	stats        status.Stats
	keeper       *replicaKeeper // nil in memory
	engine       *node.Node
	delivery     *delivery.Service
	backups      *autobackup.Service
	share        *trust.Share // nil without access rules
	certificates *trust.CertificateWatch
	status       *status.Reader
	feed         *overview.Feed
	runner       *runner.Runner

	// ownClient is for tasks and metrics. Their calls are the cluster's own work, so they don't wait with those of clients.
	ownClient *client.Client

	server  *api.Server
	mounted *backend.Mount
	client  *client.Client

	stopOrder stoporder.Order

	followingKeys, sharing, watchingCertificates, recordingActivity, watchingAddress *routine
	// listener is set when all parts run, if the config has an EventListener.
	listener atomic.Pointer[listener]
}

// opening holds the values that one step of the start passes to later steps, and that a running node does not need.
type opening struct {
	// stored is the table that the store has, or nil.
	stored      *messages.Table
	system      *actor.ActorSystem
	clusterTime *members.CheckedClock
	// checked is closed when the node's data is known to be current.
	checked chan struct{}
	// others carries requests to the ports of other nodes. The server closes it.
	others   api.Peers
	timeline *timeline.Reader
}

func newParts(cfg Config) *parts {
	plan := cfg.memoryRequest().Plan()
	cfg.sizeParts(&plan)
	logger, logQueue := logqueue.Protect(cfg.Logger)
	return &parts{
		logQueue: logQueue, memory: &memory.Governor{Plan: plan},
		cfg: cfg, logger: logger, started: time.Now(), failure: &failure{happened: make(chan struct{})},
		faults: faults.New(faults.Config{Allow: cfg.AllowChaos, ClockOffset: cfg.DebugClockOffset, ClockDrift: cfg.DebugClockDrift}),
		trust:  &trust.TLS{Source: cfg.Certificates, API: cfg.APITLS, Peer: cfg.PeerTLS, Public: cfg.PublicCertificate},
	}
}

// open starts the parts in the order that the package comment describes. Each step needs the ones
// before it. After an error, the caller closes the parts.
func (p *parts) open(ctx context.Context, disk storage.FS) error {
	o := &opening{checked: make(chan struct{})}
	for _, step := range []func() error{
		p.openRecord,
		func() error { return p.openStore(o, disk) },
		func() error { return p.startTracing(ctx) },
		p.openAccess,
		func() error { return p.chooseAddress(ctx, o) },
		p.openPort,
		func() error { return p.openLinks(o) },
		func() error { return p.openGossip(o) },
		func() error { return p.awaitIntroduction(ctx) },
		func() error { return p.startEngine(o) },
		func() error { return p.startServer(ctx, o) },
		func() error { return p.awaitCheck(ctx, o) },
	} {
		if err := errors.Join(ctx.Err(), p.failure.get()); err != nil {
			return err
		}
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// introductionTimeout is how long a start waits for a first member to answer, which usually
// takes milliseconds. After that the start continues without an answer.
const introductionTimeout = 3 * time.Second

// awaitIntroduction fails the start of a node whose data directory is a copy of a running node's directory,
// before the new links replace the running node's links. A directory cannot be a copy at its first start.
func (p *parts) awaitIntroduction(ctx context.Context) error {
	if p.self.GetBoot() < 2 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, introductionTimeout)
	defer cancel()
	return p.gossip.Introduced(ctx)
}

// awaitCheck waits until other nodes have confirmed that the node's data is current, which
// usually takes as long as its links take to connect.
func (p *parts) awaitCheck(ctx context.Context, o *opening) error {
	select {
	case <-o.checked:
	case <-p.failure.happened:
	case <-ctx.Done():
	}
	return errors.Join(ctx.Err(), p.failure.get())
}

// routine is a goroutine that runs until its context ends.
type routine struct {
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func startRoutine(run func(context.Context)) *routine {
	ctx, cancel := context.WithCancel(context.Background())
	r := &routine{cancel: cancel}
	r.running.Go(func() { run(ctx) })
	return r
}

// stop ends the routine and waits for it. A nil routine was never started.
func (r *routine) stop() {
	if r != nil {
		r.cancel()
		r.running.Wait()
	}
}
