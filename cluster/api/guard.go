package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/messages"
)

// target is what a request concerns. Requests for actors have a kind; name is for the audit log.
type target struct{ kind, method, name string }

// caller is the client of a request.
type caller struct {
	*access.Identity
	credentials access.Credentials
	// needs are the permissions of the request that is being served.
	needs access.Permission
	// kind is the kind of actors that it concerns, or "".
	kind string
}

type callerKey struct{}

// callerOf returns the client of a request. Without roles, every client may do everything.
func (s *Server) callerOf(ctx context.Context) *caller {
	if s.cfg.Access == nil {
		return &caller{Identity: access.Everyone()}
	}
	if c, ok := ctx.Value(callerKey{}).(*caller); ok {
		return c
	}
	return &caller{Identity: access.Nobody()}
}

// guarded serves a request if its client has the permissions that the route needs; see
// [access.RuleOf]. It records administrative actions and rejections in the audit log.
func (s *Server) guarded(w http.ResponseWriter, r *http.Request, route string, on target, serve http.HandlerFunc) {
	rule, _ := access.RuleOf(route)
	switch {
	case rule.Needs == access.Open:
		serve(w, r)
		return
	case s.cfg.Access == nil:
		s.recorded(w, r, "", rule.Action, on, serve)
		return
	}
	c, err := s.authenticate(r)
	if err != nil {
		s.reject(r, c, route, on, err.Error())
		if errors.Is(err, access.ErrIssuerUnavailable) {
			s.deny(w, r, issuerUnavailable())
		} else {
			s.deny(w, r, unauthenticated())
		}
		return
	}
	// The methods of ActorService have the kind in their message; see permit.
	if allowed := c.Allows(rule.Needs, on.kind, on.method); !allowed && (on.kind != "" || !s.endpoints[r.URL.Path].rpc || !c.Has(rule.Needs)) {
		lacks := c.Lacks(rule.Needs, on.kind, on.method)
		s.reject(r, c, route, on, "lacks "+lacks)
		s.deny(w, r, forbidden(r, fmt.Sprintf("%.80s needs %s", c.Name, lacks)))
		return
	}
	c.needs, c.kind = rule.Needs, on.kind
	s.recorded(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, c)), c.Name, rule.Action, on, serve)
}

// recorded serves a request. If it is an administrative action, the audit log gets its result.
func (s *Server) recorded(w http.ResponseWriter, r *http.Request, identity, action string, on target, serve http.HandlerFunc) {
	if action == "" {
		serve(w, r)
		return
	}
	recorded := &recordedStatus{ResponseWriter: w}
	defer func() {
		result := access.ResultOK
		if recorded.status >= http.StatusBadRequest {
			result = access.ResultFailed
		}
		s.audit(r, identity, action, on.describe(r), result, "")
	}()
	serve(recorded, r)
}

// audit records an action of a route whose rule has none, such as one with tokens of its own.
// Cause is for the operator.
func (s *Server) audit(r *http.Request, identity, action, target, result, cause string) {
	s.cfg.Audit.Record(access.Entry{Identity: identity, Address: r.RemoteAddr, Action: action, Target: target, Result: result, Cause: cause})
}

// Guarded restricts a handler of another port to the clients that may use a route of the table.
func (s *Server) Guarded(route string, h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.guarded(w, r, route, target{name: r.URL.Path}, h.ServeHTTP)
	})
}

// authenticate returns the client of a request. The error is for the operator.
func (s *Server) authenticate(r *http.Request) (*caller, error) {
	c := &caller{Identity: access.Nobody(), credentials: access.CredentialsOf(r)}
	c.credentials.Forwarded = r.Header.Get(headerForwarded) != ""
	identity, err := s.cfg.Access.Authenticate(r.Context(), c.credentials)
	if err == nil {
		c.Identity = identity
	}
	return c, err
}

// seesDetails reports whether the client of an open route may see more than its result.
func (s *Server) seesDetails(r *http.Request) bool {
	if s.cfg.Access == nil {
		return !s.lacksCertificate(r)
	}
	c, err := s.authenticate(r)
	return err == nil && c.Has(access.View)
}

