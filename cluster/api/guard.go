package api

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/messages"
)

// guard decides whether a client may use a route, and writes the audit log.
type guard struct {
	callers            auth.Callers
	log                *access.AuditLog
	requireCertificate bool
	keys               auth.KeyFilter
	// rules may be nil.
	rules auth.PendingRules
	// endpoints show which paths are RPCs, whose clients need errors in their own protocol.
	endpoints httpio.Endpoints
	rpcErrors *connect.ErrorWriter
}

// serve answers a request if its client has the permissions that the route needs; see
// [access.RuleOf]. It records administrative actions and rejections in the audit log. If the node has
// access rules, admitted learns the client before the handler runs.
func (g *guard) serve(w http.ResponseWriter, r *http.Request, m httpio.Match, admitted func(*access.Identity)) {
	rule, _ := access.RuleOf(m.Route)
	on := m.Target
	switch {
	case rule.Needs == access.Open:
		m.Handler.ServeHTTP(w, r)
		return
	case g.callers.Policy == nil:
		action, target := actionOf(r, rule, on, nil)
		g.recorded(w, r, "", action, target, m.Handler)
		return
	}
	if g.awaitsRules() {
		if p := g.awaitRules(r.Context(), access.CredentialsOf(r), onlyViews(rule)); p != nil {
			g.deny(w, r, p)
			return
		}
	}
	c, err := g.authenticate(r)
	if err != nil {
		g.reject(r, c, m.Route, on, err.Error())
		g.deny(w, r, problemOfCredentials(err))
		return
	}
	if p := g.callers.Limits.Admit(c.Identity); p != nil {
		g.deny(w, r, p)
		return
	}
	var other access.Rule
	if m.OperatorRoute != "" {
		other, _ = access.RuleOf(m.OperatorRoute)
		if c.Allows(other.Needs, on.Kind, on.Method) {
			rule = other
		}
	}
	if !g.admits(r, c.Identity, rule, on) {
		lacks := c.LacksActor(rule.Needs, actors.ActorID{Kind: on.Kind, Key: on.Key}, on.Method)
		if m.Route == httpio.RouteEntries && c.EndUser() {
			lacks = "a role beyond that of an end user, who reads buckets only through the actor's queries"
		}
		if m.OperatorRoute != "" && !c.EndUser() {
			if instead := c.Lacks(other.Needs, on.Kind, on.Method); c.Has(other.Needs) {
				lacks = instead // another role would not widen its scope
			} else {
				lacks = instead + ", or " + lacks
			}
		}
		g.forbid(w, r, c, m, lacks)
		return
	}
	switch {
	case !auth.LimitedToKinds(c.Identity) || g.endpoints[r.URL.Path].RPC:
	case spansKinds(rule, on):
		if lacks := lacksKind(r, c.Identity, rule); lacks != "" {
			g.forbid(w, r, c, m, lacks)
			return
		}
		m.Handler = hidingKeys(m.Handler, g.keys, c.Identity)
	case m.Route == httpio.RouteRead || m.Route == httpio.RouteHistory:
		m.Handler = hidingKeys(m.Handler, g.keys, c.Identity)
	}
	if p := g.callers.Limits.Take(c.Identity, auth.Requests, 1); p != nil {
		g.deny(w, r, p)
		return
	}
	defer g.callers.Limits.Return(c.Identity, auth.Requests, 1)
	admitted(c.Identity)
	c.Route = m.Route
	c.Needs = rule.Needs
	c.Kind = on.Kind
	c.Key = on.Key
	c.Method = on.Method
	action, target := actionOf(r, rule, on, c.Identity)
	g.recorded(w, r.WithContext(auth.WithCaller(r.Context(), c)), c.Name, action, target, m.Handler)
}

// forbid records and answers a request whose client lacks something.
func (g *guard) forbid(w http.ResponseWriter, r *http.Request, c *auth.Caller, m httpio.Match, lacks string) {
	g.reject(r, c, m.Route, m.Target, "lacks "+lacks)
	g.deny(w, r, httpio.Forbidden(r, fmt.Sprintf("%.80s needs %s", c.Name, lacks)))
}

// admits reports whether a request may reach its handler. RPCs and batches name their actor, or
// its key, in their message, so their handlers check the remaining permissions; see [auth.Callers.Permit].
func (g *guard) admits(r *http.Request, i *access.Identity, rule access.Rule, on httpio.Target) bool {
	e := g.endpoints[r.URL.Path]
	rpc := e.RPC || e.Batch
	if !i.EndUser() {
		return i.Allows(rule.Needs, on.Kind, on.Method) || (rpc && on.Kind == "" && i.Has(rule.Needs))
	}
	switch rule.Route {
	case "GET /v1/access", "GET " + wire.LinkPath, access.RouteForward:
		return true
	case routes.Relay, httpio.RouteEntries:
		return false
	}
	if rpc && rule.Needs&(access.Call|access.ReadState) != 0 {
		return i.Has(rule.Needs)
	}
	return i.AllowsActor(rule.Needs, actors.ActorID{Kind: on.Kind, Key: on.Key}, on.Method)
}

