package workflowcmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
)

// A run's own timer competes with the command, so real nodes can't show these cases reliably.
func TestRetryOfParkedRunsCountsEachOutcome(t *testing.T) {
	mux := http.NewServeMux()
	reply := func(pattern string, status int, body string) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
			fmt.Fprint(w, body)
		})
	}
	reply("GET /v1/workflows/k", http.StatusOK, `{"runs":[{"id":"fits"},{"id":"down"},{"id":"stuck"},{"id":"faster"}]}`)
	reply("POST /v1/workflows/k/fits/retry", http.StatusOK, `{"status":"running"}`)
	reply("POST /v1/workflows/k/down/retry", http.StatusServiceUnavailable, `{"code":"unavailable"}`)
	reply("POST /v1/workflows/k/stuck/retry", http.StatusOK, `{"status":"parked"}`)
	reply("POST /v1/workflows/k/faster/retry",
		http.StatusUnprocessableEntity, `{"code":"rejected","rejection":{"code":"nothing_to_retry"}}`)
	node := httptest.NewServer(mux)
	defer node.Close()
	nodes, err := (&nodeapi.Remote{Addrs: []string{node.Listener.Addr().String()}, Timeout: time.Minute}).NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	got, err := retryParked(t.Context(), nodeapi.RunReader{Nodes: nodes}, "k")
	if err != nil {
		t.Fatal(err)
	}
	want := (&retried{Continued: 2, Parked: []string{"stuck"}})
	if !reflect.DeepEqual(got.Value, want) || exit.Code(got.Err) != exit.Unavailable {
		t.Errorf("got %+v, %v; want %+v and the error of the unavailable run", got.Value, got.Err, want)
	}
}

func TestSkipOfACallNeedsConfirmation(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"info":{"id":"a","status":"compensating"},"steps":[{"name":"ship","type":"call","status":"open"}]}`)
	}))
	defer node.Close()
	nodes, err := (&nodeapi.Remote{Addrs: []string{node.Listener.Addr().String()}, Timeout: time.Minute}).NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	m, reader, run := &retryRequest{Step: "ship", Skip: true}, nodeapi.RunReader{Nodes: nodes}, nodeapi.RunRef{Kind: "k", ID: "a"}
	if err := m.check(t.Context(), reader, run, false); exit.Code(err) != exit.Usage ||
		!strings.HasSuffix(err.Error(), "--skip --step ship --yes") {
		t.Errorf("without --yes: %v", err)
	}
	if err := m.check(t.Context(), reader, run, true); err != nil {
		t.Errorf("with --yes: %v", err)
	}
}
