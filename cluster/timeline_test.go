package cluster

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/sched"
)

func TestHistoryHasOutagesAtEveryNode(t *testing.T) {
	inVirtualTime(t, testHistoryHasOutagesAtEveryNode)
}

func testHistoryHasOutagesAtEveryNode(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	l := startLocal(t, 3, cfg)
	peers := api.Peers{Transport: &http.Transport{DialContext: sched.Dial, DisableKeepAlives: true}}
	await := func(at, query string, types ...string) (view api.TimelineView) {
		t.Helper()
		waitFor(t, at+" has "+strings.Join(types, ", "), func() bool {
			view = api.TimelineView{}
			err := peers.Get(t.Context(), l.Node(at).Addr(), api.TimelinePath+query, &view)
			return err == nil && !slices.ContainsFunc(types, func(want string) bool {
				return !slices.ContainsFunc(view.Events, func(e api.TimelineEvent) bool { return e.Type == want })
			})
		})
		return view
	}
	n3 := l.Node("n3").ID()
	linked := func() bool { return l.Node("n1").history.Linked(n3) }
	waitFor(t, "a link from n1 to n3", linked)
	if err := l.Kill("n3"); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the end of that link", func() bool { return !linked() })
	await("n1", "?node=n3", "node-failed")
	if err := l.Restart(t.Context(), "n3"); err != nil {
		t.Fatal(err)
	}
	await("n3", "?node=n3", "node-failed", "node-restarted")

	_ = l.Stop(t.Context(), "n1") // a slow transfer of masterships is an error, but the node stops
	if err := l.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	if err := l.Restart(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	view := await("n1", "?type=node", "node-failed", "node-stopped", "node-restarted")
	if len(view.Notes) != 2 || !strings.Contains(view.Notes[0], "n2, n3") {
		t.Errorf("notes without a majority: %q, want the missing nodes and partition 0", view.Notes)
	}
}
