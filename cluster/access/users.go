package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/messages"
)

// RoleUser is the role of end users, who may call only the actors with their keys. It is not among
// the [Roles]: it needs a grant with kinds and keys, and excludes other roles. Programs that don't
// know it reject the file, so they cannot mistake it for a role without limits.
const RoleUser = "user"

// UserRule revokes an end user.
type UserRule struct {
	// Name is the subject of tickets, or the name or subject of OIDC tokens with the role user.
	Name    string `yaml:"name"`
	Revoked bool   `yaml:"revoked"`
}

// RevokeUser revokes all tickets and OIDC tokens of an end user, also future ones.
func RevokeUser(file, name string) error {
	return edit(file, func(e *editor) error { return e.put(usersList, name, UserRule{Name: name, Revoked: true}) })
}

// checkUser rejects a grant that would give an end user more than its author meant. anyClaim is
// set for OIDC tokens.
func (g *Grant) checkUser(anyClaim bool) error {
	switch user := slices.Contains(g.Roles, RoleUser); {
	case !user && g.Keys != nil:
		return errors.New("has keys, which need the role user")
	case !user:
		return nil
	case len(g.Roles) > 1:
		return errors.New("combines the role user with another one")
	case len(g.Kinds) == 0 || len(g.Keys) == 0:
		return errors.New(`has the role user, which needs kinds and keys, such as "{sub}"`)
	case slices.ContainsFunc(g.Kinds, actors.ReservedKind):
		return errors.New("gives end users a kind that belongs to the cluster")
	}
	for _, pattern := range g.Keys {
		if err := checkPattern(pattern, anyClaim); err != nil {
			return fmt.Errorf("has the invalid key %.80q: %w", pattern, err)
		}
	}
	return nil
}

// named returns the identity of a token or certificate, whose only claim is its name. source
// tells which of the two it is.
func (g *Grant) named(source, name string, expires time.Time) *Identity {
	i := g.identity(name, expires)
	if g.Keys != nil {
		i.User = userID(source, name)
		i.bindKeys(g.Keys, func(string) string { return name })
	}
	return i
}

// userID returns the value of Identity.User. A source has no space.
func userID(source, subject string) string { return source + " " + subject }

// EndUser reports whether the identity has the role user, or comes from a ticket.
func (i *Identity) EndUser() bool { return slices.Contains(i.Roles, RoleUser) }

// AllowsActor is [Identity.Allows] for one actor, or for a whole kind if the key is empty. It is
// the only check that admits end users.
func (i *Identity) AllowsActor(p Permission, id actors.ActorID, method string) bool {
	if messages.IsBuiltin(method) {
		return i.Allows(p|Admin|ReadState, id.Kind, method)
	}
	if !i.EndUser() {
		return i.Allows(p, id.Kind, method)
	}
	if len(i.Grants) > 0 {
		return slices.ContainsFunc(i.Grants, func(g *Identity) bool { return g.AllowsActor(p, id, method) })
	}
	if isListing(p, id, method) {
		return i.Has(p&^View) && slices.Contains(i.Kinds, id.Kind) && slices.Contains(i.Methods, method)
	}
	return i.Has(p) && slices.Contains(i.Kinds, id.Kind) && i.allowsKey(id.Key) && i.allowsMethod(p, method) &&
		(method != routes.Deletion || slices.Contains(i.Methods, method))
}

// isListing reports whether a request is for the list of an end user's actors. Its handler leaves out all others.
func isListing(p Permission, id actors.ActorID, method string) bool {
	return method == routes.Listing && id.Key == "" && (p == View || p == ReadState)
}

func (i *Identity) allowsKey(key string) bool {
	return key != "" && (slices.Contains(i.Keys, key) ||
		slices.ContainsFunc(i.KeyPrefixes, func(prefix string) bool { return len(key) > len(prefix) && strings.HasPrefix(key, prefix) }))
}

// LacksActor is [Identity.Lacks] for [Identity.AllowsActor]. For an end user, it names only what
// the request or the user's own credentials contain.
func (i *Identity) LacksActor(p Permission, id actors.ActorID, method string) string {
	if messages.IsBuiltin(method) {
		p |= Admin | ReadState
	}
	if g := i.nearestGrant(id); g != nil {
		return g.LacksActor(p, id, method)
	}
	switch {
	case !i.EndUser():
	case isListing(p, id, method) && !slices.Contains(i.Methods, method):
		return fmt.Sprintf("permission to list its actors (the method %q)", routes.Listing)
	case isListing(p, id, method):
		p &^= View
	case p&^(Call|ReadState) != 0 || id.Key == "":
		return "a role beyond that of an end user, who may only use single actors, as in POST /v1/actors/{kind}/{key}/{method}"
	case !i.Has(p) || !slices.Contains(i.Kinds, id.Kind):
	case !i.allowsKey(id.Key):
		return fmt.Sprintf("access to the key %.80q; %s", id.Key, i.keysText())
	case method == routes.Deletion:
		return fmt.Sprintf("permission to delete actors (the method %q)", routes.Deletion)
	case len(i.Methods) == 0:
		return fmt.Sprintf("access to the method %.80q", method)
	}
	return i.Lacks(p, id.Kind, method)
}

// nearestGrant returns a grant for an actor, or else one for its kind, or nil.
func (i *Identity) nearestGrant(id actors.ActorID) (nearest *Identity) {
	for _, g := range i.Grants {
		if slices.Contains(g.Kinds, id.Kind) && (nearest == nil || g.allowsKey(id.Key)) {
			nearest = g
		}
	}
	return nearest
}

// checkUserName returns an error if the name or subject of an end user is invalid or revoked.
func (r *ruleSet) checkUserName(name string) error {
	if err := protocol.CheckSubject(name); err != nil {
		return fmt.Errorf("the name or subject of the user %w", err)
	}
	if r.revokedUsers[name] {
		return fmt.Errorf("user %s: %w", name, ErrRevoked)
	}
	return nil
}
