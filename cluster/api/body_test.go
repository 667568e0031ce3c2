package api_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

func packed(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if _, err := io.WriteString(w, text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestBodyEncodings(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BodyBytes = 10000 })
	const one = `{"delta":1}`
	for i, test := range []struct {
		name, method, body string
		headers            []string
		status             int
		says               string
	}{
		{"byte order mark", "Add", "\xef\xbb\xbf" + one, nil, 200, `"1"`},
		{"UTF-16, little endian", "Add", "\xff\xfe{\x00\"\x00", nil, 400, "UTF-16"},
		{"UTF-16, big endian", "Add", "\xfe\xff\x00{\x00\"", nil, 400, "UTF-16"},
		{"UTF-16 without a mark", "Add", "{\x00\"\x00", nil, 400, "UTF-16"},
		{"UTF-16 that curl -d took the zeros from", "Add", "\xff\xfe" + one, nil, 400, "UTF-16"},
		{"gzip", "Add", packed(t, one), []string{"Content-Encoding", "gzip"}, 200, `"1"`},
		{"gzip that is not said", "Add", packed(t, one), nil, 400, "Content-Encoding: gzip"},
		{"said gzip", "Add", one, []string{"Content-Encoding", "gzip"}, 400, "the body is not gzip"},
		{"half of gzip", "Add", packed(t, one)[:20], []string{"Content-Encoding", "gzip"}, 400, "did not arrive"},
		{
			"gzip that unpacks to more than the limit", "Add", packed(t, strings.Repeat(" ", 10001)),
			[]string{"Content-Encoding", "gzip"},
			413, "10000 bytes",
		},
		{"brotli", "Add", "x", []string{"Content-Encoding", "br"}, 415, "gzip"},
		{"nothing, for a query", "Get", "", []string{"Content-Type", "application/json"}, 200, `"0"`},
		{"nothing, and nothing said about it", "Add", "", nil, 200, `"0"`},
		{"an empty file", "Add", "", []string{"Content-Type", "application/json"}, 400, "send {}"},
		{"a file with a mark alone", "Add", "\xef\xbb\xbf\r\n", []string{"Content-Type", "application/json"}, 400, "send {}"},
		{"fields in the URL", "Add?delta=1", "", nil, 400, "not in the URL"},
	} {
		got := n.do(http.MethodPost, fmt.Sprintf("/v1/actors/counter/%d/%s", i, test.method), test.body, test.headers...)
		if got.status != test.status || !strings.Contains(got.body, test.says) {
			t.Errorf("%s: got %d %s, want %d with %s", test.name, got.status, got.body, test.status, test.says)
		}
	}
}

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"1.5s": 1500 * time.Millisecond, " 300 ms ": 300 * time.Millisecond, "2d": 48 * time.Hour, "1d12h": 36 * time.Hour, "0": 0,
	} {
		if got, err := api.ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"500": "500ms or 500s", "1.5": "1.5ms or 1.5s", "-5s": "below zero", "-5": "such as",
		"soon": "such as", "": "such as", "NaN": "such as", "1e999s": "such as",
	} {
		if got, err := api.ParseDuration(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v; want an error with %q", text, got, err, want)
		}
	}
}

// All headers and parameters accept the same durations. Only Request-Timeout also accepts a
// plain number, as seconds.
func TestDurationsInRequests(t *testing.T) {
	n := start(t)
	for _, test := range []struct {
		path, header, value string
		status              int
	}{
		{"/v1/actors/counter/a/Get", "Request-Timeout", "2", 200},
		{"/v1/actors/counter/a/Get", "Request-Timeout", "2 s", 200},
		{"/v1/actors/counter/a/Get", "Request-Timeout", "-2", 400},
		{"/v1/actors/counter/a/Get", "Request-Timeout", "-2s", 400},
		{"/v1/actors/counter/a/Get", "Request-Timeout", "NaN", 400},
		{"/v1/actors/counter/a/Get", "Request-Timeout", "1e300", 400},
		{"/v1/actors/counter/a/Get", "Read", "stale; max-lag=500ms", 200},
		{"/v1/actors/counter/a/Get", "Read", "stale; max-lag=500", 400},
		{"/v1/actors/counter/a/Get", "Read", "stale; max-lag=-1s", 400},
		{"/v1/outcome/counter/a?age=2d", "Idempotency-Key", "k", 200},
		{"/v1/outcome/counter/a?age=90", "Idempotency-Key", "k", 400},
		{"/v1/outcome/counter/a?age=-90s", "Idempotency-Key", "k", 400},
	} {
		if got := n.do(http.MethodPost, test.path, "", test.header, test.value); got.status != test.status {
			t.Errorf("%s with %s: %s: got %d %s", test.path, test.header, test.value, got.status, got.body)
		}
	}
}

