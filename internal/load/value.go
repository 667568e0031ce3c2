package load

import (
	"crypto/rand"
	"encoding/base64"
	mathrand "math/rand/v2"
	"sync"
)

var text = sync.OnceValue(func() string {
	random := make([]byte, 12<<20)
	_, _ = rand.Read(random) // it never fails: see crypto/rand
	return base64.StdEncoding.EncodeToString(random)
})

// Value returns random text of less than 16 MiB, which needs no escaping in JSON. No system gains from
// compressing such a value, or from storing its difference to the previous one.
func Value(size int) string {
	from := mathrand.IntN(len(text()) - size)
	return text()[from : from+size]
}
