package access_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"maps"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// provider is an OpenID Connect provider on loopback.
type provider struct {
	t   *testing.T
	key *ecdsa.PrivateKey
	url string

	server *httptest.Server
	// published is the key that the provider publishes, and fetches counts the requests for it.
	published atomic.Pointer[ecdsa.PrivateKey]
	fetches   atomic.Int32
	down      atomic.Bool
}

func newProvider(t *testing.T) *provider { return startProvider(t, httptest.NewServer) }

func startProvider(t *testing.T, serve func(http.Handler) *httptest.Server) *provider {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p := &provider{t: t, key: key}
	p.published.Store(key)
	mux := http.NewServeMux()
	answer := func(path string, value func() any) {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			if p.down.Load() {
				w.WriteHeader(http.StatusBadGateway)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			if err := json.NewEncoder(w).Encode(value()); err != nil {
				t.Error(err)
			}
		})
	}
	answer("/.well-known/openid-configuration", func() any {
		return map[string]any{"issuer": p.url, "jwks_uri": p.url + "/keys", "id_token_signing_alg_values_supported": []string{"ES256"}}
	})
	answer("/keys", func() any {
		p.fetches.Add(1)
		public, err := p.published.Load().PublicKey.Bytes()
		if err != nil {
			t.Error(err)
		}
		return map[string]any{
			"keys": []map[string]string{
				{
					"kty": "EC", "crv": "P-256", "kid": "1", "alg": "ES256", "use": "sig",
					"x": base64Text(public[1:33]), "y": base64Text(public[33:]),
				},
			},
		}
	})
	p.server = serve(mux)
	t.Cleanup(p.server.Close)
	p.url = p.server.URL
	return p
}

func base64Text(raw []byte) string { return base64.RawURLEncoding.EncodeToString(raw) }

// sign returns a token with claims, signed by a key of the provider or another one.
func (p *provider) sign(key *ecdsa.PrivateKey, claims map[string]any) string {
	p.t.Helper()
	all := map[string]any{
		"iss": p.url, "aud": "ringmaster", "sub": "42", "email": "alice@example.com", "exp": time.Now().Add(time.Hour).Unix(),
	}
	maps.Copy(all, claims)
	body, err := json.Marshal(all)
	if err != nil {
		p.t.Fatal(err)
	}
	text := base64Text([]byte(`{"alg":"ES256","kid":"1"}`)) + "." + base64Text(body)
	digest := sha256.Sum256([]byte(text))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	if err != nil {
		p.t.Fatal(err)
	}
	fixed := func(n *big.Int) []byte { return n.FillBytes(make([]byte, 32)) }
	return text + "." + base64Text(append(fixed(r), fixed(s)...))
}

func TestOIDC(t *testing.T) {
	issuer := newProvider(t)
	other := newProvider(t)
	p := newPolicy(t, `
oidc:
  - issuer: `+issuer.url+`
    audience: ringmaster
    name: email
    grants:
      - {value: ops, role: operator}
      - {value: dev, role: caller, kinds: [counter]}
`)
	ops, err := p.token(issuer.sign(issuer.key, map[string]any{"groups": []string{"dev", "ops"}}))
	if err != nil || ops.Name != "alice@example.com" || !ops.Has(access.Operate) || ops.Has(access.Call) {
		t.Errorf("a member of ops: %+v, %v", ops, err)
	}
	dev, err := p.token(issuer.sign(issuer.key, map[string]any{"groups": "dev"}))
	if err != nil || !dev.Allows(access.Call, "counter", "Add") || dev.Allows(access.Call, "bank", "Add") {
		t.Errorf("a member of dev: %+v, %v", dev, err)
	}
	if none, err := p.token(issuer.sign(issuer.key, nil)); err != nil || none.Has(access.Describe) {
		t.Errorf("no group: %+v, %v", none, err)
	}
	expired := issuer.sign(issuer.key, map[string]any{"exp": time.Now().Add(-time.Hour).Unix()})
	if _, err := p.token(expired); !errors.Is(err, access.ErrExpired) {
		t.Errorf("expired: %v", err)
	}
	unsigned := strings.Split(issuer.sign(issuer.key, nil), ".")
	unsigned[0] = base64Text([]byte(`{"alg":"none"}`))
	unsigned[2] = ""
	for about, token := range map[string]string{
		"another issuer":    other.sign(other.key, nil),
		"another key":       issuer.sign(other.key, nil),
		"another audience":  issuer.sign(issuer.key, map[string]any{"aud": "wiki"}),
		"no signature":      strings.Join(unsigned, "."),
		"three empty parts": "..",
	} {
		if i, err := p.token(token); err == nil {
			t.Errorf("%s: %+v", about, i)
		}
	}
}