// describe returns the target for the audit log: its name, or the parameters of the request.
func (t target) describe(r *http.Request) string {
	if t.name != "" {
		return t.name
	}
	if text, err := url.QueryUnescape(r.URL.RawQuery); err == nil {
		return text
	}
	return r.URL.RawQuery
}

func (s *Server) reject(r *http.Request, c *caller, route string, on target, cause string) {
	if route == access.RouteKnown || route == access.RouteForward {
		route = r.Method + " " + r.URL.Path
	}
	name := on.name
	if on.kind != "" {
		name = on.kind + "." + on.method
	}
	s.audit(r, c.Name, route, name, access.ResultRejected, cause)
}

// unauthenticated is the problem of every client without valid credentials. The cause is in
// the node's log: a stranger must not learn which names and tokens exist.
func unauthenticated() *Problem {
	return &Problem{
		Code: CodeUnauthenticated, status: http.StatusUnauthorized,
		Message: "this cluster needs a valid client certificate or token; the node's log has the cause of a rejection",
	}
}

// issuerUnavailable is the problem of a token that cannot be checked now. A client must not
// discard it, as it would after status 401.
func issuerUnavailable() *Problem {
	return &Problem{
		Code: "unavailable", status: http.StatusServiceUnavailable, RetryAfterMillis: 5000,
		Message: "this node cannot fetch the keys of the token's issuer; nothing was changed, retry",
	}
}

// lacksCertificate reports whether a client has no certificate although the node requires one.
func (s *Server) lacksCertificate(r *http.Request) bool {
	return s.cfg.RequireCertificate && access.CredentialsOf(r).Certificate == nil
}

// refusesStranger answers a request that lacks the required certificate, unless it is a probe.
func (s *Server) refusesStranger(w http.ResponseWriter, r *http.Request) bool {
	if !s.lacksCertificate(r) {
		return false
	}
	switch routeOf(r) {
	case "GET /healthz", "GET " + readyPath, "POST /grpc.health.v1.Health/Check", "POST " + healthWatchPath:
		if r.URL.RawPath == "" {
			return false
		}
	}
	p := unauthenticated()
	p.Message = "this cluster needs a client certificate; tokens work only with an access file"
	s.deny(w, r, p)
	return true
}

// challenge returns the WWW-Authenticate header of a response, as in RFC 6750, or "".
func challenge(r *http.Request, status int) string {
	const bearer = `Bearer realm="ringmaster"`
	scheme, _, _ := strings.Cut(strings.TrimSpace(r.Header.Get("Authorization")), " ")
	switch hasToken := strings.EqualFold(scheme, "Bearer"); {
	case status == http.StatusUnauthorized && hasToken:
		return bearer + `, error="invalid_token"`
	case status == http.StatusUnauthorized:
		return bearer
	case status == http.StatusForbidden && hasToken:
		return bearer + `, error="insufficient_scope"`
	}
	return ""
}

// deny sends the problem in the protocol of the request.
func (s *Server) deny(w http.ResponseWriter, r *http.Request, p *Problem) {
	if header := challenge(r, p.status); header != "" {
		w.Header().Set("WWW-Authenticate", header)
	}
	if !s.endpoints[r.URL.Path].rpc || !s.rpcErrors.IsSupported(r) {
		p.write(w)
		return
	}
	code := messages.Code_CODE_FORBIDDEN
	switch p.status {
	case http.StatusUnauthorized:
		code = messages.Code_CODE_UNAUTHENTICATED
	case http.StatusServiceUnavailable:
		code = messages.Code_CODE_UNAVAILABLE
	}
	_ = s.rpcErrors.Write(w, r, rpcError(&messages.Reply{Code: code, Message: p.Message})) // fails only if the client is gone
}

// permit checks the client of an RPC for the kind and method in its message.
func (s *Server) permit(ctx context.Context, p access.Permission, kind, method string) error {
	c := s.callerOf(ctx)
	if c.Allows(p, kind, method) {
		c.kind = kind
		return nil
	}
	return rpcError(forbiddenReply(c.Identity, p, kind, method))
}

