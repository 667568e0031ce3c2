package ownaddress

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func ips(list string) (all []netip.Addr) {
	for text := range strings.FieldsSeq(list) {
		all = append(all, netip.MustParseAddr(text))
	}
	return all
}

func ip(text string) netip.Addr {
	parsed, _ := netip.ParseAddr(text)
	return parsed
}

// fakeNetwork has addresses with their prefixes. A default route leaves by the one with a star. 172.17.0.1 is on an idle bridge.
func fakeNetwork(list string) Network {
	var n Network
	var assigned []netip.Prefix
	var gateway netip.Addr
	for text := range strings.FieldsSeq(list + " 127.0.0.1/8") {
		text, isDefault := strings.CutSuffix(text, "*")
		p := netip.MustParsePrefix(text)
		assigned = append(assigned, p)
		if isDefault {
			gateway = p.Addr()
		}
	}
	n.Assigned = func() []netip.Prefix { return assigned }
	n.Source = func(to netip.Addr) netip.Addr {
		if i := slices.IndexFunc(assigned, func(p netip.Prefix) bool { return p.Contains(to) }); i >= 0 {
			return assigned[i].Addr()
		}
		if gateway.Is4() == to.Is4() {
			return gateway
		}
		return netip.Addr{}
	}
	n.Interface = func(a netip.Addr) net.Interface {
		if a == ip("172.17.0.1") {
			return net.Interface{}
		}
		return net.Interface{Flags: net.FlagRunning}
	}
	return n
}

const (
	// The machine has a public network with the default route, and a VPN.
	public, private = "10.9.0.2", "10.8.0.2"
	vpnDown         = public + "/24*"
	vpnUp           = vpnDown + " " + private + "/24"
	// peer is another node in the VPN.
	peer = "10.8.0.1"
)

