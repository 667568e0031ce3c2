package transport

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// Both sides of a link present a certificate. The TLS handshake verifies the chain
// against TLS.RootCAs. After the hellos, the certificate is compared with the node ID
// that the other side claims. A certificate is not bound to a host name, because a node
// keeps its ID when its address changes.

func clientTLS(base *tls.Config) *tls.Config {
	c := base.Clone()
	c.MinVersion = tls.VersionTLS13
	// Host names are not relevant; verifyChain does the checks that this disables.
	c.InsecureSkipVerify = true
	c.VerifyConnection = verifyChain(c.RootCAs, x509.ExtKeyUsageServerAuth)
	return c
}

func serverTLS(base *tls.Config) *tls.Config {
	c := base.Clone()
	c.MinVersion = tls.VersionTLS13
	c.ClientAuth = tls.RequireAnyClientCert
	c.SessionTicketsDisabled = true
	c.VerifyConnection = verifyChain(c.RootCAs, x509.ExtKeyUsageClientAuth)
	return c
}

func verifyChain(roots *x509.CertPool, usage x509.ExtKeyUsage) func(tls.ConnectionState) error {
	return func(s tls.ConnectionState) error {
		if len(s.PeerCertificates) == 0 {
			return errors.New("the other node has no certificate")
		}
		between := x509.NewCertPool()
		for _, c := range s.PeerCertificates[1:] {
			between.AddCert(c)
		}
		_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{
			Roots:         roots,
			Intermediates: between,
			KeyUsages:     []x509.ExtKeyUsage{usage},
		})
		return err
	}
}

// ErrCertificateRevoked is an error for [Config.VerifyPeer]. This node reports it; the other one
// only learns that its certificate was rejected.
var ErrCertificateRevoked = errors.New("the certificate is revoked in the access file")

// verifyNodeID is the default of Config.VerifyPeer.
func verifyNodeID(cert *x509.Certificate, nodeID, _ string) error {
	return cert.VerifyHostname(nodeID)
}

// checkCertificate returns why the connection's certificate does not belong to the sender
// of the hello, or nil.
func (t *Transport) checkCertificate(conn net.Conn, h *messages.LinkHello) *refusal {
	c, ok := conn.(*tls.Conn)
	if !ok {
		return nil
	}
	// verifyChain guarantees that there is a certificate.
	cert := c.ConnectionState().PeerCertificates[0]
	err := t.config.VerifyPeer(cert, h.GetNodeId(), h.GetName())
	if errors.Is(err, ErrCertificateRevoked) {
		r := refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_CERTIFICATE, "node %s: %v", label(h), err)
		r.answer = "the certificate was rejected; the log of the other node has the cause"
		return r
	}
	if err != nil {
		return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_CERTIFICATE,
			"the certificate does not belong to node %s: %v; issue one for this node name or ID", label(h), err)
	}
	return nil
}

// plainOrTLS wraps a raw connection with TLS if it is configured.
func (t *Transport) plainOrTLS(conn net.Conn, dialed bool) (net.Conn, error) {
	config := t.config.CurrentTLS()
	if config == nil {
		return conn, nil
	}
	var c *tls.Conn
	if dialed {
		c = tls.Client(conn, clientTLS(config))
	} else {
		c = tls.Server(conn, serverTLS(config))
	}
	if err := c.Handshake(); err != nil {
		return nil, asCertificateRefusal(fmt.Errorf("TLS handshake: %w", err))
	}
	return c, nil
}

// asCertificateRefusal separates certificate problems, which need attention, from
// connections that just ended.
func asCertificateRefusal(err error) error {
	var timeout net.Error
	gone := errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || machine.Is(err, syscall.ECONNRESET) ||
		(errors.As(err, &timeout) && timeout.Timeout())
	if gone {
		return err
	}
	return refuse(messages.LinkRefusalCode_LINK_REFUSAL_CODE_CERTIFICATE,
		"%v; both nodes need a certificate of the same authority, for server and client authentication, with their node ID", err)
}
