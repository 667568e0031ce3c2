package trust

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/gossip"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// rotationGrace is how long a member may take to follow the removal of a CA without an alert.
const rotationGrace = time.Minute

// Names of the alerts of Alerts.
const (
	alertRevoked        = "certificate_revoked"
	alertExpired        = "certificate_expired"
	alertClientExpires  = "client_certificate_expires"
	alertIssuer         = "oidc_issuer_unavailable"
	alertOutdated       = "access_file_rejected"
	alertBehind         = "access_behind"
	alertPublicRejected = "public_certificate_rejected"
)

// Alerts returns the alerts about certificates, access rules and identity providers.
func (w *CertificateWatch) Alerts(now time.Time) []apitypes.Alert {
	alerts := w.publicAlerts(now)
	check := func(name string, cert *x509.Certificate, at time.Time) {
		switch {
		case w.tls.Revoked(cert):
			alerts = append(alerts, apitypes.Alert{
				Name: alertRevoked, Message: "the certificate of " + name + " is revoked, so the other nodes refuse it",
				Fix: "stop " + name +
					" and add a node with another name, or remove its entry from the access file and increase the revision",
			})
		case at.After(cert.NotAfter):
			alerts = append(alerts, apitypes.Alert{
				Name: alertExpired, FailsCalls: true,
				Message: fmt.Sprintf("the certificate of %s expired at %s, so clients and nodes cannot connect to it",
					name, cert.NotAfter.UTC().Format(time.RFC3339)),
				Fix: "renew it at its issuer or with 'ringmaster certs renew'; " +
					"restart a node that joined with a token with a new --join-token",
			})
		}
	}
	if own := w.tls.Certificate(); own != nil {
		check(w.self.GetName(), own, now)
	}
	for _, m := range w.gossip() {
		value, _ := w.seen.Load(m.NodeID)
		if last, known := value.(seenCertificate); known && m.State == gossip.Alive {
			// A certificate that was valid when it was read may have been renewed since.
			name := cmp.Or(ring.MemberByID(w.members.Table(), m.NodeID).GetName(), m.Name)
			check(name, last.Certificate, last.at)
			if !last.behindSince.IsZero() && last.at.Sub(last.behindSince) >= rotationGrace {
				alerts = append(alerts, apitypes.Alert{
					Name: alertBehind, Message: name + " still accepts the clients of a CA that " + w.self.GetName() + " has removed",
					Fix: "copy ca.crt from " + w.self.GetName() + " to the --certs-dir of " + name,
				})
			}
		}
	}
	if client := w.client.Load(); client != nil && now.After(certs.WarningTime(client)) {
		alerts = append(alerts, apitypes.Alert{
			Name: alertClientExpires,
			Message: fmt.Sprintf("%s on %s %s",
				filepath.Join(w.tls.Source.Dir(), "client.crt"), w.self.GetName(), expiryText(client.NotAfter, now)),
			Fix: "renew it at its issuer or with 'ringmaster certs renew'",
		})
	}
	alerts = append(alerts, w.share.Alerts()...)
	if w.tls.Policy != nil {
		for _, err := range w.tls.Policy.IssuerProblems() {
			alerts = append(alerts, apitypes.Alert{
				Name: alertIssuer, Message: w.self.GetName() + " " + err.Error(),
				Fix: "check the issuer and the network; its tokens are refused while the node has no keys from the last hour",
			})
		}
	}
	return alerts
}

// Problems counts the alerts by name, and the problems of the access file. It returns nil for a
// node without TLS.
func (w *CertificateWatch) Problems(now time.Time) map[string]int {
	if !w.tls.Secure() {
		return nil
	}
	const fileProblem = "access_file"
	counts := map[string]int{
		alertRevoked: 0, alertExpired: 0, alertClientExpires: 0, alertIssuer: 0, alertOutdated: 0, alertBehind: 0, fileProblem: 0,
		alertPublicRejected: 0,
	}
	for _, a := range w.Alerts(now) {
		counts[a.Name]++
	}
	if w.tls.Policy != nil && w.tls.Policy.Problem() != nil {
		counts[fileProblem]++
	}
	return counts
}
