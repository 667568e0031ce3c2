package api_test

import (
	"context"
	"encoding/base64"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

// guardedNode is a server with access rules.
type guardedNode struct {
	*node
	policy      *access.Policy
	file, audit string
}

func startGuarded(t *testing.T, changes ...func(*api.Config)) *guardedNode {
	t.Helper()
	dir := t.TempDir()
	g := &guardedNode{file: filepath.Join(dir, "access.yaml"), audit: filepath.Join(dir, "audit.log")}
	g.rules(t, "caller")
	var err error
	g.policy, err = access.New(access.Config{File: g.file})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.policy.Close)
	audit, err := access.OpenAuditLog(g.audit, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = audit.Close() })
	g.node = start(t, func(c *api.Config) {
		c.Access, c.Audit = g.policy, audit
		for _, change := range changes {
			change(c)
		}
	})
	return g
}

// rules writes an access file. The secret of each token is its name.
func (g *guardedNode) rules(t *testing.T, webRole string) {
	t.Helper()
	text := "tokens:\n"
	for _, token := range []struct{ name, rights string }{
		{"web", "role: " + webRole + ", kinds: [counter], methods: [Add]"},
		{"viewer", "role: viewer"},
		{"caller", "role: caller"},
		{"operator", "role: operator"},
		{"admin", "role: admin"},
	} {
		text += "  - {name: " + token.name + ", hash: \"" + access.HashOf(token.name).String() + "\", " + token.rights + "}\n"
	}
	if err := os.WriteFile(g.file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestRolesOverHTTP(t *testing.T) {
	g := startGuarded(t)
	tokens := []string{"nobody", "web", "viewer", "caller", "operator", "admin"}
	for _, test := range []struct{ method, path, body, allowed string }{
		{"GET", "/healthz", "", "nobody web viewer caller operator admin"},
		{"GET", "/readyz", "", "nobody web viewer caller operator admin"},
		{"GET", "/readyz?verbose", "", "viewer operator admin"},
		{"GET", "/", "", "web viewer caller operator admin"},
		{"GET", "/v1/access", "", "web viewer caller operator admin"},
		{"GET", "/v1/nothing", "", "web viewer caller operator admin"},
		{"GET", "/v1/status", "", "viewer operator admin"},
		{"HEAD", "/metrics", "", "viewer operator admin"},
		{"GET", "/v1/actors/counter", "", "viewer operator admin"},
		{"GET", "/v1/actors/counter?%77here=", "", "admin"},
		{"GET", "/v1/counts", "", "viewer operator admin"},
		{"GET", "/v1/indexes?kind=none", "", "viewer operator admin"},
		{"GET", "/v1/actors/counter/a", "", "admin"},
		{"GET", "/v1/actors/counter/a/watch?from=nonsense", "", "admin"},
		{"POST", "/v1/actors/counter/a/Add", `{"delta":1}`, "web caller admin"},
		{"POST", "/v1/actors/counter/a/Get", "", "caller admin"},
		{"POST", "/v1/actors/register/a/Read", "", "caller admin"},
		{"DELETE", "/v1/actors/counter/b", "", "caller admin"},
		{"POST", "/v1/members/n9/drain", "", "operator admin"},
		{"POST", "/v1/rebalance/cancel", "", "operator admin"},
	} {
		for _, token := range tokens {
			got := g.do(test.method, test.path, test.body, "Authorization", "Bearer "+token)
			want := http.StatusForbidden
			if token == "nobody" {
				want = http.StatusUnauthorized
			}
			denied := got.status == http.StatusForbidden || got.status == http.StatusUnauthorized
			if slices.Contains(strings.Fields(test.allowed), token) == denied || (denied && got.status != want) {
				t.Errorf("%s %s as %s: status %d %s", test.method, test.path, token, got.status, got.body)
			}
		}
	}
	for _, header := range []string{"Basic YTpi", "admin", "Bearer", "Bearer admin x"} {
		got := g.do("GET", "/v1/status", "", "Authorization", header)
		if got.status != http.StatusUnauthorized || strings.Contains(got.body, "admin") {
			t.Errorf("Authorization: %s: %+v", header, got)
		}
	}
	log, err := os.ReadFile(g.audit)
	if err != nil || !strings.Contains(string(log), `"identity":"operator","address":"127.0.0.1:`) ||
		!strings.Contains(string(log), `"action":"drain","target":"n9"`) {
		t.Errorf("audit log: %v\n%s", err, log)
	}
	if got := g.do("GET", "/v1/audit", "", "Authorization", "Bearer viewer"); got.status != http.StatusForbidden {
		t.Errorf("a viewer reads the audit log: %+v", got)
	}
	actions := decode[api.AuditView](t, g.do("GET", "/v1/audit?since=1h", "", "Authorization", "Bearer operator"))
	if len(actions.Entries) != 5 || actions.Entries[0].Identity != "admin" || actions.Entries[0].Target != "counter/b" ||
		actions.Entries[1].Identity != "operator" || actions.Entries[1].Action != "drain" {
		t.Errorf("actions: %+v", actions)
	}
}

// Without roles, the history has the actions, too.
func TestAuditWithoutRoles(t *testing.T) {
	log, err := access.OpenAuditLog("", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	n := start(t, func(c *api.Config) { c.Audit = log })
	n.do("POST", "/v1/members/n9/drain", "")
	got := decode[api.AuditView](t, n.do("GET", "/v1/audit", ""))
	if len(got.Entries) != 1 || got.Entries[0].Action != "drain" ||
		got.Entries[0].Target != "n9" || got.Entries[0].Result != access.ResultFailed {
		t.Errorf("got %+v", got)
	}
}

func TestRolesOverRPC(t *testing.T) {
	g := startGuarded(t)
	for _, protocol := range []connect.ClientOption{connect.WithGRPCWeb(), connect.WithProtoJSON()} {
		c := connect.NewClient[messages.InvokeRequest, messages.InvokeResponse](g.client,
			"http://"+g.addr+"/ringmaster.ActorService/Invoke", protocol)
		for _, test := range []struct {
			token, kind, method string
			want                connect.Code
		}{
			{"web", "counter", "Add", 0},
			{"web", "counter", "Get", connect.CodePermissionDenied},
			{"web", "register", "Read", connect.CodePermissionDenied},
			{"viewer", "counter", "Add", connect.CodePermissionDenied},
			{"nobody", "counter", "Add", connect.CodeUnauthenticated},
		} {
			request := connect.NewRequest(&messages.InvokeRequest{Kind: test.kind, Key: "a", Method: test.method})
			request.Header().Set("Authorization", "Bearer "+test.token)
			_, err := c.CallUnary(t.Context(), request)
			if (err == nil) != (test.want == 0) || (err != nil && connect.CodeOf(err) != test.want) {
				t.Errorf("%s, %s.%s: got %v, want %v", test.token, test.kind, test.method, err, test.want)
			}
		}
	}
	read := connect.NewClient[messages.ReadRequest, messages.ReadResponse](g.client, "http://"+g.addr+"/ringmaster.ActorService/Read")
	request := connect.NewRequest(&messages.ReadRequest{Kind: "counter", Key: "a"})
	request.Header().Set("Authorization", "Bearer caller")
	if _, err := read.CallUnary(t.Context(), request); connect.CodeOf(err) != connect.CodePermissionDenied {
		t.Errorf("a caller reads a state: %v", err)
	}
}

func TestRolesOnLinks(t *testing.T) {
	g := startGuarded(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := client.Dial(ctx, []string{g.addr}, client.WithToken("nobody")); actors.CodeOf(err) != actors.CodeUnauthenticated {
		t.Errorf("an unknown token: %v", err)
	}
	c, err := client.Dial(ctx, []string{g.addr}, client.WithToken("web"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := counter.Add.Call(ctx, c, "a", &counterpb.AddRequest{Delta: 1}); err != nil {
		t.Error(err)
	}
	if _, err := counter.Get.Call(ctx, c, "a", &counterpb.GetRequest{}); actors.CodeOf(err) != actors.CodeForbidden {
		t.Errorf("another method: %v", err)
	}
	if _, err := register.Read.Call(ctx, c, "a", &registerpb.ReadRequest{}); actors.CodeOf(err) != actors.CodeForbidden {
		t.Errorf("another kind: %v", err)
	}
	// A new role applies to the open link.
	g.rules(t, "viewer")
	if _, err := g.policy.Reload(); err != nil {
		t.Fatal(err)
	}
	for err == nil {
		_, err = counter.Add.Call(ctx, c, "a", &counterpb.AddRequest{Delta: 1})
	}
	if actors.CodeOf(err) != actors.CodeForbidden {
		t.Errorf("after the role changed: %v", err)
	}
}

func TestChallenges(t *testing.T) {
	g := startGuarded(t)
	for header, want := range map[string]string{
		"":              `Bearer realm="ringmaster"`,
		"Basic YTpi":    `Bearer realm="ringmaster"`,
		"Bearer nobody": `Bearer realm="ringmaster", error="invalid_token"`,
		"bearer caller": `Bearer realm="ringmaster", error="insufficient_scope"`,
		"Bearer viewer": "",
	} {
		if got := g.do("GET", "/v1/status", "", "Authorization", header).header.Get("WWW-Authenticate"); got != want {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

func TestIssuerDownIsNotTheTokensFault(t *testing.T) {
	g := startGuarded(t)
	issuer := httptest.NewServer(http.NotFoundHandler())
	defer issuer.Close()
	g.reload(t, "oidc: [{issuer: '"+issuer.URL+"', audience: a, grants: [{value: a, role: admin}]}]")
	part := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) + "." }
	got := g.do("GET", "/v1/status", "", "Authorization", "Bearer "+part(`{"alg":"RS256"}`)+part(`{"iss":"`+issuer.URL+`"}`)+"AA")
	if got.status != http.StatusServiceUnavailable || got.header.Get("Retry-After") == "" {
		t.Errorf("got %+v", got)
	}
}

func (g *guardedNode) reload(t *testing.T, text string) {
	t.Helper()
	if err := os.WriteFile(g.file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := g.policy.Reload(); err != nil {
		t.Fatal(err)
	}
}

func TestWatchEndsWithoutItsKind(t *testing.T) {
	g := startGuarded(t)
	rules := `tokens: [{name: a, hash: "` + access.HashOf("a").String() + `", role: admin, kinds: [KIND]}]`
	g.reload(t, strings.Replace(rules, "KIND", "counter", 1))
	response, err := access.Client(g.client.Transport, "a").Get("http://" + g.addr + "/v1/actors/counter/watch")
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatal(response, err)
	}
	defer response.Body.Close()
	g.reload(t, strings.Replace(rules, "KIND", "register", 1))
	if _, err := io.ReadAll(response.Body); err != nil {
		t.Error(err)
	}
}

func TestHealthWatchNeedsNoToken(t *testing.T) {
	t.Parallel()
	var draining atomic.Bool
	g := startGuarded(t)
	g.engine.view = func(s *api.Status) { s.Draining = draining.Load() }
	events := grpchealth.NewClient(g.client, "http://"+g.addr, connect.WithGRPCWeb()).Watch(t.Context(), &grpchealth.CheckRequest{})
	for _, want := range []grpchealth.Status{grpchealth.StatusServing, grpchealth.StatusNotServing} {
		if got := <-events; got.Err != nil || got.Response.Status != want {
			t.Fatalf("got %+v, want %v", got, want)
		}
		draining.Store(true)
	}
}

// oneUpdate is a dashboard whose stream has one message.
type oneUpdate struct {
	status *api.Status
	update string
}

func (d oneUpdate) Watch(string) (<-chan []byte, func()) {
	updates := make(chan []byte, 1)
	updates <- []byte(d.update)
	close(updates)
	return updates, func() {}
}

func (d oneUpdate) Report(context.Context) (*api.NodeReport, error) {
	return &api.NodeReport{Status: new(*d.status)}, nil
}

func TestPanicTextsNeedReadState(t *testing.T) {
	failing := []api.PartitionStatus{{Troubled: []api.FailingActor{{Actor: "counter/a", Reason: "Add panicked: secret"}}}}
	g := startGuarded(t, func(c *api.Config) {
		c.Dashboard = oneUpdate{
			&api.Status{Partitions: failing},
			"id: a-1\nevent: delta\ndata: " + `{"seq":1,"failing":[{"actor":"counter/a","reason":"Add panicked: secret"}]}` + "\n\n",
		}
	})
	g.engine.view = func(s *api.Status) { s.Partitions = failing }
	for _, path := range []string{"/v1/status", "/v1/dashboard/node", "/v1/dashboard/watch"} {
		for _, token := range []string{"viewer", "operator", "admin"} {
			got := g.do("GET", path, "", "Authorization", "Bearer "+token)
			if !strings.Contains(got.body, "Add panicked: ") || strings.Contains(got.body, "secret") != (token == "admin") {
				t.Errorf("%s as %s: %s", path, token, got.body)
			}
		}
	}
}

func TestPauseForBackupNeedsReadState(t *testing.T) {
	g := startGuarded(t, func(c *api.Config) { c.Operations = struct{ api.Operations }{} })
	if got := g.do("POST", api.BackupHoldPath, "{}", "Authorization", "Bearer operator"); got.status != http.StatusForbidden {
		t.Errorf("got %+v", got)
	}
}

// The audit log has an operator's deletions, whichever protocol carried them, and not those of applications.
func TestDeletionsAreAudited(t *testing.T) {
	g := startGuarded(t)
	for _, client := range []string{"caller", "admin"} {
		for _, request := range [][3]string{
			{http.MethodDelete, "/v1/actors/counter/http", ""},
			{http.MethodPost, "/ringmaster.ActorService/Delete", `{"kind":"counter","key":"rpc"}`},
			{http.MethodPost, "/v1/batch", `{"calls":[{"kind":"counter","key":"batch","delete":true}]}`},
		} {
			got := g.do(request[0], request[1], request[2], "Authorization", "Bearer "+client, "Content-Type", "application/json")
			if got.status >= http.StatusBadRequest {
				t.Fatalf("%s by %s: %+v", request[1], client, got)
			}
		}
		l := g.linkWith("Authorization: Bearer " + client + "\r\n")
		if reply := l.ask(&messages.Call{Kind: "counter", Key: "link", Delete: true}); reply.GetCode() != messages.Code_CODE_OK {
			t.Fatalf("a link of %s: %v", client, reply)
		}
	}
	if err := g.server.Close(); err != nil { // writes the pending lines
		t.Fatal(err)
	}
	log, err := os.ReadFile(g.audit)
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"http", "rpc", "batch", "link"} {
		if n := strings.Count(string(log), "counter/"+key); n != 1 {
			t.Errorf("the log names counter/%s %d times, want once:\n%s", key, n, log)
		}
	}
	for line := range strings.Lines(string(log)) {
		if !strings.Contains(line, `"identity":"admin","address":"127.0.0.1:`) || !strings.Contains(line, `"action":"delete actor"`) {
			t.Errorf("not a deletion by the admin: %s", line)
		}
	}
}
