package admin

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Access serves a client's own rights, the access file and the audit log.
type Access struct {
	Callers auth.Callers
	// Rules is nil for a node that shares its rules with no other.
	Rules auth.PendingRules
	// Audit may be nil.
	Audit *access.AuditLog
	Names *httpio.Names
	// Secure means that the port has TLS.
	Secure bool
	// BodyBytes limits an access file.
	BodyBytes int

	// exposed means that other machines can reach the API.
	exposed atomic.Bool
}

// Endpoints returns the paths about access.
func (a *Access) Endpoints() httpio.Endpoints {
	return httpio.Endpoints{
		"/v1/access":            httpio.Get(a.serveAccess),
		apitypes.AccessFilePath: httpio.Post(a.serveAccessFile),
		"/v1/audit":             httpio.Get(httpio.JSON(a.serveAudit)),
	}
}

// ServesAt records a local address of the API. Unless it is a loopback address, the status warns
// of an API without access rules from then on.
func (a *Access) ServesAt(local net.Addr) {
	if at, ok := local.(*net.TCPAddr); ok && !at.IP.IsLoopback() && !a.exposed.Load() {
		a.exposed.Store(true)
	}
}

func (a *Access) mode() string {
	if a.Callers.Policy == nil {
		return apitypes.AccessOpen
	}
	return apitypes.AccessRoles
}

// problem describes what an operator should do about the access to this node.
func (a *Access) problem() string {
	switch {
	case a.Callers.Policy != nil:
		if err := a.Callers.Policy.Problem(); err != nil {
			return a.Names.Self() + ": " + err.Error()
		}
	case a.Secure:
		return "open: every client with a certificate may do everything; create roles with 'ringmaster access init'"
	case a.exposed.Load():
		return "open: everyone who reaches the client port may do everything; see 'ringmaster certs init'"
	}
	return ""
}

func (a *Access) serveAccess(w http.ResponseWriter, r *http.Request) {
	c := a.Callers.Of(r.Context())
	view := apitypes.AccessView{
		Mode: a.mode(), Name: c.Name, Roles: []string{}, Kinds: c.Kinds, Methods: c.Methods, Permissions: c.Permissions().Names(),
		Keys: c.Keys, KeyPrefixes: c.KeyPrefixes, Claims: c.Claims,
	}
	view.Roles = append(view.Roles, c.Roles...)
	for _, g := range c.Grants {
		view.Grants = append(view.Grants, tickets.Grant{
			Kind: g.Kinds[0], Keys: g.Keys, KeyPrefixes: g.KeyPrefixes, Methods: g.Methods, ReadState: g.ReadState,
		})
	}
	httpio.WriteJSON(w, http.StatusOK, view)
}

func (a *Access) serveAccessFile(w http.ResponseWriter, r *http.Request) {
	if a.Callers.Policy == nil {
		httpio.NotReady("this node has no access file; start it with --access-file").Write(w)
		return
	}
	text, p := httpio.ReadBody(w, r, a.BodyBytes)
	if p != nil {
		p.Write(w)
		return
	}
	// A command may have edited the file just now, and asked another node about it. Problem reports an error.
	_, _ = a.Callers.Policy.Reload()
	if p := a.adopt(r.Context(), text); p != nil {
		p.Write(w)
		return
	}
	own, revision := a.Callers.Policy.Shared()
	if revision == 0 || bytes.Equal(own, text) {
		own = nil
	}
	httpio.WriteBody(w, http.StatusOK, "application/yaml", own)
}

// adopt merges the file in a request. An administrator may have been revoked on members that this node has not heard from, and must
// not leave new credentials behind. So a client can grant rights only after a majority has confirmed its own.
func (a *Access) adopt(ctx context.Context, text []byte) *httpio.Problem {
	client := a.Callers.Of(ctx)
	policy := a.Callers.Policy
	hasMajority := true
	if a.Rules != nil && !client.Node && isShared(text) {
		hasMajority = a.Rules.Refresh(ctx)
		if now, err := policy.Authenticate(ctx, client.Credentials); err != nil || !now.Has(access.Admin) {
			return httpio.NewProblem(http.StatusForbidden, apitypes.CodeForbidden, "the client has just lost the role admin")
		}
	}
	var err error
	if hasMajority {
		_, err = policy.Adopt(text)
	} else {
		err = policy.AdoptRevocations(text)
	}
	switch {
	case errors.Is(err, access.ErrOtherEdits):
		return httpio.Unavailable(a.Names.Self() + " does not reach most members, so it takes only revocations from clients; " +
			"use another node, or edit the access file on this node's machine")
	case err != nil:
		return httpio.Invalid("%v", err)
	}
	return nil
}

// isShared reports whether a file has a revision. A client sends one without, to read the node's.
func isShared(text []byte) bool {
	f, err := access.Parse(text)
	return err == nil && f.Revision > 0
}

func (a *Access) serveAudit(r *http.Request) (any, *httpio.Problem) {
	since, p := parseSince(r)
	if p != nil {
		return nil, p
	}
	return apitypes.AuditView{Node: a.Names.Self(), Entries: append([]access.Entry{}, a.Audit.Newest(since)...)}, nil
}
