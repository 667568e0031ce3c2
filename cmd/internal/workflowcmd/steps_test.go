package workflowcmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
)

var someRun = nodeapi.RunRef{Kind: "k", ID: "a"}

func readerOf(t *testing.T, node http.HandlerFunc) nodeapi.RunReader {
	t.Helper()
	server := httptest.NewServer(node)
	t.Cleanup(server.Close)
	nodes, err := (&nodeapi.Remote{Addrs: []string{server.Listener.Addr().String()}, Timeout: time.Minute}).NewClient()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nodes.Close() })
	return nodeapi.RunReader{Nodes: nodes}
}

// largeSteps serves a journal of 100,000 steps, of which each fills a page.
func largeSteps(w http.ResponseWriter, r *http.Request) {
	before, _ := strconv.Atoi(r.FormValue("before"))
	offset := min(before, 100_000) - 1
	fmt.Fprintf(w, `{"info":{"steps":100000},"offset":%d,"steps":[{"name":"%[1]d"}]}`, offset)
}

func TestNewestSteps(t *testing.T) {
	for name, test := range map[string]struct {
		node http.HandlerFunc
		want []string
	}{
		"large steps": {largeSteps, []string{"99992", "99993", "99994", "99995", "99996", "99997", "99998", "99999"}},
		"earlier release": {func(w http.ResponseWriter, r *http.Request) {
			if r.FormValue("before") != "" {
				http.Error(w, `{"code":"invalid"}`, http.StatusBadRequest)
				return
			}
			fmt.Fprint(w, `{"info":{},"steps":[{"name":"only"}]}`)
		}, []string{"only"}},
	} {
		got, err := readerOf(t, test.node).NewestSteps(t.Context(), someRun, 0, stepsShown)
		if err != nil || !slices.EqualFunc(got.Steps, test.want, func(s *nodeapi.RunStep, name string) bool { return s.Name == name }) {
			t.Errorf("%s: got %+v, %v; want the steps %q", name, got, err, test.want)
		}
	}
}

func TestRetryOfAnEarlyStepOfALongJournal(t *testing.T) {
	reader := readerOf(t, largeSteps)
	if err := (&retryRequest{Step: "7"}).check(t.Context(), reader, someRun, false); err != nil {
		t.Errorf("a retry: %v", err)
	}
	if err := (&retryRequest{Step: "7", Skip: true}).check(t.Context(), reader, someRun, false); exit.Code(err) != exit.Usage {
		t.Errorf("a skip without --yes: %v", err)
	}
}
