package api_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/messages"
)

// mounted returns a server without a port of its own, which another server has at / and at /rm/.
func mounted(t *testing.T) *node {
	t.Helper()
	e := newEngine(counter.Behavior())
	s, err := api.New(api.Config{Engine: e, NodeFaults: struct{ api.NodeFaults }{}})
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", s)
	mux.Handle("/rm/", http.StripPrefix("/rm", s))
	other := httptest.NewServer(mux)
	t.Cleanup(other.Close)
	t.Cleanup(func() { _ = s.Close() })
	return &node{t: t, engine: e, server: s, addr: other.Listener.Addr().String(), client: other.Client()}
}

func TestHandlerWorksUnderAPrefix(t *testing.T) {
	n := mounted(t)
	if got := n.do("POST", "/rm/v1/actors/counter/a%2Fb/Add", `{"delta":7}`); got.body != `{"value":"7"}` {
		t.Errorf("call: %+v", got)
	}
	got := n.do("POST", "/rm/ringmaster.ActorService/Read", `{"kind":"counter","key":"a/b"}`, "Content-Type", "application/json")
	if got.status != http.StatusOK {
		t.Errorf("Connect: %+v", got)
	}
	for _, prefix := range []string{"", "/rm"} {
		path := prefix + "/v1/chaos/nodes/n1/stop"
		if got := decode[api.StakeView](t, n.do("GET", path, "")); !strings.Contains(got.Command, "'http://"+n.addr+path+"?") {
			t.Errorf("the command for %s is %s", path, got.Command)
		}
	}
}

func TestShutdownEndsLinksAndWatchesOfAnotherServer(t *testing.T) {
	n := mounted(t)
	l := n.link()
	l.send(addCall(1, 1))
	if got := l.receive(1)[1]; got.GetCode() != messages.Code_CODE_OK {
		t.Fatalf("call over the link: %v", got)
	}
	watch, err := n.client.Get("http://" + n.addr + "/rm/v1/actors/counter/watch")
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Body.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := n.server.Shutdown(ctx); err != nil {
		t.Fatal(err)
	}
	l.ended()
	if text, err := io.ReadAll(watch.Body); err != nil || !strings.Contains(string(text), "shutting down") {
		t.Errorf("the watch ended with %q, %v", text, err)
	}
}

func TestStatusWarnsOfAnExposedHandler(t *testing.T) {
	n := mounted(t)
	problem := func() string { return decode[api.Status](t, n.do("GET", "/v1/status", "")).AccessProblem }
	if got := problem(); got != "" {
		t.Errorf("over loopback: %s", got)
	}
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)})
	n.server.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, "GET", "/healthz", nil))
	if got := problem(); !strings.HasPrefix(got, "open: ") {
		t.Errorf("after a request over the network: %q", got)
	}
}
