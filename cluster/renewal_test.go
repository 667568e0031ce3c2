package cluster

import (
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/internal/trust"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// TestNodesGetNewCertificatesFromTheCA changes the CA on the node that has its key. The other
// node has no files from an operator.
func TestNodesGetNewCertificatesFromTheCA(t *testing.T) {
	inVirtualTime(t, testNodesGetNewCertificatesFromTheCA)
}

func testNodesGetNewCertificatesFromTheCA(t *testing.T) {
	home := t.TempDir()
	ca, err := certs.Create(home, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	first := &issued{dir: home, owner: certs.NodeOwner, name: "n1"}
	first.write(t, ca)
	first.source, err = certs.NewSource(home, certs.NodeOwner, nil)
	if err != nil {
		t.Fatal(err)
	}
	second := issue(t, ca, certs.NodeOwner, "n2")
	var nodes []*Node
	for _, owner := range []*issued{first, second} {
		cfg := testConfig(t)
		cfg.Certificates, cfg.Expect = owner.source, 2
		if len(nodes) > 0 {
			cfg.Join = []string{nodes[0].GossipAddr()}
		}
		nodes = append(nodes, startNode(t, cfg))
	}
	for _, n := range nodes {
		await(t, n.Name()+" to be ready", n.Ready())
	}
	if renewalClient(nodes[0]) != nil {
		t.Error("the node with the CA's key asks others for certificates")
	}
	nodes[1].watchingCertificates.stop() // the test asks instead
	client := renewalClient(nodes[1])
	renew := func(want bool) {
		t.Helper()
		changed, err := client.Renew(t.Context())
		if err != nil || changed != want {
			t.Fatalf("Renew: %t, %v; want %t", changed, err, want)
		}
		if _, err := second.source.Reload(); err != nil {
			t.Fatal(err)
		}
	}
	renew(false)
	ca, err = certs.Rotate(home, certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	renew(true)
	first.renew(t, ca)
	renew(false)
	ca, err = certs.FinishRotation(home)
	if err != nil {
		t.Fatal(err)
	}
	first.renew(t, ca)
	renew(true)
	if got, err := certs.Read(filepath.Join(second.dir, certs.CAFile)); err != nil || len(got) != 1 || !got[0].Equal(ca.Certificate()) {
		t.Errorf("the other node trusts %d CAs, %v; want the new one", len(got), err)
	}

	// A client may see the CAs, but gets no certificate.
	app := issue(t, ca, certs.ClientOwner, "n2")
	stranger := &http.Client{Transport: &http.Transport{
		DialContext: sched.Dial, TLSClientConfig: app.source.Config(), DisableKeepAlives: true,
	}}
	request, _, err := certs.Request("n2")
	if err != nil {
		t.Fatal(err)
	}
	body := `{"request":"` + strings.ReplaceAll(string(request), "\n", `\n`) + `"}`
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+nodes[0].Addr()+renewal.Path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := stranger.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if text, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusForbidden {
		t.Errorf("a client asked for a node's certificate: %s %s, %v; want it rejected", response.Status, text, err)
	}
	client = renewalClient(nodes[1])
	client.Members = func() []string { return []string{nodes[1].Addr()} }
	if _, err := client.Renew(t.Context()); !errors.Is(err, renewal.ErrNoIssuer) {
		t.Errorf("Renew without a node that has the CA's key: %v, want ErrNoIssuer", err)
	}
}

func renewalClient(n *Node) *renewal.Client {
	return trust.RenewalClient(n.trust, n.self, n.members.Table)
}
