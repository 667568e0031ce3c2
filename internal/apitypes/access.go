package apitypes

import (
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// AccessView is the response of GET /v1/access: the caller and what it may do.
type AccessView struct {
	// Mode is "roles", or "open" if every client may do everything.
	Mode string `json:"mode"`
	Name string `json:"name,omitempty"`
	// Roles, Kinds and Methods are the caller's; without kinds or methods it has no limit.
	Roles   []string `json:"roles"`
	Kinds   []string `json:"kinds,omitempty"`
	Methods []string `json:"methods,omitempty"`
	// Keys and KeyPrefixes name the actors of an end user.
	Keys        []string `json:"keys,omitempty"`
	KeyPrefixes []string `json:"key_prefixes,omitempty"`
	// Grants replace Methods, Keys and KeyPrefixes for a ticket that has them.
	Grants []protocol.TicketGrant `json:"grants,omitempty"`
	// Claims are what handlers see besides the name.
	Claims map[string][]string `json:"claims,omitempty"`
	// Permissions is the union of the roles' permissions.
	Permissions []string `json:"permissions"`
}

// Values of AccessView.Mode and Status.Access.
const (
	AccessOpen  = "open"
	AccessRoles = "roles"
)

// AuditView is the response of GET /v1/audit: the newest administrative actions that clients
// requested from this node, oldest first.
type AuditView struct {
	Node    string         `json:"node"`
	Entries []access.Entry `json:"entries"`
}
