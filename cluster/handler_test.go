package cluster

import (
	"bufio"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/messages"
)

// embed serves a node at the root of a program's own server, and under two prefixes.
func embed(t *testing.T, n *Node, secure *tls.Config) *httptest.Server {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle("/", n.Handler())
	mux.Handle("/actors/", http.StripPrefix("/actors", n.Handler()))
	mux.Handle("/slash/", http.StripPrefix("/slash/", n.Handler()))
	server := httptest.NewUnstartedServer(mux)
	t.Cleanup(server.Close)
	server.TLS = secure
	if secure != nil {
		server.StartTLS()
		return server
	}
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	return server
}

// fetch sends a GET, or a POST if there is a body. headers are pairs of names and values.
func fetch(t *testing.T, c *http.Client, url, body string, headers ...string) (int, string) {
	t.Helper()
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(within(t, patience), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := c.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

func TestHandlerServesTheAPI(t *testing.T) {
	t.Parallel()
	n := startNode(t, testConfig(t))
	await(t, "the node to be ready", n.Ready())
	server := embed(t, n, nil)
	h2c := &http.Transport{Protocols: new(http.Protocols)}
	h2c.Protocols.SetUnencryptedHTTP2(true)
	defer h2c.CloseIdleConnections()
	for _, prefix := range []string{"", "/actors", "/slash"} {
		base := server.URL + prefix
		if status, text := fetch(t, server.Client(), base+"/v1/actors/counter/a%2Fb/Add", `{"delta":1}`); status != 200 {
			t.Errorf("a call under %q: %d %s", prefix, status, text)
		}
		if status, text := fetch(t, server.Client(), base+"/", "", "Accept", "text/html"); status != 200 ||
			!strings.Contains(text, `src="./assets/`) {
			t.Errorf("the dashboard under %q: %d %.300s", prefix, status, text)
		}
		if status, _ := fetch(t, server.Client(), base+"/assets/licenses.txt", ""); status != 200 {
			t.Errorf("a file of the dashboard under %q: %d", prefix, status)
		}
		if status, _ := fetch(t, server.Client(), base+"/v1/actors/counter/a/Add", `{}`, "Origin", "https://other.example"); status != 403 {
			t.Errorf("a call of another site's page under %q: %d", prefix, status)
		}
		for _, protocol := range []connect.ClientOption{connect.WithGRPC(), connect.WithProtoJSON()} {
			read := connect.NewClient[messages.ReadRequest, messages.ReadResponse](&http.Client{Transport: h2c},
				base+"/ringmaster.ActorService/Read", protocol)
			_, err := read.CallUnary(within(t, patience), connect.NewRequest(&messages.ReadRequest{Kind: "counter", Key: "a/b"}))
			if err != nil {
				t.Errorf("an RPC under %q: %v", prefix, err)
			}
		}
	}
	c, err := client.Dial(t.Context(), []string{server.Listener.Addr().String()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got, err := counter.Add.Call(t.Context(), c, "a/b", &counterpb.AddRequest{Delta: 1}); err != nil || got.GetValue() != 4 {
		t.Errorf("the Go client: got %v, %v, want 4", got, err)
	}
}

func TestHandlerEndsWithTheNode(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]func(*Node) error{"Stop": func(n *Node) error { return n.Stop(t.Context()) }, "Kill": (*Node).Kill} {
		cfg := testConfig(t)
		cfg.Behaviors = append(cfg.Behaviors, room.Behavior())
		n := startNode(t, cfg)
		await(t, "the node to be ready", n.Ready())
		server := embed(t, n, nil)
		server.Client().Timeout = patience
		actor := server.URL + "/actors/v1/actors/room/hall"
		watch, err := server.Client().Get(actor + "/watch")
		if err != nil {
			t.Fatal(err)
		}
		fetch(t, server.Client(), actor+"/Join", `{"member":"ann"}`)
		fetch(t, server.Client(), actor+"/Post", `{"author":"ann","text":"hello"}`)
		lines := bufio.NewScanner(watch.Body)
		for !strings.Contains(lines.Text(), `"hello"`) {
			if !lines.Scan() {
				t.Fatalf("the watch ended without the event: %s, %v", watch.Status, lines.Err())
			}
		}
		if err := stop(n); err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, watch.Body); err != nil {
			t.Errorf("the watch after %s: %v", name, err)
		}
		watch.Body.Close()
		for _, url := range []string{actor, server.URL + "/healthz", server.URL + "/metrics"} {
			if status, text := fetch(t, server.Client(), url, ""); status != 503 || !strings.Contains(text, `"unavailable"`) {
				t.Errorf("%s after %s: %d %s", url, name, status, text)
			}
		}
	}
}

func TestStopWaitsForCallsOfTheHandler(t *testing.T) {
	t.Parallel()
	entered := make(chan struct{})
	release := make(chan struct{})
	wait := actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("gate", "Wait")
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{actors.Define("gate",
		actors.On(wait, func(*actors.Tx[*emptypb.Empty], *emptypb.Empty) (*emptypb.Empty, error) {
			close(entered)
			<-release
			return &emptypb.Empty{}, nil
		}))}
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	server := embed(t, n, nil)
	answered := make(chan int, 1)
	stopped := make(chan error, 1)
	go func() {
		w := httptest.NewRecorder()
		n.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v1/actors/gate/a/Wait", strings.NewReader("{}")))
		answered <- w.Code
	}()
	await(t, "the call to begin", entered)
	go func() { stopped <- n.Stop(t.Context()) }()
	waitFor(t, "new requests to be refused", func() bool {
		status, _ := fetch(t, server.Client(), server.URL+"/healthz", "")
		return status == http.StatusServiceUnavailable
	})
	close(release)
	status := await(t, "the answer", answered)
	if err := await(t, "Stop", stopped); status != http.StatusOK || err != nil {
		t.Errorf("the pending call got status %d, and Stop returned %v", status, err)
	}
}

// clientWith returns a client that trusts a node's CA and has an admin's certificate of a CA.
func clientWith(t *testing.T, cfg Config, ca *certs.Authority) *http.Client {
	t.Helper()
	dir := t.TempDir()
	pair, err := ca.Client("ada", []string{access.RoleAdmin}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := pair.Write(dir, certs.ClientOwner); err != nil {
		t.Fatal(err)
	}
	own, err := tls.LoadX509KeyPair(dir+"/client.crt", dir+"/client.key")
	if err != nil {
		t.Fatal(err)
	}
	secure := &tls.Config{RootCAs: cfg.Certificates.Config().RootCAs, Certificates: []tls.Certificate{own}}
	return &http.Client{Transport: &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}}
}

func TestHandlerKeepsAccessControl(t *testing.T) {
	t.Parallel()
	nodes, configs := startWithRoles(t, 1)
	cfg := configs[0]
	ca, err := certs.Open(cfg.Certificates.Dir())
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := certs.Create(t.TempDir(), certs.Options{})
	if err != nil {
		t.Fatal(err)
	}
	secret, hash := access.NewToken()
	if err := access.PutToken(cfg.AccessFile,
		access.Token{Name: "web", Hash: hash, Roles: access.RoleList{access.RoleCaller}}); err != nil {
		t.Fatal(err)
	}
	if _, err := nodes[0].ReloadAccess(); err != nil {
		t.Fatal(err)
	}
	withoutRoles := testConfig(t)
	withoutRoles.Certificates = cfg.Certificates
	open := startNode(t, withoutRoles)
	await(t, "the node to be ready", open.Ready())

	// The program's server also trusts a CA that the nodes do not.
	wide := cfg.Certificates.Config().Clone()
	wide.ClientAuth = tls.VerifyClientCertIfGiven
	wide.ClientCAs = wide.ClientCAs.Clone()
	wide.ClientCAs.AddCert(foreign.Certificate())
	admin := clientWith(t, cfg, ca)
	outsider := clientWith(t, cfg, foreign)
	plain := embed(t, nodes[0], nil).URL
	secure := embed(t, nodes[0], wide).URL
	openPlain := embed(t, open, nil).URL
	openSecure := embed(t, open, wide).URL
	const call, administer = "/actors/v1/actors/counter/a/Add", "/actors/v1/upgrade/finalize"
	for _, test := range []struct {
		about      string
		client     *http.Client
		url, token string
		want       int
	}{
		{"no credentials", admin, plain + call, "", 401},
		{"a wrong token", admin, plain + call, "wrong", 401},
		{"a caller's token", admin, plain + call, secret, 200},
		{"a caller that administers", admin, plain + administer, secret, 403},
		{"a certificate", admin, secure + call, "", 200},
		{
			"the node's TLS configuration", admin,
			embed(t, nodes[0], cfg.Certificates.Server(tls.VerifyClientCertIfGiven)).URL + call, "", 200,
		},
		{"a foreign certificate", outsider, secure + call, "", 401},
		{"a foreign certificate and a token", outsider, secure + call, secret, 200},
		{"no roles, no certificate", admin, openPlain + call, "", 401},
		{"no roles, a certificate", admin, openSecure + call, "", 200},
		{"no roles, a foreign certificate", outsider, openSecure + call, "", 401},
	} {
		var headers []string
		if test.token != "" {
			headers = []string{"Authorization", "Bearer " + test.token}
		}
		if status, text := fetch(t, test.client, test.url, `{"delta":1}`, headers...); status != test.want {
			t.Errorf("%s: got %d %s, want %d", test.about, status, text, test.want)
		}
	}
}
