package access

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
	"github.com/ringmaster/ringmaster/internal/routes"
)

// ticketSource is the source of the users of all tickets. A user stays the same when the backend
// replaces its token.
const ticketSource = "ticket"

// TicketKeyOf returns the value of Token.TicketKey for a token's secret.
func TicketKeyOf(secret string) string { return tickets.PublicKey(secret) }

// checkTicketKey rejects a key that cannot verify tickets, and issuers that cannot call.
func (t *Token) checkTicketKey() error {
	if t.TicketKey == "" {
		return nil
	}
	if _, err := tickets.ParseKey(t.TicketKey); err != nil {
		return fmt.Errorf("the ticket_key of token %s: %w; create the token with 'ringmaster access token --tickets'", t.Name, err)
	}
	if i := t.Grant.identity(t.Name, time.Time{}); i.EndUser() || !i.Has(Call) {
		return fmt.Errorf("token %s issues tickets, which needs the role caller or admin", t.Name)
	}
	return nil
}

// ticket authenticates the holder of a ticket that names a key. The holder gets the rights that
// both the ticket and its issuer have now.
func (r *ruleSet) ticket(text, key string) (*Identity, error) {
	hash := sha256.Sum256([]byte(text))
	if known := r.verifiedTickets.get(hash, nil); known != nil {
		return known, nil
	}
	token := r.ticketIssuers[key]
	if token == nil {
		return nil,
			errors.New("ticket: no token in the access file has its key; create the issuer with 'ringmaster access token --tickets'")
	}
	issuer, err := token.authenticate()
	if err != nil {
		return nil, fmt.Errorf("ticket of %w", err)
	}
	now := time.Now()
	t, expires, err := tickets.Verify(text, key, now)
	if err == nil && !now.Before(expires) {
		err = fmt.Errorf("%w at %s", ErrExpired, Date{expires})
	}
	if err == nil {
		err = r.checkUserName(t.Subject)
	}
	if err != nil {
		return nil, fmt.Errorf("ticket of token %s: %w", token.Name, err)
	}
	if !issuer.Valid(expires) {
		expires = issuer.expires
	}
	i := &Identity{Roles: []string{RoleUser}, Methods: []string{}}
	if len(t.Grants) == 0 {
		i = granted(issuer, t)
	} else {
		for _, part := range t.Parts() {
			g := granted(issuer, part)
			i.Grants = append(i.Grants, g)
			i.Kinds = append(i.Kinds, g.Kinds...)
		}
		i.Kinds = slices.Compact(slices.Sorted(slices.Values(i.Kinds)))
	}
	i.Name, i.Claims, i.expires = t.Subject, t.Claims, expires
	i.User = userID(ticketSource, t.Subject)
	r.verifiedTickets.put(hash, nil, i.complete(), len(text)+len(i.Grants)*identityBytes)
	return i, nil
}

// granted returns the rights that both an issuer and a ticket without grants have.
func granted(issuer *Identity, t *tickets.Ticket) *Identity {
	kinds, keys := t.Scope()
	if allowed := slices.DeleteFunc(slices.Clone(kinds), func(k string) bool { return !issuer.allowsKind(Call, k) }); len(allowed) > 0 {
		kinds = allowed
	}
	kind := kinds[0] // the issuer has the same rights for all of them
	i := &Identity{
		Roles: []string{RoleUser}, Kinds: kinds, Keys: keys, KeyPrefixes: t.KeyPrefixes, Methods: []string{},
		ReadState: t.ReadState && issuer.Allows(ReadState, kind, ""),
	}
	for _, method := range t.Methods {
		if issuer.Allows(Permission(routes.ToGrant(method)), kind, method) {
			i.Methods = append(i.Methods, method)
		}
	}
	return i
}
