package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// NewPublicSource reads a certificate for browsers, as a public authority issues it; see PublicCertificate in cluster.Config.
// certFile has the certificate and its intermediates. Both names may be the same file. Logger may be nil.
//
// It accepts an expired certificate, so that a missed renewal keeps no node from starting. But a certificate that is not valid
// never replaces one that is, and neither does one that lacks its intermediates. The source has no CAs.
func NewPublicSource(certFile, keyFile string, logger *slog.Logger) (*Source, error) {
	return newSource(filepath.Dir(certFile), logger, func(previous *loaded) (*loaded, error) {
		l := newLoaded(os.ReadFile)
		pair, err := l.pairOf(certFile, keyFile)
		if err != nil {
			return nil, err
		}
		leaf := pair.Leaf
		valid := func(c *tls.Certificate) bool {
			return time.Now().After(c.Leaf.NotBefore) && time.Now().Before(c.Leaf.NotAfter)
		}
		switch {
		case bytes.Count(plain(l.files[certFile]), []byte("-----BEGIN CERTIFICATE")) != len(pair.Certificate):
			// The parser skips a damaged block, but browsers need the whole chain.
			return nil, fmt.Errorf("%s has an incomplete or damaged certificate in its chain", certFile)
		case len(leaf.DNSNames) == 0:
			return nil, fmt.Errorf("the certificate in %s has no DNS name (subjectAltName), so no client can ask for it", certFile)
		case len(leaf.ExtKeyUsage) > 0 && !slices.ContainsFunc(leaf.ExtKeyUsage, suitsServers):
			return nil, fmt.Errorf("the certificate in %s is not for servers: its extended key usage lacks serverAuth", certFile)
		case previous != nil && valid(&previous.config.Certificates[0]) && !valid(pair):
			return nil, fmt.Errorf("the certificate in %s is valid only from %s to %s",
				certFile, leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
		case previous != nil && valid(&previous.config.Certificates[0]) && losesIntermediate(&previous.config.Certificates[0], pair):
			return nil, fmt.Errorf("%s lacks the intermediate certificate of %s, so browsers would refuse it; "+
				"use the file with the full chain", certFile, topOf(pair).Issuer)
		case logger != nil && len(leaf.IssuingCertificateURL) > 0 && len(pathOf(pair)) == 1 && !isTrusted(pair):
			// No better certificate is at hand, and a private CA may need no intermediate.
			logger.Warn("the public certificate has no intermediate, so browsers may refuse it; use the file with the full chain",
				"file", certFile, "issuer", leaf.Issuer.String())
		}
		l.config = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*pair}}
		return l, nil
	})
}

func suitsServers(usage x509.ExtKeyUsage) bool {
	return usage == x509.ExtKeyUsageServerAuth || usage == x509.ExtKeyUsageAny
}

// pathOf returns a certificate, followed by as many of its issuers as its file has.
func pathOf(pair *tls.Certificate) []*x509.Certificate {
	others, _ := x509.ParseCertificates(slices.Concat(pair.Certificate[1:]...)) // clients can't use damaged ones either
	chain := []*x509.Certificate{pair.Leaf}
	for {
		last := chain[len(chain)-1]
		at := slices.IndexFunc(others, func(issuer *x509.Certificate) bool { return last.CheckSignatureFrom(issuer) == nil })
		if at < 0 {
			return chain
		}
		chain = append(chain, others[at])
		others = slices.Delete(others, at, at+1)
	}
}

func topOf(pair *tls.Certificate) *x509.Certificate {
	chain := pathOf(pair)
	return chain[len(chain)-1]
}

func isRoot(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, c.RawIssuer) }

// isTrusted reports whether the machine's CAs verify a chain.
func isTrusted(pair *tls.Certificate) bool {
	intermediates := x509.NewCertPool()
	for _, c := range pathOf(pair)[1:] {
		intermediates.AddCert(c)
	}
	_, err := pair.Leaf.Verify(x509.VerifyOptions{Intermediates: intermediates})
	return err == nil
}

// losesIntermediate reports whether a new chain ends below a root, where the previous one did not. The machine may lack the roots
// that browsers have, so the previous chain is the measure.
func losesIntermediate(previous, next *tls.Certificate) bool {
	before := slices.DeleteFunc(pathOf(previous)[1:], isRoot)
	top := topOf(next)
	if len(before) == 0 || isRoot(top) || bytes.Equal(top.RawIssuer, topOf(previous).RawIssuer) {
		return false
	}
	// Authorities alternate between intermediates, so a renewal may need one that the previous chain does not have.
	needsKnown := slices.ContainsFunc(before, func(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, top.RawIssuer) })
	return (top == next.Leaf || needsKnown) && !isTrusted(next)
}
