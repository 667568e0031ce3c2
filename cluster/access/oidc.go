package access

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

// verifiedMax limits the tokens whose signature is known to be valid.
const verifiedMax = 10_000

// issuer verifies the tokens of an OpenID Connect provider by the rules of one file.
type issuer struct {
	*provider
	// entries are those of the file for this issuer.
	entries []OIDCConfig

	// verified saves the signature check of repeated tokens, while the keys stay the same.
	verified struct {
		sync.Mutex
		keys   *keySet
		tokens map[[sha256.Size]byte]*Identity
	}
}

// isJWT distinguishes signed tokens from those in the file, which have no dot.
func isJWT(token string) bool { return strings.Count(token, ".") == 2 }

// jwt verifies a token of the issuer that it names.
func (r *ruleSet) jwt(ctx context.Context, token string) (*Identity, error) {
	// These are not verified yet. They only select the key.
	var header struct {
		KeyID string `json:"kid"`
	}
	var claims struct {
		Issuer string `json:"iss"`
	}
	for i, into := range []any{&header, &claims} {
		text, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[i])
		if err == nil {
			err = json.Unmarshal(text, into)
		}
		if err != nil {
			return nil, fmt.Errorf("malformed JWT: %w", err)
		}
	}
	i := r.issuers[claims.Issuer]
	if i == nil {
		return nil, fmt.Errorf("token of the issuer %.200q: %w", claims.Issuer, ErrUnknownToken)
	}
	return i.verify(ctx, header.KeyID, token)
}

func (i *issuer) verify(ctx context.Context, keyID, token string) (*Identity, error) {
	keys, err := i.current(ctx, false)
	if err != nil {
		return nil, err
	}
	hash := sha256.Sum256([]byte(token))
	i.verified.Lock()
	known, checked := i.verified.tokens[hash], i.verified.keys
	i.verified.Unlock()
	if known != nil && checked == keys && known.Valid(time.Now()) {
		return known, nil
	}
	verified, err := keys.verify(ctx, i.issuer, keyID, token)
	if errors.Is(err, errUnknownKey) {
		if keys, err = i.current(ctx, true); err != nil {
			return nil, err
		}
		verified, err = keys.verify(ctx, i.issuer, keyID, token)
	}
	if expired, ok := errors.AsType[*oidc.TokenExpiredError](err); ok {
		return nil, fmt.Errorf("token of %s: %w at %s", i.issuer, ErrExpired, Date{expired.Expiry})
	} else if err != nil {
		return nil, fmt.Errorf("token of %s: %w", i.issuer, err)
	}
	identity, err := i.identity(verified)
	if err != nil {
		return nil, err
	}
	i.verified.Lock()
	defer i.verified.Unlock()
	if i.verified.keys != keys || len(i.verified.tokens) >= verifiedMax {
		i.verified.keys, i.verified.tokens = keys, make(map[[sha256.Size]byte]*Identity)
	}
	i.verified.tokens[hash] = identity
	return identity, nil
}

// identity returns the rights of the first grant whose audience and value a token has. Without
// one, the caller has no role.
func (i *issuer) identity(token *oidc.IDToken) (*Identity, error) {
	var claims map[string]any
	if err := token.Claims(&claims); err != nil {
		return nil, fmt.Errorf("the claims of a token of %s: %w", i.issuer, err)
	}
	var withoutRole *Identity
	for _, e := range i.entries {
		if !slices.Contains(token.Audience, e.Audience) {
			continue
		}
		name, _ := claimAt(claims, e.Name).(string)
		name = cmp.Or(name, token.Subject)
		values := valuesOf(claims, e.claim())
		for _, g := range e.Grants {
			if slices.Contains(values, g.Value) {
				return g.identity(name, token.Expiry), nil
			}
		}
		withoutRole = cmp.Or(withoutRole, (&Grant{}).identity(name, token.Expiry))
	}
	if withoutRole == nil {
		return nil, fmt.Errorf("token of %s: the access file has no entry for its audience %.200q", i.issuer, token.Audience)
	}
	return withoutRole, nil
}

// claim returns the claim whose values the grants name.
func (c *OIDCConfig) claim() string { return cmp.Or(c.Claim, "groups") }

// claimAt returns a claim, or nil. Dots separate nested claims, but names may have dots, too. A
// claim that the issuer calls unverified, as with email_verified, was supplied by the user and is
// ignored.
func claimAt(claims map[string]any, path string) any {
	if value, ok := claims[path]; ok {
		// Some issuers write it as a string.
		if verified := claims[path+"_verified"]; verified != nil && !strings.EqualFold(fmt.Sprint(verified), "true") {
			return nil
		}
		return value
	}
	for i, c := range path {
		if c != '.' {
			continue
		}
		if nested, ok := claims[path[:i]].(map[string]any); ok {
			if value := claimAt(nested, path[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// valuesOf returns the values of a claim, which is a text or a list. Only scopes are separated
// by spaces (RFC 8693); other values may contain them.
func valuesOf(claims map[string]any, path string) []string {
	var texts []string
	switch c := claimAt(claims, path).(type) {
	case string:
		if texts = []string{c}; path == "scope" || path == "scp" {
			texts = append(texts, strings.Fields(c)...)
		}
	case []any:
		for _, v := range c {
			if text, ok := v.(string); ok {
				texts = append(texts, text)
			}
		}
	}
	return texts
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
