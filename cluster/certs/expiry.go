package certs

import (
	"crypto/tls"
	"crypto/x509"
	"time"
)

// Expiry is when a certificate in use expires.
type Expiry struct {
	// Certificate is "node" for the node's own certificate, or "ca" for the first to expire
	// of the CAs that it depends on.
	Certificate string
	Subject     string
	Issuer      string
	Expires     time.Time
	// Warning is the result of [WarningTime].
	Warning time.Time
}

// WarningTime returns when to warn operators that a certificate expires: 30 days before, but not
// before the last quarter of its lifetime. Automatic renewal comes earlier, after two thirds.
func WarningTime(c *x509.Certificate) time.Time {
	return c.NotAfter.Add(-min(30*24*time.Hour, c.NotAfter.Sub(c.NotBefore)/4))
}

// Expiries returns when the certificates of a node's config expire. CAs that did not issue
// its own certificate are left out: a bundle may have expired ones.
func Expiries(c *tls.Config) []Expiry {
	if c == nil || len(c.Certificates) == 0 {
		return nil
	}
	leaf, between := chainOf(&c.Certificates[0])
	if leaf == nil {
		return nil
	}
	list := []Expiry{expiryOf("node", leaf)}
	chains, err := leaf.Verify(x509.VerifyOptions{
		Roots: c.RootCAs, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	if err != nil {
		return list
	}
	// One valid chain is enough, so the chain that lasts longest counts.
	var best *x509.Certificate
	for _, chain := range chains {
		first := chain[len(chain)-1]
		for _, c := range chain[1:] {
			if c.NotAfter.Before(first.NotAfter) {
				first = c
			}
		}
		if best == nil || first.NotAfter.After(best.NotAfter) {
			best = first
		}
	}
	return append(list, expiryOf("ca", best))
}

func expiryOf(which string, c *x509.Certificate) Expiry {
	return Expiry{Certificate: which, Subject: c.Subject.String(), Issuer: c.Issuer.String(), Expires: c.NotAfter, Warning: WarningTime(c)}
}

// chainOf returns a pair's certificate and its intermediates.
func chainOf(pair *tls.Certificate) (*x509.Certificate, *x509.CertPool) {
	between := x509.NewCertPool()
	leaf := pair.Leaf
	for i, raw := range pair.Certificate {
		c, err := x509.ParseCertificate(raw)
		if err != nil {
			continue
		}
		if i > 0 {
			between.AddCert(c)
		} else if leaf == nil {
			leaf = c
		}
	}
	return leaf, between
}
