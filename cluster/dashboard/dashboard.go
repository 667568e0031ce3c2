// Package dashboard is part of the engine: it serves the web dashboard. Its pages are files that
// read the API of the node that serves them; package api documents the routes.
//
// The source is in the folder web. "make dashboard" builds it into dist, which is committed,
// so that a build of the program needs no Node.js.
package dashboard

import (
	"bytes"
	"compress/gzip"
	"embed"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
)

//go:embed dist
var dist embed.FS

// originsMax limits the size of the Content-Security-Policy header in large clusters.
const originsMax = 100

// types are the media types of the files.
var types = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".txt":  "text/plain; charset=utf-8",
}

// Handler serves the dashboard: its scripts and styles below /assets/, and the page at every
// other path, because each view has a URL. If the node fails, the page continues at another
// member. origins returns the origins of the members, such as "https://10.0.0.2:7420"; nil
// allows none besides the page's own. verdict returns what the client may see of the cluster's
// health, or nil; the function may be nil, too.
func Handler(origins func() []string, verdict func(*http.Request) *Verdict) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			http.Error(w, "the dashboard answers only GET and HEAD", http.StatusMethodNotAllowed)
			return
		}
		name, caching := "index.html", "no-store"
		page := !strings.HasPrefix(r.URL.Path, "/assets/")
		if !page {
			// The names contain a hash of the content.
			name, caching = r.URL.Path[1:], "public, max-age=31536000, immutable"
		}
		packed, err := dist.ReadFile("dist/" + name + ".gz")
		if err != nil {
			http.Error(w, "the dashboard has no such file; reload the page, the node may have another version now", http.StatusNotFound)
			return
		}
		h := w.Header()
		h.Set("Content-Type", types[path.Ext(name)])
		h.Set("Cache-Control", caching)
		h.Set("Vary", "Accept-Encoding")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		var first *Verdict
		if verdict != nil && r.URL.Path == "/" {
			first = verdict(r)
		}
		if page || !strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			packed, err = unpack(packed)
		} else {
			h.Set("Content-Encoding", "gzip")
		}
		styles := "'self'"
		if first != nil && err == nil {
			packed, styles, err = inlineStyles(first.insertInto(packed))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		if page {
			packed = withRoot(packed, rootOf(r))
		}
		h.Set("Content-Security-Policy", policy(styles, origins))
		h.Set("Content-Length", strconv.Itoa(len(packed)))
		if r.Method == http.MethodGet {
			_, _ = w.Write(packed) // fails only if the client is gone
		}
	})
}

func unpack(packed []byte) ([]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// policy allows the page to run only its own files and to send requests only to members.
func policy(styles string, origins func() []string) string {
	var b strings.Builder
	b.WriteString("default-src 'none'; script-src 'self'; style-src " + styles +
		"; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; connect-src 'self'")
	if origins == nil {
		return b.String()
	}
	list := origins()
	for _, origin := range list[:min(len(list), originsMax)] {
		// A member chooses its own address. It must not add directives.
		if !strings.ContainsFunc(origin, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`;,'"*`, r) }) {
			b.WriteString(" " + origin)
		}
	}
	return b.String()
}
