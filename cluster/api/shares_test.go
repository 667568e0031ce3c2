package api_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	readPath  = "/v1/actors/register/a/Read"
	writePath = "/v1/actors/register/a/Write"
)

// startWithUsers starts a server with the end users alice and bob, and a backend. Each token is its name.
func startWithUsers(t *testing.T, limits api.Limits) *node {
	file := filepath.Join(t.TempDir(), "access.yaml")
	text := "tokens:\n"
	const user = `role: user, kinds: [register], keys: ["*"]`
	for name, rights := range map[string]string{"alice": user, "bob": user, "backend": "role: admin"} {
		text += fmt.Sprintf("  - {name: %s, hash: %q, %s}\n", name, access.HashOf(name), rights)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	policy, err := access.New(access.Config{File: file})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(policy.Close)
	return start(t, func(c *api.Config) { c.Access, c.Limits = policy, limits })
}

func (n *node) as(token, method, path, body string) answer {
	return n.do(method, path, body, "Authorization", "Bearer "+token)
}

// begin sends a request over a new connection, and reads nothing.
func (n *node) begin(token, path, body string, length int) net.Conn {
	conn, err := net.Dial("tcp", n.addr)
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { conn.Close() })
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: "+
		"Bearer %s\r\nRequest-Timeout: 2m\r\nContent-Length: %d\r\n\r\n%s", path, token, length, body)
	return conn
}

func (n *node) await(what string, done func() bool) {
	n.t.Helper()
	testkit.Poll{Every: 5 * time.Millisecond, Within: time.Minute}.Until(n.t, what, done)
}

func (n *node) awaitGuardedMetric(line string) {
	n.t.Helper()
	n.await(line, func() bool {
		return strings.Contains(n.as("backend", http.MethodGet, "/metrics", "").body, "\n"+line+"\n")
	})
}

// othersAreServed checks that another end user and the backend can write a large value.
func (n *node) othersAreServed() {
	n.t.Helper()
	for _, token := range []string{"bob", "backend"} {
		got := n.as(token, http.MethodPost, "/v1/actors/register/b/Write", `{"value":"`+strings.Repeat("x", 100_000)+`"}`)
		if got.status != http.StatusOK {
			n.t.Errorf("%s: %d %s", token, got.status, got.body)
		}
	}
}

// holdCalls starts calls of alice that the engine does not answer, and returns the function that ends them.
func (n *node) holdCalls(calls int) (end func()) {
	held := make(chan func(*messages.Reply), calls)
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetCaller() == "alice" {
			held <- done
		}
		return c.GetCaller() == "alice"
	})
	for range calls {
		n.begin("alice", writePath, "{}", 2)
	}
	n.await("the calls", func() bool { return len(held) == calls })
	return func() {
		n.engine.setHold(nil)
		for range calls {
			(<-held)(&messages.Reply{Code: actors.CodeUnavailable})
		}
		n.await("a free share", func() bool { return n.as("alice", http.MethodPost, writePath, "{}").status == http.StatusOK })
	}
}

func TestOneUserCannotTakeAllCalls(t *testing.T) {
	n := startWithUsers(t, api.Limits{UserRate: 10})
	defer n.holdCalls(20)()
	n.await("the limit", func() bool {
		return strings.Contains(n.as("alice", http.MethodPost, writePath, "{}").body, "20 calls in flight")
	})
	n.othersAreServed()
}

func TestOneUserCannotTakeAllMemoryOfCalls(t *testing.T) {
	const want = "share of this node's memory"
	n := startWithUsers(t, api.Limits{CallBytes: 256 << 10}) // the first calls of a method count for 17 KiB
	defer n.holdCalls(3)()
	for path, body := range map[string]string{writePath: "{}", "/v1/batch": `{"calls":[{"kind":"register","key":"a","method":"Write"}]}`} {
		if got := n.as("alice", http.MethodPost, path, body); !strings.Contains(got.body, want) {
			t.Errorf("%s: %d %s", path, got.status, got.body)
		}
	}
	link := n.linkWith("Authorization: Bearer alice\r\n")
	link.send(&messages.Call{Id: 1, Kind: "register", Key: "a", Method: "Write"})
	if got := link.receive(1)[1]; got.GetCode() != actors.CodeOverloaded || !strings.Contains(got.GetMessage(), want) {
		t.Errorf("link: %v", got)
	}
	n.othersAreServed()
}

func TestStalledUploadsOfAUserAreLimited(t *testing.T) {
	t.Parallel()
	n := startWithUsers(t, api.Limits{UserRate: 10, UserStreams: 1, CallBytes: 4 << 20, BodyTimeout: time.Hour})
	n.await("the limit of open requests", func() bool {
		n.begin("alice", writePath, strings.Repeat(" ", 20_000), 1<<20)
		return !strings.Contains(n.as("backend", http.MethodGet, "/metrics", "").body, `limited_total{limit="calls"} 0`)
	})
	n.await("its explanation", func() bool {
		return strings.Contains(n.as("alice", http.MethodPost, readPath, "").body, "21 open requests")
	})
	n.othersAreServed()
}

