package cluster

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/gossip"
)

func TestJoinProblems(t *testing.T) {
	members := []gossip.Member{
		{Name: "n1", State: gossip.Alive, ClusterID: "c1", GossipAddress: "h:1"},
		{Name: "n2", State: gossip.Alive, ClusterID: "c1", GossipAddress: "h:2"},
		{Name: "self", State: gossip.Alive, Self: true},
	}
	if got := joinProblems(members, nil); len(got) != 0 {
		t.Errorf("one cluster: %q", got)
	}
	members = append(members, gossip.Member{Name: "n3", State: gossip.Alive, ClusterID: "c2", GossipAddress: "h:3"})
	got := joinProblems(members, map[string]error{"h:4": errors.New("join h:4: refused")})
	want := "--join names nodes of different clusters: n1 at h:1 of cluster c1, n3 at h:3 of cluster c2|join h:4: refused"
	if strings.Join(got, "|") != want {
		t.Errorf("two clusters: %q, want %q", got, want)
	}
}

// TestJoinOfClientPort joins the port for clients instead of that for gossip. /readyz must have
// the reason, which only gossip knows.
func TestJoinOfClientPort(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	cfg := testConfig(t)
	cfg.Expect, cfg.Join = 3, []string{server.Listener.Addr().String()}
	n := startNode(t, cfg)
	waitFor(t, "the reason", func() bool {
		s, err := view{n}.Status(t.Context())
		return err == nil && strings.Contains(strings.Join(s.Unready(), "; "), "port for clients")
	})
}
