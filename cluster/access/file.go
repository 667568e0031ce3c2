package access

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/yamlfile"
)

// File is the content of an access file, in YAML. Unknown fields are errors.
type File struct {
	// Revision orders the versions of the file. Nodes merge the edits of files that have a revision; increase
	// the revision with every change. 0: the node does not share its file.
	Revision uint64 `yaml:"revision,omitempty"`
	// Tokens are the bearer tokens, each with the SHA-256 hash of its secret.
	Tokens []Token `yaml:"tokens,omitempty"`
	// Certificates have the roles of client certificates that don't carry any, and revoke
	// certificates.
	Certificates []CertificateRule `yaml:"certificates,omitempty"`
	// OIDC are the identity providers whose tokens are accepted.
	OIDC []OIDCConfig `yaml:"oidc,omitempty"`
	// Users revoke end users.
	Users []UserRule `yaml:"users,omitempty"`
}

// Grant lists the rights of a client.
type Grant struct {
	Roles RoleList `yaml:"role,omitempty"`
	// Kinds and Methods limit a client; nil: no limit.
	Kinds   []string `yaml:"kinds,omitempty,flow"`
	Methods []string `yaml:"methods,omitempty,flow"`
	// Keys are the keys of the role user, as patterns such as "{sub}" or "{org}/{sub}/*". Braces
	// hold a claim of an OIDC token; for other clients, {sub} is their name.
	Keys []string `yaml:"keys,omitempty,flow"`
	// ReadState allows the reading of actor states.
	ReadState bool `yaml:"read_state,omitempty"`
}

// Token is a bearer token.
type Token struct {
	Name    string `yaml:"name"`
	Hash    Hash   `yaml:"hash"`
	Grant   `yaml:",inline"`
	Expires Date `yaml:"expires,omitempty"`
	Revoked bool `yaml:"revoked,omitempty"`
	// TicketKey is the public key that verifies the token's tickets; see [TicketKeyOf]. Empty: the
	// token cannot issue any.
	TicketKey string `yaml:"ticket_key,omitempty"`
}

// CertificateRule sets the rights of the certificates with a name or serial number. These rights replace the
// roles in the certificate. A certificate that several rules match has only the rights that all of them grant.
type CertificateRule struct {
	Name    string `yaml:"name"`
	Grant   `yaml:",inline"`
	Revoked bool `yaml:"revoked,omitempty"`
}

// OIDCConfig accepts the tokens of an OpenID Connect provider.
type OIDCConfig struct {
	// Issuer is the provider's URL. Its keys come from there.
	Issuer string `yaml:"issuer"`
	// Audience must be among the token's audiences.
	Audience string `yaml:"audience"`
	// Name is the claim with the caller's name. Default "sub".
	Name string `yaml:"name,omitempty"`
	// Claim is the claim, a text or a list, whose values the grants name. Dots separate
	// nested claims. Default "groups".
	Claim string `yaml:"claim,omitempty"`
	// Claims are the claims that handlers see; see actors.Caller. Default: none.
	Claims []string `yaml:"claims,omitempty,flow"`
	// Grants are the rights by value of the claim. The first match applies.
	Grants []OIDCGrant `yaml:"grants"`
}

// OIDCGrant sets the rights of tokens with a value in their claim.
type OIDCGrant struct {
	// Value may be left out with the role user. The grant then applies to all tokens of the audience.
	Value string `yaml:"value,omitempty"`
	Grant `yaml:",inline"`
}

// RoleList lists names of roles. In the file it is one name, or a list.
type RoleList []string

// UnmarshalYAML implements yaml.Unmarshaler.
func (r *RoleList) UnmarshalYAML(n *yaml.Node) error {
	var list []string
	if n.Kind == yaml.ScalarNode {
		list = strings.FieldsFunc(n.Value, func(c rune) bool { return c == ',' || c == ' ' })
	} else if err := n.Decode(&list); err != nil {
		return err
	}
	if err := CheckRoles(slices.DeleteFunc(slices.Clone(list), func(name string) bool { return name == RoleUser })); err != nil {
		return fmt.Errorf("line %d: %w", n.Line, err)
	}
	*r = list
	return nil
}

// MarshalYAML implements yaml.Marshaler.
func (r RoleList) MarshalYAML() (any, error) { return strings.Join(r, ", "), nil }

