package enroll

import (
	"bytes"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// A join token ends with the credential that has created it. Otherwise, an administrator could keep one, and add a node after
// their revocation.

// headerCreator has the creator, in a request that a node passes on.
const headerCreator = "Ringmaster-Join-Token-Creator"

// creator is the credential that has created a join token. It is empty for older tokens, and for an identity provider's users,
// whom the access file can't revoke.
type creator struct {
	// TokenHash is that of an access token.
	TokenHash string `json:"token_hash,omitempty"`
	// Certificate is in DER.
	Certificate []byte `json:"certificate,omitempty"`
}

// creatorOf returns the credential of a request's client.
func (s *Server) creatorOf(r *http.Request) (c creator) {
	if s.Policy == nil {
		return c
	}
	given := access.CredentialsOf(r)
	if passed := r.Header.Get(headerCreator); passed != "" {
		client, err := s.Policy.Authenticate(r.Context(), given)
		if err == nil && client.Node && json.Unmarshal([]byte(passed), &c) == nil {
			return c
		}
	}
	switch {
	case given.Token != "" && s.accessToken(hashOf(given.Token)) != nil:
		c.TokenHash = hashOf(given.Token)
	case given.Token == "" && given.Certificate != nil:
		c.Certificate = given.Certificate.Raw
	}
	return c
}

func (c creator) header() string {
	text, _ := json.Marshal(c) // strings and bytes always have a JSON form
	return string(text)
}

// isRevoked reports whether the access file has revoked or removed a creator.
func (s *Server) isRevoked(c creator) bool {
	if s.Policy == nil {
		return false
	}
	if c.TokenHash != "" {
		t := s.accessToken(c.TokenHash)
		return t == nil || t.Revoked
	}
	cert, err := x509.ParseCertificate(c.Certificate)
	return err == nil && s.Policy.Revoked(cert)
}

// parsedRules is an access file with its tokens.
type parsedRules struct {
	text   []byte
	tokens []access.Token
}

// accessToken returns the token in force that has a hash, or nil.
func (s *Server) accessToken(hash string) *access.Token {
	text, _ := s.Policy.Shared()
	rules := s.rules.Load()
	if rules == nil || !bytes.Equal(rules.text, text) {
		file, err := access.Parse(text)
		if err != nil {
			return nil // the policy has parsed the same text
		}
		rules = &parsedRules{text, file.Tokens}
		s.rules.Store(rules)
	}
	at := slices.IndexFunc(rules.tokens, func(t access.Token) bool { return hex.EncodeToString(t.Hash[:]) == hash })
	if at < 0 {
		return nil
	}
	return &rules.tokens[at]
}
