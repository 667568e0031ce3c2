package trust

import (
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/transport"
	"github.com/ringmaster/ringmaster/messages"
)

// Members is what a node knows about the other nodes.
type Members interface {
	Table() *messages.Table
	Linked(nodeID string) bool
	// Alive reports whether gossip sees that a node runs.
	Alive(nodeID string) bool
	// Others are the other members, and Removed the former members that still run. Each call returns a new list.
	Others() []*messages.Member
	Removed() []*messages.Member
}

// An otherNode serves clients, so it needs every change of access.
type otherNode struct {
	*messages.Member
	removed bool
}

// isDown reports whether a node must not be asked: another one may have taken its address, and would answer for it.
func (n otherNode) isDown(members Members) bool {
	return !members.Linked(n.GetNodeId()) && !members.Alive(n.GetNodeId())
}

func otherNodes(members Members) (nodes []otherNode) {
	for _, m := range members.Others() {
		nodes = append(nodes, otherNode{Member: m})
	}
	for _, m := range members.Removed() {
		nodes = append(nodes, otherNode{Member: m, removed: true})
	}
	return nodes
}

// VerifyPeer accepts a certificate that was issued for the node's ID or for its name. The
// table must not have the name for another node: one node's certificate must not
// authenticate another node.
func (t *TLS) VerifyPeer(members Members, cert *x509.Certificate, nodeID, name string) error {
	if t.Revoked(cert) {
		return transport.ErrCertificateRevoked
	}
	if err := cert.VerifyHostname(nodeID); err == nil {
		return nil
	}
	if err := cert.VerifyHostname(name); err != nil {
		return err
	}
	return nameFits(members.Table(), nodeID, name, members.Linked)
}

// nameFits returns an error if a node may not use a name. A node that lost its disk returns
// under its old name as a new node. It may do that while the old node is not connected.
func nameFits(table *messages.Table, nodeID, name string, linked func(nodeID string) bool) error {
	owner := ring.MemberByName(table, name).GetNodeId()
	known := ring.MemberByID(table, nodeID) != nil
	if owner == "" || owner == nodeID || (!known && !linked(owner)) {
		return nil
	}
	return fmt.Errorf("the certificate is for %s, which is the name of node %s and not of node %s; "+
		"give each node a name and a certificate of its own", name, owner, nodeID)
}

// IsMember reports whether a certificate belongs to a member of the table or to this node, whose
// name is self. Client certificates are not valid for servers.
func IsMember(table *messages.Table, self string, cert *x509.Certificate) bool {
	if len(cert.DNSNames) == 0 || !slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth) {
		return false
	}
	return cert.VerifyHostname(self) == nil || slices.ContainsFunc(table.GetMembers(), func(m *messages.Member) bool {
		return cert.VerifyHostname(m.GetName()) == nil || cert.VerifyHostname(m.GetNodeId()) == nil
	})
}
