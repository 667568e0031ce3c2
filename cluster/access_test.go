package cluster

import (
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/enroll"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// A token that is created on one node works on the others, and stops working everywhere.
func TestNodesShareAccessFile(t *testing.T) {
	inVirtualTime(t, testNodesShareAccessFile)
}

func testNodesShareAccessFile(t *testing.T) {
	a := newAuthority(t)
	dir := t.TempDir()
	files := make([]string, 2)
	nodes := make([]*Node, 2)
	for i := range nodes {
		name := localName(i)
		files[i] = filepath.Join(dir, name, "access.yaml")
		if err := access.Create(files[i]); err != nil {
			t.Fatal(err)
		}
		cfg := testConfig(t)
		cfg.Name = name
		cfg.APITLS = a.node(name)
		cfg.PeerTLS = a.node(name)
		cfg.AccessFile, cfg.Expect = files[i], 2
		cfg.APITLS.ClientCAs = cfg.APITLS.RootCAs
		if i > 0 {
			cfg.Join = []string{nodes[0].GossipAddr()}
		}
		nodes[i] = startNode(t, cfg)
	}
	for _, n := range nodes {
		await(t, "the nodes to be ready", n.Ready())
	}
	secret, hash := access.NewToken()
	if err := access.PutToken(files[0],
		access.Token{Name: "web", Hash: hash, Roles: access.RoleList{access.RoleCaller}}); err != nil {
		t.Fatal(err)
	}
	secure := a.node("client")
	secure.Certificates = nil
	add := func() error {
		c, err := client.Dial(t.Context(), []string{nodes[1].Addr()}, client.WithTLS(secure), client.WithToken(secret))
		if err != nil {
			return err
		}
		defer c.Close()
		_, err = counter.Add.Call(t.Context(), c, "a", &counterpb.AddRequest{Delta: 1})
		return err
	}
	waitFor(t, "the token to work on the other node", func() bool { return add() == nil })
	if _, err := access.Revoke(files[0], "web"); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the token to be revoked on the other node", func() bool { return actors.CodeOf(add()) == actors.CodeUnauthenticated })
	if text, err := os.ReadFile(files[1]); err != nil || strings.Contains(string(text), secret) {
		t.Errorf("the other node's file: %s, %v", text, err)
	}
}

// startWithRoles starts nodes n1, n2, ... with certificates of the CA in the first one's
// directory, and an access file beside them.
func startWithRoles(t *testing.T, count int) (nodes []*Node, configs []Config) {
	t.Helper()
	home := t.TempDir()
	ca, err := certs.Create(home, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range count {
		owner := &issued{dir: home, owner: certs.NodeOwner, name: localName(i)}
		cfg := testConfig(t)
		if i > 0 {
			owner.dir = t.TempDir()
			cfg.Join = []string{nodes[0].GossipAddr()}
		}
		owner.write(t, ca)
		cfg.Expect = count
		cfg.Dir = t.TempDir()
		cfg.AccessFile = filepath.Join(owner.dir, "access.yaml")
		cfg.Certificates, err = certs.NewSource(owner.dir, certs.NodeOwner, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := access.Create(cfg.AccessFile); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, startNode(t, cfg))
		configs = append(configs, cfg)
	}
	for _, n := range nodes {
		await(t, n.Name()+" to be ready", n.Ready())
	}
	return nodes, configs
}

func revoke(t *testing.T, n *Node, name string) {
	t.Helper()
	if _, err := access.Revoke(n.cfg.AccessFile, name); err != nil {
		t.Fatal(err)
	}
	if _, err := n.ReloadAccess(); err != nil {
		t.Fatal(err)
	}
}

// awaitAccessAlert waits until a node has an alert about certificates, or does not have it.
func awaitAccessAlert(t *testing.T, n *Node, name string, want bool) {
	t.Helper()
	waitFor(t, fmt.Sprintf("the alert %s of %s to be %t", name, n.Name(), want), func() bool {
		n.certificates.Read(t.Context(), time.Now())
		return slices.ContainsFunc(n.certificates.Alerts(time.Now()), func(a api.Alert) bool { return a.Name == name }) == want
	})
}

// addNamedToken adds a token whose secret is its name.
func addNamedToken(t *testing.T, file, name string) {
	t.Helper()
	err := access.AddToken(file, access.Token{Name: name, Hash: access.HashOf(name), ReadState: true})
	if err != nil {
		t.Fatal(err)
	}
}

func acceptsToken(t *testing.T, n *Node, secret string) bool {
	_, err := n.trust.Policy.Authenticate(t.Context(), access.Credentials{Token: secret})
	return err == nil
}

// A removed node forwards calls until it stops.
func TestRemovedNodeGetsRevocations(t *testing.T) {
	inVirtualTime(t, testRemovedNodeGetsRevocations)
}

func testRemovedNodeGetsRevocations(t *testing.T) {
	nodes, configs := startWithRoles(t, 4)
	addNamedToken(t, configs[0].AccessFile, "leaked")
	waitFor(t, "the token to spread", func() bool { return acceptsToken(t, nodes[3], "leaked") })
	leave := &messages.StandRequest{Node: "n4", State: messages.StandingState_STANDING_STATE_LEAVING}
	if _, err := nodes[0].backend().Stand(t.Context(), leave); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes[:3] {
		waitFor(t, "the removal of n4", func() bool { return len(n.members.Others()) == 2 })
	}
	addNamedToken(t, configs[3].AccessFile, "own")
	revoke(t, nodes[0], "leaked")
	waitFor(t, "the revocation to reach n4", func() bool { return !acceptsToken(t, nodes[3], "leaked") })
	if slices.ContainsFunc(nodes[:3], func(n *Node) bool { return acceptsToken(t, n, "own") }) {
		t.Error("a member has adopted an edit of the removed node")
	}
	if view := nodes[3].share.Sync(t.Context()); !view.Removed {
		t.Errorf("n4 does not say that its edits reach nobody: %+v", view.Others)
	}
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessObeys, "n3": apitypes.AccessObeys, "n4": apitypes.AccessObeys})
}

