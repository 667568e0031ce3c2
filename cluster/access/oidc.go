package access

import (
	"bytes"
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

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

// issuer verifies the tokens of an OpenID Connect provider by the rules of one file.
type issuer struct {
	*provider
	// entries lists the access file's entries for this issuer.
	entries  []OIDCConfig
	verified verifiedTokens
}

// isJWT distinguishes signed tokens from the access file's tokens, which have no dot.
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
	identity, err := i.verify(ctx, header.KeyID, token)
	if err != nil || !identity.EndUser() {
		return identity, err
	}
	subject := strings.TrimPrefix(identity.User, userID(i.issuer, ""))
	if err := cmp.Or(r.checkUserName(subject), r.checkUserName(identity.Name)); err != nil {
		return nil, fmt.Errorf("token of %s: %w", i.issuer, err)
	}
	return identity, nil
}

func (i *issuer) verify(ctx context.Context, keyID, token string) (*Identity, error) {
	keys, err := i.current(ctx, false)
	if err != nil {
		return nil, err
	}
	hash := sha256.Sum256([]byte(token))
	if known := i.verified.get(hash, keys); known != nil {
		return known, nil
	}
	verified, err := keys.verify(ctx, i.issuer, keyID, token)
	if errors.Is(err, errUnknownKey) {
		keys, err = i.current(ctx, true)
		if err != nil {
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
	identity.issuer = i.issuer
	i.verified.put(hash, keys, identity, len(token))
	return identity, nil
}

// identity returns the rights of the first grant whose audience and value a token has. Without
// one, the caller has no role.
func (i *issuer) identity(token *oidc.IDToken) (*Identity, error) {
	claims, err := claimsOf(token)
	if err != nil {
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
			if g.Value != "" && !slices.Contains(values, g.Value) {
				continue
			}
			identity := g.identity(name, token.Expiry)
			if g.Keys != nil {
				identity.User = userID(i.issuer, token.Subject)
				identity.bindKeys(g.Keys, func(claim string) string { return textOf(claimAt(claims, claim)) })
			}
			identity.Claims, err = selectClaims(claims, e.Claims)
			if err != nil {
				return nil, fmt.Errorf("token of %s: the selected %w", i.issuer, err)
			}
			return identity, nil
		}
		withoutRole = cmp.Or(withoutRole, (&Grant{}).identity(name, token.Expiry))
	}
	if withoutRole == nil {
		return nil, fmt.Errorf("token of %s: the access file has no entry for its audience %.200q", i.issuer, token.Audience)
	}
	return withoutRole, nil
}

// claimsOf returns all claims of a token. Numbers keep their digits, because they may be IDs.
func claimsOf(token *oidc.IDToken) (all map[string]any, err error) {
	var text json.RawMessage
	if err := token.Claims(&text); err != nil {
		return nil, err
	}
	in := json.NewDecoder(bytes.NewReader(text))
	in.UseNumber()
	err = in.Decode(&all)
	return all, err
}

// selectClaims returns the claims that handlers see. It fails rather than omit a value, which a
// handler could take for a permission.
func selectClaims(all map[string]any, names []string) (map[string][]string, error) {
	var selected map[string][]string
	for _, name := range names {
		claim := claimAt(all, name)
		list, isList := claim.([]any)
		if !isList {
			list = []any{claim}
		}
		var values []string
		for _, v := range list {
			if text := textOf(v); isScope(name) {
				values = append(values, strings.Fields(text)...)
			} else if text != "" {
				values = append(values, text)
			}
		}
		if values == nil {
			continue
		}
		if selected == nil {
			selected = make(map[string][]string, len(names))
		}
		selected[name] = values
	}
	return selected, protocol.CheckClaims(selected)
}

// textOf returns a claim that is a text, number or boolean; otherwise "".
func textOf(claim any) string {
	switch claim.(type) {
	case string, json.Number, bool:
		return fmt.Sprint(claim)
	}
	return ""
}

func isScope(claim string) bool { return claim == "scope" || claim == "scp" }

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
		texts = []string{c}
		if isScope(path) {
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
	return host == "localhost" || (ip != nil && ip.IsLoopback())
}
