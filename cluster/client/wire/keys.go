package wire

import "strings"

// The IETF draft for the header Idempotency-Key writes a key as a string of RFC 8941, in double
// quotes; most clients leave them out. Both spellings are the same key. A request's ID is the
// digest of the spelling that the caller used, as in earlier releases, and its alias is the
// digest of the other one.

var (
	keyEscaper   = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	keyUnescaper = strings.NewReplacer(`\\`, `\`, `\"`, `"`)
)

func quoteKey(key string) string { return `"` + keyEscaper.Replace(key) + `"` }

// BareKey returns an idempotency key without its quotes, if it has any.
func BareKey(key string) string {
	if len(key) < 2 || key[0] != '"' {
		return key
	}
	if bare := keyUnescaper.Replace(key[1 : len(key)-1]); quoteKey(bare) == key {
		return bare
	}
	return key
}

// KeyAlias returns the value of Call.key_alias for an idempotency key.
func KeyAlias(kind, key, idempotencyKey string) []byte {
	other := BareKey(idempotencyKey)
	switch {
	case other == idempotencyKey:
		other = quoteKey(other)
	case BareKey(other) != other:
		return nil // without its outer quotes, it would read as another key
	}
	return KeyRequestID(kind, key, other).GetClient()
}
