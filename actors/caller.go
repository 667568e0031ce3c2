package actors

import (
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// Caller is the authenticated client whose request a handler serves. The node that accepted the request
// has verified this identity; a client cannot choose it.
//
// It is the zero Caller for sends, timers and task results, for clients within a node's process,
// and on nodes without an access file.
type Caller struct {
	// Name is the name of the client's token or certificate, the subject of its ticket, or the
	// claim that the access file uses as the name of an OIDC user.
	Name string
	// EndUser is set if the client has a ticket, or a grant that is bound to keys. It distinguishes
	// a user from a backend with the same name.
	EndUser bool
	// Claims are the claims of a ticket, or the claims that the access file selects from an OIDC token.
	// A claim has several values if it is a list, such as groups.
	Claims map[string][]string
}

// Claim returns the value of a claim, or "" unless the claim has exactly one value.
func (c Caller) Claim(name string) string {
	if values := c.Claims[name]; len(values) == 1 {
		return values[0]
	}
	return ""
}

// HasClaim reports whether the named claim includes the value.
func (c Caller) HasClaim(name, value string) bool { return slices.Contains(c.Claims[name], value) }

// Caller is the client that called the command.
func (t *turn) Caller() Caller {
	t.check("Caller")
	return t.bucketReader().caller()
}

// Caller is the client that called the query. Subscribers of a live query share its evaluation only
// while the handler does not call this method.
func (v View[S]) Caller() Caller {
	if v.read == nil || v.read.ended {
		panic("actors: View.Caller was called outside a handler; in tests, use actorstest")
	}
	return v.read.caller()
}

// caller returns a copy of the running request's caller. If the request lacks its claims, the handler
// fails, because it could mistake a missing claim for a permission.
func (r *bucketReader) caller() Caller {
	a := r.activation
	a.callerRead = true
	if a.caller != "" && a.claims == nil {
		r.fail("the caller is unknown, because a node of an older release accepted or relayed the request; upgrade all nodes")
	}
	return callerOf(a.caller, a.claims)
}

func callerOf(name string, claims *messages.CallerClaims) Caller {
	c := Caller{Name: name, EndUser: claims.GetEndUser()}
	for _, claim := range claims.GetClaims() {
		if c.Claims == nil {
			c.Claims = make(map[string][]string, len(claims.GetClaims()))
		}
		c.Claims[claim.GetName()] = slices.Clone(claim.GetValues())
	}
	return c
}
