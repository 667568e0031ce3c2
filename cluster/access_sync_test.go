package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

// wantSync checks what a node says about the others after a change of its access file.
func wantSync(t *testing.T, n *Node, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	view := n.share.Sync(t.Context())
	for _, other := range view.Others {
		got[other.Name] = other.State
	}
	if !maps.Equal(got, want) {
		t.Errorf("%s reports %+v, want %v", n.Name(), view.Others, want)
	}
}

func addAdminToken(t *testing.T, file, name string) {
	t.Helper()
	grant := access.Grant{Roles: access.RoleList{access.RoleAdmin}}
	if err := access.AddToken(file, access.Token{Name: name, Hash: access.HashOf(name), Grant: grant}); err != nil {
		t.Fatal(err)
	}
}

// withToken sends a request to a node without its port.
func withToken(ctx context.Context, n *Node, token, method, path, body string) (status int, response []byte) {
	r := httptest.NewRequestWithContext(ctx, method, "https://"+n.Addr()+path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+token)
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	n.server.ServeHTTP(w, r)
	response, _ = io.ReadAll(w.Body)
	return w.Code, response
}

func TestNodesNeedNoClientPorts(t *testing.T) { inVirtualTime(t, testNodesNeedNoClientPorts) }

func testNodesNeedNoClientPorts(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	for _, n := range nodes {
		testnodes.BlockPort(t, n.Addr())
	}
	all := map[string]string{"n1": apitypes.AccessObeys, "n3": apitypes.AccessObeys}
	addAdminToken(t, configs[1].AccessFile, "root")
	addNamedToken(t, configs[1].AccessFile, "leaked")
	wantSync(t, nodes[1], all)
	if _, err := access.Revoke(configs[1].AccessFile, "leaked"); err != nil {
		t.Fatal(err)
	}
	wantSync(t, nodes[1], all)
	for _, n := range nodes {
		if acceptsToken(t, n, "leaked") || !acceptsToken(t, n, "root") {
			t.Errorf("%s does not obey, although n2 has said so", n.Name())
		}
	}

	// Only n1 has the CA's key.
	if status, text := withToken(t.Context(), nodes[2], "root", "POST", enroll.TokensPath, `{"ttl_ms":60000,"uses":1}`); status != 200 {
		t.Errorf("a join token through n3: %d %s", status, text)
	}
	if _, text := withToken(t.Context(), nodes[0], "root", "GET", "/v1/keyring", ""); bytes.Contains(text, []byte("does not answer")) {
		t.Errorf("the gossip keys: %s", text)
	}

	dir := configs[0].Certificates.Dir()
	ca, err := certs.Rotate(dir, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	(&issued{dir: dir, owner: certs.NodeOwner, name: "n1"}).write(t, ca)
	wantCAs := func(previous int) {
		t.Helper()
		view := nodes[0].certificates.Sync(t.Context())
		for _, n := range view.Nodes {
			if n.Issuer != ca.Certificate().Subject.String() || len(n.Previous) != previous || len(view.Nodes) != 3 {
				t.Errorf("got %+v, want the new issuer and %d previous CAs", n, previous)
			}
		}
	}
	wantCAs(1)
	if _, err := certs.FinishRotation(dir); err != nil {
		t.Fatal(err)
	}
	wantCAs(0)
}

func TestMemberThatIsBehindIsReported(t *testing.T) {
	inVirtualTime(t, testMemberThatIsBehindIsReported)
}

func testMemberThatIsBehindIsReported(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	addNamedToken(t, configs[0].AccessFile, "leaked")
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessObeys, "n3": apitypes.AccessObeys})
	if err := nodes[2].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the link to end", func() bool { return !nodes[0].members.Linked(nodes[2].ID()) })
	if alerts := nodes[0].share.Alerts(); len(alerts) > 0 {
		t.Errorf("n3 has missed nothing, but: %v", alerts)
	}
	revoke(t, nodes[0], "leaked")
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessObeys, "n3": apitypes.AccessUnreachable})
	awaitAccessAlert(t, nodes[0], "access_behind", true)
	awaitAccessAlert(t, nodes[1], "access_behind", true)
	nodes[2] = startNode(t, configs[2])
	if acceptsToken(t, nodes[2], "leaked") {
		t.Error("n3 serves with the rules from before its restart")
	}
	awaitAccessAlert(t, nodes[0], "access_behind", false)

	// A file without a revision takes no edits.
	if err := os.WriteFile(configs[1].AccessFile, []byte("tokens: []\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	addNamedToken(t, configs[0].AccessFile, "new")
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessBehind, "n3": apitypes.AccessObeys})
	awaitAccessAlert(t, nodes[0], "access_behind", true)
	wantSync(t, nodes[1], map[string]string{"n1": apitypes.AccessNotShared, "n3": apitypes.AccessNotShared})
}

