package access_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"log/slog"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestMain(m *testing.M) { testkit.MainWithoutLeaks(m) }

// policy is a policy with the file that it reads.
type policy struct {
	*access.Policy
	t    *testing.T
	file string
	log  strings.Builder
}

func newPolicy(t *testing.T, text string) *policy {
	t.Helper()
	p := &policy{t: t, file: filepath.Join(t.TempDir(), "access.yaml")}
	p.write(text)
	var err error
	p.Policy, err = access.New(access.Config{
		File: p.file, Logger: slog.New(slog.NewTextHandler(&p.log, nil)),
		IsNode: func(c *x509.Certificate) bool { return c.Subject.CommonName == "n1" },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p
}

func (p *policy) write(text string) {
	p.t.Helper()
	if err := os.WriteFile(p.file, []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

func (p *policy) reload(text string) error {
	p.t.Helper()
	p.write(text)
	_, err := p.Reload()
	return err
}

func (p *policy) token(secret string) (*access.Identity, error) {
	return p.Authenticate(p.t.Context(), access.Credentials{Token: secret})
}

func hash(secret string) string { return access.HashOf(secret).String() }

func TestTokens(t *testing.T) {
	past := time.Now().Add(-time.Hour).Format(time.RFC3339)
	future := time.Now().Add(time.Hour).Format(time.RFC3339)
	p := newPolicy(t, `
tokens:
  - {name: web, hash: "`+hash("web-secret")+`", role: caller, kinds: [counter], methods: [Add]}
  - {name: dash, hash: "`+hash("dash-secret")+`", role: [viewer, caller], read_state: true, expires: `+future+`}
  - {name: old, hash: "`+hash("old-secret")+`", role: admin, expires: `+past+`}
  - {name: lost, hash: "`+hash("lost-secret")+`", role: admin, revoked: true}
`)
	web, err := p.token("web-secret")
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		needs        access.Permission
		kind, method string
		want         bool
	}{
		{access.Call, "counter", "Add", true},
		{access.Call, "counter", "Get", false},
		{access.Call, "bank", "Add", false},
		{access.Call, "", "", false},
		{access.ReadState, "counter", "", false},
		{access.View, "", "", false},
		{access.Describe, "", "", true},
	} {
		if got := web.Allows(test.needs, test.kind, test.method); got != test.want {
			t.Errorf("web, %v of %s.%s: got %t", test.needs.Names(), test.kind, test.method, got)
		}
	}
	dash, err := p.token("dash-secret")
	if err != nil || !dash.Allows(access.View|access.Call|access.ReadState, "bank", "Transfer") || dash.Has(access.Operate) {
		t.Errorf("dash: %+v, %v", dash, err)
	}
	for secret, want := range map[string]error{
		"old-secret": access.ErrExpired, "lost-secret": access.ErrRevoked,
		"another-secret": access.ErrUnknownToken, "": access.ErrNoCredentials,
	} {
		if i, err := p.token(secret); !errors.Is(err, want) || (secret != "" && strings.Contains(err.Error(), secret)) {
			t.Errorf("%s: got %+v, %v; want %v", secret, i, err, want)
		}
	}
}

func TestCertificates(t *testing.T) {
	p := newPolicy(t, `
certificates:
  - {name: grafana.example, role: viewer}
  - {name: alice, revoked: true}
  - {name: "0A:1B", revoked: true}
`)
	valid := time.Now().Add(time.Hour)
	cert := func(name string, roles ...string) *x509.Certificate {
		return &x509.Certificate{Subject: pkix.Name{CommonName: name, Organization: roles}, SerialNumber: big.NewInt(7), NotAfter: valid}
	}
	expired := cert("bob", "ringmaster:admin")
	stolen := cert("bob", "ringmaster:admin")
	named := cert("", "ringmaster:admin")
	expired.NotAfter = time.Now().Add(-time.Minute)
	stolen.SerialNumber = big.NewInt(0x0a1b)
	named.DNSNames = []string{"grafana.example"}
	for _, test := range []struct {
		about string
		cert  *x509.Certificate
		has   access.Permission
		lacks access.Permission
		err   error
	}{
		{"its role", cert("bob", "Example Inc", "ringmaster:operator"), access.Operate | access.View, access.ReadState, nil},
		{"its role and states", cert("bob", "ringmaster:viewer", "ringmaster:state"), access.View | access.ReadState, access.Call, nil},
		{"no role", cert("carol", "Example Inc"), 0, access.Describe, nil},
		{"the file's rule", named, access.View, access.Admin, nil},
		{"a node", cert("n1"), access.Admin | access.ReadState, 0, nil},
		{"revoked by name", cert("alice", "ringmaster:admin"), 0, access.Describe, access.ErrRevoked},
		{"revoked by serial number", stolen, 0, access.Describe, access.ErrRevoked},
		{"expired", expired, 0, access.Describe, access.ErrExpired},
	} {
		i, err := p.Authenticate(t.Context(), access.Credentials{Certificate: test.cert})
		if !errors.Is(err, test.err) {
			t.Errorf("%s: got %v, want %v", test.about, err, test.err)
			continue
		}
		if err == nil && (!i.Has(test.has) || (test.lacks != 0 && i.Permissions()&test.lacks != 0)) {
			t.Errorf("%s: got %v", test.about, i.Permissions().Names())
		}
	}
}

// A request that a node forwards has the rights of its caller. Clients cannot use that.
func TestForwardedIdentity(t *testing.T) {
	p := newPolicy(t, `tokens: [{name: web, hash: "`+hash("web-secret")+`", role: caller, kinds: [counter], methods: [Add]}]`)
	web, err := p.token("web-secret")
	if err != nil {
		t.Fatal(err)
	}
	cert := func(name string) *x509.Certificate {
		return &x509.Certificate{Subject: pkix.Name{CommonName: name}, SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	}
	i, err := p.Authenticate(t.Context(), access.Credentials{Certificate: cert("n1"), Forwarded: true, Behalf: web.HeaderText()})
	if err != nil || i.Name != "web" || !i.Allows(access.Call, "counter", "Add") ||
		i.Allows(access.Call, "counter", "Get") || i.Has(access.View) {
		t.Errorf("through a node: %+v, %v", i, err)
	}
	if i, err := p.Authenticate(t.Context(), access.Credentials{Certificate: cert("n1"), Forwarded: true}); err == nil {
		t.Errorf("a node that sends no identity: %+v", i)
	}
	admin := `{"name":"root","roles":["admin"]}`
	if i, err := p.Authenticate(t.Context(),
		access.Credentials{Certificate: cert("mallory"), Forwarded: true, Behalf: admin}); err != nil || i.Has(access.Describe) {
		t.Errorf("a client that claims another identity: %+v, %v", i, err)
	}
}

func TestReload(t *testing.T) {
	p := newPolicy(t, `tokens: [{name: web, hash: "`+hash("one")+`", role: viewer}]`)
	web, err := p.token("one")
	if err != nil {
		t.Fatal(err)
	}
	changes := make(chan *access.Identity, 10)
	defer p.Follow(access.Credentials{Token: "one"}, web, func(i *access.Identity) { changes <- i })()
	if err := p.reload("tokens: [{name: web, rolle: viewer}]"); err == nil || !strings.Contains(err.Error(), `Did you mean "role"?`) {
		t.Errorf("a broken file: %v", err)
	}
	if _, err := p.token("one"); err != nil || p.Problem() == nil || !strings.Contains(p.log.String(), "previous rules") {
		t.Errorf("after a broken file: %v, problem %v, log %s", err, p.Problem(), p.log.String())
	}
	if err := p.reload(`tokens: [{name: web, hash: "` + hash("one") + `", role: operator}]`); err != nil || p.Problem() != nil {
		t.Fatal(err, p.Problem())
	}
	if i := <-changes; !i.Has(access.Operate) {
		t.Errorf("after a change of the role: %+v", i)
	}
	if err := p.reload(`tokens: [{name: web, hash: "` + hash("two") + `", role: viewer}]`); err != nil {
		t.Fatal(err)
	}
	if i := <-changes; i.Has(access.Describe) {
		t.Errorf("after the token was replaced: %+v", i)
	}
	if _, err := p.token("one"); !errors.Is(err, access.ErrUnknownToken) {
		t.Errorf("the old token: %v", err)
	}
}

// An open connection loses its rights when its credentials expire.
func TestFollowExpiry(t *testing.T) {
	// On a busy machine, the token may expire before it is used.
	for lifetime := time.Second; ; lifetime *= 2 {
		expires := time.Now().Add(lifetime)
		p := newPolicy(t, `tokens: [{name: web, hash: "`+hash("one")+`", role: viewer, expires: `+expires.Format(time.RFC3339Nano)+`}]`)
		web, err := p.token("one")
		if err != nil && time.Now().After(expires) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan *access.Identity, 1)
		stop := p.Follow(access.Credentials{Token: "one"}, web, func(i *access.Identity) { ended <- i })
		if i := <-ended; i.Has(access.Describe) {
			t.Errorf("got %+v", i)
		}
		stop()
		return
	}
}

// Mistakes in the file are reported with their place and the next step, without secrets.
func TestFileMistakes(t *testing.T) {
	h := hash("x")
	for text, want := range map[string]string{
		"tokens: [{name: a, hash: my-secret, role: viewer}]":                    "64 hex digits",
		"tokens: [{name: a, hash: \"" + h + "\", role: veiwer}]":                `Did you mean "viewer"?`,
		"tokens: [{name: a, hash: \"" + h + "\"}]":                              "has no role",
		"tokens: [{hash: \"" + h + "\", role: viewer}]":                         "has no name",
		"tokens: [{name: a, role: viewer}]":                                     "has no hash",
		"tokens: [{name: a, hash: \"" + h + "\", role: caller, kinds: []}]":     "empty list",
		"tokens: [{name: a, hash: \"" + h + "\", role: viewer, expires: soon}]": "line 1",
		"toknes: []":             `Did you mean "tokens"?`,
		"# tokens\n\ttokens: []": "line 2: the line is indented with a tab",
		"oidc: [{issuer: login.example, audience: a, grants: [{value: a, role: viewer}]}]":                     "https://login.example",
		"oidc: [{issuer: 'http://10.0.0.1', audience: a, grants: [{value: a, role: viewer}]}]":                 "must use https",
		"oidc: [{issuer: 'https://a.example', grants: [{value: a, role: viewer}]}]":                            "no audience",
		"tokens: [{name: a, hash: \"" + h + "\", role: viewer}, {name: a, hash: \"" + h + "\", role: viewer}]": "two tokens",
	} {
		_, err := access.Parse([]byte(text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "my-secret") {
			t.Errorf("%s:\ngot  %v\nwant %s", text, err, want)
		}
	}
}
