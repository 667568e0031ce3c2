package access

import (
	"crypto/sha256"
	"testing"
)

func TestVerifiedTokensAreBoundedInBytes(t *testing.T) {
	const fit = 10
	var v verifiedTokens
	for n := range byte(3 * fit) {
		v.put([sha256.Size]byte{n}, nil, &Identity{}, verifiedBytesMax/fit)
		if got, want := len(v.tokens), int(n)%fit+1; got != want {
			t.Fatalf("after token %d, %d are kept; want %d", n, got, want)
		}
	}
}
