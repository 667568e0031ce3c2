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
// its lifetime have passed. It leaves a certificate of another CA to its issuer.
func Own(dir string, leaf *x509.Certificate) (changed bool, err error) {
	if !due(leaf) {
		return false, nil
	}
	authority, err := certs.Open(dir)
	if err != nil {
		return false, err
	}
	// No certificate outlives its CA.
	if ca := authority.Certificate(); leaf.CheckSignatureFrom(ca) != nil || !leaf.NotAfter.Before(ca.NotAfter) {
		return false, nil
	}
	pair, err := authority.Renew(leaf, 0)
	if err != nil {
		return false, err
	}
	return true, pair.Write(dir, certs.NodeOwner)
}
