package certdir

import (
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// dirOfNode returns a directory whose node has a certificate for some hosts.
func dirOfNode(t *testing.T, hosts ...string) *Dir {
	t.Helper()
	d := &Dir{Path: t.TempDir(), Days: 1}
	secret, err := NewSecret()
	if err == nil {
		err = d.Install(secret, "")
	}
	if err == nil {
		err = d.SelfIssue("n1", hosts)
	}
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestRenewalRefreshesTheGossipKeyOfOtherNodes(t *testing.T) {
	d := dirOfNode(t, "127.0.0.1")
	other, err := d.AddNode("n2", []string{"127.0.0.1"})
	if err == nil {
		err = os.WriteFile(filepath.Join(d.Path, GossipKeyFile), []byte("rotated"), 0o600)
	}
	if err == nil {
		_, _, err = d.Renew(false)
	}
	if err != nil {
		t.Fatal(err)
	}
	if key, err := os.ReadFile(filepath.Join(other, GossipKeyFile)); string(key) != "rotated" {
		t.Errorf("the directory of n2 has the key %q, %v", key, err)
	}
}

func TestGossipAddressLeadsFromTheNewNode(t *testing.T) {
	d := dirOfNode(t, "172.17.0.1", "10.9.0.1")
	machine := func(prefixes ...string) ownaddress.Network {
		var assigned []netip.Prefix
		for _, p := range prefixes {
			assigned = append(assigned, netip.MustParsePrefix(p))
		}
		return ownaddress.Network{
			Assigned:  func() []netip.Prefix { return assigned },
			Interface: func(netip.Addr) net.Interface { return net.Interface{Flags: net.FlagUp | net.FlagRunning} },
			Source: func(to netip.Addr) netip.Addr {
				for _, p := range assigned {
					if p.Contains(to) {
						return p.Addr()
					}
				}
				return netip.Addr{}
			},
		}
	}
	for _, test := range []struct {
		network    ownaddress.Network
		from, want string
	}{
		{machine("172.17.0.1/16", "10.9.0.1/24"), "10.9.0.2", "10.9.0.1:7422"},
		{machine("172.17.0.1/16", "10.9.0.1/24"), "127.0.0.1", "127.0.0.1:7422"},
		{machine("192.168.1.5/24"), "10.9.0.2", "172.17.0.1:7422"},
	} {
		if got := d.GossipAddress(test.network, []netip.Addr{netip.MustParseAddr(test.from)}); got != test.want {
			t.Errorf("from %s: got %s, want %s", test.from, got, test.want)
		}
	}
}
