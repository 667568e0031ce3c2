package cluster

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

func listeningOnAll(t *testing.T) Config {
	cfg := testConfig(t)
	cfg.Listen, cfg.PeerListen, cfg.GossipListen = ":0", ":0", ":0"
	cfg.Insecure = true
	cfg.Dir = t.TempDir()
	return cfg
}

// All ports share the chosen address, and only a peer's link makes the node keep it.
func TestNodeKeepsTheAddressThatAPeerLinkedTo(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	own := ownaddress.Choose(ownaddress.ReadNetwork(t.Context()), ownaddress.Evidence{}).Addr
	if own.IsLoopback() {
		t.Skip("the machine has no address but loopback")
	}
	cfg := listeningOnAll(t)
	first := startNode(t, cfg)
	for _, address := range []string{first.Addr(), first.PeerAddr(), first.GossipAddr()} {
		if host, _, _ := net.SplitHostPort(address); host != own.String() {
			t.Errorf("the node advertises %s, want %s", address, own)
		}
	}
	stored := func() string {
		text, _ := os.ReadFile(filepath.Join(cfg.Dir, "address"))
		return strings.TrimSpace(string(text))
	}
	waitFor(t, "the cluster", first.Clustered)
	if stored() != "" {
		t.Errorf("a node without peers has stored %s", stored())
	}
	second := listeningOnAll(t)
	second.Join = []string{first.GossipAddr()}
	startNode(t, second)
	waitFor(t, "the stored address", func() bool { return stored() == own.String() })
}

func TestLinkLocalIPv6InJoinIsRefused(t *testing.T) {
	t.Parallel()
	cfg := listeningOnAll(t)
	cfg.Join = []string{"[fe80::1%eth0]:7422"}
	if _, err := Start(t.Context(), cfg); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "link-local") {
		t.Errorf("got %v, want an error about link-local addresses", err)
	}
}
