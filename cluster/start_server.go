package cluster

import (
	"context"
	"maps"
	"net"
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/dashboard"
	"github.com/ringmaster/ringmaster/cluster/internal/activity"
	"github.com/ringmaster/ringmaster/cluster/internal/backend"
	"github.com/ringmaster/ringmaster/cluster/internal/faults"
	"github.com/ringmaster/ringmaster/cluster/internal/metrics"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/timeline"
)

// startServer starts to serve clients.
func (p *parts) startServer(ctx context.Context, o *opening) error {
	registry, err := metrics.NewRegistry(p.measured(), p.delivery, p.backups)
	if err != nil {
		return err
	}
	p.stopOrder.Status = p.status.Status
	p.stopOrder.Get = o.others.Get
	engine := p.backend()
	operations := p.operations()
	port := p.trust.Server()
	cfg := api.Config{
		Engine: engine, Finalize: engine.Finalize, Operations: operations, Turns: operations.Turns, Routes: p.routes(o),
		Forward: o.others.Transport, Limits: p.cfg.APILimits, Registry: registry, Logger: p.logger, Chaos: p.faults.Handler(),
		MemoryShare: p.memory.Share, PauseWork: engine.PauseWork, Relay: p.relay, AwaitRestore: p.cfg.AwaitRestore,

		TLS: p.trust.WithPublic(port), RequireCertificate: p.trust.RequiresCertificate(), Access: p.trust.Policy, Audit: p.audit,
		AllowOrigins: p.cfg.AllowOrigins, Hosts: []string{p.cfg.Listen, p.cfg.Advertise, p.self.GetApiAddress()},

		Dashboard: p.feed, Masterships: p.history.Masterships.List, Timeline: o.timeline.Events,
		Tasks: p.status.Tasks, Pages: dashboard.Handler(p.memberOrigins, p.firstVerdict),
		Tunnels: trust.RelayTunnels{TLS: p.trust, Node: p.members.Node},
		Sampler: &p.turns.Sampler, Release: p.cfg.Release,
	}
	if p.cfg.AllowChaos {
		cfg.TrustCallers = p.cfg.DebugTrustCallers
		cfg.NodeFaults = &faults.Cluster{
			NodeID: p.self.GetNodeId(), Table: p.engine.Table, Others: o.others.Transport, Secure: o.others.Secure,
			Fail: p.failure.fail, Local: p.cfg.local,
		}
	}
	if p.share != nil {
		cfg.PendingRules = p.share
	}
	if p.tracer != nil {
		cfg.Tracer = p.tracer
	}
	server, err := api.New(cfg)
	if err != nil {
		return err
	}
	p.server = server
	p.client = p.newClient(engine.Embedded)
	p.recordingActivity = startRoutine(p.activity.Run)
	if p.address != nil {
		p.watchingAddress = startRoutine(p.address.Run)
	}
	p.mounted = backend.NewMount(server, port, p.cfg.Insecure)
	serve := func(l net.Listener) {
		if err := server.Serve(l); err != nil {
			p.failure.fail(err)
		}
	}
	// Other nodes come first, so that nodes which start together catch up with each other.
	go serve(p.links.Tunnels(p.port.Addr()))
	if p.share != nil {
		p.share.CatchUp(context.WithoutCancel(ctx)) // a canceled start must not serve with old rules either
		p.share.LeaveContacts(p.port.Addr())
		p.sharing = startRoutine(p.share.Run)
	}
	if p.trust.Secure() {
		p.watchingCertificates = startRoutine(p.certificates.Run)
	}
	go serve(p.trust.Port(p.port))
	return nil
}

func (p *parts) calls() backend.Calls {
	return backend.Calls{Engine: p.engine, Behaviors: p.cfg.Behaviors}
}

func (p *parts) backend() *backend.Node {
	return &backend.Node{Calls: p.calls(), Ring: backend.NewRing(p.engine, p.failure.get), Reader: p.status, Serving: p.members.NodesWith}
}

func (p *parts) operations() *backend.Operations {
	return &backend.Operations{Self: p.self, Engine: p.engine, Store: p.store, Status: p.status, Logger: p.logger}
}

func (p *parts) measured() *metrics.Config {
	return &metrics.Config{
		Self: p.self, Store: p.store, Links: p.links, Gossip: p.gossip, Engine: p.engine, Loops: p.runner,
		Workers: p.workers, Attempts: p.attempts, Turns: p.turns,
		Stats: &p.stats, Status: p.status, Masterships: &p.history.Masterships, TLS: p.trust, Certificates: p.certificates,
		Behaviors: p.cfg.Behaviors, Directory: p.ownClient,
	}
}

// routes are the routes of the API that other packages serve.
func (p *parts) routes(o *opening) map[string]http.Handler {
	all := trust.EnrollmentRoutes(&trust.EnrollmentConfig{
		Self: p.self, TLS: p.trust, Audit: p.audit, Members: p.members, Gossip: p.gossip, Keyring: p.keyring,
		Status: p.status.Status, Logger: p.logger,
	})
	maps.Copy(all, trust.SyncRoutes(p.trust, p.share, p.certificates))
	maps.Copy(all, timeline.Routes(o.timeline.Own))
	maps.Copy(all, (&activity.Reader{Own: p.activity, Others: p.members.Others, Get: o.others.Get}).Routes())
	maps.Copy(all, p.stopOrder.Routes())
	maps.Copy(all, p.delivery.Routes())
	maps.Copy(all, p.backups.Routes())
	maps.Copy(all, p.cfg.devClock.Routes())
	return all
}
