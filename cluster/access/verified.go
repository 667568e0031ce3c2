package access

import (
	"crypto/sha256"
	"sync"
	"time"
)

const (
	// verifiedBytesMax limits the identities of the tokens whose signature is known to be valid. It is enough for about
	// 10,000 small tokens, and fits the smallest memory budget.
	verifiedBytesMax = 8 << 20
	// identityBytes is the memory of an identity, besides what it takes from its token.
	identityBytes = 512
)

// verifiedTokens saves the signature check of repeated tokens, while the keys stay the same.
type verifiedTokens struct {
	mu     sync.Mutex
	keys   *keySet
	tokens map[[sha256.Size]byte]*Identity
	bytes  int
}

// get returns the identity of the token with a hash, or nil if it must be verified.
func (v *verifiedTokens) get(hash [sha256.Size]byte, keys *keySet) *Identity {
	v.mu.Lock()
	defer v.mu.Unlock()
	if known := v.tokens[hash]; known != nil && v.keys == keys && known.Valid(time.Now()) {
		return known
	}
	return nil
}

func (v *verifiedTokens) put(hash [sha256.Size]byte, keys *keySet, i *Identity, tokenBytes int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.tokens == nil || v.keys != keys || v.bytes >= verifiedBytesMax {
		v.bytes = 0
		v.keys = keys
		v.tokens = make(map[[sha256.Size]byte]*Identity)
	}
	v.tokens[hash] = i
	v.bytes += identityBytes + tokenBytes
}
