package api_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
)

// ask sends a request whose Host header may differ from the address.
func (n *node) ask(method, path, contentType, host string, headers ...string) answer {
	n.t.Helper()
	body := `{"delta":1}`
	if strings.HasSuffix(path, "/Invoke") {
		body = `{"kind":"counter","key":"a","method":"Add"}`
	}
	r := httptest.NewRequestWithContext(n.t.Context(), method, path, strings.NewReader(body))
	r.RequestURI = ""
	r.URL.Scheme = "http"
	r.URL.Host = n.addr
	r.Host = host
	r.Header.Set("Content-Type", contentType)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	resp, err := n.client.Do(r)
	if err != nil {
		n.t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode <= http.StatusOK {
		return answer{status: resp.StatusCode, header: resp.Header} // a stream does not end
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		n.t.Fatal(err)
	}
	return answer{resp.StatusCode, resp.Header, string(text)}
}

func TestForeignPagesAreRefused(t *testing.T) {
	n := start(t, func(c *api.Config) {
		c.AllowOrigins = []string{"https://app.example"}
		c.Hosts = []string{"n1.corp.example:7420"}
	})
	const local, foreign = "localhost:7420", "https://evil.example"
	routes := []struct{ method, path, contentType string }{
		{"POST", "/v1/actors/counter/a/Add", "text/plain"},
		{"POST", "/v1/actors/counter/a/Get", "text/plain"},
		{"DELETE", "/v1/actors/counter/a", ""},
		{"POST", "/v1/outcome/counter/a", "text/plain"},
		{"POST", "/v1/members/n1/drain", ""},
		{"POST", "/v1/rebalance/apply?plan=p1", ""},
		{"POST", "/v1/chaos", "text/plain"},
		{"POST", "/ringmaster.ActorService/Invoke", "application/json"},
		{"POST", "/ringmaster.ActorService/Invoke", "application/grpc-web+proto"},
		{"GET", "/v1/actors/counter/watch", ""},
		{"GET", "/v1/actors/counter/a/watch", ""},
		{"GET", "/v1/events/watch", ""},
	}
	for _, page := range []struct {
		name, host string
		headers    []string
	}{
		{"another site", local, []string{"Sec-Fetch-Site", "cross-site", "Origin", foreign}},
		{"another site's image or form", local, []string{"Sec-Fetch-Site", "cross-site"}},
		{"another port", local, []string{"Sec-Fetch-Site", "same-site", "Origin", "http://localhost:3000"}},
		{"a sandboxed frame", local, []string{"Sec-Fetch-Site", "cross-site", "Origin", "null"}},
		{"another site, to an address over http", "192.168.1.5:7420", []string{"Origin", foreign}},
		{"an allowed host by another scheme", local, []string{"Origin", "http://app.example"}},
		{"a rebound name", "evil.example:7420", []string{"Origin", "http://evil.example:7420"}},
	} {
		for _, route := range routes {
			got := n.ask(route.method, route.path, route.contentType, page.host, page.headers...)
			if p := n.problem(got); got.status != http.StatusForbidden || p.Code != api.CodeForbidden {
				t.Errorf("%s: %s %s: got %d %+v", page.name, route.method, route.path, got.status, p)
			}
			if got.header.Get("Access-Control-Allow-Origin") != "" {
				t.Errorf("%s: %s %s: the page can read the response", page.name, route.method, route.path)
			}
		}
	}
	n.engine.mu.Lock()
	defer n.engine.mu.Unlock()
	if len(n.engine.asked)+len(n.engine.stood)+len(n.engine.approved) > 0 {
		t.Errorf("the engine got %v", n.engine.asked)
	}
}

func TestProgramsAndOwnPagesAreAllowed(t *testing.T) {
	n := start(t, func(c *api.Config) {
		c.AllowOrigins = []string{"https://app.example"}
		c.Hosts = []string{"n1.corp.example:7420"}
	})
	for _, caller := range []struct {
		name, host string
		headers    []string
	}{
		{"a program", "localhost:7420", nil},
		{"a program behind a proxy that keeps the host", "api.example", nil},
		{"a page of this node", "localhost:7420", []string{"Sec-Fetch-Site", "same-origin", "Origin", "http://localhost:7420"}},
		{"a page behind a proxy", "api.example", []string{"Sec-Fetch-Site", "same-origin", "Origin", "https://api.example"}},
		{"a page of this node, over http", "10.0.0.5:7420", []string{"Origin", "http://10.0.0.5:7420"}},
		{"by IPv6", "[fd00::5]:7420", []string{"Origin", "http://[fd00::5]:7420"}},
		{"by a name without a dot", "n1:7420", []string{"Origin", "http://n1:7420"}},
		{"by the node's name", "n1.corp.example:7420", []string{"Origin", "http://n1.corp.example:7420"}},
		{"an allowed page", "localhost:7420", []string{"Sec-Fetch-Site", "cross-site", "Origin", "https://app.example"}},
	} {
		for _, route := range []struct{ method, path string }{
			{"POST", "/v1/actors/counter/a/Add"},
			{"DELETE", "/v1/actors/counter/a"},
			{"GET", "/v1/actors/counter/a/watch"},
			{"POST", "/ringmaster.ActorService/Invoke"},
			{"GET", "/v1/status"},
		} {
			if got := n.ask(route.method, route.path, "application/json", caller.host, caller.headers...); got.status != http.StatusOK {
				t.Errorf("%s: %s %s: got %d %s", caller.name, route.method, route.path, got.status, got.body)
			}
		}
	}
}

// With DNS rebinding, a page has the same origin as the node. Only the host name reveals it.
func TestDNSRebindingIsRefused(t *testing.T) {
	n := start(t)
	for host, status := range map[string]int{"evil.example:7420": 403, "localhost:7420": 200, "127.0.0.1": 200, "n1:7420": 200} {
		got := n.ask(http.MethodGet, "/v1/actors/counter", "", host, "Accept-Language", "en")
		if got.status != status || (status == 403 && !strings.Contains(got.body, "--allow-origin http://"+host)) {
			t.Errorf("%s: got %d %s", host, got.status, got.body)
		}
	}
}

// Chromium sends no Sec-Fetch-Site with a handshake.
func TestSocketsBehindProxyWithTLS(t *testing.T) {
	n := start(t)
	for _, page := range []struct {
		origin, host, forwarded string
		want                    int
	}{
		{"https://app.test", "app.test", "", 101},
		{"https://app.test", "app.test:443", "", 101},
		{"https://app.test:8443", "app.test:8443", "", 101},
		{"https://app.test", "nodes.internal:7420", "app.test, inner.test", 101},
		{"https://other.test", "app.test", "", 403},
		{"https://other.test", "nodes", "app.test", 403},
		{"https://sub.app.test", "app.test", "", 403},
		{"https://app.test:8443", "app.test", "", 403},
		{"http://app.test", "app.test", "", 403},
		{"null", "app.test", "", 403},
	} {
		got := n.ask(http.MethodGet, "/v1/socket", "", page.host, "Origin", page.origin, "X-Forwarded-Host", page.forwarded,
			"Connection", "upgrade", "Upgrade", "websocket", "Sec-WebSocket-Version", "13", "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==")
		if got.status != page.want {
			t.Errorf("%+v: got %d %s", page, got.status, got.body)
		}
	}
	form := n.ask(http.MethodPost, "/v1/actors/counter/a/Add", "text/plain", "app.test", "Origin", "https://app.test")
	if form.status != http.StatusForbidden {
		t.Errorf("a form that posts to a rebound name got %d", form.status)
	}
}

func TestAllowedOrigins(t *testing.T) {
	n := start(t, func(c *api.Config) { c.AllowOrigins = []string{"https://app.example"} })
	const path = "/v1/actors/counter/a/Add"
	preflight := func(origin string) answer {
		return n.do(http.MethodOptions, path, "", "Origin", origin, "Sec-Fetch-Site", "cross-site",
			"Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "content-type,idempotency-key")
	}
	got := preflight("https://app.example")
	if got.status != http.StatusNoContent {
		t.Errorf("preflight: %+v", got)
	}
	for name, want := range map[string]string{
		"Access-Control-Allow-Origin": "https://app.example", "Access-Control-Allow-Methods": "GET, POST, DELETE",
		"Access-Control-Allow-Headers": "content-type,idempotency-key", "Access-Control-Allow-Credentials": "", "Vary": "Origin",
	} {
		if got.header.Get(name) != want {
			t.Errorf("preflight: %s is %q, want %q", name, got.header.Get(name), want)
		}
	}
	if got := preflight("https://evil.example"); got.status != http.StatusForbidden ||
		got.header.Get("Access-Control-Allow-Origin") != "" ||
		!strings.Contains(got.body, "--allow-origin https://evil.example") {
		t.Errorf("preflight of another page: %+v", got)
	}
	// The page can read errors, too.
	for body, status := range map[string]int{`{"delta":1}`: 200, `{"delta":`: 400} {
		got := n.do(http.MethodPost, path, body, "Origin", "https://app.example", "Sec-Fetch-Site", "cross-site")
		exposed := strings.Split(got.header.Get("Access-Control-Expose-Headers"), ", ")
		if got.status != status || got.header.Get("Access-Control-Allow-Origin") != "https://app.example" {
			t.Errorf("%s: %+v", body, got)
		}
		for name := range got.header {
			if strings.HasPrefix(name, "Actor-") && !slices.Contains(exposed, name) {
				t.Errorf("%s: the page cannot read %s", body, name)
			}
		}
	}
}

func TestParseOrigin(t *testing.T) {
	for text, want := range map[string]string{
		"https://app.example": "https://app.example", " HTTPS://App.Example:443/ ": "https://app.example",
		"http://localhost:5173": "http://localhost:5173",
		"http://[::1]:80":       "http://[::1]", "https://app.example:80": "https://app.example:80",
		"capacitor://localhost": "capacitor://localhost",
	} {
		if got, err := api.ParseOrigin(text); err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"*": "any web page", "https://*.example": "any web page", "app.example": "scheme",
		"localhost:5173": "scheme", "null": "scheme", "": "scheme",
		"https://": "scheme", "https://app.example/shop": "write https://app.example",
		"https://a:b@app.example": "write https://app.example",
		"https://käse.example":    "xn--", "https://app.example:99999": "port",
	} {
		if got, err := api.ParseOrigin(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v; want an error with %q", text, got, err, want)
		}
	}
	if _, err := api.New(api.Config{Engine: newEngine(), AllowOrigins: []string{"*"}}); err == nil {
		t.Error("the server accepted * as an origin")
	}
}