func forbiddenReply(i *access.Identity, p access.Permission, kind, method string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_FORBIDDEN, Message: fmt.Sprintf("%.80s needs %s", i.Name, i.Lacks(p, kind, method))}
}

// errAccessEnded ends the watch of a client that lost its rights.
var errAccessEnded = errors.New("the certificate or token is no longer valid for this")

// followAccess ends a watch when its client loses the permission for it.
func (s *Server) followAccess(ctx context.Context, end func(error)) (stop func()) {
	if s.cfg.Access == nil {
		return func() {}
	}
	c := s.callerOf(ctx)
	needs, kind := c.needs, c.kind
	return s.cfg.Access.Follow(c.credentials, c.Identity, func(now *access.Identity) {
		if !now.Allows(needs, kind, "") {
			end(errAccessEnded)
		}
	})
}

// followRights ends a forwarded request when the rights with which it was sent change.
func (s *Server) followRights(ctx context.Context, end func(error)) (stop func()) {
	c := s.callerOf(ctx)
	if s.cfg.Access == nil || c.credentials.Token != "" { // the other node follows a token itself
		return func() {}
	}
	return s.cfg.Access.Follow(c.credentials, c.Identity, func(*access.Identity) { end(errAccessEnded) })
}

// recordedStatus remembers the status of a response.
type recordedStatus struct {
	http.ResponseWriter
	status int
}

// Unwrap is for http.ResponseController.
func (w *recordedStatus) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w *recordedStatus) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
	w.ResponseWriter.WriteHeader(status)
}

// AccessView is the response of GET /v1/access: the caller and what it may do.
type AccessView struct {
	// Mode is "roles", or "open" if every client may do everything.
	Mode string `json:"mode"`
	Name string `json:"name,omitempty"`
	// Roles, Kinds and Methods are the caller's; without kinds or methods it has no limit.
	Roles   []string `json:"roles"`
	Kinds   []string `json:"kinds,omitempty"`
	Methods []string `json:"methods,omitempty"`
	// Permissions are those of the roles together.
	Permissions []string `json:"permissions"`
}

// Values of AccessView.Mode and Status.Access.
const (
	AccessOpen  = "open"
	AccessRoles = "roles"
)

func (s *Server) accessMode() string {
	if s.cfg.Access == nil {
		return AccessOpen
	}
	return AccessRoles
}

// accessProblem describes what an operator should do about the access to this node.
func (s *Server) accessProblem() string {
	switch {
	case s.cfg.Access != nil:
		if err := s.cfg.Access.Problem(); err != nil {
			return s.self() + ": " + err.Error()
		}
	case s.cfg.TLS != nil:
		return "open: every client with a certificate may do everything; create roles with 'ringmaster access init'"
	case s.exposed.Load():
		return "open: everyone who reaches the client port may do everything; see 'ringmaster certs init'"
	}
	return ""
}

// AccessFilePath merges the access file of another node into that of this node, and returns the
// result unless it is the same.
const AccessFilePath = "/v1/access/file"

func (s *Server) serveAccessFile(w http.ResponseWriter, r *http.Request) {
	if s.cfg.Access == nil {
		notReady("this node has no access file; start it with --access-file").write(w)
		return
	}
	text, p := s.readBody(w, r, s.cfg.Limits.BodyBytes)
	if p != nil {
		p.write(w)
		return
	}
	if _, err := s.cfg.Access.Adopt(text); err != nil {
		invalid("%v", err).write(w)
		return
	}
	own, revision := s.cfg.Access.Shared()
	if revision == 0 || bytes.Equal(own, text) {
		own = nil
	}
	writeBody(w, http.StatusOK, "application/yaml", own)
}

func (s *Server) serveAccess(w http.ResponseWriter, r *http.Request) {
	c := s.callerOf(r.Context())
	view := AccessView{
		Mode: s.accessMode(), Name: c.Name, Roles: []string{}, Kinds: c.Kinds, Methods: c.Methods, Permissions: c.Permissions().Names(),
	}
	view.Roles = append(view.Roles, c.Roles...)
	writeJSON(w, http.StatusOK, view)
}
