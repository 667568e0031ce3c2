package nodeapi

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
)

func TestAdviceWithSecretNamesNoCertsDir(t *testing.T) {
	secret, err := certdir.NewSecret()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(certdir.SecretVariable, secret.Text())
	const certificateExpired = 45
	for _, cause := range []error{
		tls.AlertError(certificateExpired),
		&tls.CertificateVerificationError{Err: x509.CertificateInvalidError{Cert: new(x509.Certificate), Reason: x509.Expired}},
	} {
		got := new(Remote).unreached(cause).Error()
		if !strings.Contains(got, "compare the clocks") || strings.Contains(got, "--certs-dir") {
			t.Errorf("%v: got %s", cause, got)
		}
	}
}
