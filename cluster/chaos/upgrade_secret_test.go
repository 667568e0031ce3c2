package chaos

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// This file upgrades a cluster that has started from a cluster secret.

// secretLevel is the feature level of the first release with cluster secrets.
const secretLevel = 6

// secured is such a cluster, with the tokens that its operator has made.
type secured struct {
	*operating
	// anonymous trusts the nodes, and has no certificate.
	anonymous *http.Transport
	// programs has the program that each node runs.
	programs map[string]string
	tokens   []*token
}

type token struct {
	name, text string
	revoked    bool
}

// upgradeFromSecret upgrades under load and goes back. In each phase, all nodes must obey the changes of access that either
// program has made.
func upgradeFromSecret(t *testing.T, older, newer string, level uint32) {
	u := startSecured(t, older)
	u.level = level
	u.open()
	u.writeValues()
	u.load()
	u.createToken("n1")
	u.replaceToken("n2")

	u.switchTo(newer, "n1")
	u.state("n1", "mixed")
	u.replaceToken("n1")
	u.replaceToken("n2")
	u.switchTo(newer, "n2")
	u.require(u.p.Stop(u.ctx, "n3"))
	u.replaceToken("n2")
	u.switchTo(older, "n3") // it has missed a change of the newer program
	u.require(u.p.Stop(u.ctx, "n1"))
	u.replaceToken("n3")
	u.switchTo(newer, "n1") // it has missed a change of the older program

	u.switchTo(newer, "n3")
	u.state("n1", "not-finalized")
	u.replaceToken("n3")
	u.switchTo(older, u.p.Nodes()...)
	u.replaceToken("n1")
	u.stopLoad()
	u.check()

	u.load()
	u.switchTo(newer, u.p.Nodes()...)
	u.finalize()
	u.replaceToken("n2")
	// The release's secret still admits a node, which must not revive the secret's own access file.
	node, err := u.p.Grow(u.ctx)
	u.require(err)
	u.awaitNodes()
	u.programs[node] = newer
	u.awaitTokens()
	u.stopLoad()
	u.check()
}

// startSecured starts three nodes from a secret of their program. Until the test ends, the requests of this package have TLS and the
// administrator's certificate.
func startSecured(t *testing.T, program string) *secured {
	dir := t.TempDir()
	secret := filepath.Join(dir, "secret")
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	text, err := exec.CommandContext(t.Context(), program, "certs", "secret").Output()
	must(err)
	must(os.WriteFile(secret, text, 0o600))
	testkit.Execute(t, dir, program, "certs", "client", "operator", "--role", "admin", "--cluster-secret-file", secret)
	files := filepath.Join(dir, "certs", "clients", "operator")
	certificate, err := tls.LoadX509KeyPair(filepath.Join(files, "client.crt"), filepath.Join(files, "client.key"))
	must(err)
	authority, err := os.ReadFile(filepath.Join(files, "ca.crt"))
	must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)

	admin := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}}}
	anonymous := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	plain := http.DefaultClient.Transport
	http.DefaultClient.Transport = overTLS{admin}
	t.Cleanup(func() {
		http.DefaultClient.Transport = plain
		admin.CloseIdleConnections()
		anonymous.CloseIdleConnections()
	})
	cfg := ProcessConfig{Program: program, Nodes: 3, Partitions: upgradePartitions, Flags: []string{"--cluster-secret-file", secret}}
	u := &secured{operating: startOperating(t, cfg), anonymous: anonymous, programs: map[string]string{}}
	for _, node := range u.p.Nodes() {
		u.programs[node] = program
	}
	return u
}

// overTLS sends requests for plain HTTP with TLS.
type overTLS struct{ next http.RoundTripper }

func (o overTLS) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme = "https"
	return o.next.RoundTrip(r)
}

// switchTo restarts nodes with a program. No restart may undo a change of access.
func (u *secured) switchTo(program string, nodes ...string) {
	u.t.Helper()
	for _, node := range nodes {
		u.restart(program, node)
		u.programs[node] = program
		u.awaitTokens()
	}
}

// access runs a command of a node's program on that node's files, and returns its standard output.
func (u *secured) access(node string, args ...string) string {
	u.t.Helper()
	args = append([]string{"access"}, append(args, "--certs-dir", filepath.Join(u.p.cfg.Dir, node, "data", "certs"))...)
	c := exec.CommandContext(u.ctx, u.programs[node], args...)
	var messages strings.Builder
	c.Env = environment()
	c.Stderr = &messages
	text, err := c.Output()
	if err != nil {
		u.t.Fatalf("%q on %s: %v\n%s%s", args, node, err, text, &messages)
	}
	return strings.TrimSpace(string(text))
}

func (u *secured) createToken(node string) {
	u.t.Helper()
	name := fmt.Sprint("token-", len(u.tokens)+1)
	u.tokens = append(u.tokens, &token{name: name, text: u.access(node, "token", name, "--role", "caller")})
	u.awaitTokens()
}

// replaceToken creates a token on a node, and revokes the previous one there.
func (u *secured) replaceToken(node string) {
	u.t.Helper()
	previous := u.tokens[len(u.tokens)-1]
	u.createToken(node)
	u.access(node, "revoke", previous.name)
	previous.revoked = true
	u.awaitTokens()
}

// awaitTokens waits until each running node accepts the valid tokens, and refuses the revoked ones.
func (u *secured) awaitTokens() {
	u.t.Helper()
	for i, node := range u.p.Nodes() {
		if u.p.PID(node) == 0 {
			continue
		}
		for _, token := range u.tokens {
			want := http.StatusOK
			if token.revoked {
				want = http.StatusUnauthorized
			}
			what := fmt.Sprintf("%s to answer %s with status %d", node, token.name, want)
			u.wait(what, func() bool { return u.statusWith(token, u.p.Addresses()[i]) == want })
		}
	}
}

// statusWith returns the HTTP status of a query with a token; 0 if there is no answer.
func (u *secured) statusWith(token *token, address string) int {
	request, err := http.NewRequestWithContext(u.ctx, http.MethodPost, "https://"+address+"/v1/actors/counter/c0/Get", http.NoBody)
	u.require(err)
	request.Header.Set("Authorization", "Bearer "+token.text)
	response, err := u.anonymous.RoundTrip(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}
