// Package server serves the playground for 'lab --play', where the simulator runs in the program instead of the browser.
//
// The page's source is in cluster/dashboard/web/src/play. "make dashboard" builds it into dist, which is committed.
package server

import (
	"bytes"
	"compress/gzip"
	"embed"
	"io"
	"net/http"

	"github.com/ringmaster/ringmaster/internal/playground"
)

//go:embed dist
var dist embed.FS

// policy allows the page to run only its own files.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// Handler serves the page, and passes its requests to a session.
func Handler(session *playground.Session) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /{$}", file("index.html", "text/html"))
	mux.Handle("GET /play.js", file("play.js", "text/javascript"))
	mux.Handle("GET /play.css", file("play.css", "text/css"))
	mux.Handle("GET /licenses.txt", file("licenses.txt", "text/plain"))
	mux.HandleFunc("POST /frame", func(w http.ResponseWriter, r *http.Request) {
		request, err := io.ReadAll(io.LimitReader(r.Body, playground.RequestMax+1))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		setHeaders(w, "application/json")
		_, _ = w.Write(session.Answer(request)) // fails only if the page is gone
	})
	return http.NewCrossOriginProtection().Handler(mux)
}

func file(name, mediaType string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		packed, err := dist.ReadFile("dist/" + name + ".gz")
		var content io.Reader
		if err == nil {
			content, err = gzip.NewReader(bytes.NewReader(packed))
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		setHeaders(w, mediaType)
		_, _ = io.Copy(w, content) // fails only if the page is gone
	}
}

func setHeaders(w http.ResponseWriter, mediaType string) {
	h := w.Header()
	h.Set("Content-Type", mediaType+"; charset=utf-8")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Security-Policy", policy)
}
