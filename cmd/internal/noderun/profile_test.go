package noderun

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/pprof/profile"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

func TestServeProfiles(t *testing.T) {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := l.Addr().String()
	if err := serveDebug(t.Context(), address, profiles(), nil); exit.Code(err) != exit.Usage {
		t.Errorf("a taken port: got %v", err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := serveDebug(t.Context(), address, profiles(), nil); err != nil {
		t.Fatal(err)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+"/debug/pprof/goroutine?debug=1", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	if body, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(body), "TestServeProfiles") {
		t.Errorf("got %v, %.200s", err, body)
	}
	for name, change := range map[string]func(*http.Request){
		"another site":   func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "cross-site") },
		"a rebound name": func(r *http.Request) { r.Host = "evil.example"; r.Header.Set("Accept-Language", "en") },
	} {
		page := request.Clone(t.Context())
		change(page)
		refused, err := http.DefaultClient.Do(page)
		if err != nil {
			t.Fatal(err)
		}
		_ = refused.Body.Close()
		if refused.StatusCode != http.StatusForbidden {
			t.Errorf("a page of %s: status %d", name, refused.StatusCode)
		}
	}
}

func TestProfilesHaveTheUsualPaths(t *testing.T) {
	const parses = "a profile"
	for path, want := range map[string]struct {
		status int
		body   string
	}{
		"":                     {http.StatusOK, `href="heap?debug=1"`},
		"heap?gc=1":            {http.StatusOK, parses},
		"allocs?seconds=0.01":  {http.StatusOK, parses},
		"profile?seconds=0.01": {http.StatusOK, parses},
		"trace?seconds=0.01":   {http.StatusOK, " trace"},
		"goroutine?debug=2":    {http.StatusOK, "[running"},
		"profile?seconds=x":    {http.StatusBadRequest, "positive number"},
		"cmdline":              {http.StatusNotFound, "no such profile"},
	} {
		w := httptest.NewRecorder()
		profiles().ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/debug/pprof/"+path, nil))
		body := w.Body.String()
		if _, err := profile.ParseData(w.Body.Bytes()); err == nil && w.Header().Get("Content-Type") == binaryProfile {
			body = parses
		}
		if w.Code != want.status || !strings.Contains(body, want.body) {
			t.Errorf("%q: got %d %.200q, want %v", path, w.Code, body, want)
		}
	}
}
