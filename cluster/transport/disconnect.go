package transport

import (
	"crypto/tls"
	"crypto/x509"
	"net"
)

// Disconnect closes the open links with nodes whose certificate is no longer accepted.
// Config.VerifyPeer decides about new ones.
func (t *Transport) Disconnect(rejected func(*x509.Certificate) bool) {
	for _, conn := range t.connections() {
		// verifyChain guarantees that there is a certificate.
		if c, ok := conn.(*tls.Conn); ok && rejected(c.ConnectionState().PeerCertificates[0]) {
			c.NetConn().Close() // without the closing alert, which waits for the other side
		}
	}
}

// connections returns the connections of all links, accepted and dialed.
func (t *Transport) connections() []net.Conn {
	var all []net.Conn
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, in := range t.inbound {
		all = append(all, in.conn)
	}
	for _, p := range t.peers {
		for i := range p.lanes {
			if l := p.lanes[i].Load(); l != nil {
				l.mu.Lock()
				if l.link != nil {
					all = append(all, l.link.conn)
				}
				l.mu.Unlock()
			}
		}
	}
	return all
}