// The server disconnects a client that stops in the middle of its body.
func TestStalledBodies(t *testing.T) {
	n := start(t, func(c *api.Config) {
		c.Limits.BodyTimeout, c.Limits.IdleTimeout = 50*time.Millisecond, 500*time.Millisecond
	})
	for _, request := range []string{
		"POST /v1/actors/counter/alice/Add",
		"POST /ringmaster.ActorService/Invoke",
		"POST /ringmaster.ActorService/Watch",
		"POST /grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
		"POST /v1/chaos",
		"POST /nothing",
		"GET /v1/status",
	} {
		conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", n.addr)
		if err != nil {
			t.Fatal(err)
		}
		if err := conn.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
			t.Fatal(err)
		}
		contentType := "application/json"
		if strings.HasSuffix(request, "Watch") || strings.HasSuffix(request, "Info") {
			contentType = "application/grpc-web+proto"
		}
		fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: x\r\nContent-Type: %s\r\nContent-Length: 100\r\n\r\n{", request, contentType)
		if _, err := io.Copy(io.Discard, conn); err != nil {
			t.Errorf("%s: the connection is still open: %v", request, err)
		}
		conn.Close()
	}
	// An HTTP/2 connection has other requests and stays open.
	body, sender := io.Pipe()
	defer sender.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+n.addr+"/ringmaster.ActorService/Invoke", body)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/grpc")
	resp, err := n.h2c().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if _, err := io.Copy(io.Discard, resp.Body); err != nil {
		t.Fatal(err)
	}
	if status := resp.Trailer.Get("Grpc-Status") + resp.Header.Get("Grpc-Status"); status != "3" {
		t.Errorf("status of gRPC %q, want 3: invalid argument", status)
	}
}

// A request with Expect: 100-continue is refused before the client sends its body.
func TestRefusalBeforeBody(t *testing.T) {
	n := start(t)
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", n.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(conn, "POST /nothing HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\nExpect: 100-continue\r\n\r\n")
	answer := make([]byte, len("HTTP/1.1 404"))
	if _, err := io.ReadFull(conn, answer); err != nil || string(answer) != "HTTP/1.1 404" {
		t.Errorf("got %q, %v", answer, err)
	}
}

// The time limit of a body does not apply to the call.
func TestBodyTimeoutIsNotCallTimeout(t *testing.T) {
	n := start(t, func(c *api.Config) { c.Limits.BodyTimeout = 300 * time.Millisecond })
	n.engine.hold = func(_ *messages.Call, done func(*messages.Reply)) bool {
		time.AfterFunc(600*time.Millisecond, func() { done(&messages.Reply{Code: messages.Code_CODE_OK}) })
		return true
	}
	for path, body := range map[string]string{
		"/v1/actors/counter/a/Add": `{"delta":1}`, "/ringmaster.ActorService/Invoke": `{"kind":"counter","key":"a","method":"Add"}`,
	} {
		got := n.do(http.MethodPost, path, body, "Content-Type", "application/json")
		if got.status != http.StatusOK {
			t.Errorf("%s: got %d %s", path, got.status, got.body)
		}
	}
}

// A client that does not read its events does not block the shutdown.
func TestUnreadWatchEnds(t *testing.T) {
	t.Parallel()
	large := make([]byte, 8<<20) // more than any buffer on the way
	rand.NewChaCha8([32]byte{}).Read(large)
	for _, protocol := range []string{"grpc", "connect"} {
		n := start(t, func(c *api.Config) { c.Limits.WriteTimeout = 500 * time.Millisecond })
		n.engine.feeds.emit("counter", "a", "chat.Said", nil)
		n.engine.feeds.emit("counter", "a", "chat.Said", large)
		// Compressing that much takes seconds under the race detector.
		client := n.client
		options := []connect.ClientOption{connect.WithAcceptCompression("gzip", nil, nil)}
		if protocol == "grpc" {
			client = n.h2c()
			options = append(options, connect.WithGRPC())
		}
		c := connect.NewClient[messages.WatchRequest, messages.WatchResponse](client,
			"http://"+n.addr+"/ringmaster.ActorService/Watch", options...)
		stream, err := c.CallServerStream(t.Context(), connect.NewRequest(&messages.WatchRequest{Kind: "counter", Key: "a", From: "start"}))
		if err != nil {
			t.Fatal(err)
		}
		// When the first event arrives, the server is sending the other one.
		for stream.Msg().GetEvent() == nil && stream.Receive() {
		}
		n.do(http.MethodGet, "/v1/status", "")
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		if err := n.server.Shutdown(ctx); err != nil {
			t.Errorf("%s: shutdown: %v", protocol, err)
		}
		cancel()
		_ = stream.Close()
	}
}
