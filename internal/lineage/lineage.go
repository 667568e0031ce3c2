// Package lineage reads and writes what the subjects of certificates say about a cluster's CAs.
//
// A CA names the cluster's first CA, and counts the rotations since. So any certificate shows whether a secret is outdated or
// belongs to another cluster, and nodes can tell which of two CAs is newer.
package lineage

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"slices"
	"strings"
)

const (
	// CrossFile stores the new CA's certificate, issued by the previous CA, during a rotation.
	CrossFile = "ca-cross.crt"
	// CAOwner makes certs.Pair.Write write ca.crt and ca.key.
	CAOwner = "ca"
)

const rotationFormat = "rotation %d of "

// parse returns the name of the cluster's first CA, and the number of rotations that led to this CA.
func parse(ca pkix.Name) (first string, rotations int) {
	for _, unit := range ca.OrganizationalUnit {
		if _, err := fmt.Sscanf(unit, rotationFormat, &rotations); err == nil {
			return strings.TrimPrefix(unit, fmt.Sprintf(rotationFormat, rotations)), rotations
		}
	}
	return ca.CommonName, 0
}

// Successor returns the organizational unit of the CA that replaces another one.
func Successor(old pkix.Name) string {
	first, rotations := parse(old)
	return fmt.Sprintf(rotationFormat, rotations+1) + first
}

// IsSuccessor reports whether a CA has replaced another one.
func IsSuccessor(ca pkix.Name) bool {
	_, rotations := parse(ca)
	return rotations > 0
}

// First returns the name of the first CA of the cluster to which a CA belongs.
func First(ca pkix.Name) string {
	first, _ := parse(ca)
	return first
}

// Related reports whether two CAs belong to one cluster.
func Related(a, b pkix.Name) bool { return First(a) == First(b) }

// Replaces reports whether a is a newer CA of the cluster than b. If operators have rotated one CA on two nodes at once,
// the names decide.
func Replaces(a, b pkix.Name) bool {
	_, rotationsOfA := parse(a)
	_, rotationsOfB := parse(b)
	if rotationsOfA == rotationsOfB {
		return Related(a, b) && a.CommonName > b.CommonName
	}
	return Related(a, b) && rotationsOfA > rotationsOfB
}

// SelfIssued is the organizational unit of a node that issues its own certificate, with the CA's key from a cluster secret.
// A certificate request can't ask for it, and renewals keep it.
const SelfIssued = "ringmaster self-issued"

// IsSelfIssued reports whether a certificate has the unit [SelfIssued].
func IsSelfIssued(node *x509.Certificate) bool {
	return node != nil && slices.Contains(node.Subject.OrganizationalUnit, SelfIssued)
}
