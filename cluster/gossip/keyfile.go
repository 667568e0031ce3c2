package gossip

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// A key file has one key per line, in base64 or hex. The first one encrypts, all of them
// decrypt. Lines that begin with # are comments.

// newKeyBytes is the length of generated keys, for AES-256.
const newKeyBytes = 32

// NewKey returns a random key.
func NewKey() []byte {
	key := make([]byte, newKeyBytes)
	rand.Read(key) // Never fails.
	return key
}

// KeyID returns the public name of a key: 8 hex digits that do not reveal it.
func KeyID(key []byte) string {
	sum := sha256.Sum256(append([]byte("ringmaster gossip key ID "), key...))
	return hex.EncodeToString(sum[:4])
}

// IsKeyID reports whether a text has the form of a key ID. No key has it.
func IsKeyID(text string) bool {
	b, err := hex.DecodeString(text)
	return err == nil && len(b) == 4
}

// EncodeKey writes a key as a line of a key file.
func EncodeKey(key []byte) string { return base64.StdEncoding.EncodeToString(key) }

// errKeyForm does not contain the text, which may be a key with a typo.
var errKeyForm = errors.New("a key has 16, 24 or 32 bytes in base64 or hex; create one with 'head -c 32 /dev/urandom | base64'")

// DecodeKey decodes a key in hex or base64. Hex first: no base64 key has the length and the
// letters of a hex key.
func DecodeKey(text string) ([]byte, error) {
	text = strings.TrimSpace(text)
	if key, err := hex.DecodeString(text); err == nil && keyLength(len(key)) {
		return key, nil
	}
	for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.RawStdEncoding, base64.URLEncoding, base64.RawURLEncoding} {
		if key, err := encoding.DecodeString(text); err == nil && keyLength(len(key)) {
			return key, nil
		}
	}
	return nil, errKeyForm
}

func keyLength(n int) bool { return n == 16 || n == 24 || n == 32 }

// ParseKeys reads the text of a key file, which must have at least one key.
func ParseKeys(text string) ([][]byte, error) {
	var keys [][]byte
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, err := DecodeKey(line)
		if err != nil {
			return nil, fmt.Errorf("key %d: %w", len(keys)+1, err)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, errors.New("the file has no keys")
	}
	return keys, nil
}

// FormatKeys returns the text of a key file.
func FormatKeys(keys [][]byte) []byte {
	var b strings.Builder
	b.WriteString("# Gossip keys, one per line: the first one encrypts, all of them decrypt.\n")
	for _, key := range keys {
		b.WriteString(EncodeKey(key) + "\n")
	}
	return []byte(b.String())
}
