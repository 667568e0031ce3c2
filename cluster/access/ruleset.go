package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cluster/internal/tickets"
)

// ruleSet is a parsed access file. It does not change.
type ruleSet struct {
	*version
	// shared returns the text for other nodes.
	shared func() []byte
	// tokens finds tokens by the first bytes of their hashes.
	tokens       map[tokenIndex][]*Token
	certificates []CertificateRule
	issuers      map[string]*issuer
	// ticketIssuers finds tokens by their ticket keys.
	ticketIssuers   map[string]*Token
	verifiedTickets verifiedTokens
	revokedUsers    map[string]bool
}

type tokenIndex [8]byte

// newRuleSet prepares a file's rules. Issuers of the previous rules keep their keys.
func newRuleSet(p *Policy, v *version, previous *ruleSet) *ruleSet {
	f := v.file
	r := &ruleSet{
		version: v, shared: sync.OnceValue(v.withHistory),
		tokens: make(map[tokenIndex][]*Token), certificates: f.Certificates, issuers: make(map[string]*issuer),
		ticketIssuers: make(map[string]*Token), revokedUsers: make(map[string]bool),
	}
	for i := range f.Tokens {
		t := &f.Tokens[i]
		at := tokenIndex(t.Hash[:8])
		// If an entry was copied, the revocation of either copy counts.
		if t.Revoked {
			r.tokens[at] = slices.Insert(r.tokens[at], 0, t)
		} else {
			r.tokens[at] = append(r.tokens[at], t)
		}
		if t.TicketKey != "" && (t.Revoked || r.ticketIssuers[t.TicketKey] == nil) {
			r.ticketIssuers[t.TicketKey] = t
		}
	}
	for _, u := range f.Users {
		r.revokedUsers[u.Name] = true
	}
	for _, cfg := range f.OIDC {
		i := r.issuers[cfg.Issuer]
		if i == nil {
			i = &issuer{provider: &provider{policy: p, issuer: cfg.Issuer}}
			if previous != nil && previous.issuers[cfg.Issuer] != nil {
				i.provider = previous.issuers[cfg.Issuer].provider
			}
			r.issuers[cfg.Issuer] = i
		}
		i.entries = append(i.entries, cfg)
	}
	return r
}

// token authenticates a bearer token.
func (r *ruleSet) token(ctx context.Context, secret string) (*Identity, error) {
	if key, ok := tickets.KeyOf(secret); ok {
		return r.ticket(secret, key)
	}
	if isJWT(secret) {
		return r.jwt(ctx, secret)
	}
	hash := sha256.Sum256([]byte(secret))
	for _, t := range r.tokens[tokenIndex(hash[:8])] {
		if subtle.ConstantTimeCompare(hash[:], t.Hash[:]) == 1 {
			return t.authenticate()
		}
	}
	return nil, ErrUnknownToken
}

// authenticate returns the identity of a token, unless it was revoked or has expired.
func (t *Token) authenticate() (*Identity, error) {
	switch {
	case t.Revoked:
		return nil, fmt.Errorf("token %s: %w", t.Name, ErrRevoked)
	case !t.Expires.IsZero() && !time.Now().Before(t.Expires.Time):
		return nil, fmt.Errorf("token %s: %w at %s", t.Name, ErrExpired, t.Expires)
	}
	i := t.named("token", t.Name, t.Expires.Time)
	i.TicketKey = t.TicketKey
	return i, nil
}

// checkCertificate returns an error for an expired or revoked certificate. Its issuer was
// verified when it connected.
func (r *ruleSet) checkCertificate(cert *x509.Certificate) error {
	for i := range r.certificates {
		c := &r.certificates[i]
		// Nodes compare DNS names in any letter case.
		if c.Revoked &&
			(c.matches(cert) || slices.ContainsFunc(cert.DNSNames, func(name string) bool { return strings.EqualFold(name, c.Name) })) {
			return ErrRevoked
		}
	}
	if time.Now().After(cert.NotAfter) {
		return fmt.Errorf("%w at %s", ErrExpired, cert.NotAfter.UTC().Format(time.RFC3339))
	}
	return nil
}

// certificate returns the identity of a client certificate. The file's rules for its names
// replace the roles in the certificate.
func (r *ruleSet) certificate(cert *x509.Certificate) *Identity {
	var granted *Grant
	for i := range r.certificates {
		// Any of the rules may be the one that was added to take a right away.
		if c := &r.certificates[i]; c.matches(cert) {
			granted = c.intersect(cmp.Or(granted, &c.Grant))
		}
	}
	if granted != nil {
		return granted.named("certificate", nameOf(cert), cert.NotAfter)
	}
	var g Grant
	for _, o := range cert.Subject.Organization {
		name, ours := strings.CutPrefix(o, organizationPrefix)
		if name == stateName {
			g.ReadState = g.ReadState || ours
		} else if _, known := permissionsOf(name); ours && known {
			g.Roles = append(g.Roles, name)
		}
	}
	return g.identity(nameOf(cert), cert.NotAfter)
}

// matches reports whether a rule names a certificate: by a name in it or its serial number.
func (c *CertificateRule) matches(cert *x509.Certificate) bool {
	if c.Name == cert.Subject.CommonName || slices.Contains(cert.DNSNames, c.Name) || slices.Contains(cert.EmailAddresses, c.Name) {
		return true
	}
	for _, u := range cert.URIs {
		if u.String() == c.Name {
			return true
		}
	}
	return serialText(c.Name) == fmt.Sprintf("%x", cert.SerialNumber)
}

// serialText normalizes a serial number as tools print it: 0A:1B or 0x0a1b.
func serialText(text string) string {
	text = strings.TrimPrefix(strings.ToLower(strings.ReplaceAll(text, ":", "")), "0x")
	return strings.TrimLeft(text, "0")
}

// nameOf is the name of a certificate's owner.
func nameOf(cert *x509.Certificate) string {
	switch {
	case cert.Subject.CommonName != "":
		return cert.Subject.CommonName
	case len(cert.DNSNames) > 0:
		return cert.DNSNames[0]
	case len(cert.EmailAddresses) > 0:
		return cert.EmailAddresses[0]
	case len(cert.URIs) > 0:
		return cert.URIs[0].String()
	}
	return fmt.Sprintf("serial number %x", cert.SerialNumber)
}

// identity returns the identity with the rights of a grant.
func (g *Grant) identity(name string, expires time.Time) *Identity {
	return (&Identity{
		Name: name, Roles: slices.Clone(g.Roles), Kinds: g.Kinds, Methods: g.Methods, ReadState: g.ReadState, expires: expires,
	}).complete()
}

// forwardedUser is the header of an end user. Programs that don't know keys find no rights in it.
type forwardedUser struct {
	EndUser *Identity `json:"end_user"`
}

// HeaderText returns the identity for [HeaderIdentity].
func (i *Identity) HeaderText() string {
	var header any = i
	if i.EndUser() {
		header = forwardedUser{i}
	}
	text, err := json.Marshal(header)
	if err != nil {
		return "{}" // strings always have a JSON form
	}
	return string(text)
}

// identityFrom reads an identity that a node sent.
func identityFrom(text string) (*Identity, error) {
	var header struct {
		Identity
		forwardedUser
	}
	if err := json.Unmarshal([]byte(text), &header); err != nil {
		return nil, fmt.Errorf("the identity in a forwarded request: %w", err)
	}
	return cmp.Or(header.forwardedUser.EndUser, &header.Identity).complete(), nil
}
