package renewal

import (
	"crypto/x509"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
)

// due reports whether two thirds of a certificate's lifetime have passed.
func due(leaf *x509.Certificate) bool {
	return !time.Now().Before(leaf.NotBefore.Add(leaf.NotAfter.Sub(leaf.NotBefore) / 3 * 2))
}

// Own renews the certificate of a node that has the CA's key in its directory, if two thirds of
// its lifetime have passed, or if it is not valid yet. It leaves a certificate of another CA to its issuer.
func Own(dir string, leaf *x509.Certificate) (changed bool, err error) {
	// The node has issued such a certificate while its clock was ahead. Nobody accepts it.
	early := time.Now().Before(leaf.NotBefore)
	if !due(leaf) && !early {
		return false, nil
	}
	authority, err := certs.Open(dir)
	if err != nil {
		return false, err
	}
	switch ca := authority.Certificate(); {
	case leaf.CheckSignatureFrom(ca) != nil:
		return false, nil
	case early && time.Now().Before(ca.NotBefore):
		return false, nil // the clock may be far behind, and other nodes would find a new certificate expired
	case !early && !leaf.NotAfter.Before(ca.NotAfter):
		return false, nil // no certificate outlives its CA
	}
	pair, err := authority.Renew(leaf, 0)
	if err != nil {
		return false, err
	}
	return true, pair.Write(dir, certs.NodeOwner)
}
