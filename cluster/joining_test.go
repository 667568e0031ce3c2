package cluster

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestJoinOfClientPort joins the port for clients instead of that for gossip. /readyz must have
// the reason, which only gossip knows.
func TestJoinOfClientPort(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	cfg := testConfig(t)
	cfg.Expect = 3
	cfg.Join = []string{server.Listener.Addr().String()}
	n := startNode(t, cfg)
	waitFor(t, "the reason", func() bool {
		s, err := n.status.Status(t.Context())
		return err == nil && strings.Contains(strings.Join(s.Unready(), "; "), "port for clients")
	})
}
