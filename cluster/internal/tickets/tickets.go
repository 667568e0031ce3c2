// Package tickets defines the format of tickets: JSON Web Tokens (RFC 7519), signed with Ed25519.
//
// The private key is derived from the secret of the issuer's token, and the access file has the
// public key. So nodes store no secret, every node can verify every ticket, and a ticket ends with
// the token that issued it.
//
// No error of this package contains a ticket or a token.
package tickets

import (
	"cmp"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

const (
	// LifetimeDefault is the lifetime of a ticket that sets none.
	LifetimeDefault = 15 * time.Minute
	// LifetimeMax limits the lifetime of a ticket.
	LifetimeMax = 24 * time.Hour
	// methodsMax limits the methods of a ticket.
	methodsMax = 64
	// scopeMax limits the kinds of a ticket, and separately its keys and prefixes.
	scopeMax = 16
	// eventNameBytesMax limits the full name of a public event, which a ticket lists among its methods.
	eventNameBytesMax = 255
	// bytesMax keeps a ticket within the limit of headers.
	bytesMax = 48 << 10
	// clockSkew is how far the issuer's clock may be ahead of a node's.
	clockSkew = time.Minute
	// mediaType is the typ of the header. It distinguishes tickets from OIDC tokens (RFC 8725).
	mediaType = "ringmaster-ticket+jwt"
	// keyPrefix names the algorithm of a public key.
	keyPrefix = "ed25519:"
)

// Ticket is ticket.Ticket, which documents the fields.
type Ticket struct {
	Actor     actors.ActorID
	Methods   []string
	ReadState bool
	Subject   string
	Claims    map[string][]string
	Lifetime  time.Duration

	Kinds, Keys, KeyPrefixes []string
	Grants                   []Grant
}

// Grant is ticket.Grant.
type Grant = protocol.TicketGrant

// Parts returns a ticket for each grant, or the ticket itself if it has none.
func (t *Ticket) Parts() []*Ticket {
	if len(t.Grants) == 0 {
		return []*Ticket{t}
	}
	parts := make([]*Ticket, len(t.Grants))
	for i, g := range t.Grants {
		parts[i] = &Ticket{
			Kinds: []string{g.Kind}, Keys: g.Keys, KeyPrefixes: g.KeyPrefixes, Methods: g.Methods, ReadState: g.ReadState,
			Subject: t.Subject, Claims: t.Claims, Lifetime: t.Lifetime,
		}
	}
	return parts
}

// Scope returns the kinds and the keys of a ticket, whether it names one actor or several.
func (t *Ticket) Scope() (kinds, keys []string) {
	if t.Actor == (actors.ActorID{}) && len(t.Kinds) > 0 {
		return t.Kinds, t.Keys
	}
	return []string{t.Actor.Kind}, []string{t.Actor.Key}
}

// payload holds the claims of the JWT. A ticket for several actors has neither kind nor key, so releases
// that don't know its fields reject it.
type payload struct {
	Subject   string              `json:"sub"`
	IssuedAt  jwt.NumericDate     `json:"iat"`
	Expiry    jwt.NumericDate     `json:"exp"`
	Kind      string              `json:"kind,omitempty"`
	Key       string              `json:"key,omitempty"`
	Methods   []string            `json:"methods,omitempty"`
	ReadState bool                `json:"read_state,omitempty"`
	Claims    map[string][]string `json:"claims,omitempty"`

	Kinds       []string `json:"kinds,omitempty"`
	Keys        []string `json:"keys,omitempty"`
	KeyPrefixes []string `json:"key_prefixes,omitempty"`
	Grants      []Grant  `json:"grants,omitempty"`
}

// Check returns the first mistake in a ticket.
func (t *Ticket) Check() error {
	if len(t.Grants) > 0 {
		return t.checkGrants()
	}
	if err := t.checkScope(); err != nil {
		return err
	}
	switch {
	case len(t.Methods) == 0 && !t.ReadState:
		return errors.New("the ticket allows nothing; name at least one method")
	case len(t.Methods) > methodsMax:
		return fmt.Errorf("the ticket has %d methods; the limit is %d", len(t.Methods), methodsMax)
	case (t.Lifetime != 0 && t.Lifetime < time.Second) || t.Lifetime > LifetimeMax:
		return fmt.Errorf("the ticket's lifetime is %v; it must be between 1s and 24h", t.Lifetime)
	}
	for _, m := range t.Methods {
		if m == "" || len(m) > eventNameBytesMax || (len(m) > actors.KindBytesMax && !strings.Contains(m, ".")) {
			return fmt.Errorf("the ticket's method %.80q is not the name of a method", m)
		}
	}
	if err := protocol.CheckSubject(t.Subject); err != nil {
		return fmt.Errorf("the ticket's subject %w", err)
	}
	if err := protocol.CheckClaims(t.Claims); err != nil {
		return fmt.Errorf("the ticket's %w", err)
	}
	return nil
}

func (t *Ticket) checkGrants() error {
	switch {
	case t.Actor != (actors.ActorID{}) || t.ReadState || len(t.Kinds)+len(t.Keys)+len(t.KeyPrefixes)+len(t.Methods) > 0:
		return errors.New("the ticket has grants, and also kinds, keys, methods or read_state outside them; move those into a grant")
	case len(t.Grants) > scopeMax:
		return fmt.Errorf("the ticket has %d grants; the limit is %d", len(t.Grants), scopeMax)
	}
	for i, part := range t.Parts() {
		if len(part.Keys)+len(part.KeyPrefixes) == 0 {
			return fmt.Errorf("grant %d of the ticket has neither keys nor key prefixes", i+1)
		}
		if err := part.Check(); err != nil {
			return fmt.Errorf("grant %d: %w", i+1, err)
		}
	}
	return nil
}

func (t *Ticket) checkScope() error {
	switch several, keys := len(t.Kinds) > 0, len(t.Keys)+len(t.KeyPrefixes); {
	case t.Actor != (actors.ActorID{}) && (several || keys > 0):
		return errors.New("the ticket names one actor, and also kinds, keys or key prefixes; use one form")
	case several != (keys > 0):
		return errors.New("a ticket for several actors needs both kinds, and keys or key prefixes")
	case len(t.Kinds) > scopeMax || keys > scopeMax:
		return fmt.Errorf("the ticket has %d kinds, and %d keys and prefixes; the limit is %d each", len(t.Kinds), keys, scopeMax)
	}
	kinds, keys := t.Scope()
	for _, kind := range kinds {
		if err := actors.ValidateKind(kind); err != nil {
			return fmt.Errorf("the ticket's actor: %w", err)
		}
		if actors.ReservedKind(kind) {
			return fmt.Errorf("the kind %s belongs to the cluster; a ticket cannot name it", kind)
		}
	}
	for _, key := range slices.Concat(keys, t.KeyPrefixes) {
		if err := actors.ValidateKey(key); err != nil {
			return fmt.Errorf("the ticket's actor: %w", err)
		}
	}
	for _, prefix := range t.KeyPrefixes {
		// Without the slash, the prefix of the user ann would match the keys of anna.
		if name, ok := strings.CutSuffix(prefix, "/"); !ok || name == "" {
			return fmt.Errorf(`the ticket's key prefix %.80q is not a name with a slash at its end, such as "alice/"`, prefix)
		}
	}
	return nil
}

func privateKey(token string) ed25519.PrivateKey {
	// The only error of HKDF is a key that is too long.
	seed, _ := hkdf.Key(sha256.New, []byte(strings.TrimSpace(token)), nil, "ringmaster ticket key", ed25519.SeedSize)
	return ed25519.NewKeyFromSeed(seed)
}

// PublicKey returns the key that verifies the tickets of a token, as the access file has it. It is
// also the key ID in their headers.
func PublicKey(token string) string { return keyText(privateKey(token)) }

func keyText(private ed25519.PrivateKey) string {
	return keyPrefix + base64.RawURLEncoding.EncodeToString(private.Public().(ed25519.PublicKey))
}

// ParseKey reads the result of PublicKey.
func ParseKey(text string) (ed25519.PublicKey, error) {
	encoded, ok := strings.CutPrefix(text, keyPrefix)
	key, err := base64.RawURLEncoding.DecodeString(encoded)
	if !ok || err != nil || len(key) != ed25519.PublicKeySize {
		return nil, errors.New("it is not " + keyPrefix + " and 43 characters of base64")
	}
	return key, nil
}

// Sign returns a ticket that is issued now, and when it expires.
func Sign(token string, t Ticket, now time.Time) (text string, expires time.Time, err error) {
	if strings.TrimSpace(token) == "" || strings.Contains(token, ".") {
		return "", time.Time{}, errors.New("a ticket needs a token from 'ringmaster access token NAME --role caller --tickets'")
	}
	if err := t.Check(); err != nil {
		return "", time.Time{}, err
	}
	key := privateKey(token)
	options := (&jose.SignerOptions{}).WithType(mediaType).WithHeader("kid", keyText(key))
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: key}, options)
	if err != nil {
		return "", time.Time{}, fmt.Errorf("sign the ticket: %w", err)
	}
	p := payload{
		Subject: t.Subject, IssuedAt: *jwt.NewNumericDate(now), Expiry: *jwt.NewNumericDate(now.Add(cmp.Or(t.Lifetime, LifetimeDefault))),
		Kind: t.Actor.Kind, Key: t.Actor.Key, Methods: t.Methods, ReadState: t.ReadState, Claims: t.Claims,
		Kinds: t.Kinds, Keys: t.Keys, KeyPrefixes: t.KeyPrefixes, Grants: t.Grants,
	}
	text, err = jwt.Signed(signer).Claims(&p).Serialize()
	if err != nil {
		return "", time.Time{}, fmt.Errorf("sign the ticket: %w", err)
	}
	if len(text) > bytesMax {
		return "", time.Time{}, fmt.Errorf("the ticket has %d bytes; the limit is %d", len(text), bytesMax)
	}
	return text, p.Expiry.Time(), nil
}

