package admin

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
)

const (
	// healthInterval is how often the readiness is checked while clients watch it.
	healthInterval = 500 * time.Millisecond
	// healthWatchesMax limits these watches. They need no credentials, so they do not count as
	// watches of actors.
	healthWatchesMax = 10_000
	// healthWatchBytes is the heap that one needs with its connection, including the garbage collector's headroom.
	healthWatchBytes = 96 << 10
)

// HealthEndpoints returns the methods of gRPC's health service. Its streams take at most heapBytes, and end with life.
func HealthEndpoints(
	life context.Context, status *Status, services []string, heapBytes int, options []connect.HandlerOption,
) httpio.Endpoints {
	c := checker{status, services}
	_, check := grpchealth.NewHandler(c, options...)
	_, watch := grpchealth.NewHandler(&healthWatcher{
		checker: c, life: life, limit: min(max(heapBytes/healthWatchBytes, 1), healthWatchesMax), watches: make(map[*func()]struct{}),
	}, options...)
	return httpio.Endpoints{
		httpio.HealthCheckPath: httpio.RPC(check),
		httpio.HealthWatchPath: httpio.RPC(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(life, cancel)()
			watch.ServeHTTP(w, r.WithContext(ctx))
		})),
	}
}

// checker answers gRPC health checks like /readyz.
type checker struct {
	status   *Status
	services []string
}

// Check implements grpchealth.Checker.
func (c checker) Check(ctx context.Context, req *grpchealth.CheckRequest) (*grpchealth.CheckResponse, error) {
	if req.Service != "" && req.Service != servingProbe && !slices.Contains(c.services, req.Service) {
		return nil, connect.NewError(connect.CodeNotFound,
			fmt.Errorf("there is no service %.80q; this node has %s", req.Service, strings.Join(c.services, ", ")))
	}
	return c.read(ctx).answer(req.Service), nil
}

// probeResults are the results of the probes for readiness and for load balancers.
type probeResults struct{ ready, serving bool }

func (c checker) read(ctx context.Context) probeResults {
	status, err := c.status.read(ctx)
	if err != nil {
		return probeResults{}
	}
	return probeResults{ready: status.Ready, serving: status.Ready || status.Serving}
}

func (p probeResults) answer(service string) *grpchealth.CheckResponse {
	if p.ready || (p.serving && service == servingProbe) {
		return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}
}

// healthWatcher serves the Watch method of gRPC's health service, which channels with health
// checking open before their first call. One goroutine checks the node for all of them.
type healthWatcher struct {
	checker
	// life ends the goroutine.
	life  context.Context
	limit int

	mu      sync.Mutex
	watches map[*func()]struct{}
	// last is the newest result while the goroutine runs.
	last    *probeResults
	running bool
}

// Check implements grpchealth.Checker.
func (h *healthWatcher) Check(ctx context.Context, req *grpchealth.CheckRequest) (*grpchealth.CheckResponse, error) {
	h.mu.Lock()
	last := h.last
	h.mu.Unlock()
	if last != nil && (req.Service == "" || req.Service == servingProbe) {
		return last.answer(req.Service), nil
	}
	response, err := h.checker.Check(ctx, req)
	if connect.CodeOf(err) == connect.CodeNotFound {
		const serviceUnknown = 3 // the protocol keeps such a watch open with this status
		return &grpchealth.CheckResponse{Status: serviceUnknown}, nil
	}
	if err == nil && last != nil {
		response = last.answer(req.Service) // only its changes wake the watch
	}
	return response, err
}

// Watch implements grpchealth.Watcher.
func (h *healthWatcher) Watch(_ context.Context, _ *grpchealth.CheckRequest, changed func()) (stop func(), err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.watches) >= h.limit {
		return nil, httpio.RPCError(httpio.OverloadedReply(httpio.Overloaded("this node has too many health watches; use another node")))
	}
	h.watches[&changed] = struct{}{}
	if !h.running {
		h.running = true
		go h.run()
	}
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.watches, &changed)
	}, nil
}

func (h *healthWatcher) run() {
	ticker := time.NewTicker(healthInterval)
	defer ticker.Stop()
	for h.update() {
		select {
		case <-ticker.C:
		case <-h.life.Done():
			return
		}
	}
}

// update wakes the watches after a change. It returns false if there are no watches.
func (h *healthWatcher) update() bool {
	now := h.read(h.life)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.running = len(h.watches) > 0
	if !h.running {
		h.last = nil
		return false
	}
	if h.last == nil || *h.last != now {
		h.last = &now
		for changed := range h.watches {
			(*changed)()
		}
	}
	return true
}
