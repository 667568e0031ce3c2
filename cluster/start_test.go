package cluster

import (
	"crypto/tls"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// Each config fails at another step of the start. The ports are free again afterwards.
func TestFailedStartClosesEverything(t *testing.T) {
	defer testkit.NoLeaks(t)()
	first, release, err := machine.ClaimPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer release()
	address := func(i int) string { return "127.0.0.1:" + strconv.Itoa(first+i) }
	good := testConfig(t)
	good.Dir = t.TempDir()
	good.EventListener = &EventListener{}
	good.Listen = address(0)
	good.PeerListen = address(1)
	good.GossipListen = address(2)
	for step, spoil := range map[string]func(*Config){
		"access": func(c *Config) {
			c.APITLS = &tls.Config{}
			c.AccessFile = filepath.Join(c.Dir, "missing.yaml")
		},
		"links":  func(c *Config) { c.PeerListen = c.Listen },
		"gossip": func(c *Config) { c.GossipListen = c.Listen },
		"engine": func(c *Config) { c.Behaviors = slices.Repeat(c.Behaviors, 2) },
	} {
		cfg := good
		spoil(&cfg)
		if n, err := Start(t.Context(), cfg); err == nil {
			t.Errorf("%s: the start succeeded; Kill: %v", step, n.Kill())
		}
	}
	if err := startNode(t, good).Stop(t.Context()); err != nil {
		t.Error(err)
	}
}
