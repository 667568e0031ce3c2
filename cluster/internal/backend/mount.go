package backend

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/cluster/internal/clientcert"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Mount serves a node's API from an HTTP server that the node does not own, under the rules of the node's own
// port.
//
// A node's own port does three things before and around the API's handler: it listens on loopback
// unless it is secured, it verifies client certificates against the node's CAs, and it closes when
// the node stops. Another server does none of them, so a Mount does them for each request.
type Mount struct {
	api      http.Handler
	tls      *tls.Config
	insecure bool

	// closed ends the requests in flight.
	closed context.Context
	close  context.CancelFunc

	mu       sync.Mutex
	draining bool
	inFlight int
	// drained is closed when draining is set and no request is in flight.
	drained chan struct{}
}

// NewMount returns a handler for an API. port is the TLS configuration of the node's own port, or nil.
// Without it, only insecure admits requests from other machines.
func NewMount(api http.Handler, port *tls.Config, insecure bool) *Mount {
	h := &Mount{api: api, tls: port, insecure: insecure, drained: make(chan struct{})}
	h.closed, h.close = context.WithCancel(context.Background())
	return h
}

// ServeHTTP implements http.Handler.
func (h *Mount) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.begin() {
		refuseStopped(w, r)
		return
	}
	defer h.end()
	if h.tls == nil && !h.insecure && overNetwork(r) {
		refuse(w, http.StatusForbidden, apitypes.CodeForbidden, "this node has no certificates, so it serves only requests over loopback; "+
			"set Config.Certificates, or Config.Insecure if everyone who reaches this handler may read and change everything")
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(h.closed, cancel)()
	r = r.WithContext(ctx)
	var err error
	r.TLS, err = clientcert.Verify(h.tls, r.TLS)
	if err != nil {
		refuse(w, http.StatusUnauthorized, apitypes.CodeUnauthenticated, "this cluster needs a valid client certificate")
		return
	}
	// http.StripPrefix leaves no leading slash if its prefix ends with one.
	if !strings.HasPrefix(r.URL.Path, "/") {
		u := *r.URL
		u.Path = "/" + u.Path
		if u.RawPath != "" {
			u.RawPath = "/" + u.RawPath
		}
		r.URL = &u
	}
	h.api.ServeHTTP(w, r)
}

// Refuse rejects all further requests. It returns a channel that is closed when the requests in
// flight have ended.
func (h *Mount) Refuse() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.draining && h.inFlight == 0 {
		close(h.drained)
	}
	h.draining = true
	return h.drained
}

// Close rejects all further requests and cancels those in flight.
func (h *Mount) Close() {
	h.Refuse()
	h.close()
}

func (h *Mount) begin() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.draining {
		h.inFlight++
	}
	return !h.draining
}

func (h *Mount) end() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.inFlight--
	if h.draining && h.inFlight == 0 {
		close(h.drained)
	}
}

// overNetwork reports whether a request arrived at an address that other machines can reach.
func overNetwork(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && !local.IP.IsLoopback()
}

// refuseStopped answers for a node that has stopped. A browser's EventSource would stop reconnecting after status 503.
func refuseStopped(w http.ResponseWriter, r *http.Request) {
	const code, message = "unavailable", "this node has stopped; nothing was changed, use another node"
	if r.Method != http.MethodGet || r.Header.Get("Accept") != "text/event-stream" {
		refuse(w, http.StatusServiceUnavailable, code, message)
		return
	}
	problem, _ := json.Marshal(&apitypes.Problem{Code: code, Message: message, Explain: apitypes.ErrorID(code, false)}) // it has only texts
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprintf(w, "event: %s\ndata: %s\n\n", apitypes.EventProblem, problem)
}

// refuse sends an error in the API's format. gRPC clients derive their code from the status.
func refuse(w http.ResponseWriter, status int, code, message string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	// Fails only if the client is gone.
	_ = json.NewEncoder(w).Encode(&apitypes.Problem{Code: code, Message: message, Explain: apitypes.ErrorID(code, false)})
}
