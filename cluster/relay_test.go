package cluster

import (
	"bufio"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/renewal"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// A relayCaller sends requests for a target to the port of another node.
type relayCaller struct {
	t             *testing.T
	entry, target *Node
	tls           *tls.Config
	header        map[string]string
}

func (c relayCaller) withToken(token string) relayCaller {
	c.header = map[string]string{"Authorization": "Bearer " + token}
	return c
}

func (c relayCaller) open(method, path string) *http.Response {
	c.t.Helper()
	scheme := map[bool]string{false: "http://", true: "https://"}[c.tls != nil]
	url := scheme + c.entry.Addr() + apitypes.NodesPath + c.target.ID() + path
	r, err := http.NewRequestWithContext(c.t.Context(), method, url, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	for name, value := range c.header {
		r.Header.Set(name, value)
	}
	response, err := (&http.Transport{DialContext: sched.Dial, TLSClientConfig: c.tls, DisableKeepAlives: true}).RoundTrip(r)
	if err != nil {
		c.t.Fatal(err)
	}
	return response
}

// want checks the status of a response, whether the target has sent it, and a part of its body.
func (c relayCaller) want(request string, status int, delivery, part string) []byte {
	c.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	response := c.open(method, path)
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	got := response.Header.Values(apitypes.HeaderDelivery)
	if response.StatusCode != status || !slices.Equal(got, []string{delivery}) || !strings.Contains(string(body), part) {
		c.t.Errorf("%s: %d, %s, %.300s; want %d, %s, %s", request, response.StatusCode, got, body, status, delivery, part)
	}
	return body
}

func clientWithRole(t *testing.T, ca *certs.Authority, name, role string) *tls.Config {
	t.Helper()
	dir := t.TempDir()
	pair, err := ca.Client(name, []string{role}, 0)
	if err == nil {
		err = pair.Write(dir, certs.ClientOwner)
	}
	if err == nil {
		err = certs.WriteFile(filepath.Join(dir, certs.CAFile), ca.Roots())
	}
	config, loadErr := certs.Load(dir, certs.ClientOwner)
	if err != nil || loadErr != nil {
		t.Fatal(err, loadErr)
	}
	return config
}

func TestRelayKeepsItsCaller(t *testing.T) { inVirtualTime(t, testRelayKeepsItsCaller) }

func testRelayKeepsItsCaller(t *testing.T) {
	nodes, configs := startWithRoles(t, 3)
	testnodes.BlockPort(t, nodes[1].Addr())
	ca, err := certs.Open(configs[0].Certificates.Dir())
	if err != nil {
		t.Fatal(err)
	}
	as := func(config *tls.Config) relayCaller {
		return relayCaller{t: t, entry: nodes[0], target: nodes[1], tls: config}
	}
	admin := as(clientWithRole(t, ca, "root", access.RoleAdmin))
	viewer := as(clientWithRole(t, ca, "vera", access.RoleViewer))
	nobody := as(&tls.Config{RootCAs: admin.tls.RootCAs})

	viewer.want("GET /v1/status", 200, apitypes.Delivered, nodes[1].ID())
	viewer.want("GET /v1/access", 200, apitypes.Delivered, `"vera"`)
	viewer.want("POST /v1/work/pause", 403, apitypes.Delivered, "vera needs")
	nobody.want("GET /v1/status", 401, apitypes.DeliveryRefused, "")
	nobody.want("GET /healthz", 401, apitypes.DeliveryRefused, "")
	viewer.want("GET "+apitypes.NodesPath+nodes[2].ID()+"/v1/status", 404, apitypes.Delivered, "")
	admin.want("POST /v1/work/resume", 200, apitypes.Delivered, "")
	var log apitypes.AuditView
	_ = json.Unmarshal(admin.want("GET /v1/audit", 200, apitypes.Delivered, ""), &log)
	if !slices.ContainsFunc(log.Entries, func(e access.Entry) bool { return e.Identity == "root" && e.Result == access.ResultOK }) {
		t.Errorf("the target's audit log lacks the caller: %+v", log.Entries)
	}

	// Only a node can vouch for a certificate, and only in a tunnel.
	claims := map[string]string{
		"Ringmaster-Client-Address":     "192.0.2.1:1",
		"Ringmaster-Client-Certificate": base64.StdEncoding.EncodeToString(admin.tls.Certificates[0].Certificate[0]),
		access.HeaderIdentity:           `{"name":"root","roles":["admin"]}`,
	}
	for _, target := range nodes[:2] {
		relayCaller{t, nodes[0], target, viewer.tls, claims}.want("GET /v1/access", 200, apitypes.Delivered, `"vera"`)
	}
	relayCaller{t, nodes[0], nodes[0], nobody.tls, claims}.want("GET /v1/access", 401, apitypes.Delivered, "")
	// A certificate that is vouched for gets no new one.
	member := relayCaller{t, nodes[2], nodes[0], configs[1].Certificates.Config(), nil}
	member.want("POST "+renewal.Path, 403, apitypes.Delivered, "only members")

	// A token goes before a certificate.
	addAdminToken(t, configs[0].AccessFile, "tom")
	wantSync(t, nodes[0], map[string]string{"n2": apitypes.AccessObeys, "n3": apitypes.AccessObeys})
	viewer.withToken("tom").want("GET /v1/access", 200, apitypes.Delivered, `"tom"`)
	admin.withToken("guessed").want("GET /v1/status", 401, apitypes.DeliveryRefused, "")

	// A revocation ends a stream.
	stream := viewer.open(http.MethodGet, "/v1/events/watch")
	defer stream.Body.Close()
	if _, err := bufio.NewReader(stream.Body).ReadString('\n'); err != nil || stream.StatusCode != http.StatusOK {
		t.Fatalf("the start of a stream: %s, %v", stream.Status, err)
	}
	revoke(t, nodes[1], "vera")
	_, _ = io.Copy(io.Discard, stream.Body)
	refused := viewer.open(http.MethodGet, "/v1/status")
	refused.Body.Close()
	if refused.StatusCode != http.StatusUnauthorized {
		t.Errorf("a revoked caller: %s", refused.Status)
	}

	_ = nodes[1].Kill()
	admin.want("POST /v1/work/pause", 503, apitypes.DeliveryFailed, "n2 is down or unreachable")
}

func TestRelayWithoutTLS(t *testing.T) {
	for _, tokens := range []bool{false, true} {
		t.Run(map[bool]string{false: "insecure", true: "tokens"}[tokens], func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { testRelayWithoutTLS(t, tokens) })
		})
	}
}

