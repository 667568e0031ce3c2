package access

import (
	"crypto/sha256"
	"sync"
	"time"
)

// verifiedMax limits the tokens whose signature is known to be valid. It exceeds the streams that a
// node is made for.
const verifiedMax = 20_000

// verifiedTokens saves the signature check of repeated tokens, while the keys stay the same.
type verifiedTokens struct {
	mu     sync.Mutex
	keys   *keySet
	tokens map[[sha256.Size]byte]*Identity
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

func (v *verifiedTokens) put(hash [sha256.Size]byte, keys *keySet, i *Identity) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.tokens == nil || v.keys != keys || len(v.tokens) >= verifiedMax {
		v.keys, v.tokens = keys, make(map[[sha256.Size]byte]*Identity)
	}
	v.tokens[hash] = i
}
