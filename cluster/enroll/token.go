package enroll

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
)

// A Token admits new nodes. Its text is ADDRESS/ID.SECRET.HASH.
type Token struct {
	// Address is the host:port for clients of the node that created the token.
	Address string
	// ID names the token in lists and logs.
	ID     string
	Secret string
	// CAHash is the hash of the CA; see certs.Hash.
	CAHash string
}

// Lengths in bytes; the text has two hex digits for each.
const (
	idBytes     = 4
	secretBytes = 16
)

// newToken returns a token with a random secret.
func newToken(address, caHash string) *Token {
	random := make([]byte, secretBytes)
	rand.Read(random) // never fails
	secret := hex.EncodeToString(random)
	return &Token{Address: address, CAHash: caHash, ID: idOf(hashOf(secret), caHash), Secret: secret}
}

// idOf derives a token's ID from its CA, so that the stored token shows which CA it is for. The hash in the token's text proves
// nothing, because its holder can replace it.
func idOf(secretHash, caHash string) string { return hashOf(secretHash + caHash)[:2*idBytes] }

func (t *Token) String() string { return t.Address + "/" + t.ID + "." + t.Secret + "." + t.CAHash }

// ParseToken reads the text of a token. Its errors do not contain the secret.
func ParseToken(text string) (*Token, error) {
	text = strings.Trim(strings.TrimSpace(text), `"'`)
	address, rest, found := strings.Cut(strings.TrimPrefix(text, "https://"), "/")
	if _, _, err := net.SplitHostPort(address); !found || err != nil {
		return nil, errors.New("this is not a join token; copy the whole line that 'ringmaster join-token' printed")
	}
	parts := strings.Split(strings.ToLower(rest), ".")
	lengths := []int{idBytes, secretBytes, sha256.Size}
	if len(parts) != len(lengths) {
		return nil, errIncomplete
	}
	for i, part := range parts {
		if b, err := hex.DecodeString(part); err != nil || len(b) != lengths[i] {
			return nil, errIncomplete
		}
	}
	return &Token{Address: address, ID: parts[0], Secret: parts[1], CAHash: parts[2]}, nil
}

var errIncomplete = errors.New("the join token is incomplete; copy the whole line that 'ringmaster join-token' printed")

// hashOf returns the form in which a node stores a secret. Secrets are random, so a fast hash
// is enough.
func hashOf(secret string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(secret)))
}
