package access

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/internal/routes"
)

// Permission is a set of things that an identity may do.
type Permission uint8

// Permissions.
const (
	// Describe: list kinds, methods and routes. Every role has it.
	Describe Permission = routes.Describe
	// View: status, members, metrics, events of the ring, and lists of actors.
	View Permission = routes.View
	// Call: call and delete actors, and resolve outcomes of calls.
	Call Permission = routes.Call
	// ReadState: read states and events of actors, also in backups.
	ReadState Permission = routes.ReadState
	// Operate: move replicas, drain nodes, back up, restore and recover.
	Operate Permission = routes.Operate
	// Admin: everything else, such as keys, faults and upgrades.
	Admin Permission = routes.Admin

	// Open routes need no credentials.
	Open Permission = routes.Open

	everything = Describe | View | Call | ReadState | Operate | Admin
)

// Roles.
const (
	RoleViewer   = "viewer"
	RoleCaller   = "caller"
	RoleOperator = "operator"
	RoleAdmin    = "admin"
)

// Role is a named set of permissions.
type Role struct {
	Name        string
	Permissions Permission
	// About describes the role in one sentence.
	About string
}

var roles = []Role{
	{RoleViewer, Describe | View, "Reads status, metrics, events of the ring, and lists of actors."},
	{RoleCaller, Describe | Call, "Calls and deletes actors; can be limited to kinds and methods."},
	{RoleOperator, Describe | View | Operate, "Moves replicas, drains nodes, backs up, restores and recovers."},
	{RoleAdmin, everything, "Does everything, including keys, upgrades and faults."},
}

// Roles returns all roles, the least powerful first.
func Roles() []Role { return slices.Clone(roles) }

// RoleNames returns the names of all roles.
func RoleNames() []string {
	names := make([]string, len(roles))
	for i, r := range roles {
		names[i] = r.Name
	}
	return names
}

func permissionsOf(name string) (Permission, bool) {
	for _, r := range roles {
		if r.Name == name {
			return r.Permissions, true
		}
	}
	return 0, false
}

// stateName in place of a role in a certificate adds ReadState.
const stateName = "state"

// organizationPrefix marks the organizations in a certificate's subject that are roles.
const organizationPrefix = "ringmaster:"

// Organization is the organization in a client certificate's subject that gives it a role.
func Organization(role string) string { return organizationPrefix + role }

// Names lists the permissions.
func (p Permission) Names() []string {
	names := []string{}
	for _, n := range []struct {
		Permission
		name string
	}{{Describe, "describe"}, {View, "view"}, {Call, "call"}, {ReadState, "read-state"}, {Operate, "operate"}, {Admin, "admin"}} {
		if p&n.Permission != 0 {
			names = append(names, n.name)
		}
	}
	return names
}

// Identity is an authenticated client and its rights. It does not change.
type Identity struct {
	// Name is the name of the token or certificate, or a claim of the OIDC token.
	Name string `json:"name"`
	// Roles are the names of its roles.
	Roles []string `json:"roles"`
	// Kinds and Methods limit calls and reads to these kinds, and calls to these methods. Nil
	// means no limit.
	Kinds   []string `json:"kinds,omitempty"`
	Methods []string `json:"methods,omitempty"`
	// ReadState allows the reading of actor states, which only the role admin includes.
	ReadState bool `json:"read_state"`
	// Node means that the client is a node of the cluster.
	Node bool `json:"node,omitempty"`
	// Claims holds a ticket's claims, or the claims of an OIDC token that the access file selects.
	Claims map[string][]string `json:"claims,omitempty"`
	// User identifies an end user across all issuers; empty for other clients.
	User string `json:"user,omitempty"`
	// Keys and KeyPrefixes name the actors of an end user, who may use no others.
	Keys        []string `json:"keys,omitempty"`
	KeyPrefixes []string `json:"key_prefixes,omitempty"`
	// Grants has the kind, keys, methods and ReadState of each grant of a ticket. The identity may then do what any of them
	// may. It has no keys of its own, so a node that does not know this field allows nothing.
	Grants []*Identity `json:"grants,omitempty"`
	// TicketKey is the ticket key of the client's token, if the client may issue tickets.
	TicketKey string `json:"-"`

	permissions Permission
	// expires is when its credentials expire; zero: never.
	expires time.Time
	// issuer is the OIDC issuer of its token, if any.
	issuer string
}

// Everyone is the identity of all clients of a node without a policy.
func Everyone() *Identity { return everyone }

// Nobody is the identity of clients without valid credentials.
func Nobody() *Identity { return nobody }

var (
	everyone = &Identity{ReadState: true, permissions: everything}
	nobody   = &Identity{}
)

// complete derives the permissions from the other fields.
func (i *Identity) complete() *Identity {
	for _, name := range i.Roles {
		p, _ := permissionsOf(name)
		i.permissions |= p
	}
	if i.EndUser() {
		i.permissions = Describe | Call
	}
	if i.ReadState {
		i.permissions |= ReadState
	}
	i.ReadState = i.permissions&ReadState != 0
	for _, g := range i.Grants {
		i.permissions |= g.complete().permissions
	}
	return i
}

// Valid reports whether the credentials of the identity have not expired.
func (i *Identity) Valid(now time.Time) bool { return i.expires.IsZero() || now.Before(i.expires) }

// Permissions returns what the identity may do, without the limits of kinds and methods.
func (i *Identity) Permissions() Permission { return i.permissions }

// Has reports whether the identity has all given permissions. For something that concerns
// one kind, use [Identity.Allows].
func (i *Identity) Has(p Permission) bool { return i.permissions&p == p }

// Allows reports whether the identity has the permissions for actors of a kind, and for a method
// if one is given. Reading all actors, with kind "", needs an identity without limits. End
// users are never allowed a whole kind; see [Identity.AllowsActor].
func (i *Identity) Allows(p Permission, kind, method string) bool {
	return !i.EndUser() && i.permissions&p == p && i.allowsKind(p, kind) && i.allowsMethod(p, method)
}

func (i *Identity) allowsKind(p Permission, kind string) bool {
	return i.Kinds == nil || (kind == "" && p&(Call|ReadState) == 0) || (kind != "" && slices.Contains(i.Kinds, kind))
}

func (i *Identity) allowsMethod(p Permission, method string) bool {
	return i.Methods == nil || method == "" || p&Call == 0 || slices.Contains(i.Methods, method)
}

// Lacks describes what a request needs that the identity does not have.
func (i *Identity) Lacks(p Permission, kind, method string) string {
	lacks := p &^ i.permissions
	for _, r := range roles {
		if without := lacks &^ ReadState; without != 0 && r.Permissions&without == without {
			return "the role " + r.Name
		}
	}
	switch {
	case lacks != 0:
		return "permission to read actor states (read_state)"
	case !i.allowsKind(p, kind) && kind == "":
		return "access to all kinds, not only " + strings.Join(i.Kinds, ", ")
	case !i.allowsKind(p, kind):
		return fmt.Sprintf("access to the kind %.80q, not only %s", kind, strings.Join(i.Kinds, ", "))
	}
	return fmt.Sprintf("access to the method %.80q, not only %s", method, strings.Join(i.Methods, ", "))
}