// recorded serves a request. If it is an administrative action, the audit log gets its result.
func (g *guard) recorded(
	w http.ResponseWriter, r *http.Request, identity, action string, on httpio.Target, h http.Handler,
) {
	if action == "" {
		h.ServeHTTP(w, r)
		return
	}
	r = inOperation(r)
	recorded := &recordedStatus{ResponseWriter: w}
	defer func() {
		result := access.ResultOK
		if recorded.status >= http.StatusBadRequest {
			result = access.ResultFailed
		}
		g.audit(r, identity, action, describeTarget(on, r), result, "")
	}()
	h.ServeHTTP(recorded, r)
}

// audit writes an entry to the audit log. cause is for the operator.
func (g *guard) audit(r *http.Request, identity, action, target, result, cause string) {
	g.log.Record(access.Entry{
		Identity: identity, Address: r.RemoteAddr, Action: action, Target: target, Result: result, Cause: cause,
		Operation: nodehttp.OperationOf(r.Context()),
	})
}

// inOperation puts the operation of a request into its context. A fault starts one, because this node passes it on to others.
func inOperation(r *http.Request) *http.Request {
	id := r.Header.Get(apitypes.HeaderOperation)
	if id == "" && strings.HasPrefix(r.URL.Path, httpio.ChaosNodesPath) {
		id = rand.Text()
	}
	if id == "" {
		return r
	}
	return r.WithContext(nodehttp.WithOperation(r.Context(), id))
}

// authenticate returns the client of a request. The error is for the operator.
func (g *guard) authenticate(r *http.Request) (*auth.Caller, error) {
	c := &auth.Caller{Identity: access.Nobody(), Credentials: access.CredentialsOf(r), Address: r.RemoteAddr}
	c.Credentials.Forwarded = r.Header.Get(apitypes.HeaderForwarded) != ""
	identity, err := g.callers.Policy.Authenticate(r.Context(), c.Credentials)
	if err == nil {
		c.Identity = identity
	}
	return c, err
}

// authenticateSocket returns the client of a WebSocket, whose token may arrive after its request.
func (g *guard) authenticateSocket(ctx context.Context, c access.Credentials, address string) (*access.Identity, *httpio.Problem) {
	if g.awaitsRules() {
		if p := g.awaitRules(ctx, c, false); p != nil {
			return nil, p
		}
	}
	identity, err := g.callers.Policy.Authenticate(ctx, c)
	if err != nil {
		g.log.Record(access.Entry{
			Address: address, Action: "GET " + apitypes.SocketPath, Result: access.ResultRejected, Cause: err.Error(),
		})
		return nil, problemOfCredentials(err)
	}
	return identity, nil
}

func (g *guard) awaitsRules() bool { return g.rules != nil && !g.rules.Informed() }

// awaitRules delays a client until the node has the cluster's rules. Other nodes don't wait, because they bring those rules.
func (g *guard) awaitRules(ctx context.Context, c access.Credentials, onlyViews bool) *httpio.Problem {
	if client, err := g.callers.Policy.Authenticate(ctx, c); errors.Is(err, access.ErrNoCredentials) || (err == nil && client.Node) {
		return nil
	}
	err := g.rules.Await(ctx, onlyViews)
	if err == nil {
		return nil
	}
	p := httpio.Unavailable(err.Error() + "; nothing was changed, retry")
	p.RetryAfterMillis = 1000
	return p
}

// onlyViews reports whether a route changes nothing and reads no state. A link or a forwarded request needs little itself, but carries
// calls.
func onlyViews(rule access.Rule) bool {
	return rule.Needs&^(access.View|access.Describe) == 0 && rule.Route != "GET "+wire.LinkPath && rule.Route != access.RouteForward
}

func problemOfCredentials(err error) *httpio.Problem {
	if errors.Is(err, access.ErrIssuerUnavailable) {
		return issuerUnavailable()
	}
	return unauthenticated()
}

// seesDetails reports whether the client of an open route may see more than its result.
func (g *guard) seesDetails(r *http.Request) bool {
	if g.callers.Policy == nil {
		return !g.lacksCertificate(r)
	}
	c, err := g.authenticate(r)
	return err == nil && c.Has(access.View)
}

// seesAllKinds is seesDetails for details that may name any actor.
func (g *guard) seesAllKinds(r *http.Request) bool {
	if g.callers.Policy == nil {
		return g.seesDetails(r)
	}
	c, err := g.authenticate(r)
	return err == nil && c.Has(access.View) && !auth.LimitedToKinds(c.Identity)
}