// KeyOf returns the public key that a ticket names, without verifying anything. ok is false for
// other tokens.
func KeyOf(text string) (key string, ok bool) {
	encoded, _, signed := strings.Cut(text, ".")
	if !signed {
		return "", false
	}
	var header struct {
		Type  string `json:"typ"`
		KeyID string `json:"kid"`
	}
	decoded, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(decoded, &header) != nil {
		return "", false
	}
	return header.KeyID, header.Type == mediaType
}

// Verify checks the signature and content of a ticket. The caller checks that it has not expired.
func Verify(text, publicKey string, now time.Time) (t *Ticket, expires time.Time, err error) {
	key, err := ParseKey(publicKey)
	if err != nil {
		return nil, time.Time{}, err
	}
	var p payload
	// The library's errors may quote the ticket.
	if parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.EdDSA}); err != nil || parsed.Claims(key, &p) != nil {
		return nil, time.Time{}, errors.New("it is malformed, or its signature is wrong")
	}
	issued := p.IssuedAt.Time()
	expires = p.Expiry.Time()
	if issued.After(now.Add(clockSkew)) {
		return nil, time.Time{}, errors.New("it was issued in the future; check the clocks of its issuer and this node")
	}
	t = &Ticket{
		Actor: actors.ActorID{Kind: p.Kind, Key: p.Key}, Methods: p.Methods, ReadState: p.ReadState,
		Subject: p.Subject, Claims: p.Claims, Lifetime: expires.Sub(issued),
		Kinds: p.Kinds, Keys: p.Keys, KeyPrefixes: p.KeyPrefixes, Grants: p.Grants,
	}
	return t, expires, t.Check()
}
