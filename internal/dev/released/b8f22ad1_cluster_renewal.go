// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	crypto_x509 "crypto/x509"
	cluster_renewal "github.com/ringmaster/ringmaster/cluster/renewal"
)

var _ func(dir string, leaf *crypto_x509.Certificate) (changed bool, err error) = cluster_renewal.Own
