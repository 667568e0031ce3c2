// Package trust decides which nodes a node believes, and keeps their access rules the same. It also renews the
// node's certificate, and serves the routes by which nodes get their secrets.
//
// A certificate authenticates one node: the one whose ID or name it was issued for. Certificates
// and rules can change while the node runs, so every new connection uses the current ones. A
// [Share] spreads edits of the access file to all members, and ends the links of revoked nodes. All requests to other nodes
// travel through their ports for links; see [TLS.Transport].
package trust

import (
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/certs"
)

// TLS holds the certificates of a node. The zero value is for a node without certificates.
type TLS struct {
	// Source, if set, replaces API and Peer, and follows changes of its files.
	Source *certs.Source
	// API is for the port for clients, and Peer for the links between nodes.
	API, Peer *tls.Config
	// Public, if set, has a second certificate for the port for clients; see [TLS.WithPublic].
	Public *certs.Source
	// Policy holds the access rules, or is nil if there are no roles.
	Policy *access.Policy
	// AccessFile is the file of Policy.
	AccessFile string
	// Token authenticates a node that has a Policy but no certificates; see [NodeToken].
	Token string
	// Tunnels is set once the node has links.
	Tunnels Tunnels
}

// Secure reports whether the port for clients uses TLS.
func (t *TLS) Secure() bool { return t.Source != nil || t.API != nil }

// CurrentAPI returns the configuration for one connection to another node's port for clients.
func (t *TLS) CurrentAPI() *tls.Config {
	if t.Source != nil {
		return t.Source.Config()
	}
	return t.API
}

// CurrentPeer returns the configuration for one link.
func (t *TLS) CurrentPeer() *tls.Config {
	if t.Source != nil {
		return t.Source.Config()
	}
	return t.Peer
}

// Dir returns the directory of Source, or "".
func (t *TLS) Dir() string {
	if t.Source == nil {
		return ""
	}
	return t.Source.Dir()
}

// Server returns the configuration of the port for clients. Clients without a certificate can
// connect, because they may have a token or be probes; see RequiresCertificate.
func (t *TLS) Server() *tls.Config {
	switch {
	case t.Source != nil:
		return t.Source.Server(tls.VerifyClientCertIfGiven)
	case t.API == nil || (t.Policy == nil && !t.RequiresCertificate()):
		return t.API
	}
	c := t.API.Clone()
	c.ClientAuth = tls.VerifyClientCertIfGiven
	return c
}

// Port adds the current CAs to the listener for clients, so that the API's server ends the connections of a removed CA.
func (t *TLS) Port(l net.Listener) net.Listener {
	if t.Source == nil {
		return l
	}
	return rotatingPort{l, t.Source}
}

type rotatingPort struct {
	net.Listener
	source *certs.Source
}

// ClientCAs implements the rotatingPort of package api.
func (p rotatingPort) ClientCAs() *x509.CertPool { return p.source.Config().ClientCAs }

// RequiresCertificate reports whether all clients but probes need a certificate.
func (t *TLS) RequiresCertificate() bool {
	return t.Policy == nil && (t.Source != nil || (t.API != nil && t.API.ClientAuth == tls.RequireAndVerifyClientCert))
}

// Revoked reports whether the access file revokes a certificate.
func (t *TLS) Revoked(cert *x509.Certificate) bool { return t.Policy != nil && t.Policy.Revoked(cert) }

// Certificate returns the certificate that other nodes see, or nil if it is not known.
func (t *TLS) Certificate() *x509.Certificate {
	if config := t.CurrentPeer(); config != nil && len(config.Certificates) > 0 {
		return config.Certificates[0].Leaf
	}
	return nil
}

// Name returns the node name that the certificate was issued for, or "".
func (t *TLS) Name() string {
	cert := t.Certificate()
	if cert == nil || cert.Subject.CommonName == "" || cert.VerifyHostname(cert.Subject.CommonName) != nil {
		return ""
	}
	return cert.Subject.CommonName
}
