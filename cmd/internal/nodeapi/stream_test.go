package nodeapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func TestLiveStreamContinuesAtTheNextNode(t *testing.T) {
	testkit.Slow(t)
	serve := func(status int, lastID, body string) string {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if got := r.Header.Get("Last-Event-ID"); got != lastID || r.URL.Query().Has("from") {
				t.Errorf("%s with Last-Event-ID %q, want %q", r.URL, got, lastID)
			}
			w.WriteHeader(status)
			io.WriteString(w, body)
		}))
		t.Cleanup(node.Close)
		return node.Listener.Addr().String()
	}
	var got []string
	run := func(addrs ...string) error {
		c, err := (&Remote{Addrs: addrs, Timeout: time.Minute}).NewClient()
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return (&Stream{Client: c, Path: "/live", Live: true, Say: t.Logf, Handle: func(_, _, data string) error {
			got = append(got, data)
			return nil
		}}).Run(t.Context())
	}
	earlier := serve(404,
		"", `{"code":"not_found","message":"the path of a call is /v1/actors/{kind}/{key}/{method}; a / within the key is written %2F"}`)
	err := run(earlier,
		serve(200, "", "id: a\ndata: 1\n\nevent: problem\ndata: {\"code\":\"unavailable\"}\n\n"),
		serve(200, "a", "id: b\ndata: 2\n\nid: c\ndata: cut off"),
		serve(200, "b", "id: c\ndata: 3\n\nevent: problem\ndata: {\"code\":\"failed\",\"message\":\"final\"}\n\n"))
	if err == nil || err.Error() != "final" || !slices.Equal(got, []string{"1", "2", "3"}) {
		t.Errorf("got %q, then %v", got, err)
	}
	if err := run(earlier); err == nil || !strings.Contains(err.Error(), "runs an earlier release without live queries") {
		t.Errorf("with only a node of an earlier release: %v", err)
	}
}

func TestStreamPrefersANodesErrorToALostConnection(t *testing.T) {
	testkit.Slow(t)
	up := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		io.WriteString(w, `{"code":"unavailable","message":"no majority"}`)
	}))
	defer up.Close()
	down := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer down.Close()
	c, err := (&Remote{Addrs: []string{up.Listener.Addr().String(), down.Listener.Addr().String()}, Timeout: time.Minute}).NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if err := (&Stream{Client: c, Path: "/live", Live: true}).Run(t.Context()); err == nil || err.Error() != "no majority" {
		t.Errorf("got %v, want the error of the node that answered", err)
	}
}
