package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// listen opens a port of the node.
func listen(p port) (net.Listener, error) {
	opened, err := sched.Listen(p.address)
	if machine.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("%s (%s) %s: address in use by another process; stop it, or choose another address with %s: %w",
			p.field, p.flag, p.address, p.flag, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s (%s) %s: not an address of this machine; choose one with %s: %w",
			p.field, p.flag, p.address, p.flag, err)
	}
	return opened, nil
}

// checkAdvertise rejects a value that no other node could connect to.
func checkAdvertise(advertise string) error {
	_, _, noPort := net.SplitHostPort(advertise)
	if noPort == nil || strings.ContainsAny(advertise, "/ ") || net.ParseIP(strings.Trim(advertise, "[]")).IsUnspecified() {
		return fmt.Errorf("Advertise (--advertise) is %q; "+
			"it must be a host name or IP address at which others reach this node, without a scheme or port", advertise)
	}
	return nil
}

// advertised returns the host:port to advertise for an open port.
func (p *parts) advertised(bound net.Addr) (string, error) {
	host, port, err := net.SplitHostPort(bound.String())
	if err != nil {
		return "", fmt.Errorf("advertise %s: %w", bound, err)
	}
	if p.cfg.Advertise != "" || ownaddress.ListensOnAll(bound.String()) {
		host = p.host
	}
	return net.JoinHostPort(host, port), nil
}

// gossipHost returns the host to advertise for gossip; empty for the one that it listens on.
func (p *parts) gossipHost() string {
	if given := cmp.Or(p.cfg.GossipAdvertise, p.cfg.Advertise); given != "" || !ownaddress.ListensOnAll(p.cfg.GossipListen) {
		return given
	}
	if host, _, _ := net.SplitHostPort(p.self.GetPeerAddress()); !isLoopback(host) {
		return host
	}
	return p.host
}

// chooseAddress sets the host that the node advertises for ports that listen on all addresses.
func (p *parts) chooseAddress(ctx context.Context, o *opening) error {
	p.host = strings.Trim(p.cfg.Advertise, "[]")
	if !slices.ContainsFunc(p.cfg.ports(), func(p port) bool { return ownaddress.ListensOnAll(p.address) }) {
		return nil
	}
	fixed, err := netip.ParseAddr(p.host)
	if p.host != "" && err != nil {
		return nil // a name may stand for any address
	}
	if p.host == "" && p.store.ClusterID() == "" && allLinkLocal6(p.cfg.Join) {
		return fmt.Errorf("%w: Join (--join) has only link-local IPv6 addresses, which nodes cannot pass on, because they "+
			"depend on an interface's name; use other addresses, such as unique local ones (fd00::/8)", ErrConfig)
	}
	cfg := ownaddress.Config{
		Fixed: fixed, Members: p.memberAddresses, Certified: p.certified(), Network: ownaddress.ReadNetwork, Logger: p.logger,
		Links: func() (accepted, dialed map[string]net.Addr) { return p.links.LocalAddrs() }, // the links start later
	}
	// If a flag names the address for peers, they say nothing about the address for clients.
	forPeers := ownaddress.ListensOnAll(p.cfg.PeerListen)
	if forPeers {
		cfg.Dir = p.cfg.Dir
		cfg.Join = p.cfg.Join
		cfg.Registered = ownaddress.IPOf(ring.MemberByID(o.stored, p.self.GetNodeId()).GetPeerAddress())
		cfg.Moves = ownaddress.MovesOf(ctx)
	} else {
		cfg.Members = func() map[string]netip.Addr { return nil }
	}
	watcher, choice := ownaddress.Start(ctx, cfg)
	if forPeers {
		p.address = watcher
	}
	if fixed.IsValid() {
		return nil
	}
	if choice.Addr.IsLoopback() && (cfg.Moves == nil || cfg.Dir == "") { // other nodes move once the network is up
		return errors.New("Advertise (--advertise) must name this machine, as the node listens on all its addresses: " +
			"the machine has no address but loopback")
	}
	p.host = choice.Addr.String()
	p.logger.Info("address chosen", "address", p.host, "reason", choice.Basis)
	if cfg.Certified != nil && !cfg.Certified(choice.Addr) {
		p.logger.Warn("the certificate is not valid for the node's address, so clients that connect there reject it; "+
			"create one with that address, or set --advertise to a name in the certificate", "address", p.host)
	}
	return nil
}

func allLinkLocal6(join []string) bool {
	return len(join) > 0 && !slices.ContainsFunc(join, func(address string) bool {
		ip := ownaddress.IPOf(address)
		return !ip.Is6() || !ip.IsLinkLocalUnicast()
	})
}

func (p *parts) memberAddresses() map[string]netip.Addr {
	addresses := map[string]netip.Addr{}
	for _, m := range p.members.Others() {
		addresses[m.GetNodeId()] = ownaddress.IPOf(m.GetGossipAddress())
	}
	return addresses
}

// certified is for ownaddress.Config. A node with a cluster secret issues itself a certificate for any address.
func (p *parts) certified() func(netip.Addr) bool {
	if cert := p.trust.Certificate(); cert == nil || lineage.IsSelfIssued(cert) {
		return nil
	}
	return func(ip netip.Addr) bool { return p.trust.Certificate().VerifyHostname(ip.String()) == nil }
}

// reached is for gossip.Config.
func (p *parts) reached(nodeID string, local net.Addr) {
	if p.address != nil {
		p.address.Reached(nodeID, local)
	}
}

// addressAlerts reports why peers may not reach the node.
func (p *parts) addressAlerts() []apitypes.Alert {
	if p.address == nil {
		return nil
	}
	problem := p.address.Problem()
	if problem.Message == "" {
		return nil
	}
	return []apitypes.Alert{{Name: "address_unreachable", Message: p.self.GetName() + " " + problem.Message, Fix: problem.Fix}}
}
