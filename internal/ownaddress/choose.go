// Package ownaddress finds the address at which other nodes reach a node that listens on all addresses of its machine.
//
// [Choose] alone decides, from evidence. A [Watcher] gathers that evidence while the node runs, and asks again.
package ownaddress

import (
	"net/netip"
	"slices"
)

// Evidence is what a node knows about its address. Addresses that the machine lacks don't count.
type Evidence struct {
	// Join has the addresses of --join, and Members those of the cluster's other members.
	Join, Members []netip.Addr
	// Worked is the last address at which a peer had a link to the node.
	Worked netip.Addr
	// Certified reports whether the node's certificate is valid for an address. It is nil if any address will do.
	Certified func(netip.Addr) bool

	// Current is the address of a running node, and Linked means that a peer has a link to it.
	Current netip.Addr
	Linked  bool
	// Unrouted means that Current was guessed while no default route started there.
	Unrouted bool
	// Reached are the addresses at which peers without a link keep reaching the node's gossip. Dialed are those from which
	// the node has links to such peers.
	Reached, Dialed []netip.Addr
}

// A Basis is the evidence that decided a choice, in words for the log.
type Basis string

// The bases.
const (
	InJoin  Basis = "it is in --join"
	Reached Basis = "peers reach the node there"
	Worked  Basis = "it worked last"
	Dialed  Basis = "the node reaches its peers from there"
	Route   Basis = "a route to the peers starts there"
	Guess   Basis = "no peer has confirmed an address"
)

// A Choice is an address, and the reason for it.
type Choice struct {
	Addr  netip.Addr
	Basis Basis
}

// proven reports whether more than the routing table speaks for the address.
func (c Choice) proven() bool { return c.Basis != Route && c.Basis != Guess }

// Choose returns the first of these that the machine has:
//
//  1. its own address in --join
//  2. the address at which peers reach it
//  3. the last address that worked
//  4. the start of a route: to the peers, or else the default route
//
// If it has none, a running node keeps its address, and a starting one gets loopback.
func Choose(n Network, e Evidence) Choice {
	e.Linked = e.Linked && n.offers(e.Current) // links outlive a lost address until they time out
	ranked := e.rank(n)
	if own := e.ownInJoin(n); len(own) > 0 {
		// A name may stand for several addresses of the machine. The other evidence decides between them.
		if i := slices.IndexFunc(ranked, func(c Choice) bool { return slices.Contains(own, c.Addr) }); i >= 0 {
			return Choice{ranked[i].Addr, InJoin}
		}
		return Choice{own[0], InJoin}
	}
	switch {
	case len(ranked) > 0 && !e.awaitsReturn(n, ranked[0]):
		return ranked[0]
	case e.Current.IsValid():
		return Choice{e.Current, Guess}
	}
	return Choice{netip.AddrFrom4([4]byte{127, 0, 0, 1}), Guess}
}

// ownInJoin returns the machine's addresses in --join.
func (e *Evidence) ownInJoin(n Network) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(e.Join), func(ip netip.Addr) bool {
		// An address that appears next to a working one is a floating one, which moves between machines.
		floating := e.Linked && ip != e.Current && n.sameSubnet(e.Current, ip)
		return !n.offers(ip) || !e.certified(ip) || floating
	})
}

// rank returns the addresses that the evidence other than --join speaks for, the best first.
func (e *Evidence) rank(n Network) (ranked []Choice) {
	add := func(basis Basis, ips ...netip.Addr) {
		if slices.Contains(ips, e.Current) { // of equally good addresses, this one needs no restart
			ips = slices.Concat([]netip.Addr{e.Current}, ips)
		}
		for _, ip := range ips {
			if n.offers(ip) {
				ranked = append(ranked, Choice{ip, basis})
			}
		}
	}
	if e.Linked {
		// Peers link to whatever the node advertises. That does not displace an address that was only away when the node started.
		add(Worked, e.Worked)
		add(Reached, e.Current)
		return ranked
	}
	add(Reached, e.Reached...)
	// An address has stopped working if the peers answer only on another network, and still don't link to it.
	if len(e.Dialed) == 0 || slices.Contains(e.Dialed, e.Worked) {
		add(Worked, e.Worked)
	}
	add(Dialed, e.Dialed...)
	add(Route, n.sources(e.Join)...)
	add(Route, n.sources(e.Members)...)
	if e.hasBetterGuess(n) {
		add(Guess, e.guesses(n)[0])
	}
	add(Guess, e.Current)
	if len(ranked) == 0 {
		add(Guess, e.guesses(n)...)
	}
	return ranked
}

// guesses returns the addresses that may do without any evidence, the best first.
func (e *Evidence) guesses(n Network) []netip.Addr {
	guesses := slices.DeleteFunc(n.guesses(), func(ip netip.Addr) bool { return !n.offers(ip) })
	if certified := slices.DeleteFunc(slices.Clone(guesses), func(ip netip.Addr) bool { return !e.certified(ip) }); len(certified) > 0 {
		return certified
	}
	return guesses
}

// hasBetterGuess reports whether the machine's network has come up since the node took what there was, such as Docker's bridge.
// Otherwise, one guess is no reason to give up another.
func (e *Evidence) hasBetterGuess(n Network) bool {
	if !n.offers(e.Current) || n.startsDefaultRoute(e.Current) {
		return false
	}
	guesses := e.guesses(n)
	if len(guesses) == 0 {
		return false
	}
	best := guesses[0]
	if n.startsDefaultRoute(best) {
		return e.Unrouted || !n.running(e.Current)
	}
	return e.Unrouted && !n.running(e.Current) && n.running(best)
}

// awaitsReturn reports whether a member that has lost its address should wait for it. While a VPN is down, the default route
// seems to lead to the peers. A new address in the lost one's subnet is its successor, as from DHCP.
func (e *Evidence) awaitsReturn(n Network, next Choice) bool {
	lost := e.Current.IsValid() && e.Current == e.Worked && !n.Has(e.Current)
	return lost && len(e.Members) > 0 && !next.proven() && !n.sameSubnet(next.Addr, e.Current)
}

func (e *Evidence) certified(ip netip.Addr) bool { return e.Certified == nil || e.Certified(ip) }
