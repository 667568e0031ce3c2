package api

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
	"github.com/ringmaster/ringmaster/messages"
)

// headerForwarded marks a forwarded request with the name of the node that is to answer.
// Nodes do not forward it again, so no request goes in a circle.
const headerForwarded = "Ringmaster-Passed-On-To"

// forwardTo returns the node that answers a request for a kind that this node does not serve:
// only a program that has the kind can convert its messages from and to JSON. It returns ""
// if no node can.
func (s *Server) forwardTo(r *http.Request, kind string) (node string) {
	nodes := s.nodesWith(kind)
	if s.cfg.Forward == nil || len(nodes) == 0 || r.Header.Get(headerForwarded) != "" {
		return ""
	}
	return nodes[rand.IntN(len(nodes))]
}

// forward sends a request to another node that serves its kind.
func (s *Server) forward(w http.ResponseWriter, r *http.Request, kind, name string) {
	s.proxy(w, r, name, func(w http.ResponseWriter, r *http.Request, err error) {
		s.notForwarded(r, kind, name, err).write(w)
	})
}

// proxy sends a request to another node, with the rights of its caller.
func (s *Server) proxy(w http.ResponseWriter, r *http.Request, name string, failed func(http.ResponseWriter, *http.Request, error)) {
	scheme := "http"
	if s.cfg.TLS != nil {
		scheme = "https"
	}
	proxy := &httputil.ReverseProxy{
		Transport: s.cfg.Forward, FlushInterval: -1, ErrorLog: slog.NewLogLogger(s.logger.Handler(), slog.LevelDebug),
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host, p.Out.Host = scheme, ring.MemberByName(s.engine.Table(), name).GetApiAddress(), ""
			p.Out.Header.Set(headerForwarded, name)
			p.Out.Header.Del(access.HeaderIdentity)
			if s.cfg.Access != nil && p.In.Header.Get("Authorization") == "" {
				p.Out.Header.Set(access.HeaderIdentity, s.callerOf(p.In.Context()).HeaderText())
			}
			// This node has checked the origin of the page.
			for _, h := range []string{headerOrigin, headerFetchSite} {
				p.Out.Header.Del(h)
			}
		},
		ErrorHandler: failed,
	}
	// The other node cannot see when the certificate of a watching client is revoked.
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	defer s.followRights(ctx, cancel)()
	proxy.ServeHTTP(w, r.WithContext(ctx))
}

// notForwarded is the problem of a forwarded request that got no answer; it says whether
// the request may have run.
func (s *Server) notForwarded(r *http.Request, kind, node string, err error) *Problem {
	e := &actors.Error{
		Code:    messages.Code_CODE_UNAVAILABLE,
		Message: fmt.Sprintf("this node's program has no kind %q, and %s, which has it, is unreachable: %v; retry", kind, node, err),
	}
	var dial *net.OpError
	if reads := r.Method == http.MethodGet || r.Method == http.MethodHead; !reads && !(errors.As(err, &dial) && dial.Op == "dial") {
		e.Code = messages.Code_CODE_OUTCOME_UNKNOWN
		e.Message = fmt.Sprintf("%s, which serves the kind %q, did not answer: %v; the request may have taken effect", node, kind, err)
	}
	return s.problemOf(e, nil)
}

// kindOf is the kind in a path below /v1/actors/.
func kindOf(rest string) string {
	kind, _, _ := strings.Cut(rest, "/")
	return kind
}
