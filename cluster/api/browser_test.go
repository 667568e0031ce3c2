package api_test

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestEventSourceReconnectsAfterTemporaryProblems(t *testing.T) {
	const path = "/v1/actors/counter/a/watch"
	full := start(t, func(c *api.Config) { c.Limits.Watches = 1 })
	down := start(t)
	full.watch(path)
	down.alwaysReply(&messages.Reply{Code: actors.CodeUnavailable, Message: "no\nmajority"})
	for code, n := range map[string]*node{"overloaded": full, "unavailable": down} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.addr+path, nil)
		request.Header.Set("Accept", "text/event-stream")
		response, err := n.client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		response.Body.Close()
		want := regexp.MustCompile(`^retry: 1\d{3}\nevent: problem\ndata: {"code":"` + code + `".*}\n\n$`)
		if response.StatusCode != http.StatusOK ||
			!strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") || !want.Match(body) {
			t.Errorf("%s: got %d %q", code, response.StatusCode, body)
		}
	}
	if got := down.do(http.MethodGet, path+"?from=nowhere", "", "Accept", "text/event-stream"); got.status != http.StatusBadRequest {
		t.Errorf("a permanent problem: got %+v", got)
	}
}

func TestEventSourceReconnectsWhileItsQueryFails(t *testing.T) {
	n := start(t)
	n.alwaysReply(&messages.Reply{Code: actors.CodeFailed, Message: "division by zero"})
	want := regexp.MustCompile(`^retry: 3\d{3}\nevent: problem\ndata: {"code":"failed".*division by zero.*}$`)
	if got := n.do(http.MethodGet, livePath, "", "Accept", "text/event-stream"); got.status != http.StatusOK ||
		!want.MatchString(got.body) {
		t.Errorf("got %+v", got)
	}
	if got := n.do(http.MethodGet, livePath, ""); got.status != http.StatusInternalServerError {
		t.Errorf("another client: got %+v", got)
	}
	n.engine.setHold(nil)
	live(t, n.client, "http://"+n.addr+livePath, "Accept", "text/event-stream").expect("", `{"value":"0"}`)
}

func TestPagesOfAProxy(t *testing.T) {
	n := start(t)
	for _, test := range []struct {
		origin, forwarded string
		want              int
	}{
		{"http://localhost:8080", "localhost:8080", http.StatusOK},
		{"http://10.0.0.5", "10.0.0.5, inner", http.StatusOK},
		{"http://10.0.0.5", "10.0.0.5:80", http.StatusOK},
		{"https://10.0.0.5", "10.0.0.5:443", http.StatusOK},
		{"http://10.0.0.5", "10.0.0.5:443", http.StatusForbidden},
		{"http://localhost:8080", "", http.StatusForbidden},
		{"http://localhost:8080", "localhost:9090", http.StatusForbidden},
		{"http://other.example", "other.example", http.StatusForbidden},
	} {
		got := n.do(http.MethodPost, "/v1/actors/counter/a/Add", `{}`, "Origin", test.origin, "X-Forwarded-Host", test.forwarded)
		if got.status != test.want {
			t.Errorf("%+v: got %d %s", test, got.status, got.body)
		}
	}
}

// textFrame is a request of gRPC-Web's text mode, with padding after the frame's header.
func textFrame(t *testing.T, m proto.Message) string {
	payload, err := proto.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(payload)))) +
		base64.StdEncoding.EncodeToString(payload)
}

// readText decodes a response of the text mode until it contains want.
func readText(t *testing.T, text io.Reader, want string) {
	t.Helper()
	var decoded []byte
	for group := make([]byte, 4); !bytes.Contains(decoded, []byte(want)); {
		_, err := io.ReadFull(text, group)
		if err == nil {
			decoded, err = base64.StdEncoding.AppendDecode(decoded, group)
		}
		if err != nil {
			t.Fatalf("got %q, %v; want %q in it", decoded, err, want)
		}
	}
}

func TestGRPCWebText(t *testing.T) {
	const contentType = "application/grpc-web-text"
	n := start(t, withShop)
	item := textFrame(t, &shoppb.AddItemRequest{Customer: "c1", Product: "tea", Quantity: 1})
	for _, given := range []string{contentType, contentType + "+proto"} {
		got := n.do(http.MethodPost, addItemPath, item, "Content-Type", given)
		if got.header.Get("Content-Type") != given {
			t.Errorf("%s: got %+v", given, got)
		}
		body := strings.NewReader(got.body)
		readText(t, body, "tea")
		readText(t, body, "grpc-status: 0\r\n")
	}
	for _, test := range []struct{ path, body, status string }{
		{addItemPath, textFrame(t, &shoppb.AddItemRequest{Customer: "c1"}), "9"},
		{addItemPath, "not base64", "3"},
		{addItemPath, item[:len(item)-1], "3"},
		{addItemPath + "s", item, "12"},
	} {
		got := n.do(http.MethodPost, test.path, test.body, "Content-Type", contentType)
		if got.header.Get("Content-Type") != contentType {
			t.Errorf("%+v: got %+v", test, got)
		}
		if got.header.Get("Grpc-Status") != test.status {
			readText(t, strings.NewReader(got.body), "grpc-status: "+test.status+"\r\n")
		}
	}

	n.engine.feeds.emit("counter", "a", "test.Event", []byte("last"))
	watch := textFrame(t, &messages.WatchRequest{Kind: "counter", Key: "a", From: "start"})
	stream, err := n.client.Post("http://"+n.addr+"/ringmaster.ActorService/Watch", contentType, strings.NewReader(watch))
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Body.Close()
	readText(t, stream.Body, "last")
}
