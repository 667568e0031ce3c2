package dashboard_test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/dashboard"
)

// answer is what the handler returned.
type answer struct {
	status int
	header http.Header
	body   string
}

func get(t *testing.T, h http.Handler, path, encoding string) answer {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	r.Header.Set("Accept-Encoding", encoding)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return answer{w.Code, w.Header(), w.Body.String()}
}

func TestPageAndItsFiles(t *testing.T) {
	h := dashboard.Handler(nil, nil)
	page := get(t, h, "/actors/counter/a%2Fb", "")
	if page.status != http.StatusOK || !strings.Contains(page.body, `<div id="app">`) {
		t.Fatalf("a deep link: status %d, page %.200q", page.status, page.body)
	}
	files := regexp.MustCompile(`(?:src|href)="\.\./\.\.(/assets/[^"]+)"`).FindAllStringSubmatch(page.body, -1)
	if len(files) != 2 {
		t.Fatalf("the page refers to %q, want a script and a stylesheet", files)
	}
	for _, file := range files {
		plain := get(t, h, file[1], "")
		caching := plain.header.Get("Cache-Control")
		if plain.status != http.StatusOK || !strings.Contains(caching, "immutable") || len(plain.body) < 1000 {
			t.Errorf("%s: status %d, %d bytes, Cache-Control %q", file[1], plain.status, len(plain.body), caching)
		}
		packed := get(t, h, file[1], "br, gzip")
		if encoding := packed.header.Get("Content-Encoding"); encoding != "gzip" || len(packed.body) >= len(plain.body) {
			t.Errorf("%s: Content-Encoding %q, %d bytes instead of %d", file[1], encoding, len(packed.body), len(plain.body))
		}
	}
	for _, path := range []string{"/assets/", "/assets/../index.html", "/assets/none.js"} {
		if missing := get(t, h, path, "gzip"); missing.status != http.StatusNotFound {
			t.Errorf("%s: status %d, want 404", path, missing.status)
		}
	}
}

func TestPolicyNamesOnlyMembers(t *testing.T) {
	h := dashboard.Handler(func() []string {
		return []string{"http://127.0.0.1:7430", "http://x; script-src *", "http://n3:7420"}
	}, nil)
	got := get(t, h, "/", "").header.Get("Content-Security-Policy")
	if !strings.HasSuffix(got, "connect-src 'self' http://127.0.0.1:7430 http://n3:7420") || strings.Contains(got, "unsafe") {
		t.Errorf("policy %q", got)
	}
}

func TestFirstResponseHasTheVerdictAsText(t *testing.T) {
	h := dashboard.Handler(nil, func(*http.Request) *dashboard.Verdict {
		return &dashboard.Verdict{Word: "DEGRADED", Headline: "2 of 3 nodes", Reasons: []string{"<b> is down"}}
	})
	page := get(t, h, "/", "gzip")
	for _, want := range []string{"<style>", "DEGRADED", "2 of 3 nodes", "&lt;b&gt; is down"} {
		if !strings.Contains(page.body, want) {
			t.Errorf("the page lacks %q: %s", want, page.body)
		}
	}
	if got := page.header.Get("Cache-Control"); got != "no-store" {
		t.Errorf("Cache-Control %q: other clients may not see the verdict", got)
	}
}

func TestPageBelowAPathPrefix(t *testing.T) {
	for _, test := range []struct{ path, prefix, want string }{
		{"/", "", "./"},
		{"/nodes/n1", "", "../"},
		{"/nodes/n1", "/tools/rm/", "/tools/rm/"},
		{"/", "//other.example", "./"},
		{"/", `/a"b`, "./"},
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, test.path, nil)
		w := httptest.NewRecorder()
		r.Header.Set("X-Forwarded-Prefix", test.prefix)
		dashboard.Handler(nil, nil).ServeHTTP(w, r)
		for _, want := range []string{`src="` + test.want + "assets/", `href="` + test.want + "assets/", `href="` + test.want + `"`} {
			if !strings.Contains(w.Body.String(), want) {
				t.Errorf("%+v: the page lacks %s", test, want)
			}
		}
	}
}