func TestChoose(t *testing.T) {
	for _, c := range []struct {
		name, machine, join, members, worked, current, reached, dialed, certified string
		linked                                                                    bool
		want                                                                      string
		basis                                                                     Basis
	}{
		{name: "--join beats all", machine: vpnUp, join: private, worked: public, reached: public, want: private, basis: InJoin},
		{name: "reached beats worked", machine: vpnUp, join: "10.9.0.1", worked: public, reached: private, want: private, basis: Reached},
		{name: "worked beats a route", machine: vpnUp, join: "10.9.0.1", worked: private, want: private, basis: Worked},
		{name: "a route beats the default route", machine: vpnUp, join: peer, want: private, basis: Route},
		{name: "first node", machine: vpnUp, want: public, basis: Guess},

		{
			name: "second address of a subnet", machine: "10.0.0.4/24 10.0.0.5/24", join: "10.0.0.6 10.0.0.5",
			want: "10.0.0.5", basis: InJoin,
		},
		{
			name: "listed twice", machine: vpnUp, join: public + " " + private, current: public, reached: private,
			want: private, basis: InJoin,
		},
		{name: "own name on loopback", machine: vpnDown, join: "127.0.1.1", want: public, basis: Guess},
		{
			name: "floating address", machine: vpnUp + " 10.8.0.99/24", join: "10.8.0.99", current: private, linked: true,
			want: private, basis: Reached,
		},
		{name: "IPv6 peers", machine: vpnDown + " fd00::5/64", join: "fd00::6", want: "fd00::5", basis: Route},
		{name: "IPv6 in --join", machine: vpnDown + " fd00::4/64 fd00::5/64", join: "10.9.0.1 fd00::5", want: "fd00::5", basis: InJoin},
		{name: "no route for IPv4", machine: "172.17.0.1/16 fd00::5/64", join: "10.0.0.6 fd00::6", want: "fd00::5", basis: Route},
		{name: "link-local in --join", machine: vpnDown + " 169.254.7.2/16", join: "169.254.7.2", want: "169.254.7.2", basis: InJoin},
		{name: "link-local peer", machine: "169.254.7.2/16", join: "169.254.7.1", want: "169.254.7.2", basis: Route},
		{name: "link-local without DHCP", machine: "169.254.7.2/16* fd00::5/64", join: peer, want: "fd00::5", basis: Guess},
		{name: "link-local IPv6", machine: "fe80::1/64 fd00::5/64", join: "fe80::1", want: "fd00::5", basis: Guess},
		{name: "no route", machine: "172.17.0.1/16 fd00::5/64 10.0.0.5/24", want: "10.0.0.5", basis: Guess},
		{name: "no network", join: peer, want: "127.0.0.1", basis: Guess},
		{name: "the network comes up", machine: vpnDown, current: "127.0.0.1", linked: true, want: public, basis: Guess},

		{
			name: "VPN goes down", machine: vpnDown, join: peer, members: peer, worked: private, current: private, linked: true,
			want: private, basis: Guess,
		},
		{
			name: "VPN is replaced", machine: vpnDown, members: peer, worked: private, current: private, dialed: public,
			want: public, basis: Dialed,
		},
		{name: "start without the VPN", machine: vpnDown, join: peer, members: peer, worked: private, want: public, basis: Route},
		{
			name: "VPN returns, in --join", machine: vpnUp, join: private, worked: public, current: public, linked: true,
			want: private, basis: InJoin,
		},
		{
			name: "VPN returns, worked", machine: vpnUp, join: peer, worked: private, current: public, linked: true,
			want: private, basis: Worked,
		},
		{name: "VPN comes up for a new node", machine: vpnUp, join: peer, current: public, want: private, basis: Route},
		{name: "DHCP", machine: "10.9.0.7/24*", members: "10.9.0.1", worked: public, current: public, want: "10.9.0.7", basis: Route},
		{name: "DHCP for a single node", machine: "10.1.0.7/24*", worked: public, current: public, want: "10.1.0.7", basis: Guess},
		{name: "new container, no DNS", machine: vpnUp, members: peer, worked: "10.8.0.77", want: private, basis: Route},
		{name: "all networks go down", current: public, want: public, basis: Guess},

		{name: "a guess is corrected", machine: vpnUp, current: public, reached: private, want: private, basis: Reached},
		{name: "a guess that works stays", machine: vpnUp, current: public, linked: true, reached: private, want: public, basis: Reached},
		{name: "reached at both", machine: vpnUp, current: public, reached: private + " " + public, want: public, basis: Reached},
		{name: "the default route changes", machine: vpnUp, current: private, want: private, basis: Guess},
		{name: "worked no longer works", machine: vpnUp, worked: public, current: public, dialed: private, want: private, basis: Dialed},
		{
			name: "the peer port is closed", machine: vpnUp, worked: public, current: public, dialed: private + " " + public,
			want: public, basis: Worked,
		},

		{name: "a guess follows the certificate", machine: vpnUp, certified: private, want: private, basis: Guess},
		{name: "--join is not certified", machine: vpnUp, join: private, worked: public, certified: public, want: public, basis: Worked},
		{
			name: "links matter more than the certificate", machine: vpnUp, reached: private, certified: public,
			want: private, basis: Reached,
		},
	} {
		e := Evidence{
			Join: ips(c.join), Members: ips(c.members), Worked: ip(c.worked), Current: ip(c.current), Linked: c.linked,
			Reached: ips(c.reached), Dialed: ips(c.dialed),
		}
		if c.certified != "" {
			e.Certified = func(a netip.Addr) bool { return a == ip(c.certified) }
		}
		want := Choice{ip(c.want), c.basis}
		if got := Choose(fakeNetwork(c.machine), e); got != want {
			t.Errorf("%s: got %v, want %v", c.name, got, want)
		}
	}
}

func TestGuessFromBeforeTheNetworkGivesWay(t *testing.T) {
	const idle, busy = "172.17.0.1", "172.18.0.1" // Docker's bridges, without and with containers
	for _, c := range []struct{ name, atStart, later, certified, want string }{
		{"DHCP answers", idle + "/16", vpnDown, "", public},
		{"containers run already", busy + "/16", vpnDown, "", public},
		{"a network without a gateway", idle + "/16", private + "/24", "", private},
		{"a bridge appears", private + "/24", busy + "/16", "", private},
		{"only the bridge is certified", idle + "/16", vpnDown, idle, idle},
		{"nothing changes", idle + "/16", "", "", idle},
	} {
		machine := c.atStart
		cfg := Config{
			Members: func() map[string]netip.Addr { return nil },
			Network: func(context.Context) Network { return fakeNetwork(machine) },
		}
		if c.certified != "" {
			cfg.Certified = func(a netip.Addr) bool { return a == ip(c.certified) }
		}
		w, _ := Start(t.Context(), cfg)
		machine += " " + c.later
		if got := Choose(fakeNetwork(machine), w.evidence(nil)).Addr; got != ip(c.want) {
			t.Errorf("%s: the running node chooses %s, want %s", c.name, got, c.want)
		}
		if _, restarted := Start(t.Context(), cfg); restarted.Addr != ip(c.want) {
			t.Errorf("%s: the restarted node chooses %s, want %s", c.name, restarted.Addr, c.want)
		}
	}
}
