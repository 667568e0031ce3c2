// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	crypto_x509 "crypto/x509"
	cluster_certs "github.com/ringmaster/ringmaster/cluster/certs"
	time "time"
)

func _(v *cluster_certs.Expiry) {
	var _ *string = &v.Certificate
	var _ *string = &v.Subject
	var _ *string = &v.Issuer
	var _ *time.Time = &v.Expires
	var _ *time.Time = &v.Warning
}

var _ func(c *crypto_x509.Certificate) time.Time = cluster_certs.WarningTime