func TestIsolatedNodeBlamesNoOther(t *testing.T) { inVirtualTime(t, testIsolatedNodeBlamesNoOther) }

func testIsolatedNodeBlamesNoOther(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	waitFor(t, "an exchange with both", func() bool { return nodes[0].share.Informed() })
	for _, n := range nodes[1:] {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "the link to end", func() bool { return !nodes[0].members.Linked(n.ID()) })
	}
	addNamedToken(t, configs[0].AccessFile, "new")
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessUnreachable, "n3": apitypes.AccessUnreachable})
	awaitAccessAlert(t, nodes[0], "access_behind", true)
	if alerts := nodes[0].share.Alerts(); len(alerts) != 1 || !strings.HasPrefix(alerts[0].Message, "n1 does not reach most members") {
		t.Errorf("alerts: %v", alerts)
	}
}

func TestMemberWithARemovedCAIsReported(t *testing.T) {
	inVirtualTime(t, testMemberWithARemovedCAIsReported)
}

func testMemberWithARemovedCAIsReported(t *testing.T) {
	nodes, configs := startWithRoles(t, 2)
	dir := configs[0].Certificates.Dir()
	ca, err := certs.Rotate(dir, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	(&issued{dir: dir, owner: certs.NodeOwner, name: "n1"}).write(t, ca)
	nodes[0].certificates.Sync(t.Context())
	nodes[1].watchingCertificates.stop() // like a node whose files come from elsewhere
	if _, err := certs.FinishRotation(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := configs[0].Certificates.Reload(); err != nil {
		t.Fatal(err)
	}
	nodes[0].certificates.Read(t.Context(), time.Now().Add(time.Hour))
	nodes[0].certificates.Read(t.Context(), time.Now().Add(2*time.Hour))
	isBehind := func(a apitypes.Alert) bool {
		return a.Name == "access_behind" && strings.HasPrefix(a.Message, "n2 still accepts")
	}
	if alerts := nodes[0].certificates.Alerts(time.Now()); !slices.ContainsFunc(alerts, isBehind) {
		t.Errorf("alerts: %v", alerts)
	}
	nodes[0].certificates.Sync(t.Context())
	awaitAccessAlert(t, nodes[0], "access_behind", false)
}

// A new node has the rules of an old cluster secret.
func TestNewNodeObeysNoRevokedToken(t *testing.T) { inVirtualTime(t, testNewNodeObeysNoRevokedToken) }

func testNewNodeObeysNoRevokedToken(t *testing.T) {
	nodes, configs := startWithRoles(t, 1)
	addAdminToken(t, configs[0].AccessFile, "former")
	addAdminToken(t, configs[0].AccessFile, "root")
	old, err := os.ReadFile(configs[0].AccessFile)
	if err != nil {
		t.Fatal(err)
	}
	revoke(t, nodes[0], "former")
	ca, err := certs.Open(configs[0].Certificates.Dir())
	if err != nil {
		t.Fatal(err)
	}
	cfg := testConfig(t)
	cfg.Expect = 2
	cfg.Dir = t.TempDir()
	cfg.Certificates = issue(t, ca, certs.NodeOwner, "n2").source
	cfg.AccessFile = filepath.Join(t.TempDir(), "access.yaml")
	if err := os.WriteFile(cfg.AccessFile, old, 0o600); err != nil {
		t.Fatal(err)
	}
	requests := [][3]string{
		{"POST", enroll.TokensPath, `{"ttl_ms":60000,"uses":1}`},
		{"POST", apitypes.AccessFilePath, "revision: 99\n"},
		{"POST", "/v1/actors/counter/a/Add", `{"delta":1}`},
		{"GET", "/v1/link", ""},
	}
	alone := startNode(t, cfg)
	for _, r := range requests {
		if status, text := withToken(t.Context(), alone, "former", r[0], r[1], r[2]); status != http.StatusServiceUnavailable {
			t.Errorf("%s before the node has joined: %d %s", r[1], status, text)
		}
	}
	if status, text := withToken(t.Context(), alone, "root", "GET", "/v1/status", ""); status != http.StatusOK {
		t.Errorf("the status before the node has joined: %d %s", status, text)
	}
	if err := alone.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}

	cfg.Join = []string{nodes[0].GossipAddr()}
	joining := startNode(t, cfg)
	waitFor(t, "the token to be refused", func() bool {
		status, text := withToken(t.Context(), joining, "former", "POST", apitypes.AccessFilePath, "revision: 0\n")
		if status != http.StatusServiceUnavailable && status != http.StatusUnauthorized {
			t.Fatalf("while the node joins: %d %s", status, text)
		}
		return status == http.StatusUnauthorized
	})
}

func TestJoinTokenEndsWithItsCreator(t *testing.T) { inVirtualTime(t, testJoinTokenEndsWithItsCreator) }

func testJoinTokenEndsWithItsCreator(t *testing.T) {
	nodes, configs := startWithRoles(t, 2)
	addAdminToken(t, configs[0].AccessFile, "former")
	addAdminToken(t, configs[0].AccessFile, "root")
	nodes[0].share.Sync(t.Context())
	create := func(n *Node, creator string) *enroll.Token {
		t.Helper()
		var view enroll.TokenView
		_, text := withToken(t.Context(), n, creator, "POST", enroll.TokensPath, `{"ttl_ms":600000,"uses":1}`)
		if err := json.Unmarshal(text, &view); err != nil {
			t.Fatal(err)
		}
		token, err := enroll.ParseToken(view.Token)
		if err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		return token
	}
	// n2 lacks the CA's key, and passes the request on.
	ended := []*enroll.Token{create(nodes[0], "former"), create(nodes[1], "former")}
	kept := create(nodes[1], "root")
	revoke(t, nodes[0], "former")
	for i, token := range ended {
		if _, err := enroll.Join(t.Context(), token, enroll.Options{Dir: t.TempDir()}); err == nil {
			t.Errorf("the token from %s admits a node", nodes[i].Name())
		}
	}
	_, text := withToken(t.Context(), nodes[1], "root", "GET", enroll.TokensPath, "")
	if n := bytes.Count(text, []byte(`"revoked"`)); n != 2 {
		t.Errorf("the list has %d revoked tokens, want 2: %s", n, text)
	}
	if _, err := enroll.Join(t.Context(), kept, enroll.Options{Dir: t.TempDir()}); err != nil {
		t.Errorf("the token of another administrator: %v", err)
	}
}

// postEdit sends a node its own rules with an edit, as 'access token --addr' does.
func postEdit(t *testing.T, n *Node, token string, edit func(file string)) (status int) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "access.yaml")
	rules, _ := n.trust.Policy.Shared()
	if err := os.WriteFile(file, rules, 0o600); err != nil {
		t.Fatal(err)
	}
	edit(file)
	rules, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	status, _ = withToken(t.Context(), n, token, "POST", apitypes.AccessFilePath, string(rules))
	return status
}

