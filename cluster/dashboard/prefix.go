package dashboard

import (
	"bytes"
	"cmp"
	"net/http"
	"regexp"
	"strings"
)

// validPrefix matches paths that need no escaping in the page, and cannot name another host.
var validPrefix = regexp.MustCompile(`^(/[\w.~%-]+)+$`)

// rootOf returns the URL of the dashboard's root, as the page of a request must write it. A proxy
// may serve it below a path prefix; unless the proxy names that, the URL is relative.
func rootOf(r *http.Request) string {
	if prefix := strings.TrimSuffix(r.Header.Get("X-Forwarded-Prefix"), "/"); validPrefix.MatchString(prefix) {
		return prefix + "/"
	}
	depth := strings.Count(strings.TrimPrefix(r.URL.EscapedPath(), "/"), "/")
	return cmp.Or(strings.Repeat("../", depth), "./")
}

// withRoot returns the page with its links below root. The script finds the root by its own URL.
func withRoot(page []byte, root string) []byte {
	for _, attribute := range []string{` href="`, ` src="`} {
		page = bytes.ReplaceAll(page, []byte(attribute+"/"), []byte(attribute+root))
	}
	return page
}
