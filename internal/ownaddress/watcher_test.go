package ownaddress

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A machine runs one node's Watcher in virtual time, and restarts it as the command does.
type machine struct {
	t       *testing.T
	cfg     Config
	network string
	members map[string]netip.Addr
	// linked and dialed are the machine's ends of the links from and to n2; empty if there is none.
	linked, dialed string
	moves          chan netip.Addr

	w        *Watcher
	restarts int
}

func onMachine(t *testing.T, test func(*machine)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		m := &machine{t: t, network: vpnUp, members: map[string]netip.Addr{}, moves: make(chan netip.Addr, 1)}
		m.cfg = Config{
			Dir: t.TempDir(), Logger: slog.New(slog.DiscardHandler), Moves: m.moves,
			Network: func(context.Context) Network { return fakeNetwork(m.network) },
			Members: func() map[string]netip.Addr { return m.members },
			Links:   func() (accepted, dialed map[string]net.Addr) { return link(m.linked), link(m.dialed) },
		}
		test(m)
	})
}

func link(local string) map[string]net.Addr {
	if local == "" {
		return nil
	}
	return map[string]net.Addr{"n2": &net.TCPAddr{IP: net.ParseIP(local)}}
}

func (m *machine) start() { m.w, _ = Start(m.t.Context(), m.cfg) }

// run lets a minute pass. If reachedAt is set, n2 reaches the node's gossip there all the time.
func (m *machine) run(reachedAt string) {
	for range time.Minute / lookInterval {
		if reachedAt != "" {
			m.w.Reached("n2", link(reachedAt)["n2"])
		}
		// The time limit ends a check that waits for its restart.
		ctx, cancel := context.WithTimeout(m.t.Context(), lookInterval)
		m.w.look(ctx)
		<-ctx.Done()
		cancel()
		if len(m.moves) > 0 {
			<-m.moves
			m.restarts++
			m.start()
		}
	}
}

func (m *machine) want(address string, restarts int, problem string) {
	m.t.Helper()
	p := m.w.Problem()
	reported := strings.Contains(p.Message, problem) && (problem == "") == (p.Message == "")
	if m.w.current != ip(address) || m.restarts != restarts || !reported {
		m.t.Fatalf("got %s after %d restarts, with %+v; want %s after %d, with %q", m.w.current, m.restarts, p, address, restarts, problem)
	}
	if problem != "" && !strings.Contains(p.Fix, "--advertise") {
		m.t.Errorf("the fix does not name --advertise: %s", p.Fix)
	}
}

func TestMemberOutlastsItsVPN(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.cfg.Join = []string{peer + ":7422"}
		m.members["n2"] = ip(peer)
		m.linked = private
		m.start()
		m.run("")
		m.network = vpnDown
		m.dialed = private
		m.run("")
		m.want(private, 0, "no longer has")
		m.network = vpnUp
		m.run("")
		m.want(private, 0, "")

		// It also returns after a start without the VPN.
		m.network = vpnDown
		m.start()
		m.run("")
		m.want(public, 0, "")
		m.network = vpnUp
		m.linked = public
		m.run("")
		m.want(private, 1, "")
	})
}

// The link to the lost address has not timed out yet.
func TestMemberFollowsItsLinksToAnotherSubnet(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.members["n2"] = ip(peer)
		m.linked = private
		m.start()
		m.run("")
		m.network = vpnDown
		m.dialed = public
		m.run("")
		m.want(public, 1, "")
	})
}

func TestRestartKeepsTheAddressThatWorked(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.cfg.Join = []string{peer + ":7422"}
		m.linked = private
		m.start()
		m.run("")
		m.cfg.Join = nil // as if its name did not resolve
		m.start()
		m.want(private, 0, "")
	})
}

// Earlier releases stored the address only in the table.
func TestRegisteredAddressCountsOnlyWithOtherMembers(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.cfg.Registered = ip(private)
		m.start()
		m.want(public, 0, "")
		m.members["n2"] = ip("10.9.0.1")
		m.start()
		m.want(private, 0, "")
	})
}

func TestFirstNodeCorrectsItsGuess(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.start()
		m.w.Reached("n2", link(private)["n2"]) // one contact may only be ahead of its link
		m.run("")
		m.want(public, 0, "")
		m.run(private)
		m.want(private, 1, "")
	})
}

func TestNewNodeDoesNotDrawAMemberAway(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.members["n3"] = ip("10.9.0.3")
		m.start()
		m.run(private)
		m.want(public, 0, "reaches it at "+private)
		m.linked = public
		m.run(private)
		m.want(public, 0, "")
	})
}

func TestEmbeddedNodeReportsAndMovesAtItsNextStart(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.cfg.Moves = nil
		m.start()
		m.run(private)
		m.want(public, 0, "should use "+private)
		m.start()
		m.want(private, 0, "")
	})
}

func TestAdvertiseAlwaysWins(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.cfg.Fixed = ip("203.0.113.5")
		m.cfg.Join = []string{private + ":7422"}
		m.start()
		m.run(private)
		m.want("203.0.113.5", 0, "reaches it at "+private)
	})
}

// The next start would choose the same address, and so restart forever.
func TestNodeThatCannotStoreItsAddressDoesNotRestart(t *testing.T) {
	onMachine(t, func(m *machine) {
		if err := os.MkdirAll(filepath.Join(m.cfg.Dir, addressFile, "in the way"), 0o700); err != nil {
			m.t.Fatal(err)
		}
		m.start()
		m.run(private)
		m.want(public, 0, "should use "+private)
	})
}
