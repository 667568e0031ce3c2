package apitypes

import (
	"crypto/x509"
	"slices"
)

// This file tells a node's own certificate from the public one that it may show to browsers.

// PublicCertificate names the certificate for browsers in a [CertificateStatus] and in metrics.
const PublicCertificate = "public"

// ServerOnlyAdvice follows the name of a node's certificate for which [ServerOnly] is true.
const ServerOnlyAdvice = "allows only server authentication, as those of public authorities do, so other nodes refuse it; " +
	"pass it as --public-cert and --public-key, and secure the cluster with a cluster secret or 'ringmaster certs init'"

// ServerOnly reports whether a certificate cannot authenticate a client, and therefore no node to another one. c may be nil.
func ServerOnly(c *x509.Certificate) bool {
	return c != nil && slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageServerAuth) &&
		!slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageClientAuth) && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}
