package server_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/playground"
	"github.com/ringmaster/ringmaster/internal/playground/server"
)

func TestHandler(t *testing.T) {
	session := playground.NewSession(playground.Script{Release: "1.2.3", Lab: "split", Seed: 7})
	defer session.Close()
	for _, test := range []struct {
		method, path, site, body string
		status                   int
		want                     string
	}{
		{"GET", "/", "none", "", http.StatusOK, `src="play.js"`},
		{"GET", "/play.js", "same-origin", "", http.StatusOK, "Break this cluster"},
		{"GET", "/play.css", "same-origin", "", http.StatusOK, ".arrows"},
		{"GET", "/dist/play.js.gz", "none", "", http.StatusNotFound, ""},
		{"POST", "/frame", "same-origin", `{"do":"kill.n5"}`, http.StatusOK, `"link":"1.2.3/split/7//0.kill.n5/1/`},
		{"POST", "/frame", "same-origin", "{}" + strings.Repeat(" ", playground.RequestMax), http.StatusOK, "invalid"},
		{"POST", "/frame", "cross-site", "{}", http.StatusForbidden, ""},
	} {
		r := httptest.NewRequest(test.method, test.path, strings.NewReader(test.body))
		r.Header.Set("Sec-Fetch-Site", test.site)
		w := httptest.NewRecorder()
		server.Handler(session).ServeHTTP(w, r)
		if w.Code != test.status || !strings.Contains(w.Body.String(), test.want) {
			t.Errorf("%s %s: got %d and %.200q, want %d and %q", test.method, test.path, w.Code, w.Body, test.status, test.want)
		}
	}
}