func TestRevocationsInACluster(t *testing.T) {
	inVirtualTime(t, testRevocationsInACluster)
}

func testRevocationsInACluster(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	addNamedToken(t, configs[0].AccessFile, "leaked")
	waitFor(t, "the token to spread", func() bool {
		return acceptsToken(t, nodes[1], "leaked") && acceptsToken(t, nodes[2], "leaked")
	})

	// A node misses a revocation, and returns with a higher revision.
	if err := nodes[2].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	revoke(t, nodes[1], "leaked")
	addNamedToken(t, configs[2].AccessFile, "a")
	addNamedToken(t, configs[2].AccessFile, "b")
	nodes[2] = startNode(t, configs[2])
	waitFor(t, "all edits on all nodes", func() bool {
		return !slices.ContainsFunc(nodes, func(n *Node) bool { return acceptsToken(t, n, "leaked") || !acceptsToken(t, n, "b") })
	})

	// A revoked node loses its links, and its edits no longer count.
	id := nodes[2].ID()
	waitFor(t, "links", func() bool { return nodes[0].members.Linked(id) && nodes[1].members.Linked(id) })
	revoke(t, nodes[0], "n3")
	waitFor(t, "the links to end", func() bool {
		return !nodes[0].members.Linked(id) && !nodes[1].members.Linked(id) && !nodes[2].members.Linked(nodes[0].ID())
	})
	for _, other := range nodes[0].share.Sync(t.Context()).Others {
		if other.Name == "n3" && !strings.Contains(other.Reason, transport.ErrCertificateRevoked.Error()) {
			t.Errorf("an exchange with the revoked node: %+v", other)
		}
	}
	testnodes.BlockPort(t, nodes[2].Addr()) // the alert must not need it
	nodes[0].certificates.Read(t.Context(), time.Now())
	awaitAccessAlert(t, nodes[0], "certificate_revoked", true)
	// The others have no majority without each other now.
	waitFor(t, "a stop to wait for n3", func() bool {
		names, err := nodes[0].StopBlockers(t.Context())
		return err == nil && slices.Equal(names, []string{"n3"})
	})
}

