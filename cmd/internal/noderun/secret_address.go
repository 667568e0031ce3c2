package noderun

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/ownaddress"
)

// This file derives the interfaces, the name and the certificate of a node with a cluster secret from its machine's addresses.

// namedHost returns the host of an address to listen on; empty if it stands for all.
func namedHost(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if net.ParseIP(host).IsUnspecified() {
		return ""
	}
	return host
}

// staysLocal reports whether --join has only loopback addresses. A name that resolves to loopback does not count: many machines
// have such an entry for their own name.
func staysLocal(join []string) bool {
	return len(join) > 0 && !slices.ContainsFunc(join, func(a string) bool { return !nodehttp.IsLoopback(a) })
}

// hostLabel is the part of a host name that fits into a node's name and certificate.
var hostLabel = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,39}`)

// defaultName names a new node after its machine. Containers and clones may share a host name, so a hash tells them apart.
// A machine that loses its disk gets the same name again, and so replaces its former self at once.
func defaultName(machine ownaddress.Network, ip netip.Addr, listen string) string {
	const hashBytes = 3
	host, _ := os.Hostname()
	identity := cmp.Or(machine.Interface(ip).HardwareAddr.String(), ip.String()) // a tunnel has no hardware address
	hash := sha256.Sum256(fmt.Appendln(nil, host, identity, listen))
	return fmt.Sprintf("%s-%x", cmp.Or(hostLabel.FindString(strings.ToLower(host)), "node"), hash[:hashBytes])
}

// issue keeps the node's certificate valid for all names and addresses by which others may reach it. chosen is the
// address that the node advertises, or empty.
func (n *secretNode) issue(machine ownaddress.Network, peers []ownaddress.Peer, chosen string) error {
	s := n.cfg
	hosts := slices.Concat(certdir.MachineHosts(), s.CertHosts, []string{s.Advertise, namedHost(s.Listen), chosen})
	for _, p := range peers {
		if machine.Has(p.Addr()) || p.Addr().IsLoopback() {
			hosts = append(hosts, p.Host)
		}
	}
	// DNS may not list a new node yet. A name without a dot may be another node's, whose revocation would then hit this one.
	if len(s.Join) == 1 {
		if host := namedHost(s.Join[0]); strings.Contains(host, ".") && net.ParseIP(host) == nil {
			hosts = append(hosts, host)
		}
	}
	for i, host := range hosts {
		hosts[i] = strings.TrimSuffix(host, ".")
	}
	return n.dir.SelfIssue(s.Name, slices.DeleteFunc(hosts, func(host string) bool { return host == "" }))
}

// reissue makes the certificate in use valid for an address that the node has chosen.
func (n *secretNode) reissue(ctx context.Context, chosen string) error {
	if err := n.issue(ownaddress.ReadNetwork(ctx), ownaddress.Resolve(ctx, n.cfg.Join), chosen); err != nil {
		return err
	}
	_, err := n.cfg.Certificates.Reload()
	return err
}

// certify reissues the certificate if a node has started at an address that it lacks, such as one that has just appeared.
func (n *secretNode) certify(ctx context.Context, address string) error {
	host := namedHost(address)
	if cert := n.dir.NodeCertificate(); cert == nil || n.cfg.Advertise != "" || cert.VerifyHostname(host) == nil {
		return nil
	}
	return n.reissue(ctx, host)
}