func TestOIDCClaims(t *testing.T) {
	issuer := newProvider(t)
	text := "oidc:\n"
	for _, e := range [][3]string{
		{"ringmaster", "groups", "sre"},
		{"ringmaster", "realm_access.roles", "sre"},
		{"ringmaster", "resource_access.my.app.roles", "sre"},
		{"ringmaster", "https://example.com/roles", "sre"},
		{"ringmaster", "scope", "sre"},
		{"ringmaster", "email", "root@example.com"},
		{"cli", "team", "sre"},
	} {
		text += "  - {issuer: '" + issuer.url + "', name: email, audience: " + e[0] +
			", claim: '" + e[1] + "', grants: [{value: " + e[2] + ", role: admin}]}\n"
	}
	p := newPolicy(t, text)
	for text, admin := range map[string]bool{
		`{"realm_access":{"roles":["dev","sre"]}}`:              true,
		`{"resource_access":{"my.app":{"roles":["sre"]}}}`:      true,
		`{"https://example.com/roles":["sre"]}`:                 true,
		`{"scope":"openid sre"}`:                                true,
		`{"groups":"former sre"}`:                               false,
		`{"aud":"cli","team":"sre"}`:                            true,
		`{"aud":"cli","groups":"sre"}`:                          false,
		`{"team":"sre"}`:                                        false,
		`{"email":"root@example.com"}`:                          true,
		`{"email":"root@example.com","email_verified":true}`:    true,
		`{"email":"root@example.com","email_verified":false}`:   false,
		`{"email":"root@example.com","email_verified":"false"}`: false,
	} {
		var claims map[string]any
		if err := json.Unmarshal([]byte(text), &claims); err != nil {
			t.Fatal(err)
		}
		i, err := p.token(issuer.sign(issuer.key, claims))
		if err != nil || i.Has(access.Admin) != admin || (strings.Contains(text, "false") && i.Name != "42") {
			t.Errorf("%s: %+v, %v; want admin: %t", text, i, err, admin)
		}
	}
}

// trusting returns a policy for the provider, and a function that lets time pass for its keys.
func (p *provider) trusting(caFile string) (*policy, func(time.Duration)) {
	rules := &policy{t: p.t, file: filepath.Join(p.t.TempDir(), "access.yaml")}
	rules.write("oidc: [{issuer: '" + p.url + "', audience: ringmaster, claim: sub, grants: [{value: '42', role: admin}]}]")
	var passed atomic.Int64
	start := time.Now()
	var err error
	rules.Policy, err = access.NewWithClock(access.Config{File: rules.file, OIDCCAFile: caFile}, func() time.Time {
		return start.Add(time.Duration(passed.Load()))
	})
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(rules.Close)
	return rules, func(d time.Duration) {
		passed.Add(int64(d))
		access.RefreshKeys(rules.Policy)
	}
}

func TestOIDCKeysChange(t *testing.T) {
	issuer := newProvider(t)
	second := newProvider(t).key
	third := newProvider(t).key
	p, pass := issuer.trusting("")
	token := issuer.sign(issuer.key, nil)
	i, err := p.token(token)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan *access.Identity, 1)
	defer p.Follow(access.Credentials{Token: token}, i, func(i *access.Identity) { ended <- i })()
	issuer.published.Store(second)
	pass(time.Minute)
	if i := <-ended; i.Has(access.Describe) {
		t.Errorf("an open connection after its key was withdrawn: %+v", i)
	}
	before := issuer.fetches.Load()
	for range 20 {
		if i, err := p.token(token); err == nil || errors.Is(err, access.ErrIssuerUnavailable) {
			t.Fatalf("a withdrawn key: %+v, %v", i, err)
		}
	}
	if got := issuer.fetches.Load() - before; got > 1 {
		t.Errorf("tokens with an unknown key caused %d fetches", got)
	}
	pass(5 * time.Second)
	issuer.published.Store(third)
	if _, err := p.token(issuer.sign(third, nil)); err != nil {
		t.Errorf("a new key: %v", err)
	}
}

func TestOIDCIssuerDown(t *testing.T) {
	issuer := newProvider(t)
	p, pass := issuer.trusting("")
	token := issuer.sign(issuer.key, nil)
	for i, step := range []struct {
		down  bool
		after time.Duration
		want  error
	}{
		{true, 0, access.ErrIssuerUnavailable},
		{false, 5 * time.Second, nil},
		{true, time.Minute, nil},
		{true, time.Hour, access.ErrIssuerUnavailable},
	} {
		issuer.down.Store(step.down)
		pass(step.after)
		if _, err := p.token(token); !errors.Is(err, step.want) || (len(p.IssuerProblems()) > 0) != step.down {
			t.Errorf("step %d: got %v and %v, want %v", i, err, p.IssuerProblems(), step.want)
		}
	}
}

// A reload does not wait for an issuer, although open connections need its keys.
func TestReloadWhileIssuerHangs(t *testing.T) {
	asked := make(chan struct{}, 1)
	release := make(chan struct{})
	issuer := startProvider(t, func(h http.Handler) *httptest.Server {
		return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/keys" {
				asked <- struct{}{}
				<-release
			}
			h.ServeHTTP(w, r)
		}))
	})
	p, _ := issuer.trusting("")
	changes := make(chan *access.Identity, 1)
	defer p.Follow(access.Credentials{Token: issuer.sign(issuer.key, nil)}, access.Nobody(), func(i *access.Identity) { changes <- i })()
	<-asked
	if _, err := access.Revoke(p.file, "alice"); err != nil {
		t.Error(err)
	}
	if _, err := p.Reload(); err != nil || p.Problem() != nil || p.IssuerProblems() != nil {
		t.Errorf("reload: %v, %v, %v", err, p.Problem(), p.IssuerProblems())
	}
	close(release)
	if i := <-changes; !i.Has(access.Admin) {
		t.Errorf("got %+v", i)
	}
}

func TestOIDCPrivateCA(t *testing.T) {
	issuer := startProvider(t, httptest.NewTLSServer)
	token := issuer.sign(issuer.key, nil)
	file := filepath.Join(t.TempDir(), "ca.crt")
	p, _ := issuer.trusting("")
	if _, err := p.token(token); err == nil || !strings.Contains(err.Error(), "--oidc-ca-file") {
		t.Errorf("without the CA: %v", err)
	}
	if err := os.WriteFile(file,
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: issuer.server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	p, _ = issuer.trusting(file)
	if _, err := p.token(token); err != nil {
		t.Errorf("with the CA: %v", err)
	}
}
