package ownaddress

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// resolveTimeout limits the lookup of the names in --join.
const resolveTimeout = 2 * time.Second

// A Peer is an address of --join, with a host name resolved.
type Peer struct {
	netip.AddrPort
	// Host is as in --join.
	Host string
}

// Resolve returns the addresses of --join, IPv4 first, so that all nodes choose the same family. It leaves out names that
// don't resolve yet.
func Resolve(ctx context.Context, join []string) []Peer {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	found := make([][]Peer, len(join))
	var resolving sync.WaitGroup
	for i, address := range join {
		resolving.Go(func() {
			host, service, _ := net.SplitHostPort(address) // gossip rejects a malformed address
			port, _ := net.DefaultResolver.LookupPort(ctx, "tcp", service)
			ips, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
			for _, ip := range ips {
				found[i] = append(found[i], Peer{netip.AddrPortFrom(ip.Unmap(), uint16(port)), host})
			}
		})
	}
	resolving.Wait()
	peers := slices.Concat(found...)
	slices.SortStableFunc(peers, func(a, b Peer) int { return a.Addr().BitLen() - b.Addr().BitLen() })
	return peers
}

// Addrs returns the IP addresses of peers.
func Addrs(peers []Peer) (ips []netip.Addr) {
	for _, p := range peers {
		ips = append(ips, p.Addr())
	}
	return ips
}

// IPOf returns the IP of host:port; invalid if the host is a name.
func IPOf(address string) netip.Addr {
	parsed, _ := netip.ParseAddrPort(address)
	return parsed.Addr().Unmap()
}

// A Network is what a machine knows about its own connections.
type Network struct {
	// Assigned returns the addresses of its interfaces, each with the length of its subnet.
	Assigned func() []netip.Prefix
	// Source returns the address from which it sends to another one; invalid if there is no route.
	Source func(to netip.Addr) netip.Addr
	// Interface returns the interface that has an address. The first call is slow on a host with many containers.
	Interface func(netip.Addr) net.Interface
}

// ReadNetwork describes this machine. It sends no packet.
func ReadNetwork(ctx context.Context) Network {
	assigned := func() []netip.Prefix {
		addresses, _ := net.InterfaceAddrs() // without them, routes still work
		return prefixes(addresses)
	}
	interfaces := sync.OnceValue(readInterfaces)
	return Network{
		Assigned:  sync.OnceValue(assigned),
		Source:    func(to netip.Addr) netip.Addr { return sourceAddress(ctx, to) },
		Interface: func(ip netip.Addr) net.Interface { return interfaces()[ip] },
	}
}

func readInterfaces() map[netip.Addr]net.Interface {
	byAddress := map[netip.Addr]net.Interface{}
	interfaces, _ := net.Interfaces() // they only refine a guess
	for _, i := range interfaces {
		addresses, _ := i.Addrs() // the interface may be gone
		for _, p := range prefixes(addresses) {
			if byAddress[p.Addr()].Flags&net.FlagRunning == 0 {
				byAddress[p.Addr()] = i
			}
		}
	}
	return byAddress
}

func prefixes(addresses []net.Addr) (list []netip.Prefix) {
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			list = append(list, p)
		}
	}
	return list
}

// sourceAddress asks the routing table. Connecting a UDP socket sends no packet.
func sourceAddress(ctx context.Context, to netip.Addr) netip.Addr {
	const anyPort = 9
	conn, err := new(net.Dialer).DialContext(ctx, "udp", netip.AddrPortFrom(to, anyPort).String())
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
}

// Has reports whether the machine has an address.
func (n Network) Has(ip netip.Addr) bool {
	// That is cheaper than listing the addresses of a host with many containers, but misses the second one of a subnet.
	if ip.IsValid() && n.Source(ip) == ip {
		return true
	}
	return slices.ContainsFunc(n.Assigned(), func(p netip.Prefix) bool { return p.Addr() == ip })
}

// offers reports whether the machine has an address that other machines can use. A link-local IPv6 address is useless without
// the name of the caller's interface. Loopback does not count either, though many machines resolve their own name to it.
func (n Network) offers(ip netip.Addr) bool {
	return (ip.IsGlobalUnicast() || (ip.Is4() && ip.IsLinkLocalUnicast())) && n.Has(ip)
}

// sameSubnet reports whether the subnet of one of the machine's addresses contains another address.
func (n Network) sameSubnet(own, other netip.Addr) bool {
	return slices.ContainsFunc(n.Assigned(), func(p netip.Prefix) bool { return p.Addr() == own && p.Contains(other) })
}

// sources returns the addresses from which the machine sends to others.
func (n Network) sources(to []netip.Addr) (from []netip.Addr) {
	for _, ip := range to {
		// A machine whose DHCP has failed may send everything from a link-local address, which no router forwards.
		if source := n.Source(ip); !source.IsLinkLocalUnicast() || ip.IsLinkLocalUnicast() {
			from = append(from, source)
		}
	}
	return from
}

// elsewhere has addresses that are reserved for documentation, so only a default route leads to them.
var elsewhere = []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")}

func (n Network) startsDefaultRoute(ip netip.Addr) bool {
	return slices.Contains(n.sources(elsewhere), ip)
}

// running reports whether the interface of an address is connected.
func (n Network) running(ip netip.Addr) bool { return n.Interface(ip).Flags&net.FlagRunning != 0 }

// guesses returns the addresses of the default routes, and then the other global ones: of connected interfaces first, and IPv4 first.
func (n Network) guesses() []netip.Addr {
	var others []netip.Addr
	for _, p := range n.Assigned() {
		if p.Addr().IsGlobalUnicast() {
			others = append(others, p.Addr())
		}
	}
	running := func(ip netip.Addr) int { return int(n.Interface(ip).Flags & net.FlagRunning) }
	slices.SortStableFunc(others, func(a, b netip.Addr) int { return cmp.Or(running(b)-running(a), a.BitLen()-b.BitLen()) })
	return append(n.sources(elsewhere), others...)
}
