// Package access is part of the engine: it decides who may do what on a node's ports. A [Policy]
// authenticates a client by its certificate, a bearer token, an OIDC token or a ticket, and returns
// its [Identity]. The table in rules.go has the permission that each route needs.
//
// A node has a policy if it has an access file; see [File]. Without one, every client that
// connects may do everything.
package access