// replyHugely answers the reads of the register "a" with more than sockets can buffer.
func (n *node) replyHugely() {
	payload, _ := proto.Marshal(&registerpb.ReadReply{Value: strings.Repeat("x", 12<<20)})
	n.engine.setHold(func(c *messages.Call, done func(*messages.Reply)) bool {
		if c.GetKey() == "a" {
			done(&messages.Reply{Id: c.GetId(), Code: messages.Code_CODE_OK, Payload: payload})
		}
		return c.GetKey() == "a"
	})
}

// unread returns the body of a response of which only the headers are read.
func (n *node) unread(protocol, token string) io.Reader {
	c := n.client
	if protocol == "HTTP/2" {
		c = n.h2c()
	}
	r, _ := http.NewRequestWithContext(n.t.Context(), http.MethodPost, "http://"+n.addr+readPath, nil)
	r.Header.Set("Authorization", "Bearer "+token)
	response, err := c.Do(r)
	if err != nil || response.StatusCode != http.StatusOK {
		n.t.Fatalf("%v, %v", response, err)
	}
	n.t.Cleanup(func() { response.Body.Close() })
	return response.Body
}

func TestUnreadResponsesEnd(t *testing.T) {
	for _, protocol := range []string{"HTTP/1.1", "HTTP/2"} {
		for name, test := range map[string]struct {
			limits  api.Limits
			dropped int
		}{
			"time":   {api.Limits{WriteTimeout: time.Second}, 0},
			"memory": {api.Limits{WriteTimeout: time.Hour, CallBytes: 1 << 20}, 1},
		} {
			t.Run(protocol+" "+name, func(t *testing.T) {
				t.Parallel()
				n := startWithUsers(t, test.limits)
				n.replyHugely()
				body := n.unread(protocol, "backend")
				n.awaitGuardedMetric("ringmaster_memory_unread_replies_bytes 0")
				n.awaitGuardedMetric(fmt.Sprint("ringmaster_memory_dropped_replies_total ", test.dropped))
				if _, err := io.Copy(io.Discard, body); err == nil {
					t.Error("the response looks complete")
				}
			})
		}
	}
}

func TestUserWhoReadsNothingIsRejected(t *testing.T) {
	t.Parallel()
	const rejected = "alice has unread replies"
	limits := api.Limits{CallBytes: 8 << 20, WriteTimeout: time.Hour, UserRate: 1000}
	t.Run("HTTP", func(t *testing.T) {
		n := startWithUsers(t, limits)
		n.replyHugely()
		body := n.unread("HTTP/1.1", "alice")
		if got := n.as("alice", http.MethodGet, "/v1/access", ""); got.status != http.StatusTooManyRequests ||
			!strings.Contains(got.body, rejected) {
			t.Errorf("got %d %s", got.status, got.body)
		}
		if got := n.as("bob", http.MethodGet, "/v1/access", ""); got.status != http.StatusOK {
			t.Errorf("another user: %d %s", got.status, got.body)
		}
		if _, err := io.Copy(io.Discard, body); err != nil {
			t.Error(err)
		}
		n.await("a free share", func() bool { return n.as("alice", http.MethodGet, "/v1/access", "").status == http.StatusOK })
	})
	t.Run("link", func(t *testing.T) {
		n := startWithUsers(t, limits)
		n.replyHugely()
		link := n.linkWith("Authorization: Bearer alice\r\n")
		link.send(&messages.Call{Id: 1, Kind: "register", Key: "a", Method: "Read", Query: true})
		n.await("the rejection", func() bool { return strings.Contains(n.as("alice", http.MethodGet, "/v1/access", "").body, rejected) })
		link.conn.Close()
		n.await("a free share", func() bool { return n.as("alice", http.MethodGet, "/v1/access", "").status == http.StatusOK })
	})
}

func TestLiveQueriesPayForTheirConnections(t *testing.T) {
	t.Parallel()
	// Over HTTP/2, a live query counts for 48 KiB, and its connection for 32 KiB.
	n := start(t, func(c *api.Config) { c.Limits.LiveQueries, c.Limits.LiveQueryHeap = 7, (32+3*48)<<10 })
	shared := n.h2c()
	url := "http://" + n.addr + livePath
	open := []*events{live(t, shared, url), live(t, shared, url)}
	response, err := n.h2c().Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusTooManyRequests ||
		!strings.Contains(string(text), "--memory") {
		t.Errorf("another connection: %d %s", response.StatusCode, text)
	}
	open = append(open, live(t, shared, url))

	refused, err := n.client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer refused.Body.Close()
	if refused.StatusCode != http.StatusTooManyRequests || !refused.Close {
		t.Errorf("a full node answers %d, and closes the connection: %v", refused.StatusCode, refused.Close)
	}
	for _, stream := range open {
		stream.stop()
	}
	for range 7 { // these need the least
		n.await("free memory", func() bool {
			r, err := n.client.Get(url)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { r.Body.Close() })
			return r.StatusCode == http.StatusOK
		})
	}
}