// CheckRoles returns an error that names the first unknown role.
func CheckRoles(names []string) error {
	for _, name := range names {
		if _, known := permissionsOf(name); known {
			continue
		}
		err := fmt.Errorf("there is no role %.80q; the roles are %s", name, strings.Join(RoleNames(), ", "))
		if near := actors.Nearest(name, RoleNames()); near != "" {
			err = fmt.Errorf("%w. Did you mean %q?", err, near)
		}
		return err
	}
	return nil
}

const hashPrefix = "sha256:"

// Hash is the SHA-256 hash of a token's secret. In the file it is in hex, after "sha256:".
type Hash [32]byte

// String returns the hash as it is in the file.
func (h Hash) String() string { return hashPrefix + hex.EncodeToString(h[:]) }

// UnmarshalYAML implements yaml.Unmarshaler.
func (h *Hash) UnmarshalYAML(n *yaml.Node) error {
	text, found := strings.CutPrefix(n.Value, hashPrefix)
	raw, err := hex.DecodeString(text)
	if !found || err != nil || len(raw) != len(h) {
		// The value could be a secret, so the error does not repeat it.
		return fmt.Errorf("line %d: the hash of a token is %s and 64 hex digits; create tokens with 'ringmaster access token'",
			n.Line, hashPrefix)
	}
	copy(h[:], raw)
	return nil
}

// MarshalYAML implements yaml.Marshaler.
func (h Hash) MarshalYAML() (any, error) { return h.String(), nil }

// Date is a point in time. In the file it is a date (its first moment, in UTC) or a time in
// RFC 3339.
type Date struct{ time.Time }

// String returns the time as it is in the file.
func (d Date) String() string { return d.UTC().Format(time.RFC3339) }

// UnmarshalYAML implements yaml.Unmarshaler.
func (d *Date) UnmarshalYAML(n *yaml.Node) error {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if t, err := time.Parse(layout, n.Value); err == nil {
			d.Time = t
			return nil
		}
	}
	return fmt.Errorf("line %d: %.40q is not a date such as 2027-01-31 or 2027-01-31T12:00:00Z", n.Line, n.Value)
}

// MarshalYAML implements yaml.Marshaler.
func (d Date) MarshalYAML() (any, error) { return d.String(), nil }

// ReadFile reads and checks an access file. Unlike [Parse], it also refuses a field without a value, and
// a second document. Only a [Policy] refuses a rule that can never apply, because it knows whether that mistake is new.
func ReadFile(name string) (*File, error) {
	text, err := files.ReadText(name)
	if err != nil {
		return nil, fmt.Errorf("access file: %w", err)
	}
	f, _, err := parseStrictly(text)
	if err != nil {
		return nil, fmt.Errorf("access file %s: %w", name, err)
	}
	return f, nil
}

// schema refuses blank fields, because most would mean "no limit". The lists here grant nothing when they are empty.
var schema = yamlfile.Schema{MayBeBlank: []string{tokensList, certificatesList, oidcList, usersList, "claims"}}

// parseStrictly reads and checks a text that a person may have edited. Errors have its line.
func parseStrictly(text []byte) (*File, *yaml.Node, error) {
	f := new(File)
	root, err := schema.Decode(text, f)
	if err != nil {
		return nil, nil, err
	}
	return f, root, f.check(root)
}

// checkEdit returns the first mistake in a text that is to replace the rules in force.
func checkEdit(text []byte, inForce *File) error {
	f, root, err := parseStrictly(text)
	if err != nil {
		return err
	}
	return checkShadowed(f, root, inForce)
}

// Parse reads and checks a text that a node has put in force. Nodes of 0.6.0 and earlier skip fields without a
// value and further documents, so Parse does too: refusing their text would also refuse their revocations.
// For a file that a person has edited, use [ReadFile].
func Parse(text []byte) (*File, error) {
	in := yaml.NewDecoder(bytes.NewReader(text))
	in.KnownFields(true)
	var f *File
	var err error
	for f == nil && err == nil { // an empty document leaves nil
		err = in.Decode(&f)
	}
	if errors.Is(err, io.EOF) {
		return new(File), nil
	}
	if err == nil {
		err = f.check(new(yaml.Node))
	}
	if err != nil {
		_, _, withLine := parseStrictly(text)
		return nil, cmp.Or(withLine, err)
	}
	return f, nil
}

