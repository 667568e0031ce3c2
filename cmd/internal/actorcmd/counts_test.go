package actorcmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestLargeKindsAreEstimatedOrGetMoreTime(t *testing.T) {
	// The node's exact count is the request's timeout in seconds.
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/status" {
			fmt.Fprint(w, "{}")
			return
		}
		timeout, _ := time.ParseDuration(r.Header.Get(apitypes.HeaderRequestTimeout))
		size := `"count":29952000,"precision":"estimate"`
		if r.FormValue("prefix") != "" {
			size = `"count":5,"precision":"exact"`
		}
		fmt.Fprintf(w, `{"kinds":[{"kind":"user"}],"counts":[{"kind":"user",%s}],"count":%d}`, size, timeout/time.Second)
	}))
	defer node.Close()
	for args, want := range map[string]string{
		"":                          "about 30000000",
		"-o json":                   "120",
		"user --count":              "120",
		"user --count --timeout 3s": "3",
		"user --count --prefix a":   "3",
	} {
		var out strings.Builder
		c := Actors(&cli.Env{Out: &out, Err: &out})
		c.SetArgs(append(strings.Fields(args), "--addr", node.Listener.Addr().String()))
		if err := c.ExecuteContext(t.Context()); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("actors %s: got %q, %v; want %s", args, &out, err, want)
		}
	}
}

func TestOverviewWaitsForOnlyOneSampleInAnOutage(t *testing.T) {
	var samples atomic.Int32
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/status":
			fmt.Fprint(w, "{}")
		case "/v1/counts":
			samples.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
			fmt.Fprint(w, `{"code":"unavailable","message":"no majority"}`)
		default:
			fmt.Fprint(w, `{"kinds":[{"kind":"a"},{"kind":"b"},{"kind":"c"}],"count":7}`)
		}
	}))
	defer node.Close()
	var out strings.Builder
	c := Actors(&cli.Env{Out: &out, Err: &out})
	c.SetArgs([]string{"--max-lag", "1m", "--addr", node.Listener.Addr().String()})
	if err := c.ExecuteContext(t.Context()); err != nil || strings.Count(out.String(), "7") != 3 || samples.Load() != 1 {
		t.Errorf("got %q and %v after %d samples", &out, err, samples.Load())
	}
}

func TestOverviewHasTheKindsThatTheCallerMayCount(t *testing.T) {
	for allowed, want := range map[string]string{"b": "b\n", "none": ""} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch kind, counts := strings.CutPrefix(r.URL.Path, "/v1/actors/"); {
			case r.URL.Path == "/v1/status":
				fmt.Fprint(w, "{}")
			case counts && kind != allowed:
				w.WriteHeader(http.StatusForbidden)
				fmt.Fprint(w, `{"code":"forbidden","message":"it needs access to the kind"}`)
			default:
				fmt.Fprint(w, `{"kinds":[{"kind":"a"},{"kind":"b"},{"kind":"c"}],"count":7}`)
			}
		}))
		t.Cleanup(node.Close)
		var out, said strings.Builder
		c := Actors(&cli.Env{Out: &out, Err: &said})
		c.SilenceUsage, c.SilenceErrors = true, true
		c.SetArgs([]string{"-o", "name", "--addr", node.Listener.Addr().String()})
		if err := c.ExecuteContext(t.Context()); (err != nil) != (want == "") || out.String() != want {
			t.Errorf("with access to %s: got %q and %v, want %q", allowed, &out, err, want)
		}
	}
}
