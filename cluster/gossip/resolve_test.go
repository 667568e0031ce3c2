package gossip

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

// hosts is a DNS server's content.
type hosts struct {
	mu  sync.Mutex
	ips map[string][]string
}

func (h *hosts) set(name string, ips ...string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ips[name] = ips
}

func (h *hosts) lookUp(_ context.Context, name string) ([]string, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.ips[name]) == 0 {
		return nil, errors.New("no such host")
	}
	return slices.Clone(h.ips[name]), nil
}

// Three nodes know only one name, which stands for all of them, as in Kubernetes. It has no
// address when they start, and its addresses change when a node moves.
func TestOneNameForAllNodes(t *testing.T) {
	testnodes.InVirtualTime(t, testOneNameForAllNodes)
}

func testOneNameForAllNodes(t *testing.T) {
	dns := &hosts{ips: map[string][]string{}}
	const port = "7422" // no other test in virtual time uses these hosts
	start := func(name, ip string, boot uint64) *testNode {
		c, n := newConfig(name, "ring.example:"+port)
		c.Bind, c.Boot, c.lookUpHost = ip+":"+port, boot, dns.lookUp
		return n.start(t, c)
	}
	n1 := start("n1", "127.0.0.2", 1)
	n2 := start("n2", "127.0.0.3", 1)
	n3 := start("n3", "127.0.0.4", 1)
	until(t, "the name is reported as unknown", func() bool { return len(n1.Problems()) == 1 })
	// A node that finds only itself must continue to look for the others.
	dns.set("ring.example", "127.0.0.2")
	until(t, "the name is known", func() bool { return len(n1.Problems()) == 0 })
	dns.set("ring.example", "127.0.0.2", "127.0.0.3", "127.0.0.4")
	for _, n := range []*testNode{n1, n2, n3} {
		until(t, "all nodes are alive", func() bool { return n.sees("n1", "n2", "n3") })
	}

	// All other nodes end, and one returns with a new address.
	n2.Close()
	n3.Close()
	until(t, "the failures are noticed", func() bool { return n1.sees("n1") })
	dns.set("ring.example", "127.0.0.2", "127.0.0.5")
	n2 = start("n2", "127.0.0.5", 2)
	until(t, "the moved node is alive", func() bool { return n1.sees("n1", "n2") && n2.sees("n1", "n2") })
}

func TestNeededAddresses(t *testing.T) {
	for _, test := range []struct {
		name              string
		found, here, want []string
	}{
		{"nobody is here", []string{"127.0.0.2:1", "[::1]:1"}, nil, []string{"127.0.0.2:1", "[::1]:1"}},
		{
			"one of three nodes",
			[]string{"127.0.0.2:1", "127.0.0.3:1", "127.0.0.4:1"},
			[]string{"127.0.0.3:1"},
			[]string{"127.0.0.2:1", "127.0.0.4:1"},
		},
		{"both addresses of a node", []string{"[::1]:1", "127.0.0.1:1"}, []string{"127.0.0.1:1"}, nil},
		{"IPv6 nodes", []string{"127.0.0.1:1", "[::1]:1", "[::2]:1"}, []string{"[::1]:1"}, []string{"[::2]:1"}},
	} {
		here := map[string]bool{}
		for _, a := range test.here {
			here[a] = true
		}
		got := needed(test.found, here)
		if diff := cmp.Diff(test.want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", test.name, diff)
		}
	}
}