// check returns the first mistake in an entry, with the entry's line in root.
func (f *File) check(root *yaml.Node) error {
	var first error
	note := func(entry *yaml.Node, err error) {
		if first == nil && err != nil {
			first = fmt.Errorf("line %d: %w", entry.Line, err)
		}
	}
	names := make(map[string]bool)
	for i := range f.Tokens {
		t := &f.Tokens[i]
		entry := yamlfile.Item(root, tokensList, i)
		switch {
		case t.Name == "":
			note(entry, fmt.Errorf("token %d has no name", i+1))
		case names[t.Name]:
			note(entry, fmt.Errorf("there are two tokens %q; names are unique", t.Name))
		case t.Hash == Hash{}:
			note(entry, fmt.Errorf("token %q has no hash; create tokens with 'ringmaster access token'", t.Name))
		case !t.Revoked:
			note(entry, t.check())
		}
		names[t.Name] = true
	}
	for i := range f.Certificates {
		c := &f.Certificates[i]
		entry := yamlfile.Item(root, certificatesList, i)
		if c.Name == "" {
			note(entry, fmt.Errorf("certificate %d has no name", i+1))
		} else if !c.Revoked {
			note(entry, c.check("certificate "+c.Name, false))
		}
	}
	for i, u := range f.Users {
		if u.Name == "" || !u.Revoked {
			note(yamlfile.Item(root, usersList, i),
				fmt.Errorf("user %d needs a name and 'revoked: true'; to admit a user again, remove the entry", i+1))
		}
	}
	for i := range f.OIDC {
		c := &f.OIDC[i]
		entry := yamlfile.Item(root, oidcList, i)
		note(entry, c.check())
		for j := range c.Grants {
			note(yamlfile.Item(entry, "grants", j), c.checkGrant(j))
		}
	}
	return first
}

func (t *Token) check() error {
	return cmp.Or(t.Grant.check("token "+t.Name, false), t.checkTicketKey())
}

// check rejects grants that mean nothing. An empty list would look like a limit. anyClaim is set
// for OIDC tokens.
func (g *Grant) check(of string, anyClaim bool) error {
	switch {
	case len(g.Roles) == 0 && !g.ReadState:
		return fmt.Errorf("%s has no role; the roles are %s", of, strings.Join(RoleNames(), ", "))
	case g.Kinds != nil && len(g.Kinds) == 0, g.Methods != nil && len(g.Methods) == 0:
		return fmt.Errorf("%s has an empty list of kinds or methods; name some, or remove the field for no limit", of)
	}
	if err := g.checkUser(anyClaim); err != nil {
		return fmt.Errorf("%s %w", of, err)
	}
	return nil
}

func (c *OIDCConfig) check() error {
	u, err := url.Parse(c.Issuer)
	switch {
	case err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http"):
		return fmt.Errorf("oidc: the issuer %.200q is not a URL such as https://login.example", c.Issuer)
	case u.Scheme == "http" && !isLoopback(u.Hostname()):
		return fmt.Errorf("oidc: the issuer %s must use https, or anyone in between could replace its keys", c.Issuer)
	case c.Audience == "":
		return fmt.Errorf("oidc: the issuer %s has no audience; without one, tokens for other services would be accepted", c.Issuer)
	case len(c.Grants) == 0:
		return fmt.Errorf("oidc: the issuer %s has no grants, so its tokens would have no role", c.Issuer)
	}
	return nil
}

func (c *OIDCConfig) checkGrant(i int) error {
	g := &c.Grants[i]
	if err := g.check(g.nameAt(c), true); err != nil {
		return err
	}
	if g.Value == "" && g.Keys == nil {
		return fmt.Errorf("oidc: grant %d of %s has no value", i+1, c.Issuer)
	}
	return nil
}

func (g *OIDCGrant) nameAt(c *OIDCConfig) string {
	return "the grant for " + cmp.Or(g.Value, "all users") + " of " + c.Issuer
}

// tokenPrefix marks the secrets of Ringmaster, so that scanners find them in public code.
const tokenPrefix = "rm_"

// NewToken returns a random secret and its hash.
func NewToken() (secret string, hash Hash) {
	raw := make([]byte, 32)
	_, _ = rand.Read(raw) // never fails: see crypto/rand
	secret = tokenPrefix + base64.RawURLEncoding.EncodeToString(raw)
	return secret, HashOf(secret)
}

// HashOf returns the hash of a secret. Secrets are random and long, so a fast hash is safe.
func HashOf(secret string) Hash { return sha256.Sum256([]byte(secret)) }
