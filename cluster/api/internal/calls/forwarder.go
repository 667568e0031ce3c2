package calls

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Forwarder sends requests to other nodes that this node cannot answer.
type Forwarder struct {
	// Transport is nil if nothing is forwarded. Secure selects https.
	Transport http.RoundTripper
	Secure    bool
	Engine    Placement
	Kinds     *dispatch.Kinds
	Callers   auth.Callers
	Names     *httpio.Names
	Logger    *slog.Logger
	Watches   *streams.Watches
	// Life ends when the server shuts down, and with it the forwarded streams and waits.
	Life context.Context
}

// mayForward reports whether a request may go to another node. None is forwarded twice.
func (f *Forwarder) mayForward(r *http.Request) bool {
	return f.Transport != nil && r.Header.Get(apitypes.HeaderForwarded) == ""
}

// Match reports whether a request is for a kind that only other nodes serve. rest is the part of
// its path that starts with the kind.
func (f *Forwarder) Match(r *http.Request, rest string) (httpio.Match, bool) {
	if kind, _, _ := strings.Cut(rest, "/"); f.Kinds.Get(kind) == nil {
		if node := f.nodeFor(r, kind); node != "" {
			return httpio.MatchTo(access.RouteForward, httpio.Target{}, func(w http.ResponseWriter, r *http.Request) {
				f.forward(w, r, kind, node)
			}), true
		}
	}
	return httpio.Match{}, false
}

// nodeFor returns the node that answers a request for a kind that this node does not serve:
// only a program that has the kind can convert its messages from and to JSON. It returns ""
// if no node can.
func (f *Forwarder) nodeFor(r *http.Request, kind string) (node string) {
	nodes := f.Kinds.NodesWith(kind)
	if len(nodes) == 0 || !f.mayForward(r) {
		return ""
	}
	return nodes[rand.IntN(len(nodes))]
}

// forward sends a request to another node that serves its kind.
func (f *Forwarder) forward(w http.ResponseWriter, r *http.Request, kind, name string) {
	f.proxy(w, r, name, func(w http.ResponseWriter, r *http.Request, err error) {
		f.notForwarded(r, kind, name, err).Write(w)
	})
}

// proxy sends a request to another node, with the rights of its caller.
func (f *Forwarder) proxy(w http.ResponseWriter, r *http.Request, name string, failed func(http.ResponseWriter, *http.Request, error)) {
	scheme := "http"
	if f.Secure {
		scheme = "https"
	}
	f.stream(w, r, &httputil.ReverseProxy{
		Transport: f.Transport,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme = scheme
			p.Out.URL.Host = ring.MemberByName(f.Engine.Table(), name).GetApiAddress()
			p.Out.Host = ""
			p.Out.Header.Set(apitypes.HeaderForwarded, name)
			p.Out.Header.Del(access.HeaderIdentity)
			if f.Callers.Policy != nil && p.In.Header.Get("Authorization") == "" {
				p.Out.Header.Set(access.HeaderIdentity, f.Callers.Of(p.In.Context()).HeaderText())
			}
		},
		ErrorHandler: failed,
	})
}

// stream passes a request to a proxy without buffering, until it ends, its caller loses its rights, or the server shuts down.
func (f *Forwarder) stream(w http.ResponseWriter, r *http.Request, proxy *httputil.ReverseProxy) {
	proxy.FlushInterval = -1
	proxy.ErrorLog = slog.NewLogLogger(f.Logger.Handler(), slog.LevelDebug)
	rewrite := proxy.Rewrite
	proxy.Rewrite = func(p *httputil.ProxyRequest) {
		rewrite(p)
		// This node has checked the origin of the page.
		for _, h := range []string{apitypes.HeaderOrigin, apitypes.HeaderFetchSite} {
			p.Out.Header.Del(h)
		}
	}
	// The other node cannot see when the certificate of a watching client is revoked.
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	defer f.Callers.FollowRights(ctx, cancel)()
	if httpio.OpensStream(r) || waits(r) || httpio.AwaitsRun(r) {
		defer context.AfterFunc(f.Life, func() { cancel(streams.ErrShutdown) })()
	}
	var h http.Handler = proxy
	if httpio.OpensStream(r) {
		h = f.Watches.Streaming(proxy) // the context does not end a write that the client blocks
	}
	h.ServeHTTP(w, r.WithContext(ctx))
}

// notForwarded is the problem of a forwarded request that got no answer; it says whether
// the request may have run.
func (f *Forwarder) notForwarded(r *http.Request, kind, node string, err error) *httpio.Problem {
	e := &actors.Error{
		Code:    messages.Code_CODE_UNAVAILABLE,
		Message: fmt.Sprintf("this node's program has no kind %q, and %s, which has it, is unreachable: %v; retry", kind, node, err),
	}
	var dial *net.OpError
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead || waits(r)
	if !reads && !(errors.As(err, &dial) && dial.Op == "dial") {
		e.Code = messages.Code_CODE_OUTCOME_UNKNOWN
		e.Message = fmt.Sprintf("%s, which serves the kind %q, did not answer: %v; the request may have taken effect", node, kind, err)
	}
	return httpio.ProblemOf(e, f.Names)
}
