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
// never replaces one that is. The source has no CAs.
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
		}
		l.config = &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*pair}}
		return l, nil
	})
}

func suitsServers(usage x509.ExtKeyUsage) bool {
	return usage == x509.ExtKeyUsageServerAuth || usage == x509.ExtKeyUsageAny
}
