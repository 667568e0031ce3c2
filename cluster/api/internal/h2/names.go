package h2

import (
	"maps"
	"net/http"
	"strings"
	"sync/atomic"

	"golang.org/x/net/http/httpguts"
)

var (
	// canonicalNames converts the names of headers from HTTP/2's lower case to net/http's canonical form.
	canonicalNames = nameCache{convert: http.CanonicalHeaderKey}
	// wireNames converts them back. The result is empty for a name that must not be sent.
	wireNames = nameCache{convert: func(name string) string {
		if lower := strings.ToLower(name); httpguts.ValidHeaderFieldName(name) && !ofConnection(lower) {
			return lower
		}
		return ""
	}}
)

const (
	// cachedNames limits the entries of a nameCache, because clients choose the names.
	cachedNames = 256
	// cachedNameBytes limits the length of each.
	cachedNameBytes = 64
)

// nameCache saves an allocation for each header. It is safe for concurrent use.
type nameCache struct {
	convert func(string) string
	// known is replaced, never changed.
	known atomic.Pointer[map[string]string]
}

func (c *nameCache) of(name string) string {
	var known map[string]string
	if p := c.known.Load(); p != nil {
		known = *p
	}
	converted, ok := known[name]
	if ok {
		return converted
	}
	converted = c.convert(name)
	if len(known) < cachedNames && len(name) <= cachedNameBytes {
		next := map[string]string{name: converted}
		maps.Copy(next, known)
		c.known.Store(&next)
	}
	return converted
}
