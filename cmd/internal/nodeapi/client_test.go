package nodeapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// A hanging node leaves time for the other nodes of --addr.
func TestHangingNodeIsSkipped(t *testing.T) {
	hangs := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer hangs.Close()
	answers := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `"here"`) }))
	defer answers.Close()
	r := Remote{Timeout: 4 * time.Second}
	for _, server := range []*httptest.Server{hangs, answers} {
		r.Addrs = append(r.Addrs, strings.TrimPrefix(server.URL, "http://"))
	}
	c, err := r.NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got, err := Get[string](t.Context(), c, "/v1/status"); err != nil || got != "here" {
		t.Errorf("got %q, %v; want the answer of the second node", got, err)
	}
}

func TestCommandAfterBrokenConnectionMayHaveRun(t *testing.T) {
	node := func(status int, body string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}))
		t.Cleanup(s.Close)
		return strings.TrimPrefix(s.URL, "http://")
	}
	dies := node(0, "")
	unavailable := node(503, `{"code":"unavailable","message":"it did not run"}`)
	for _, test := range []struct {
		addrs []string
		want  int
	}{
		{[]string{dies}, exit.Deadline},
		{[]string{dies, unavailable}, exit.Deadline},
		{[]string{dies, node(422, `{"code":"rejected","rejection":{"code":"no"}}`)}, exit.Failed},
		{[]string{dies, node(200, `{}`)}, exit.OK},
		{[]string{unavailable}, exit.Unavailable},
	} {
		c, err := (&Remote{Timeout: time.Minute, Addrs: test.addrs}).NewClient()
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := c.Command(t.Context(), http.MethodPost, "/v1/actors/counter/a/Add", "{}", nil); exit.Code(err) != test.want {
			t.Errorf("%+v: exit code %d, %v", test, exit.Code(err), err)
		}
		c.Close()
	}
}

// A load balancer accepts connections, even if the node that it then chooses is down.
func TestReadOutlastsABalancerWithoutANode(t *testing.T) {
	var requests atomic.Int32
	balancer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) {
		case 1, 2:
			panic(http.ErrAbortHandler)
		case 3:
			w.WriteHeader(http.StatusBadGateway)
		default:
			io.WriteString(w, `"here"`)
		}
	}))
	defer balancer.Close()
	c, err := (&Remote{Timeout: time.Minute, Addrs: []string{balancer.Listener.Addr().String()}}).NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := Ask[string](t.Context(), c, http.MethodPost, "/v1/pause", nil); err == nil || requests.Load() != 1 {
		t.Errorf("a POST ended with %v after %d requests, want an error after one", err, requests.Load())
	}
	if got, err := Get[string](t.Context(), c, "/v1/status"); err != nil || got != "here" {
		t.Errorf("got %q, %v", got, err)
	}
}
