package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cloudevents/sdk-go/v2/event"
)

const testSecret = "whsec_MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIz"

// A real node delivers to a real nats-server. Although a response is lost and NATS restarts,
// the stream has each event once and in order. The libraries of Standard Webhooks and
// CloudEvents accept what the node sends.
func TestEventsReachJetStream(t *testing.T) {
	dir := t.TempDir()
	natsPort := freePort(t)
	ringmaster := startNode(t, dir)
	startNATS := func() func() { return start(t, "nats-server", "-js", "-sd", dir, "-a", "127.0.0.1", "-p", natsPort) }
	stopNATS := startNATS()
	var a *adapter
	eventually(t, func() (err error) {
		a, err = connect("nats://127.0.0.1:"+natsPort, testSecret)
		return err
	})
	defer a.js.Conn().Close()
	var requests atomic.Int64
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.ServeHTTP(w, r)
		if requests.Add(1) == 2 {
			panic(http.ErrAbortHandler)
		}
	}))
	defer endpoint.Close()

	secretFile := filepath.Join(dir, "secret")
	if err := os.WriteFile(secretFile, []byte(testSecret), 0o600); err != nil {
		t.Fatal(err)
	}
	ringmaster("subscription nats", "subscription", "create", "nats", "--kind", "room", "--url", endpoint.URL, "--secret-file", secretFile)
	ringmaster("members", "call", "room/hall", "Join", `{"member":"a"}`)
	const posts = 8
	for i := 1; i <= posts; i++ {
		if i == 5 {
			ringmaster(`"delivered": 4`, "subscription", "show", "nats", "-o", "json")
			stopNATS()
		}
		ringmaster(`"number"`, "call", "room/hall", "Post", `{"author":"a","text":"hello"}`, "--idempotency-key", strconv.Itoa(i))
	}
	ringmaster("HTTP 503 Service Unavailable: the adapter has no connection to NATS", "subscription", "show", "nats")
	startNATS()
	ringmaster(`"delivered": 8`, "subscription", "show", "nats", "-o", "json")

	unsigned := httptest.NewRecorder()
	a.ServeHTTP(unsigned, httptest.NewRequest(http.MethodPost, "/", strings.NewReader(`{"id":"1","source":"/actors/room"}`)))
	if unsigned.Code != http.StatusUnauthorized {
		t.Errorf("an unsigned event got status %d", unsigned.Code)
	}
	checkStream(t, a, posts)
}

func checkStream(t *testing.T, a *adapter, posts uint64) {
	t.Helper()
	s, err := a.js.Stream(t.Context(), stream)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.CachedInfo().State.Msgs; got != posts {
		t.Fatalf("the stream has %d messages, want %d", got, posts)
	}
	for i := uint64(1); i <= posts; i++ {
		m, err := s.GetMsg(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		var e event.Event
		var post struct{ Number string }
		if err := errors.Join(json.Unmarshal(m.Data, &e), e.Validate(), e.DataAs(&post)); err != nil {
			t.Fatal(err)
		}
		if m.Subject != "ringmaster.room" || e.Subject() != "hall" || post.Number != fmt.Sprint(i) {
			t.Errorf("message %d on %s is %s", i, m.Subject, m.Data)
		}
	}
}

// startNode returns a function that repeats a command until its output contains want.
func startNode(t *testing.T, dir string) func(want string, args ...string) {
	t.Helper()
	program := filepath.Join(dir, "ringmaster")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", "../..", "-o", program,
		"./cmd/ringmaster").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	address := "127.0.0.1:" + freePort(t)
	start(t, program, "node", "--data-dir", filepath.Join(dir, "node"), "--expect", "1", "--replicas", "1", "--partitions", "4",
		"--listen", address, "--peer-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0")
	return func(want string, args ...string) {
		t.Helper()
		eventually(t, func() error {
			out, err := exec.CommandContext(t.Context(), program, append(args, "--addr", address)...).CombinedOutput()
			if strings.Contains(string(out), want) {
				return nil
			}
			return errors.Join(err, fmt.Errorf("ringmaster %v printed %s, want %s", args, out, want))
		})
	}
}

func start(t *testing.T, program string, args ...string) (stop func()) {
	t.Helper()
	c := exec.Command(program, args...)
	c.Stderr = t.Output()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	stop = func() {
		_ = c.Process.Signal(os.Interrupt) // it may have been stopped before
		_ = c.Wait()
	}
	t.Cleanup(stop)
	return stop
}

func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

func eventually(t *testing.T, try func() error) {
	t.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	tick := time.Tick(200 * time.Millisecond)
	for err := try(); err != nil; err = try() {
		if (<-tick).After(deadline) {
			t.Fatal(err)
		}
	}
}
