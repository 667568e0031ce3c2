package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
)

// SameCertificates reports whether a file has the certificates of a text in PEM.
func SameCertificates(file string, text []byte) (bool, error) {
	old, err := Read(file)
	if err != nil {
		return false, err
	}
	list, err := parseCertificates("the text", text)
	return slices.EqualFunc(old, list, (*x509.Certificate).Equal), err
}

// AcceptRenewal checks the answer to a certificate request of [Request] before a node replaces its files: ca
// is the new content of ca.crt, and key is the request's private key. Another node sent the answer, so the
// current CAs must vouch for the whole answer: the certificate needs a chain to a current CA, and ca may add
// only the certificate's issuer.
func AcceptRenewal(current *tls.Config, name string, certificate, ca, key []byte) error {
	chain, err := parseCertificates("the renewed certificate", certificate)
	if err != nil {
		return err
	}
	private, err := parseKey("the new key", key)
	if err != nil {
		return err
	}
	roots, err := parseCertificates("the new ca.crt", ca)
	if err != nil {
		return err
	}
	leaf := chain[0]
	between := poolOf(chain[1:])
	next := poolOf(roots)
	if !samePublicKey(leaf.PublicKey, private.Public()) {
		return errors.New("the renewed certificate has another key")
	}
	if err := leaf.VerifyHostname(name); err != nil {
		return err
	}
	verify := func(pool *x509.CertPool) ([][]*x509.Certificate, error) {
		return leaf.Verify(x509.VerifyOptions{
			Roots: pool, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		})
	}
	if _, err := verify(next); err != nil {
		return fmt.Errorf("the renewed certificate is not valid with the new ca.crt: %w", err)
	}
	vouched, err := verify(current.RootCAs)
	if err != nil {
		return fmt.Errorf("the renewed certificate is not valid with the current CAs: %w", err)
	}
	for _, root := range roots {
		known := func(c *x509.Certificate) bool { return samePublicKey(c.PublicKey, root.PublicKey) }
		if !trusts(current, root) &&
			!slices.ContainsFunc(vouched, func(chain []*x509.Certificate) bool { return slices.ContainsFunc(chain[1:], known) }) {
			return fmt.Errorf("the new ca.crt has a CA that no current one vouches for: %s", root.Subject)
		}
	}
	return nil
}

// trusts reports whether a certificate is one of the CAs of a config.
func trusts(c *tls.Config, root *x509.Certificate) bool {
	chains, err := root.Verify(x509.VerifyOptions{Roots: c.RootCAs, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil && slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool { return len(chain) == 1 })
}
