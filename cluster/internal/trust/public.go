package trust

import (
	"crypto/tls"
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// WithPublic extends the result of [TLS.Server], so that clients which ask for a name of the public certificate get that one.
func (t *TLS) WithPublic(port *tls.Config) *tls.Config {
	if t.Public == nil {
		return port
	}
	c := port.Clone()
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (own *tls.Config, err error) {
		if port.GetConfigForClient != nil {
			own, err = port.GetConfigForClient(hello)
		}
		base := own
		if base == nil {
			base = port
		}
		public := t.Public.Config().Certificates
		if err != nil || !wantsPublic(hello, base, &public[0]) {
			return own, err
		}
		next := base.Clone()
		next.Certificates, next.GetCertificate = public, nil
		next.NextProtos = []string{"h2", "http/1.1"}
		next.SessionTicketsDisabled = true // a session must not continue under the other certificate
		// A browser would ask its user to choose a certificate. Without roles, though, nothing else can authenticate a client.
		if t.Policy != nil {
			next.ClientAuth = tls.NoClientCert
		}
		return next, nil
	}
	return c
}

// wantsPublic chooses between the node's own certificate and the public one.
//
// Both may have a name, such as a load balancer's, or a node's name below a wildcard. A hello does not say which CAs the client
// trusts. But the nodes, commands and certs.Load of all releases offer only TLS 1.3, whereas browsers also offer TLS 1.2.
func wantsPublic(hello *tls.ClientHelloInfo, own *tls.Config, public *tls.Certificate) bool {
	if hello.ServerName == "" || public.Leaf.VerifyHostname(hello.ServerName) != nil {
		return false
	}
	if slices.Contains(hello.SupportedVersions, tls.VersionTLS12) {
		return true
	}
	if own.GetCertificate != nil {
		cert, _ := own.GetCertificate(hello) // after an error, it has no certificate for this name
		if cert != nil {
			return hello.SupportsCertificate(cert) != nil
		}
	}
	return !slices.ContainsFunc(own.Certificates, func(c tls.Certificate) bool { return hello.SupportsCertificate(&c) == nil })
}

// Expiries returns when the node's certificate, its CA and the public certificate expire, in that order.
func (t *TLS) Expiries() []certs.Expiry {
	list := certs.Expiries(t.CurrentAPI())
	if t.Public != nil {
		public := certs.Expiries(t.Public.Config())[0]
		public.Certificate = apitypes.PublicCertificate
		list = append(list, public)
	}
	return list
}

// publicAlerts reports a public certificate that has expired, and a renewal that the node can't use.
func (w *CertificateWatch) publicAlerts(now time.Time) []apitypes.Alert {
	if w.tls.Public == nil {
		return nil
	}
	var alerts []apitypes.Alert
	if expires := w.tls.Public.Config().Certificates[0].Leaf.NotAfter; now.After(expires) {
		alerts = append(alerts, apitypes.Alert{
			Name: alertExpired, FailsCalls: true, Fix: "renew it at its issuer, and replace the files of --public-cert and --public-key",
			Message: fmt.Sprintf("the public certificate of %s expired at %s, so browsers cannot connect to it",
				w.self.GetName(), expires.UTC().Format(time.RFC3339)),
		})
	}
	if err := w.tls.Public.Problem(); err != nil {
		alerts = append(alerts, apitypes.Alert{
			Name: alertPublicRejected, Fix: "correct the files of --public-cert and --public-key; the node needs no restart",
			Message: fmt.Sprintf("%s keeps its previous public certificate: %v", w.self.GetName(), err),
		})
	}
	return alerts
}