func TestRevokedAdminLeavesNoTokens(t *testing.T) { inVirtualTime(t, testRevokedAdminLeavesNoTokens) }

func testRevokedAdminLeavesNoTokens(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	addAdminToken(t, configs[0].AccessFile, "former")
	addAdminToken(t, configs[0].AccessFile, "hasty")
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessObeys, "n3": apitypes.AccessObeys})
	create := func(name string) func(string) { return func(file string) { addAdminToken(t, file, name) } }
	if status := postEdit(t, nodes[2], "former", create("leaked")); status != http.StatusOK {
		t.Fatalf("with a majority: status %d", status)
	}
	// The revocation has not reached n3 yet.
	revoke(t, nodes[0], "hasty")
	if status := postEdit(t, nodes[2], "hasty", create("spare")); status == http.StatusOK || acceptsToken(t, nodes[2], "spare") {
		t.Errorf("just after the revocation: status %d", status)
	}

	for _, n := range nodes[:2] {
		if err := n.Kill(); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "the link to end", func() bool { return !nodes[2].members.Linked(n.ID()) })
	}
	if _, err := access.Revoke(configs[0].AccessFile, "former"); err != nil {
		t.Fatal(err)
	}
	if status := postEdit(t, nodes[2], "former", create("spare")); status != http.StatusServiceUnavailable {
		t.Errorf("a new token without a majority: status %d", status)
	}
	for _, name := range []string{"leaked", "old-laptop"} {
		status := postEdit(t, nodes[2], "former", func(file string) {
			if _, err := access.Revoke(file, name); err != nil {
				t.Fatal(err)
			}
		})
		if status != http.StatusOK {
			t.Errorf("the revocation of %s without a majority: status %d", name, status)
		}
	}
	nodes[0] = startNode(t, configs[0])
	waitFor(t, "the revocations to spread", func() bool {
		return !acceptsToken(t, nodes[2], "former") && !acceptsToken(t, nodes[0], "leaked")
	})
	if acceptsToken(t, nodes[0], "spare") || acceptsToken(t, nodes[2], "spare") {
		t.Error("the token of the revoked administrator works")
	}
}
