package calls

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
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
	escaped, _, _ := strings.Cut(rest, "/")
	if kind, err := url.PathUnescape(escaped); err == nil && f.Kinds.Get(kind) == nil {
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
	f.sendTo(w, r, name, func(err error) *httpio.Problem { return f.notForwarded(r, kind, name, err) })
}

// sendTo sends a request to another node, with the rights of its caller.
func (f *Forwarder) sendTo(w http.ResponseWriter, r *http.Request, name string, unanswered func(error) *httpio.Problem) {
	f.pass(w, r, hop{transport: f.Transport, unanswered: unanswered, address: func(out *http.Request) {
		out.URL.Scheme = "http"
		if f.Secure {
			out.URL.Scheme = "https"
		}
		out.URL.Host = ring.MemberByName(f.Engine.Table(), name).GetApiAddress()
		out.Host = ""
		out.Header.Set(apitypes.HeaderForwarded, name)
		out.Header.Del(access.HeaderIdentity)
		if f.Callers.Policy != nil && r.Header.Get("Authorization") == "" {
			out.Header.Set(access.HeaderIdentity, f.Callers.Of(r.Context()).HeaderText())
		}
	}})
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
