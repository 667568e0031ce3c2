// Package clientcert checks the certificates of clients that have made their TLS handshake with another server: one that mounts
// the node's API, or a node that relays.
package clientcert

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
)

type vouchedKey struct{}

// WithVouched marks the context of a request whose certificate another node has vouched for.
func WithVouched(ctx context.Context) context.Context {
	return context.WithValue(ctx, vouchedKey{}, true)
}

// IsVouched reports whether the context has the mark of [WithVouched].
func IsVouched(ctx context.Context) bool { return ctx.Value(vouchedKey{}) != nil }

// Verify returns the state that a connection would have on a port with the given configuration,
// or an error if that port would reject it. seen is the state on the other server, or nil.
//
// The API takes names and roles from any verified certificate, and the other server may trust CAs
// that the node does not. Such a certificate counts as none, so that its client can use a token.
func Verify(port *tls.Config, seen *tls.ConnectionState) (*tls.ConnectionState, error) {
	var state tls.ConnectionState
	if seen != nil {
		state = *seen
		state.VerifiedChains = nil
	}
	if port != nil {
		if err := handshake(port, &state); err != nil {
			return nil, err
		}
	}
	if seen == nil {
		return nil, nil
	}
	return &state, nil
}

// handshake repeats the checks that crypto/tls makes of a client, and updates the state.
func handshake(c *tls.Config, state *tls.ConnectionState) error {
	if c.GetConfigForClient != nil {
		current, err := c.GetConfigForClient(&tls.ClientHelloInfo{ServerName: state.ServerName})
		if err != nil {
			return err
		}
		if current != nil {
			c = current
		}
	}
	switch {
	case c.ClientAuth == tls.NoClientCert:
		state.PeerCertificates = nil
	case c.ClientAuth >= tls.VerifyClientCertIfGiven && len(state.PeerCertificates) > 0:
		state.VerifiedChains = chains(c, state.PeerCertificates)
		if state.VerifiedChains == nil {
			state.PeerCertificates = nil
		}
	}
	if len(state.PeerCertificates) == 0 && (c.ClientAuth == tls.RequireAnyClientCert || c.ClientAuth == tls.RequireAndVerifyClientCert) {
		return errors.New("no client certificate")
	}
	if c.VerifyPeerCertificate != nil && c.ClientAuth != tls.NoClientCert {
		var raw [][]byte
		for _, cert := range state.PeerCertificates {
			raw = append(raw, cert.Raw)
		}
		if err := c.VerifyPeerCertificate(raw, state.VerifiedChains); err != nil {
			return err
		}
	}
	if c.VerifyConnection != nil {
		return c.VerifyConnection(*state)
	}
	return nil
}

// chains returns the paths from a client's certificate to the CAs of a configuration, or nil.
func chains(c *tls.Config, presented []*x509.Certificate) [][]*x509.Certificate {
	options := x509.VerifyOptions{
		Roots: c.ClientCAs, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	if c.Time != nil {
		options.CurrentTime = c.Time()
	}
	for _, cert := range presented[1:] {
		options.Intermediates.AddCert(cert)
	}
	found, err := presented[0].Verify(options)
	if err != nil {
		return nil
	}
	return found
}
