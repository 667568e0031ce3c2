package transport

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"time"
)

// recheckInterval is how often a transport looks for a change of the CAs.
const recheckInterval = time.Second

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

// followCAs closes the links whose certificate is from a CA that was removed, until Close. A node that has a new certificate by
// then reconnects immediately, and never counts as down.
func (t *Transport) followCAs() {
	var verified map[net.Conn]*x509.CertPool
	for t.ctx.Err() == nil {
		verified = t.recheck(verified)
		pause(t.ctx, recheckInterval, nil)
	}
}

// recheck returns the CAs that have verified each link, and gets its previous result. It also verifies new links, because
// their handshake may have begun before a change.
func (t *Transport) recheck(before map[net.Conn]*x509.CertPool) map[net.Conn]*x509.CertPool {
	open := t.connections() // first, so that no link is newer than the CAs
	config := t.config.CurrentTLS()
	if config == nil {
		return nil
	}
	verify := verifyChain(config.RootCAs, x509.ExtKeyUsageAny) // the handshake has checked the usage
	verified := make(map[net.Conn]*x509.CertPool, len(open))
	for _, conn := range open {
		if c, ok := conn.(*tls.Conn); ok && !before[conn].Equal(config.RootCAs) && verify(c.ConnectionState()) != nil {
			c.NetConn().Close()
			continue
		}
		verified[conn] = config.RootCAs
	}
	return verified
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