func testRelayWithoutTLS(t *testing.T, tokens bool) {
	cfg := testConfig(t)
	cfg.Expect = 2
	if tokens {
		cfg.AccessFile = filepath.Join(t.TempDir(), "access.yaml")
		grant := access.Grant{Roles: access.RoleList{access.RoleViewer}}
		if err := errors.Join(access.Create(cfg.AccessFile),
			access.AddToken(cfg.AccessFile, access.Token{Name: "vera", Hash: access.HashOf("vera"), Grant: grant})); err != nil {
			t.Fatal(err)
		}
	}
	cfg.Name = "n1"
	entry := startNode(t, cfg)
	cfg.Name = "n2"
	cfg.Join = []string{entry.GossipAddr()}
	c := relayCaller{t: t, entry: entry, target: startNode(t, cfg)}
	await(t, "n1 to be ready", entry.Ready())
	await(t, "n2 to be ready", c.target.Ready())
	if tokens {
		// The nodes have a token of their own, which a relay must not add.
		c.want("GET /v1/status", 401, apitypes.DeliveryRefused, "")
		c = c.withToken("vera")
		c.want("GET /v1/access", 200, apitypes.Delivered, `"vera"`)
		c.want("POST /v1/work/pause", 403, apitypes.Delivered, "vera needs")
	} else {
		c.want("GET /v1/actors/counter/a%2Fb", 404, apitypes.Delivered, "counter/a/b does not exist")
		c.header = map[string]string{"Origin": "https://elsewhere.example"}
		c.want("POST /v1/work/pause", 403, apitypes.DeliveryRefused, "cross-origin")
		c.header = map[string]string{apitypes.HeaderForNode: c.target.ID()}
		c.want("GET /v1/status", 421, apitypes.DeliveryRefused, "another node")
		c.header = nil
	}
	c.want("GET /v1/status", 200, apitypes.Delivered, `"node_id":"`+c.target.ID())

	stranger := startNode(t, testConfig(t))
	c.target = stranger
	c.want("GET /v1/status", 503, apitypes.DeliveryFailed, "knows no node")
}