// describeTarget returns the target for the audit log: its name, or the parameters of the request.
func describeTarget(t httpio.Target, r *http.Request) string {
	if t.Name != "" {
		return t.Name
	}
	if text, err := url.QueryUnescape(r.URL.RawQuery); err == nil {
		return text
	}
	return r.URL.RawQuery
}

func (g *guard) reject(r *http.Request, c *auth.Caller, route string, on httpio.Target, cause string) {
	if route == access.RouteKnown || route == access.RouteForward || route == routes.Relay {
		route = r.Method + " " + r.URL.Path
	}
	name := on.Name
	if on.Kind != "" {
		name = on.Kind + "." + on.Method
	}
	g.audit(r, c.Name, route, name, access.ResultRejected, cause)
}

// recordForeignPage records a request that was refused for its origin, before its client was known.
func (g *guard) recordForeignPage(r *http.Request, cause string) {
	g.callers.RecordRejection(&auth.Caller{Identity: access.Nobody(), Address: r.RemoteAddr, Route: routeOf(r)}, "", "", cause)
}

// unauthenticated is the problem of every client without valid credentials. The cause is in
// the node's log: an anonymous client must not learn which names and tokens exist.
func unauthenticated() *httpio.Problem {
	return httpio.NewProblem(http.StatusUnauthorized, CodeUnauthenticated,
		"this cluster needs a valid client certificate or token; the node's log has the cause of a rejection")
}

// issuerUnavailable is the problem of a token that cannot be checked now. A client must not
// discard it, as it would after status 401.
func issuerUnavailable() *httpio.Problem {
	p := httpio.Unavailable("this node cannot fetch the keys of the token's issuer; nothing was changed, retry")
	p.RetryAfterMillis = 5000
	return p
}

// lacksCertificate reports whether a client has no certificate although the node requires one.
func (g *guard) lacksCertificate(r *http.Request) bool {
	return g.requireCertificate && access.CredentialsOf(r).Certificate == nil
}

// rejectsAnonymous answers a request that lacks the required certificate, unless it is a probe.
func (g *guard) rejectsAnonymous(w http.ResponseWriter, r *http.Request) bool {
	if !g.lacksCertificate(r) {
		return false
	}
	switch routeOf(r) {
	case "GET /healthz", "GET " + httpio.ReadyPath, "POST " + httpio.HealthCheckPath, "POST " + httpio.HealthWatchPath:
		if r.URL.RawPath == "" {
			return false
		}
	}
	p := unauthenticated()
	p.Message = "this cluster needs a client certificate; tokens work only with an access file"
	g.deny(w, r, p)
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
func (g *guard) deny(w http.ResponseWriter, r *http.Request, p *httpio.Problem) {
	if header := challenge(r, p.Status); header != "" {
		w.Header().Set("WWW-Authenticate", header)
	}
	if !g.endpoints[r.URL.Path].RPC || !g.rpcErrors.IsSupported(r) {
		p.Write(w)
		return
	}
	code := messages.Code_CODE_FORBIDDEN
	switch p.Status {
	case http.StatusUnauthorized:
		code = messages.Code_CODE_UNAUTHENTICATED
	case http.StatusServiceUnavailable:
		code = messages.Code_CODE_UNAVAILABLE
	case http.StatusTooManyRequests:
		code = messages.Code_CODE_OVERLOADED
	}
	reply := &messages.Reply{Code: code, Message: p.Message, RetryAfterMs: uint32(p.RetryAfterMillis)}
	_ = g.rpcErrors.Write(w, r, httpio.RPCError(reply)) // fails only if the client is gone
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

// nodeActions names the routes that nodes send to each other as part of a recorded action, or
// periodically. They are actions of their own if an admin sends them.
var nodeActions = map[string]string{
	"POST " + apitypes.AccessFilePath: "merge access file",
	"POST /v1/keyring/node":           "change gossip keys",
	"POST /v1/backups/node/sweep":     "delete expired backups",
}

// actionOf returns the name and the target of a request in the audit log; an empty name: it is not
// recorded. Some actions depend on more than the route. The client is nil without access rules.
func actionOf(r *http.Request, rule access.Rule, on httpio.Target, client *access.Identity) (string, httpio.Target) {
	switch {
	case rule.Route == "POST "+apitypes.BackupHoldPath && admin.ExportedKind(r) != "":
		return "export", httpio.Target{Name: admin.ExportedKind(r)}
	case rule.Action != "" || client == nil:
	case rule.Route == httpio.RouteDelete && client.Has(access.Operate):
		return dispatch.DeletionAction, httpio.Target{Name: on.Kind + "/" + on.Key}
	case rule.Needs == access.Admin && !client.Node:
		return nodeActions[rule.Route], on
	}
	return rule.Action, on
}