func TestRevokedNameCannotJoin(t *testing.T) {
	inVirtualTime(t, testRevokedNameCannotJoin)
}

func testRevokedNameCannotJoin(t *testing.T) {
	nodes, _ := startWithRoles(t, 1)
	revoke(t, nodes[0], "n2")
	others := nodes[0].trust.Transport()
	defer others.CloseIdleConnections()
	response, err := (&http.Client{Transport: others}).Post("https://"+nodes[0].Addr()+enroll.TokensPath,
		"application/json", strings.NewReader(`{"ttl_ms":600000,"uses":1}`))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var view enroll.TokenView
	if err := json.NewDecoder(response.Body).Decode(&view); err != nil {
		t.Fatal(err)
	}
	token, err := enroll.ParseToken(view.Token)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"n2", "N2"} {
		_, err := enroll.Join(t.Context(), token, enroll.Options{Dir: t.TempDir(), Name: name})
		if err == nil || !strings.Contains(err.Error(), "revoked in the access file") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if joined, err := enroll.Join(t.Context(), token, enroll.Options{Dir: t.TempDir()}); err != nil || joined.Name != "n3" {
		t.Errorf("without a name: %+v, %v", joined, err)
	}
}

func TestExpiredCertificates(t *testing.T) {
	inVirtualTime(t, testExpiredCertificates)
}

func testExpiredCertificates(t *testing.T) {
	nodes, _ := startWithRoles(t, 2)
	ca, err := certs.Open(nodes[0].cfg.Certificates.Dir())
	if err != nil {
		t.Fatal(err)
	}
	expire := func(n *Node) {
		t.Helper()
		n.watchingCertificates.stop() // the test renews instead
		pair, err := ca.Renew(n.trust.Certificate(), -time.Minute)
		if err == nil {
			err = pair.Write(n.cfg.Certificates.Dir(), certs.NodeOwner)
		}
		if _, reload := n.cfg.Certificates.Reload(); err != nil || reload != nil {
			t.Fatal(err, reload)
		}
	}
	nodes[1].watchingCertificates.stop()
	expire(nodes[0])
	nodes[1].certificates.Read(t.Context(), time.Now().Add(time.Hour)) // late enough to read them all again
	for _, n := range nodes {
		awaitAccessAlert(t, n, "certificate_expired", true)
	}
	nodes[0].certificates.Renew(t.Context())
	for _, n := range nodes {
		awaitAccessAlert(t, n, "certificate_expired", false)
	}
}

// The kubelet has no certificate.
func TestProbesWithoutCertificate(t *testing.T) {
	inVirtualTime(t, testProbesWithoutCertificate)
}

func testProbesWithoutCertificate(t *testing.T) {
	a := newAuthority(t)
	ca, err := certs.Create(t.TempDir(), certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	fromFiles := testConfig(t)
	fixed := testConfig(t)
	fromFiles.Certificates = issue(t, ca, certs.NodeOwner, "n1").source
	fixed.APITLS = a.node("n1")
	fixed.APITLS.ClientCAs, fixed.APITLS.ClientAuth = fixed.APITLS.RootCAs, tls.RequireAndVerifyClientCert
	for _, cfg := range []Config{fromFiles, fixed} {
		n := startNode(t, cfg)
		await(t, "the node to be ready", n.Ready())
		stranger := &http.Client{
			Transport: &http.Transport{
				DialContext: sched.Dial, TLSClientConfig: &tls.Config{RootCAs: n.trust.CurrentAPI().RootCAs}, DisableKeepAlives: true,
			},
		}
		for path, want := range map[string]int{
			"/healthz": 200, "/readyz": 200, "/readyz?verbose": 401, "/": 401, "/assets/a.js": 401,
			"/v1/status": 401, "/v1/join": 401, "/v1/link": 401, "/v1/actors/counter/a": 401,
		} {
			response, err := stranger.Get("https://" + n.Addr() + path)
			if err != nil {
				t.Fatal(err)
			}
			response.Body.Close()
			if response.StatusCode != want {
				t.Errorf("%s: got %s, want %d", path, response.Status, want)
			}
		}
	}
}
